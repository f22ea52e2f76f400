/** What a run says about its warm-up, its limit and its conditions. */

import test from "ava";
import { withAllFields } from "../../bench/data/convert-run-file.ts";
import { installCommand } from "../../bench/data/installation.ts";
import type { Observation, Usage } from "../../bench/data/journal.ts";
import { traitsOfLabel } from "../../bench/data/old-labels.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { equalFloods } from "../../bench/experiment/flood-treatment.ts";
import { isWarm } from "../../bench/experiment/warm-up.ts";
import { commandsInFlight, generatorOf } from "../../bench/load/generator.ts";
import { type Driver, demoOf, demoPayload } from "../../bench/load/workloads.ts";
import { driftingSeries, drifts, findingsOf, limitLine, limitOf, limitsOf } from "../../bench/report/findings.ts";
import { captionWarningsOf } from "../../bench/report/save-run.ts";
import { sweepCurve } from "../../bench/report/sweep-curve.ts";
import { endedTerms } from "../../bench/testbed/watch-nodes.ts";
import { renderComparison } from "../../bench/verbs/compare.ts";
import { ascend } from "../../bench/verbs/latency.ts";
import { ownClock } from "../own-clock.ts";
import { sampleRun } from "./sample-run.ts";

const idle: Usage = { cores: 0.3, generator: 0.06, thread: 0.2, disk: 0.1, relays: 0, link: 0 };

test("a cluster is warm after enough commands, once their cost has stopped falling", (t) => {
  const flat = [100, 104, 96, 99, 97, 101];
  t.true(isWarm(50_000, flat));
  t.false(isWarm(49_999, flat));
  t.false(isWarm(90_000, flat.slice(1)));
  t.false(isWarm(90_000, [120, 115, 110, 105, 100, 95]));
  t.deepEqual([[100, 90, 80], [80, 90, 100], [100, 70, 95], [100, 95, 90], [100]].map(drifts), [
    true,
    true,
    false,
    false,
    false,
  ]);
  t.false(drifts([100, 50]));
});

test("a drift counts if chance does not explain it", (t) => {
  const countOf = (...all: number[][]) => driftingSeries(new Map(all.map((costs, i) => [String(i), costs]))).length;
  const falling = [100, 90, 80];
  const amongTen = (count: number) => Array.from({ length: 10 }, (_, i) => (i < count ? falling : [100, 80, 90]));
  t.is(countOf(falling), 0);
  t.is(countOf([100, 95, 90, 85, 80]), 1);
  t.is(countOf([100, 70, 50]), 1);
  t.is(countOf(...amongTen(4)), 0);
  t.is(countOf(...amongTen(5)), 5);
  t.is(countOf(falling, falling, falling), 3);
  t.is(countOf(falling, falling, falling.toReversed()), 0);
});

test("a caption names the exceptions to its limit, or counts them if the names are long", (t) => {
  const run = runOn("ext4", 3, "packed", 16);
  t.is(limitLine(run), "With a, the limit is the commands in flight. With b, the limit is one thread of a node.");
  t.is(
    limitLine(runWith({ "a, demo": {}, "b, demo": { thread: 0.97 }, "c, demo": {} })),
    "Limited by the commands in flight. With b, the limit is one thread of a node.",
  );
  t.is(
    limitLine(run, ({ name }) => name.repeat(200)),
    "Limited by the commands in flight in 1 of 2 cases, by one thread of a node in 1.",
  );
});

test("a flood with faults counts all changes of the leader, and says that its limits are those before the fault", (t) => {
  const calm = runOn("ext4", 3, "packed", 16);
  const clusters = [{ name: "forge", layouts: ["single"], timeoutScale: 1, elections: 7, handOvers: 0 }];
  const conditions = { warmUps: [], observations: [], ...calm.conditions, clusters };
  const run = withAllFields({ ...calm, settings: { fault: ["forge"] }, conditions });
  t.regex(findingsOf(run).join("\n"), /^Before the fault, .*leader changes 7 \(forge\)/s);
  t.regex(limitLine(run), /^With a, the limit before the fault is the commands in flight\. With b, /);
});

test("the floods before different faults have one load, and get one verdict", (t) => {
  const calm = runOn("ext4", 3, "packed", 16);
  const [sample] = calm.conditions?.observations ?? [];
  const linesOf = (cores: Record<string, number>) => {
    const observations = Object.entries(cores).map(([name, cores]) => ({
      ...sample,
      name,
      traits: traitsOfLabel(name),
      usage: { ...sample.usage, cores },
    }));
    const run = {
      ...calm,
      settings: { fault: ["forge", "censor", "restart"] },
      conditions: { ...calm.conditions, observations },
    };
    return findingsOf(run).filter((line) => line.startsWith("Before the fault"));
  };
  t.deepEqual(linesOf({ forge: 0.86, censor: 0.83, restart: 0.87 }), [
    "Before the fault, the rate was limited by the machine's cores (they were 86 % busy).",
  ]);
  t.regex(
    linesOf({ "forge, open=1": 0.3, "censor, open=1": 0.3, "forge, open=256": 0.9, "censor, open=256": 0.84 }).join(
      "\n",
    ),
    /^.* in flight .*: open=1\.\n.* cores .*: open=256\.$/,
  );
});

test("limits and warnings have a short form of their own for cells and captions", (t) => {
  const run = runOn("tmpfs (in memory)", 3, "packed", 16);
  t.like(limitsOf(run), [
    { name: "a", resource: "inFlight", share: 0.3, long: "the commands in flight" },
    { name: "b", resource: "thread", share: 0.97 },
  ]);
  t.deepEqual(captionWarningsOf(run), [
    "The nodes were not warm.",
    "The ledgers were in memory, where syncs cost nothing.",
  ]);
});

test("a term counts once if the nodes disagree on how it ended", (t) => {
  const statuses = [0, 1].map((failed) => ({ counters: { endedTerms: { failed, planned: 3 - failed } } }));
  t.deepEqual([endedTerms(statuses, "failed"), endedTerms(statuses, "planned")], [1, 2]);
});

test("the limit is the exhausted resource", (t) => {
  t.is(limitOf(idle), undefined);
  for (const name of Object.keys(idle)) t.is(String(limitOf({ ...idle, [name]: 0.9 })), name);
  t.is(limitOf({ ...idle, cores: 0.9, disk: 0.95 }), "cores", "a sync also waits for a core");
});

test("a link is blamed only if it is full, and a run says how busy it was otherwise", (t) => {
  const lineAt = (usage: Partial<Usage>) => limitLine(runWith({ "": usage }));
  t.is(lineAt({ link: 0.85 }), "Limited by a node's link (it was 85 % busy).");
  t.is(lineAt({ link: 0.99, cores: 0.86 }), "Limited by a node's link (it was 99 % busy).");
  t.is(lineAt({ link: 0.86, cores: 0.99 }), "Limited by the machine's cores (they were 99 % busy).");
  t.is(lineAt({ link: 0.84 }), "Limited by no single resource (the busiest link was 84 % busy).");
  t.is(lineAt({ link: 0.5 }), "Limited by no single resource (the busiest link was 50 % busy).");
  t.is(lineAt({ link: 0.49 }), "Limited by the commands in flight (the cores and the links were at most 49 % busy).");
  t.is(
    limitLine(runWith({ a: { link: 0.99 }, b: { link: 0.7 } })),
    "With a, the limit is a node's link. With b, nothing is full.",
  );
});

test("the findings name the limit of every variant, however many there are", (t) => {
  const names = [..."abcdefgh"];
  const run = runWith({ ...Object.fromEntries(names.map((name) => [name, { cores: 0.9 }])), i: {} });
  t.is(findingsOf(run)[0], `Limited by the machine's cores (they were 90 % busy): ${names.join("; ")}.`);
});

/** A flood for each name, in which all other resources are idle. */
function runWith(usages: Readonly<Record<string, Partial<Usage>>>): RunFile {
  const run = runOn("ext4", 3, "packed", 16);
  const [seen] = run.conditions?.observations ?? [];
  const observations = Object.entries(usages).map(([name, usage]) => ({ ...seen, name, usage: { ...idle, ...usage } }));
  return withAllFields({ ...run, conditions: { clusters: [], warmUps: [], observations } });
}

function runOn(storage: string, syncMs: number, layout: string, limit: number): RunFile {
  const seen: Observation = {
    name: "a",
    usage: idle,
    threadName: "applier",
    otherPrograms: 0,
    load: "flood",
    leaderChanges: 0,
    cpuUsPerCommand: 1,
  };
  const conditions = {
    clusters: [{ name: "", layouts: [layout], timeoutScale: 1, elections: 0, handOvers: 0 }],
    warmUps: [{ name: "a", commands: 9000, seconds: 120, isWarm: false }],
    observations: [seen, { ...seen, name: "b", usage: { ...idle, thread: 0.97 }, leaderChanges: 2 }],
  };
  const run = sampleRun("flood", { conditions, settings: { set: [`consensus.batchCommandsMax=${limit}`] } });
  return { ...run, setup: { ...run.setup, storage, syncMs } };
}

test("a bound on work is the limit if it holds commands back while no resource is exhausted", (t) => {
  const linesWith = (held: Record<string, number>) => {
    const run = runOn("ext4", 3, "packed", 16);
    for (const seen of run.conditions?.observations ?? []) Object.assign(seen, { held });
    return findingsOf(run).slice(0, 3);
  };
  t.deepEqual(linesWith({ window: 0.4, applier: 0.1 }), [
    "Limited by the bound on the work in each batch (commands were held back for 50 % of the time): a.",
    "Limited by one thread of a node (applier was 97 % busy): b.",
    "Raise consensus.windowBatches, as with --set consensus.windowBatches=16.",
  ]);
  t.regex(linesWith({ window: 0.1, prices: 0.8 }).join(), /followers' bound.*Offer less gas/);
  t.regex(linesWith({ window: 0.49 }).join(), /^Limited by the commands in flight/);
});

test("a run names limits and conditions, and a comparison names those that differ", (t) => {
  const onDisk = runOn("ext4", 3, "packed", 16);
  t.deepEqual(findingsOf(onDisk), [
    "Limited by the commands in flight (the cores were only 30 % busy): a.",
    "Limited by one thread of a node (applier was 97 % busy): b.",
    "Conditions: storage ext4; sync 3 ms; layout packed; timeoutScale 1; leader changes 2 (b).",
    "Not warm (a): the warm-up ended before the cost of a command was steady.",
  ]);
  const compared = renderComparison(onDisk, runOn("tmpfs (in memory)", 0.01, "single", 32));
  t.deepEqual(compared.match(/(?<=Warning: ).*(?= differs)/g), [
    "storage",
    "sync",
    "layout",
    "the setting consensus.batchCommandsMax",
  ]);
  t.regex(compared, /after: The ledgers were in memory/);
  t.notRegex(renderComparison(onDisk, runOn("ext4", 4, "packed", 16)), /Warning/);
});

test("one core that idles only during its node's syncs is the limit", (t) => {
  const run = runOn("ext4", 3, "single", 16);
  const limitOn = (name: string) => {
    const usage = { ...idle, cores: 0.8, thread: 0.65, disk: 0.15 };
    const seen = {
      name,
      traits: traitsOfLabel(name),
      usage,
      threadName: "actors",
      otherPrograms: 0,
      leaderChanges: 0,
      cpuUsPerCommand: 1,
    };
    const observations: Observation[] = [{ ...seen, load: "flood" }];
    return findingsOf(withAllFields({ ...run, conditions: { clusters: [], warmUps: [], observations } }))[0];
  };
  t.is(limitOn("cores=1"), "Limited by one core (with the waits for syncs, it was 95 % busy).");
  t.is(limitOn("cores=2"), "Limited by the commands in flight (the cores were only 80 % busy).");
});

test.serial("a generator sends with all keys, and is not busy while its thread is kept waiting", async (t) => {
  const clock = ownClock(t);
  const keys = new Set<number>();
  const send: Driver["send"] = (key) => {
    keys.add(key % 16);
    clock.jump(3000);
    return Promise.resolve();
  };
  const generator = generatorOf(
    { workload: demoOf(16), senders: [], next: () => demoPayload, send },
    new AbortController().signal,
  );
  const { busy } = await generator({ batched: false, open: 2, count: 16 }, { place: 0, places: 1 });
  t.is(keys.size, 16);
  t.true(busy < 0.5, String(busy));
});

test("batches and single commands have equally many commands in flight", (t) => {
  for (const [given, count] of [
    [{}, 256],
    [{ open: 1 }, 1],
    [{ open: 100 }, 112],
    [{ batch: 1000 }, 1000],
  ] as const)
    for (const flood of Object.values(equalFloods(demoOf(8), given))) t.is(commandsInFlight(demoOf(8), flood), count);
});

test("latency adds rates around its knee, if it has one", async (t) => {
  const triedUpTo = (most: number) => ascend([500, 1000, 2000, 3000, 4000], 2, async (rate) => rate > most);
  t.deepEqual(await triedUpTo(1300), [500, 1000, 2000, 3000, 1500, 1250]);
  t.deepEqual(await triedUpTo(100), [500, 1000]);
  t.is((await triedUpTo(9000)).length, 5);
});

test("a sweep over numbers is a curve for each of the other values", (t) => {
  const curveOf = (set: string, names: readonly string[]) => {
    const rows = names.map((series) => ({ series, xName: "", x: "", run: 1, metric: "m", unit: "u", value: 1 }));
    return sweepCurve(sampleRun("flood", { rows, settings: { set: [set] } }));
  };
  t.like(curveOf("consensus.tickMs=1,64", ["a=b, tickMs=1", "a=b, tickMs=64"]), {
    x: { title: "tickMs", scale: "log" },
    summary: [
      { series: "a=b", x: 1 },
      { series: "a=b", x: 64 },
    ],
  });
  t.is(curveOf("threads.layout=single,packed", ["threads.layout=single", "threads.layout=packed"]), undefined);
});

test("the advice installs packages where Juno finds them", (t) => {
  t.is(installCommand(["vega"], "/app/node_modules/juno-bft", "/app"), "npm install vega");
  t.is(installCommand(["vega"], "/app/node_modules/juno-bft", "/else"), 'npm install vega --prefix "/app"');
  t.is(
    installCommand(["vega"], "/opt/n/lib/node_modules/juno-bft", "/app"),
    'npm install vega --global --prefix "/opt/n"',
  );
});

test("busy cores are not the limit where more commands in flight make each much cheaper", (t) => {
  const run = runOn("ext4", 3, "packed", 16);
  const observations = Object.entries({ "open=1": 9000, "open=256": 200, "open=4096": 150 }).map(
    ([name, cpuUsPerCommand]) =>
      ({
        ...run.conditions?.observations[0],
        name,
        traits: traitsOfLabel(name),
        cpuUsPerCommand,
        usage: { ...idle, cores: 0.9 },
      }) as Observation,
  );
  t.deepEqual(
    findingsOf(withAllFields({ ...run, conditions: { clusters: [], warmUps: [], observations } })).slice(0, 2),
    [
      "Limited by the commands in flight (small batches kept the cores 90 % busy): open=1.",
      "Limited by the machine's cores (they were 90 % busy): open=256; open=4096.",
    ],
  );
});

test("a thread that alternates between computing and syncing is the limit", (t) => {
  const run = runOn("ext4", 3, "single", 16);
  // Older run files lack this field.
  const { omitsWaits: _, ...seen } = run.conditions.observations[0];
  const limitWith = (threadName: string, system: string, known = {}): string | undefined => {
    const usage = { ...idle, thread: 0.77, disk: 0.14 };
    const observations = [{ ...seen, threadName, usage, ...known }];
    const conditions = { clusters: [], warmUps: [], observations };
    return findingsOf(withAllFields({ ...run, setup: { ...run.setup, system }, conditions }))[0];
  };
  t.is(limitWith("actors", "Linux 6"), "Limited by one thread of a node (with its syncs, actors was 91 % busy).");
  t.regex(limitWith("applier", "Linux 6") ?? "", /commands in flight/, "another thread syncs");
  t.regex(limitWith("actors", "Darwin 25") ?? "", /commands in flight/, "its time includes the syncs");
  t.is(limitWith("actors", "Darwin 25", { omitsWaits: true }), limitWith("actors", "Linux 6"));
});

test("sizes with different layouts get a warning, as does a pool next to other programs", (t) => {
  const clusters = ["spread", "single"].map((name) => ({
    name,
    layouts: [name],
    timeoutScale: 1,
    elections: 0,
    handOvers: 0,
  }));
  const conditions = { clusters, warmUps: [], observations: [], parts: [{ name: "pool", otherPrograms: 0.8 }] };
  const warningsWith = (...set: string[]) =>
    captionWarningsOf(sampleRun("flood", { conditions, settings: { nodes: [4, 7], set } }));
  const others = "Other programs used up to 80 % of the machine.";
  t.deepEqual(warningsWith(), [others, "The sizes had different layouts of threads."]);
  t.deepEqual(warningsWith("threads.layout=spread,single"), [others]);
});
