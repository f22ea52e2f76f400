/** The benchmarks' faulty members, on real processes. */
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { victimMetric } from "../../bench/data/metrics.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { type Session, silentSession } from "../../bench/experiment/session.ts";
import { type FaultKind, momentMetrics, othersMetric } from "../../bench/faults/fault.ts";
import { faultKinds } from "../../bench/faults/fault-kinds.ts";
import { startFaultyCluster } from "../../bench/faults/faulty-cluster.ts";
import { partition } from "../../bench/faults/partition.ts";
import { measureFlood } from "../../bench/load/measure-flood.ts";
import { demoOf } from "../../bench/load/workloads.ts";
import { calmMetrics } from "../../bench/verbs/faults/calm-report.ts";
import { calmMetric, shareMetrics } from "../../bench/verbs/faults/share-report.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { isNear, measured } from "./bench-measured.ts";
import { oneOf, rowsOf } from "./bench-run-file.ts";

const recovery = "recovery --quick --rate 50 --warm-up 0 --fault";
const gapMetric = "gap from the fault to the next commit";

function quietSession(): Session {
  return { ...silentSession(new AbortController().signal, 1), engine: "simd", set: [], settings: new Map() };
}

function storyOf({ conditions }: RunFile, fault: string): string {
  return conditions?.clusters.find(({ name }) => name === fault)?.story?.lines.join("\n") ?? "";
}

test.serial("a leader that equivocates is noticed and replaced, and the others keep the evidence", async (t) => {
  const run = await measured(t, `${recovery} equivocate`);
  t.regex(
    storyOf(run, "equivocate"),
    /^The leader (node\d) signed two .*both batches with the signatures of \1\..*was replaced after .*have the same log.*same state.*Acct2 grew by [1-9]/s,
  );
  t.true(oneOf(run.rows, momentMetrics.noticed) < oneOf(run.rows, momentMetrics.replaced));
});

test.serial("recovery measures an application with its own workload, and leaves out the queries", async (t) => {
  const load = "--application examples/key-value/store.mjs --workload examples/key-value/ycsb.mjs --keys 2";
  const run = await measured(t, `recovery --quick --rate 200 --warm-up 0 --fault equivocate ${load}`);
  t.like(run.settings, { workload: "ycsb.mjs", application: "store.mjs", keys: 2 });
  t.regex(storyOf(run, "equivocate"), /The load got \d+ answers, and the log has exactly as many/);
  t.regex(run.notes.join(), /queries .* are not in the figures/);
  for (const [flags, reason] of [
    [`${load} --fault censor`, /censor sends commands of the demo/],
    ["--workload balances", /needs a workload that has commands/],
    ["--application examples/key-value/store.mjs", /give them with --workload/],
  ] as const)
    t.regex((await runJunoHere(["bench", "recovery", ...flags.split(" ")])).stderr, reason);
});

test.serial("a flood from two generators goes on after its leader forges a command", async (t) => {
  const run = await measured(t, "flood --quick --workload demo --open 4 --generators 2 --fault forge");
  t.regex(storyOf(run, "forge"), /name of client2, .*stored that batch .*forged command is in no honest log/s);
  const share = oneOf(run.rows, shareMetrics.whole);
  t.true(share > 0);
  isNear(t, share, oneOf(run.rows, "throughput") / oneOf(run.rows, calmMetric));
});

test.serial("a flood with a killed leader may use all 1,000 keys", async (t) => {
  const run = await measured(t, "flood --quick --workload demo --keys 1000 --open 1 --warm-up 0 --fault kill");
  t.regex(storyOf(run, "kill"), /Acct2 grew by [1-9]/);
});

test.serial("a censored client waits until the leader is replaced", async (t) => {
  const { rows, samples } = await measured(t, `${recovery} censor`);
  t.true(oneOf(rows, victimMetric) > oneOf(rows, momentMetrics.replaced));
  t.is(oneOf(rows, "longest wait of a command"), Math.max(oneOf(rows, victimMetric), oneOf(rows, othersMetric)));
  t.true(rowsOf(samples, "latency", "censor, run 1, censored client").length >= 10);
});

test.serial("the nodes count the noise of a validator and of clients", async (t) => {
  const run = await measured(t, `${recovery} noisy-validator,noisy-client`);
  const counted = (fault: string, pattern: RegExp) =>
    Number(pattern.exec(storyOf(run, fault))?.[1]?.replaceAll(",", ""));
  const aside = counted("noisy-validator", /set (\S+) messages aside/);
  t.true(aside > 0 && counted("noisy-validator", /sent (\S+) useless/) >= aside);
  const refused = counted("noisy-client", /refused (\S+) wrong signatures/);
  t.true(refused > 0 && counted("noisy-client", /queued (\S+) commands/) >= 8 * refused);
  t.true(counted("noisy-client", /queued (\S+) copies/) > 0);
});

test.serial("a restarted follower catches up, and is part of the audit", async (t) => {
  const run = await measured(t, `${recovery} restart`);
  t.true(oneOf(run.rows, momentMetrics.restarted) > 4900);
  t.true(oneOf(run.rows, momentMetrics.caughtUp) > oneOf(run.rows, momentMetrics.restarted));
  t.regex(storyOf(run, "restart"), /node0, node1, node2 and node3 have the same log/);
});

test.serial("with longer timeouts, the timeline of a frozen leader goes on past the outage", async (t) => {
  const run = await measured(t, `${recovery} freeze --set consensus.timeoutScale=4`);
  const gapMs = oneOf(run.rows, gapMetric);
  t.true(gapMs > 3000);
  const times = rowsOf(run.samples, "latency").map(({ x }) => Number(x));
  t.true(Math.min(...times) < -900 && Math.max(...times) > gapMs);
  // On a busy machine, latency may never get calm.
  t.is(
    oneOf(run.rows, calmMetrics.end) === 0,
    run.notes.some((note) => note.startsWith("in run 1 (freeze)")),
  );
});

test.serial("a partition stops all commits until the links return, at each size and behind delays", async (t) => {
  const run = await measured(
    t,
    "recovery --quick --rate 20 --warm-up 0 --fault partition -n 4,5 --delay 5 --payload 64",
  );
  for (const [name, halves] of Object.entries({
    "partition, nodes=4": /node0 and node1 were cut off from node2 and node3\..*node0, node1, node2 and node3 have/s,
    "partition, nodes=5": /node0, node1 and node2 were cut off from node3 and node4\..*node0, .* and node4 have/s,
  })) {
    t.regex(storyOf(run, name), halves);
    const returnedMs = oneOf(run.rows, momentMetrics.returned, name);
    t.true(returnedMs > 4900 && oneOf(run.rows, gapMetric, name) > returnedMs);
    t.true(rowsOf(run.samples, "latency", `${name}, run 1`).some(({ x }) => Number(x) > returnedMs + 1000));
  }
});

test.serial("a flood goes on after a partition", async (t) => {
  const run = await measured(t, "flood --quick --workload demo --open 4 --warm-up 0 --fault partition");
  t.regex(storyOf(run, "partition"), /no node committed a later entry.*Acct2 grew by [1-9]/s);
});

test.serial("a partition whose links stay whole fails", async (t) => {
  const kind: FaultKind = { title: "", begin: (scene) => partition({ ...scene, setSplit: async () => undefined }) };
  await using faulty = await startFaultyCluster(kind, { nodes: 4, set: [] }, { workload: demoOf(1) }, quietSession());
  await measureFlood(faulty, { batched: false, count: 10 });
  const fault = await (await faulty.prepareRun()).begin();
  while (!fault.isSettled()) await measureFlood(faulty, { batched: false, count: 10 });
  await t.throwsAsync(fault.end(), { message: /^the fault did not happen: the log ended at index/ });
});

test.serial("a run fails if its fault did not happen, or if a command is missing or doubled", async (t) => {
  const session = quietSession();
  const variant = { nodes: 4, set: [] };
  await using faulty = await startFaultyCluster(faultKinds.forge, variant, { workload: demoOf(1) }, session);
  // Validators report their clocks and states after the first entries, once a second. Then the cluster is idle.
  const commits = async () => (await faulty.statuses()).map(({ commitIndex }) => commitIndex).join();
  for (let before = ""; before !== (await commits()); await sleep(4000)) before = await commits();
  const { begin, audit } = await faulty.prepareRun();
  // Without load, the leader sends no batch that a relay could change.
  await t.throwsAsync((await begin()).end(), { message: /^the fault did not happen/ });
  await measureFlood(faulty, { batched: false, count: 10 });
  const ended = { beganAt: 0, moments: {}, lines: [], figures: [], culprit: undefined };
  await t.throwsAsync(audit(11, ended), { message: /missing: 11 were answered, but the log has 10/ });
  await t.throwsAsync(audit(9, ended), { message: /doubled: 9 were answered, but the log has 10/ });
  await t.notThrowsAsync(audit(10, ended));
});
