/** A commit inside the displaced suffix leaves a node that can still ask for votes. */
import test from "ava";
import { chainEntries } from "../../consensus/log.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { lastIndex } from "../../consensus/tail.ts";
import type { LogIndex, NodeId, Term } from "../../wire/types.ts";
import {
  append,
  certificate,
  chainAfter,
  commands,
  core,
  enterAsHub,
  following,
  genesis,
  messages,
  proof,
} from "./bench.ts";

const ten = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const start = 0 as LogIndex;
const lock = certificate(1, 10, chainAfter(core(), 0, genesis, commands(ten, 1)));

function askForVotes(state: State): string[] {
  return messages(enterAsHub(state, 4)).filter((text) => text.startsWith("RV("));
}

const cases = [
  { name: "another entry", entries: commands([99], 2), last: 1 },
  { name: "its first entries", entries: commands([1, 2, 3], 1), last: 10 },
];

for (const { name, entries, last } of cases) {
  const commit = certificate(2, entries.count, chainAfter(core(), 0, genesis, entries));

  test(`a node whose lock is displaced learns that the next term committed ${name}`, (t) => {
    const state = following(1, 1);
    step(state, append(state, 1, 1, ten));
    step(state, { kind: "replicated", certificate: lock });
    step(state, append(state, 2, 1, [], { prevIndex: 0, proof: proof(2, 1) }));
    const end = { $case: "commit", value: commit } as const;
    step(state, {
      kind: "syncResponse",
      header: { node: 1 as NodeId, prevIndex: start, prevHash: genesis, end },
      entries,
    });
    t.deepEqual(askForVotes(state), ["RV(4, lock 10) to others, once durable"]);
    t.deepEqual([state.tail.base, lastIndex(state.tail)], [entries.count, last]);
  });

  test(`a node starts from a store that has the whole displaced suffix next to the commit of ${name}`, (t) => {
    const displaced = [chainEntries(core(), start, genesis, commands(ten, 1))];
    const state = core({}, { term: 2 as Term, lock, commit, displaced });
    t.deepEqual(askForVotes(state), ["RV(4, lock 10) to others, once durable"]);
    t.is<number, number>(lastIndex(state.tail), last);
  });
}
