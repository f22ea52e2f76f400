/** How long commands wait, and the order in which they take effect. */
import { orderly } from "../../sim/options.ts";
import type { Mutant } from "../mutant.ts";
import { manyElections } from "./many-elections.ts";

const inOrder = { ...orderly, batches: 3, steadyEveryMs: 60, crashEveryMs: 500 };

export const waitMutants: readonly Mutant[] = [
  {
    name: "displaced-as-new",
    breaks: "commands that a leader takes back return to the pool as new ones",
    file: "consensus/log.ts",
    find: "removed, withdrawEntries(state, from),",
    replace: "removed, Math.max(withdrawEntries(state, from), state.tick),",
    liars: "A24",
    observes: true,
  },
  {
    name: "late-by-the-gap",
    breaks: "a client counts a command's wait from the last answer",
    file: "client/core/retry.ts",
    find: "Math.max(firstSentAt, lateAt)",
    replace: "Math.max(firstSentAt, lateAt, retry.agreedAt)",
    liars: "A25",
    observes: true,
  },
  {
    name: "new-node-gets-the-newest",
    breaks: "a client sends new commands to a node that lacks its earlier ones",
    file: "client/core/send-in-order.ts",
    find: "    sendUpTo(pump, [node], newest);\n    for (const frame of frames)",
    replace: "    for (const frame of frames)",
    options: inOrder,
    liars: false,
  },
  {
    name: "relay-overtakes-the-log",
    breaks: "a node relays a command whose predecessor a new leader may lack",
    file: "consensus/pacing/command-pool.ts",
    find: "return hasRequest(logged, request - 1) && ",
    replace: "return false && ",
    options: { ...manyElections, ...orderly, steadyEveryMs: 60, loss: 0.3, faultMs: 2_000, commands: 12 },
    liars: false,
  },
];
