import test from "ava";
import { startProgressOf, stepsOfStart } from "../../../../cluster/ops/launch/start-progress.ts";

const electing = (...links) => ({ leader: null, peers: links.map((connected) => ({ connected })) });

test("the progress grows through the whole start, and names the step of the slowest node", (t) => {
  const following = { leader: 1, peers: [] };
  const moments = [
    [false, false],
    [true, false],
    [{ starting: { applied: 5, total: 10 } }, true],
    [electing(false, false), { starting: { applied: 10, total: 10 } }],
    [electing(true, false), electing(false, false)],
    [electing(true, true), electing(true, true)],
    [following, electing(true, true)],
    [following, following],
  ].map((nodes) => startProgressOf(nodes.map(stepsOfStart)));
  t.deepEqual(
    moments.map(({ text }) => text),
    [
      "loading the program, 0 of 2 nodes done",
      "loading the program, 1 of 2 nodes done",
      "opening the ledgers, 0 of 2 nodes done",
      "opening the ledgers, 1 of 2 nodes done",
      "connecting the nodes, 0 of 2 nodes done",
      "electing a leader, 0 of 2 nodes done",
      "electing a leader, 1 of 2 nodes done",
      undefined,
    ],
  );
  t.true(moments.every(({ part }, at) => part > (moments[at - 1]?.part ?? -1) && part < 1));
});
