/** The benchmarks' faulty members, on real processes. */
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { victimMetric } from "../../bench/data/metrics.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { type Session, silentSession } from "../../bench/experiment/session.ts";
import { momentMetrics, othersMetric } from "../../bench/faults/fault.ts";
import { faultKinds } from "../../bench/faults/fault-kinds.ts";
import { startFaultyCluster } from "../../bench/faults/faulty-cluster.ts";
import { measureFlood } from "../../bench/load/measure-flood.ts";
import { demoOf } from "../../bench/load/workloads.ts";
import { calmMetric, shareMetrics } from "../../bench/verbs/faults/share-report.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { isNear, measured } from "./bench-measured.ts";
import { oneOf, rowsOf } from "./bench-run-file.ts";

const recovery = "recovery --quick --rate 50 --warm-up 0 --fault";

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

test.serial("a run fails if its fault did not happen, or if a command is missing or doubled", async (t) => {
  const session: Session = {
    ...silentSession(new AbortController().signal, 1),
    engine: "simd",
    set: [],
    settings: new Map(),
  };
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
