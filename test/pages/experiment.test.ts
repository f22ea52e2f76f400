/** The first experiment, step by step, in a copy of this checkout. Only the flood is smaller, and packages are linked. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { rowsOf } from "../e2e/bench-run-file.ts";
import { canCopyCheckout, copyCheckout, linkPackages, replaceIn } from "../e2e/copy-checkout.ts";
import { blocksOf, follow } from "../package/follow-page.ts";
import { dismiss, newReader } from "./reader.ts";

const withGit = canCopyCheckout ? test : test.skip;
const blocks = (language: string) => blocksOf("docs/internals/batching.md", language, "An experiment");

withGit("the experiment leads from a second checkout to a verdict and its picture (needs git)", async (t) => {
  const base = newReader();
  t.teardown(() => dismiss(base));
  const adapt = (command: string): string => {
    if (command.startsWith("../juno-before/")) linkPackages(join(base.root, "juno-before"));
    return command.includes(" bench ") ? `${command} -n 1 --quick --commands 512 --warm-up 0` : command;
  };
  // The tests' hooks would load bundles of the unchanged source.
  const env = {
    ...base.env,
    NODE_OPTIONS: "",
    NODE_COMPILE_CACHE: join(base.root, "compiled"),
    npm_config_offline: "true",
    npm_config_update_notifier: "false",
  };
  const reader = { ...base, env, adapt };
  copyCheckout(reader.folder);
  const [before, ...after] = blocks("console");
  await follow(t, reader, [before]);
  const [diff] = blocks("diff");
  const without = (lines: RegExp) => diff.replaceAll(lines, "").replaceAll(/^./gm, "");
  replaceIn(join(reader.folder, "consensus/pacing/batching.ts"), without(/^\+.*\n/gm), without(/^-.*\n/gm));
  await follow(t, reader, after);
  const picture = readFileSync(join(reader.folder, "bench/results/experiment/flood-ratio.svg"), "utf8");
  t.regex(picture, /Verdict: /);
  t.regex(picture, /throughput: [\d.]+ \(\S+ to \S+\)/);
  // Unlike the verdict, the cause does not depend on the machine's speed.
  const { rows } = mustHave(readRun(join(reader.folder, "bench/results/experiment")));
  const largestMean = (side: string) => Math.max(...rowsOf(rows, "batch size, mean", side).map(({ value }) => value));
  t.true(largestMean("this checkout") <= 16 && largestMean("other checkout") > 16);
});
