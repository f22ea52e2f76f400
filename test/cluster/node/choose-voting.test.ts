import test from "ava";
import { chooseVoting } from "../../../cluster/node/choose-voting.ts";

test("only nodes that share processors vote through the leader, unless the setting says otherwise", (t) => {
  const choices = (nodes: number, processors: number) =>
    ([undefined, "auto", "always", "never"] as const).map((setting) => chooseVoting(setting, { nodes, processors }));
  t.deepEqual(choices(8, 2), [7, 7, 1, 0]);
  for (const choice of [choices(7, 2), choices(4, 1), choices(1, 2), choices(16, 16)])
    t.deepEqual(choice, [0, 0, 1, 0]);
});
