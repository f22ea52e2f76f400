import test from "ava";
import {
  addConnected,
  chooseAnother,
  chosenNode,
  considerLeader,
  countAgreements,
  createPreference,
  endGrace,
  type Preference,
  removeConnected,
  rotate,
  turnMs,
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

/** Each of `by` names the leader. */
function preferLeader(preference: Preference, leader: NodeId, by = [1]): void {
  for (const from of by) {
    preference.named.set(node(from), leader);
    considerLeader(preference, leader);
  }
}

test("without a leader the validators take turns, from the lowest id on", (t) => {
  const preference = connectedTo(3, 2, 1);
  const chosen = [0, 1, 2, 3].map((turn) => {
    const first = chosenNode(preference);
    for (const now of [0, turnMs - 1]) rotate(preference, turn * turnMs + now);
    t.is(chosenNode(preference), first);
    rotate(preference, (turn + 1) * turnMs);
    return first;
  });
  t.deepEqual(chosen, [1, 2, 3, 1].map(node));
});

test("a leader is chosen when f+1 validators name it, and keeps its turn", (t) => {
  const preference = Object.assign(connectedTo(1, 2, 3, 4), { needed: 2 });
  preferLeader(preference, node(4), [4, 4]);
  t.is(chosenNode(preference), node(1));
  preferLeader(preference, node(3), [1, 2]);
  t.is(chosenNode(preference), node(3));
  for (const now of [0, turnMs]) rotate(preference, now);
  t.is(preference.chosen, node(3));
});

test("a former leader cannot add its word to an outdated one", (t) => {
  const preference = Object.assign(connectedTo(1, 2, 3, 4), { needed: 2 });
  preferLeader(preference, node(4), [1, 2, 3, 4]);
  preferLeader(preference, node(2), [2, 3]);
  preferLeader(preference, node(4), [4]);
  t.is(chosenNode(preference), node(2));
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

test("the leader is chosen while it is connected, even if it is silent", (t) => {
  const preference = connectedTo(1, 2, 3);
  preferLeader(preference, node(3));
  t.is(chosenNode(preference), node(3));
  preferLeader(preference, node(4));
  t.is(chosenNode(preference), node(3), "4 is not connected");
  chooseAnother(preference);
  t.is(chosenNode(preference), node(1));
  preferLeader(preference, node(3));
  chooseAnother(preference);
  t.is(chosenNode(preference), node(3));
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

test("a silent follower gets a turn again after 100 agreements, after more with each further silence", (t) => {
  const preference = connectedTo(1, 2);
  const silent = chosenNode(preference);
  const agreementsUntilChosen = (): number => {
    chooseAnother(preference);
    for (let count = 0; ; count++) {
      for (const now of [0, turnMs]) rotate(preference, now);
      if (chosenNode(preference) === silent) return count;
      countAgreements(preference, 1);
    }
  };
  t.deepEqual([1, 2, 3].map(agreementsUntilChosen), [100, 400, 1600]);
  countAgreements(preference, 1599);
  t.is(agreementsUntilChosen(), 6400, "it worked for a shorter time than it was avoided for");
  countAgreements(preference, 6400);
  t.is(agreementsUntilChosen(), 100, "it worked for as long, and the silences are forgotten");
});
