/** The driver's rules: when it starts, warms, suspends and stops a cluster, and how it names each measurement. */
import test from "ava";
import { nameOf, type Traits } from "../../bench/data/traits.ts";
import { runExperiment } from "../../bench/experiment/run-experiment.ts";
import { type Session, silentSession } from "../../bench/experiment/session.ts";
import type { Subject, Treatment } from "../../bench/experiment/treatment.ts";
import { generatorOf } from "../../bench/load/generator.ts";
import { demoOf } from "../../bench/load/workloads.ts";
import { canSuspend } from "../../bench/testbed/machine.ts";

type Changes = Partial<Treatment<Subject>>;

/** Runs treatments whose clusters answer at once. Returns the events of each treatment, and those of all in their order. */
async function eventsOf(runs: number, all: Record<string, Changes>) {
  const session: Session = {
    ...silentSession(new AbortController().signal, 1),
    engine: "simd",
    set: [],
    settings: new Map(),
  };
  const events: (readonly [name: string, event: string])[] = [];
  const treatments = Object.entries(all).map(([name, changes]): Treatment<Subject> => {
    const record = async (event: string) => void events.push([name, event]);
    const workload = demoOf(1);
    const driver = { workload, senders: [], next: () => new Uint8Array(), send: () => record("load") };
    const cluster: Subject = {
      generators: [generatorOf(driver, session.signal)],
      signal: session.signal,
      cpuMs: async () => 0,
      suspend: () => void record("suspend"),
      resume: () => record("resume"),
      finish: () => record("finish"),
      [Symbol.asyncDispose]: () => record("stop"),
    };
    return {
      variant: { nodes: 1, set: [], traits: { system: name } },
      workload,
      lifetime: "kept",
      start: () => record("start").then(() => cluster),
      floods: [{ batched: false, open: 1, count: 1 }],
      measure: (_, run) => record(`run${run}`),
      ...changes,
    };
  });
  await runExperiment({ settings: {}, treatments, runs, warmUp: { count: 1 } }, session);
  const of = (name: string) =>
    events
      .filter(([owner]) => owner === name)
      .map(([, event]) => event)
      .join(" ");
  return { of, order: events.map(([name]) => name).join(""), journal: session.journal };
}

const renewed = "start load run1 finish stop start load run2 finish stop";
const undisturbed = "start load run1 run2 finish stop";

test("a cluster lives as long as its treatment says", async (t) => {
  const { of, journal } = await eventsOf(2, { a: {}, b: { lifetime: "one run" }, c: { lifetime: "external" } });
  t.is(of("a"), canSuspend ? "start load run1 suspend resume load run2 finish stop" : renewed);
  t.is(of("b"), renewed);
  t.is(of("c"), undisturbed);
  t.deepEqual(new Set(journal.warmUps.map(({ name }) => name)), new Set(["a", "b", "c"]));
});

test("a cluster that serves one run is new for each, also if it is the only one", async (t) => {
  t.is((await eventsOf(2, { a: { lifetime: "one run" } })).of("a"), renewed);
});

test("the clusters of two blocks never exist at the same time", async (t) => {
  const { of, order } = await eventsOf(2, { a: { block: "a" }, b: { block: "b" } });
  t.regex(order, /^a+b+$/);
  t.deepEqual([of("a"), of("b")], [undisturbed, undisturbed]);
});

test("a running cluster gets only the warm-up that its treatment names, and no warning for it", async (t) => {
  const running = { lifetime: "external", mayBeWarm: true } as const;
  const { of, journal } = await eventsOf(1, { a: { ...running, floods: [] }, b: { ...running, warmUp: { count: 3 } } });
  t.deepEqual([of("a"), of("b")], ["start run1 finish stop", "start load load load run1 finish stop"]);
  t.deepEqual(journal.warmUps, []);
});

test("a treatment that fails is stopped and named, and the others go on", async (t) => {
  const failing = { lifetime: "external", measure: () => Promise.reject(new Error("broken")) } as const;
  const { of, journal } = await eventsOf(2, { a: failing, b: { lifetime: "external" } });
  t.deepEqual([of("a"), of("b")], ["start load stop", undisturbed]);
  t.deepEqual(journal.errors, ["a: broken"]);
});

test("treatments must differ in their traits, since they would share one limit", async (t) => {
  const sizes = { a: { variant: { nodes: 4, set: [] } }, b: { variant: { nodes: 7, set: [] } } };
  await t.throwsAsync(eventsOf(1, sizes), { message: /treatments differ in traits/ });
});

test("a measurement's name follows from its traits", (t) => {
  const names: Record<string, Traits> = {
    "": {},
    "kill, nodes=7, other checkout": { checkout: "other", swept: { nodes: "7" }, fault: "kill" },
    "nodes=4, single": { swept: { nodes: "4" }, batching: "leader" },
    "nodes=16, 10 Mbit/s, 0 ms, demo": { swept: { nodes: "16" }, mbit: 10, delayMs: 0, workload: "demo" },
    "unlimited, 40 ms, demo, one at a time": { mbit: 0, delayMs: 40, workload: "demo", isAlone: true },
    "gateway with keys": { via: "keyed" },
    "one validator, spread, cores=2": { subject: "validator", layout: "spread", cores: 2 },
    "4 nodes, batched, verifying threads=3": { subject: "cluster", nodes: 4, batching: "client", threads: 3 },
    // The rows of `peers` have these names, by which `compare` pairs them with those of older runs.
    "std/money, 256 clients, steady 500/s": { workload: "money", clients: 256, rate: 500 },
    "demo, one client, 256 requests in flight": { workload: "demo", clients: 1, inFlight: 256 },
    "demo, one client, batches of 128": { workload: "demo", clients: 1, batch: 128 },
    "Juno, demo, one at a time": { system: "Juno", workload: "demo", clients: 1, isAlone: true },
  };
  t.deepEqual(Object.values(names).map(nameOf), Object.keys(names));
});
