import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { chooseBatchDelayMs, chooseVoting } from "../../../cluster/node/choose-rounds.ts";
import { nodeDefaults, readNodeConfig, renderNodeConfig } from "../../../config/node-config.ts";
import { temporaryFolder } from "../../cli/juno-process.ts";

test("only nodes that share processors vote through the leader, unless the setting says otherwise", (t) => {
  const choices = (nodes: number, processors: number) =>
    ([undefined, "auto", "always", "never"] as const).map((setting) => chooseVoting(setting, { nodes, processors }));
  t.deepEqual(choices(8, 2), [7, 7, 1, 0]);
  for (const choice of [choices(7, 2), choices(4, 1), choices(1, 2), choices(16, 16)])
    t.deepEqual(choice, [0, 0, 1, 0]);
});

const defaults = nodeDefaults(0, "node0");

test("the batch delay grows only where nodes share processors, and no more than their timeouts", (t) => {
  const delayOf = (nodes: number, processors: number, timeoutScale?: number) =>
    chooseBatchDelayMs({ ...defaults.consensus, timeoutScale }, { nodes, processors });
  t.deepEqual(
    [8, 16, 32, 64].map((nodes) => delayOf(nodes, 2, nodes / 4)),
    [20, 32, 128, 320],
  );
  t.deepEqual([delayOf(64, 2, 32), delayOf(64, 2, 2), delayOf(64, 32, 16)], [512, 40, 20]);
  t.deepEqual([delayOf(4, 1, 8), delayOf(7, 2), delayOf(1, 2, 16), delayOf(64, 2)], [20, 20, 20, 20]);
});

test("a batch delay from a file, a variable or a program stays, also if it equals the default", (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const file = join(path, "config.toml");
  const read = (text: string, env = {}) => {
    writeFileSync(file, text);
    return readNodeConfig(file, env, {}).value;
  };
  const delayOf = ({ consensus }, changes = {}) =>
    chooseBatchDelayMs({ ...consensus, timeoutScale: 16, ...changes }, { nodes: 64, processors: 2 });
  const written = renderNodeConfig(defaults);
  const edited = read(written.replace("# batchDelayMs = 20", "batchDelayMs = 20"));
  t.is(read(written).consensus.batchDelayMs, 20);
  t.is(delayOf(read(renderNodeConfig(read(written)))), 320);
  t.is(delayOf(read(renderNodeConfig(edited))), 20);
  t.is(delayOf(read(written, { JUNO_CONSENSUS_BATCH_DELAY_MS: "20" })), 20);
  t.is(delayOf(read(written), { batchDelayMs: 5 }), 5);
});
