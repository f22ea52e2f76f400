/** `--against` with real clusters. test/pages/experiment.test.ts has its printed verdict. */
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { verdictLines } from "../../bench/report/comparison-report.ts";
import { threadsObstacle } from "../../bench/testbed/thread-times.ts";
import { junoVersion } from "../../config/version.ts";
import { leftNothing, measured } from "./bench-measured.ts";
import { benchFolders, runBenchHere } from "./bench-process.ts";
import { rowsOf } from "./bench-run-file.ts";
import { canCopyCheckout, copyCheckout, replaceIn } from "./copy-checkout.ts";

const withGit = canCopyCheckout ? test.serial : test.serial.skip;
let other = "";
let commit = "";

test.before(() => {
  other = mkdtempSync(join(tmpdir(), "juno-other-"));
  commit = copyCheckout(other);
  const keys = join(other, "config/settings/node-keys.ts");
  const [setting, start] = /(batchCommandsMax: wholeNumber\(.*?fallback: )\w+/s.exec(readFileSync(keys, "utf8"));
  replaceIn(keys, setting, `${start}1`);
});

test.after.always(() => rmSync(other, { recursive: true, force: true }));

withGit("each side runs its own nodes with their own defaults, and the result names it (needs git)", async (t) => {
  // Each generator rounds its share up to whole batches, and a large machine has several.
  const load =
    "-n 1 --quick --generators 1 --workload demo --batch 16 --open 2 --warm-up 1 --commands 64 --quiet-client --audit --set threads.layout=spread";
  const { comparison, conditions, rows, notes } = await measured(t, `flood ${load} --against ${other}`, {
    pictures: ["flood", "flood-ratio"],
  });
  t.like(comparison.sides, [
    { label: "other checkout", revision: { commit, dirty: true } },
    { label: "this checkout" },
  ]);
  t.regex(notes.join(), /both sides share this checkout's client/);
  const [first, second] = conditions.warmUps;
  t.true(
    second.commands <= first.commands,
    `the faster side warms up with ${second.commands} commands, the other with ${first.commands}`,
  );
  const rates = rowsOf(rows, "throughput");
  t.is(rates.map(({ series }) => series.split(" ")[0]).join(), "other,this,this,other,other,this");
  const figures = new Map(comparison.loads[0].figures.map((figure) => [figure.metric, figure]));
  t.is(figures.get("throughput").ratios[1], rates[2].value / rates[3].value);
  const largestBatch = (side: string) => Math.max(...rowsOf(rows, "batch size, mean", side).map(({ value }) => value));
  t.is(largestBatch("other checkout"), 1);
  t.true(largestBatch("this checkout") > 1);
  t.true(figures.has("latency p50 of the quiet client"));
  if (threadsObstacle() === undefined) t.true(figures.has("CPU of the leader's receiver per command"));
});

withGit("the verb is a comparison in which the other side also runs its own client (needs git)", async (t) => {
  const client = join(other, "client/client.ts");
  const mark = "globalThis.otherClientsLoaded = (globalThis.otherClientsLoaded ?? 0) + 1;";
  t.is(Object(globalThis).otherClientsLoaded, undefined);
  appendFileSync(client, mark);
  const run = await measured(t, `against ${other} --quick -n 1 --keys 2 --accounts 10 --commands 32 --warm-up 0`, {
    pictures: ["against-ratio"],
  });
  const { comparison, settings } = run;
  t.is(Object(globalThis).otherClientsLoaded, 1);
  t.regex(verdictLines(run).join("\n"), /^Sides: .* Each runs its own client\.$/m);
  t.like(settings, { nodes: [1], otherClient: true });
  t.like(comparison.loads, [{ name: "nodes=1, batched" }, { name: "nodes=1, single" }]);
  t.true(comparison.loads.every(({ figures }) => figures.some(({ metric }) => metric.startsWith("CPU of all nodes"))));
});

withGit("a comparison that cannot work is refused before anything starts (needs git)", async (t) => {
  const folders = benchFolders(t);
  const refuses = async (reason: RegExp, ...flags: string[]): Promise<void> => {
    const { code, stderr } = await runBenchHere(folders, ["flood", "--out", folders.out, "--against", ...flags]);
    t.is(code, 2);
    t.regex(stderr, reason);
    t.is(stderr.trim().split("\n").length, 1, stderr);
  };
  await refuses(/is not a checkout of Juno/, folders.temporary);
  await refuses(/leave out --against or --hosts/, other, "--hosts", "hosts.toml");
  await refuses(/leave out --generators or --other-client/, other, "--other-client", "--generators", "2");
  replaceIn(join(other, "package.json"), junoVersion(), "0.8.0");
  await refuses(/--processes needs 0\.9 or newer/, other, "--processes", "1");
  renameSync(join(other, "node_modules"), join(other, "aside"));
  await refuses(/has no packages: run npm ci/, other);
  mkdirSync(join(other, "node_modules"));
  await refuses(/juno does not start in .* run npm ci/, other);
  leftNothing(t, folders);
});
