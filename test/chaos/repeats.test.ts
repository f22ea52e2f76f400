/** Repeated commands, in a cluster whose leaders append them again: they take effect once, and chaos notices if they do not. */
import { rmSync } from "node:fs";
import test from "ava";
import { importing, oneThread } from "../e2e/cluster-processes.ts";
import { writeMutatedActors } from "../loading/bundle.ts";
import { runKillCycles } from "./kill-cycles.ts";
import { repeatRules } from "./repeat-rules.ts";

/** Nodes inherit the environment; each test file has a process of its own. */
async function breakRules(...names: readonly string[]): Promise<void> {
  const rules = repeatRules.filter(({ name }) => names.includes(name));
  Object.assign(process.env, importing(await writeMutatedActors(rules)), oneThread);
}

test.serial("leaders that append repeated commands: the log has them twice, but they take effect once", async (t) => {
  await breakRules("repeats-taken");
  const report = await runKillCycles({ cycles: 1, seed: 3, allEvery: 5, note: (line) => t.log(line) });
  t.deepEqual(report.flaws, [], `kept in ${report.kept}`);
  t.true(report.sentAgain > 20, `${report.sentAgain} sent again`);
  t.true(report.repeats > 10, `${report.repeats} repeats in the log`);
});

test.serial("canary: one cycle shows appliers that apply them twice", async (t) => {
  await breakRules("repeats-taken", "repeats-applied");
  const report = await runKillCycles({ cycles: 1, seed: 3, allEvery: 5, note: (line) => t.log(line) });
  t.log(report.flaws.slice(0, 3).join("\n"));
  t.true(report.flaws.some((flaw) => flaw.includes("the answer is not that of the state machine")));
  if (report.kept !== undefined) rmSync(report.kept, { recursive: true });
});
