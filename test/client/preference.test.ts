import test from "ava";
import {
  addConnected,
  chooseAnother,
  chosenNode,
  countAgreements,
  countFirst,
  createPreference,
  endGrace,
  preferLeader,
  removeConnected,
} from "../../client/core/preference.ts";
import type { NodeId } from "../../wire/types.ts";

const node = (id: number) => id as NodeId;

function connectedTo(...ids: number[]) {
  const preference = createPreference(ids.length, 1);
  for (const id of ids) addConnected(preference, node(id));
  return preference;
}

test("no validator is chosen before all had time to connect, or while too few for an agreement are connected", (t) => {
  const preference = createPreference(4, 2);
  addConnected(preference, node(1));
  addConnected(preference, node(2));
  t.is(chosenNode(preference), undefined);
  endGrace(preference);
  t.is(chosenNode(preference), node(1));
  removeConnected(preference, node(1));
  t.is(chosenNode(preference), undefined);
  addConnected(preference, node(3));
  t.is(chosenNode(preference), node(2));
});

test("there is no need to wait once all are connected", (t) => {
  const preference = createPreference(2, 1);
  addConnected(preference, node(2));
  t.is(chosenNode(preference), undefined);
  addConnected(preference, node(1));
  t.is(chosenNode(preference), node(1));
});

test("the lowest id is chosen first, and kept even if others are faster", (t) => {
  const preference = connectedTo(3, 2);
  t.is(chosenNode(preference), node(2));
  addConnected(preference, node(1));
  countFirst(preference, node(3));
  t.is(chosenNode(preference), node(2));
});

test("after a broken connection the recently fastest validator is chosen", (t) => {
  const preference = connectedTo(1, 2, 3);
  chosenNode(preference);
  for (let i = 0; i < 200; i++) countFirst(preference, node(2));
  for (let i = 0; i < 60; i++) countFirst(preference, node(3));
  removeConnected(preference, node(1));
  t.is(chosenNode(preference), node(3));
});

test("after a timeout another validator is tried, if there is one", (t) => {
  const preference = connectedTo(1, 2);
  chosenNode(preference);
  chooseAnother(preference);
  t.is(chosenNode(preference), node(2));
  removeConnected(preference, node(1));
  chooseAnother(preference);
  t.is(chosenNode(preference), node(2));
});

test("a validator that reports itself as leader is chosen, unless it was silent before", (t) => {
  const preference = connectedTo(1, 2, 3);
  preferLeader(preference, node(3));
  t.is(chosenNode(preference), node(3));
  preferLeader(preference, node(4));
  t.is(chosenNode(preference), node(3), "4 is not connected");
  chooseAnother(preference);
  t.is(chosenNode(preference), node(1));
  preferLeader(preference, node(3));
  t.is(chosenNode(preference), node(1));
});

test("after timeouts every validator is tried once before any is tried twice", (t) => {
  const preference = connectedTo(1, 2, 3);
  const tried = [chosenNode(preference)];
  for (let i = 0; i < 3; i++) {
    chooseAnother(preference);
    tried.push(chosenNode(preference));
  }
  t.deepEqual(tried, [node(1), node(2), node(3), node(1)]);
  preferLeader(preference, node(2));
  t.is(chosenNode(preference), node(2));
});

test("a silent leader is chosen again after 100 agreements, after more with each further silence", (t) => {
  const preference = connectedTo(1, 2, 3);
  const leader = node(3);
  const agreementsUntilChosen = (): number => {
    chooseAnother(preference);
    for (let count = 0; ; count++) {
      preferLeader(preference, leader);
      if (chosenNode(preference) === leader) return count;
      countAgreements(preference, 1);
    }
  };
  preferLeader(preference, leader);
  t.deepEqual([1, 2, 3].map(agreementsUntilChosen), [100, 400, 1600]);
  countAgreements(preference, 1599);
  t.is(agreementsUntilChosen(), 6400, "it worked for a shorter time than it was avoided for");
  countAgreements(preference, 6400);
  t.is(agreementsUntilChosen(), 100, "it worked for as long, and the silences are forgotten");
});
