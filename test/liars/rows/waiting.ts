/** Rows whose subject the protocol does not have yet, and what stands for them meanwhile. */
import type { Waiting } from "../behaviour.ts";

export const waiting: readonly Waiting[] = [
  {
    how: "waits",
    id: "B22",
    family: "memory",
    name: "a node whose state differs from the others'",
    mustObserve: "it is detected and stops; clients never believe its answers",
    why: "covered by test/e2e/checkpoints; no fault of the simulator changes a node's state",
  },
];
