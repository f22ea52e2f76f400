/** The commands of docs/benchmarking.md, and the first ones of the README, with the smallest loads. */
import { existsSync, mkdirSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import test, { type ExecutionContext } from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { ofMetric } from "../../bench/data/series.ts";
import { usableProcessors } from "../../bench/testbed/cpu-mask.ts";
import { mostlyIdle } from "../e2e/cluster-processes.ts";
import { blocksOf, follow, run } from "../package/follow-page.ts";
import { dismiss, newReader } from "./reader.ts";

const withMasks = usableProcessors().ok ? test.serial : test.serial.skip;
const small = "--quick --commands 64 --runs 1";
const audited = `${small} --keys 2 --accounts 10 --audit`;
const section = (heading: string) => blocksOf("docs/benchmarking.md", "console", heading);
const [batchLimit = "", clusterSize = ""] = section("Settings and sweeps");
const [sizes = "", curves = ""] = section("Cluster size");
const [liar = "", rates = ""] = section("Faulty members");
const cores = fromReadme("bench cores").replace(/--only \S+/, "--only validator,pool");
const reader = newReader();

test.before(() => {
  // `bench cluster` refuses settings for nodes.
  for (const name of Object.keys(mostlyIdle)) delete reader.env[name];
  mkdirSync(join(reader.folder, "node_modules/juno-bft"), { recursive: true });
  symlinkSync(resolve("examples"), join(reader.folder, "node_modules/juno-bft/examples"));
});

test.after.always(() => dismiss(reader));

/** The README's first command that starts with these words, as a `console` block. */
function fromReadme(words: string): string {
  const lines = blocksOf("README.md", "sh").join("").split("\n");
  const command = lines.find((line) => line.startsWith(`./scripts/juno.sh ${words} `));
  if (command === undefined) throw new Error(`the README has no command: ${words}`);
  return command.replace("./scripts/juno.sh", "$ npx juno");
}

/** Runs a block with more flags, and returns the series of a metric. */
async function seriesOf(t: ExecutionContext, block: string, flags: string, name: string, metric: string) {
  const out = join(reader.folder, name);
  const adapt = (command: string) => `${reader.adapt(command)} ${flags} --out "${out}"`;
  await follow(t, { ...reader, adapt }, [block]);
  const { benchmark, summary } = mustHave(readRun(out));
  t.true(existsSync(join(out, `${benchmark}.png`)));
  return ofMetric(summary, metric)
    .filter(({ median }) => median > 0)
    .map(({ series }) => series);
}

test.serial("a launch in shared processes", async (t) => {
  const launch = fromReadme("up").replace("-n 32", "-n 4");
  await follow(t, reader, [`${launch} --detach\n$ npx juno down --dir many`]);
  t.true(existsSync(join(reader.folder, "many/node3/data")));
});

test.serial("throughput by cluster size", async (t) => {
  const block = fromReadme("bench throughput")
    .replace(/--nodes \S+/, "--nodes 4")
    .replace(" --seconds 5 --runs 1", "");
  t.is((await seriesOf(t, block, small, "grown", "throughput")).length, 2);
  t.is((await seriesOf(t, sizes.replace("4,8,16", "1"), small, "alone", "throughput")).length, 2);
});

test.serial("latency against throughput, by cluster size", async (t) => {
  const block = curves.replace("4,8,16", "1,4");
  const flags = "--quick --rates 20 --seconds 1 --warm-up 0 --runs 1";
  const series = await seriesOf(t, block, flags, "curves", "latency");
  t.deepEqual(new Set(series.map((name) => /nodes=\d/.exec(name)?.[0])), new Set(["nodes=1", "nodes=4"]));
});

test.serial("SmallBank by cluster size", async (t) => {
  const block = section("SmallBank")
    .join("")
    .replace(/--accounts .* --seconds 5/, "--nodes 1,4 --processes auto");
  t.is((await seriesOf(t, block, audited, "smallbank", "successful throughput")).length, 4);
});

test.serial("floods by the commands in flight", async (t) => {
  const block = fromReadme("bench flood").replace(/--open \S+/, "--open 1,8");
  t.deepEqual(await seriesOf(t, block, `${small} -n 1`, "floods", "throughput"), ["open=1", "open=8"]);
});

test.serial("members that are down, in shared processes", async (t) => {
  const block = section("Members that are down").join("").replace("31 --down 10", "4 --down 1");
  t.is((await seriesOf(t, block, small, "down", "throughput")).length, 1);
});

test.serial("which batch limit is best for a contract", async (t) => {
  t.deepEqual(
    await seriesOf(t, batchLimit, `${audited} --nodes 1`, "limits", "throughput"),
    [16, 128, 1024].map((limit) => `batchCommandsMax=${limit}`),
  );
});

test.serial("seven nodes against four, with one down", async (t) => {
  t.deepEqual(await seriesOf(t, clusterSize, audited, "sizes", "throughput"), ["nodes=4", "nodes=7"]);
});

withMasks("one node by cores (needs taskset)", async (t) => {
  t.deepEqual((await seriesOf(t, cores, `${small} --audit --cores 1`, "cores", "rate")).sort(), [
    "independent processes",
    "one validator, spread",
    "verifier pool",
  ]);
  t.deepEqual(
    (await seriesOf(t, section("Cores").join(""), `${audited} --cores 1`, "layouts", "rate")).sort(),
    ["packed", "single", "spread"].map((layout) => `one validator, ${layout}`),
  );
});

test.serial("latency across the example's regions", async (t) => {
  const flags = "--quick --seconds 1 --warm-up 0 -n 1";
  t.is((await seriesOf(t, section("Regions").join(""), flags, "regions", "leader in virginia")).length, 2);
});

test.serial("two runs of an application, drawn and compared", async (t) => {
  for (const name of ["before", "after"])
    t.is((await seriesOf(t, section("Your own workload").join(""), `${audited} -n 1`, name, "throughput")).length, 1);
  await follow(t, reader, section("Results"));
  t.true(existsSync(join(reader.folder, "both/plot.png")));
});

test.serial("a lying leader, and the rates under two faults", async (t) => {
  t.deepEqual(await seriesOf(t, liar, "--quick --rate 50", "liar", "time until the leader was replaced"), [
    "equivocate",
  ]);
  t.deepEqual(await seriesOf(t, rates, "--quick", "shares", "share of the rate"), ["freeze", "noisy-client"]);
});

test.serial("a running cluster", async (t) => {
  await run(reader, "juno up -n 1 --detach");
  const series = await seriesOf(t, section("A running cluster").join(""), `${small} --yes`, "running", "rate");
  t.true(series.includes("money"));
});
