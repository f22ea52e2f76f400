/** The tools around a run: disabled clocks, shrinker, saved files, threads, command line. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import test from "ava";
import type { Durable } from "../../wire/durable.ts";
import type { Term } from "../../wire/types.ts";
import { type Adversary, nobody } from "./adversary.ts";
import { forbiddenCalls } from "./forbidden-calls.ts";
import { calm } from "./options.ts";
import { runOnCores } from "./run-on-cores.ts";
import { differing } from "./run-seed.ts";
import { readRun, replay, savedRunOf, saveRun } from "./saved-run.ts";
import { kindOf, shrink } from "./shrink.ts";
import { type Run, simulate } from "./simulation.ts";
import { replayTape, seededTape, unpackStreams } from "./tape.ts";
import { twoFaced } from "./two-faced.ts";
import { broken, type Invariant } from "./world.ts";

const forgetTerm = (durable: Durable): Durable => ({ ...durable, term: 0 as Term, vote: undefined });
const rough = { ...calm, crashEveryMs: 300, loss: 0.05, commands: 4, faultMs: 1_200 };
const program = fileURLToPath(new URL("./sim.ts", import.meta.url));

function failingSeed(run: Omit<Run, "seed">): number {
  for (let seed = 1; seed <= 300; seed++) if (simulate({ ...run, seed }).failure !== undefined) return seed;
  throw new Error("no seed breaks anything");
}

test("a failing run is shrunk and saved; replayed, it breaks the same invariant with the same trace", (t) => {
  const seed = failingSeed({ options: rough, remember: forgetTerm });
  const tape = seededTape(seed, true);
  const first = simulate({ seed, options: rough, remember: forgetTerm, tape });
  const small = shrink({ seed, options: rough, rest: { remember: forgetTerm }, simulate });
  if (small === undefined || first.failure === undefined) {
    t.fail("the run does not break twice");
    return;
  }
  t.is(kindOf(small.failure), kindOf(first.failure));
  const drawn = (streams: Readonly<Record<string, readonly number[]>>): number => Object.values(streams).flat().length;
  t.true(drawn(small.streams) < drawn(tape.recorded()) / 2);
  const folder = mkdtempSync(path.join(tmpdir(), "juno-sim-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const read = readRun(saveRun(folder, "forgets", savedRunOf(small, "nobody", "A node forgets its term.")));
  if (!read.ok) {
    t.fail(read.reason);
    return;
  }
  const { saved } = read;
  const options = { ...calm, ...saved.options };
  const fromFile = replayTape(unpackStreams(saved.tape));
  const again = simulate({ seed, options, tape: fromFile, remember: forgetTerm });
  t.is(again.traceHash, saved.traceHash);
  t.is(again.failure?.invariant, saved.invariant);
  // With the rule in its place the same tape breaks nothing.
  t.is(simulate({ seed, options, tape: replayTape(unpackStreams(saved.tape)) }).failure, undefined);
});

test("a saved run with two-faced liars replays with the same trace", (t) => {
  const noPings: Invariant = {
    name: "NoPingOfALiar",
    onStep: ({ liars }, _, __, mail) => {
      if (mail.kind === "ping" && liars.has(mail.value.node)) broken("NoPingOfALiar", "one arrives");
    },
  };
  const rest = { watch: [noPings] };
  const seed = failingSeed({ options: rough, adversary: twoFaced, ...rest });
  let attempts = 0;
  const isOver = (): boolean => attempts >= 30;
  const onProgress = (): void => void attempts++;
  const small = shrink({ seed, options: rough, adversary: twoFaced, rest, isOver, onProgress, simulate });
  t.is(attempts, 30);
  const saved = small && savedRunOf(small, twoFaced.name, "A liar pings.");
  t.like(saved && replay(saved, rest), { traceHash: saved?.traceHash, failure: { invariant: "NoPingOfALiar" } });
});

test("a file that is no saved run is refused with a reason", (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), "juno-sim-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, "x.json");
  t.like(readRun(file), { ok: false, reason: `${file} cannot be read` });
  writeFileSync(file, "{");
  t.like(readRun(file), { ok: false, reason: `${file} is not JSON` });
  writeFileSync(file, '{"version":2}');
  t.like(readRun(file), { ok: false, reason: `${file} is not a saved run of version 1` });
});

test("a run that uses the clock, random numbers or a timer is stopped; afterwards they work again", (t) => {
  for (const ask of forbiddenCalls) {
    const asking: Adversary = {
      ...nobody,
      start: () => {
        ask();
        return {};
      },
    };
    t.throws(() => simulate({ seed: 1, adversary: asking }), { message: /is asked for in a simulated run/ });
    t.notThrows(ask);
  }
});

test("two runs that differ are a failure", (t) => {
  const one = simulate({ seed: 1, options: calm });
  t.is(differing(one, simulate({ seed: 1, options: calm })), undefined);
  t.is(differing(one, simulate({ seed: 2, options: calm }))?.invariant, "Determinism");
});

test("threads run each seed once", async (t) => {
  const { signal } = new AbortController();
  const options = { ...calm, commands: 2, faultMs: 300 };
  const onProgress = (): void => undefined;
  const summary = await runOnCores({ first: 20, schedules: 9, options, cores: 2, signal, onProgress });
  t.like(summary, { passed: 9, failed: 0, twice: 1, real: 0 });
});

test("a failure and the command that replays it are printed while the search goes on", async (t) => {
  const breakEachRun = `
    import { nobody } from "${new URL("./adversary.ts", import.meta.url)}";
    import { broken } from "${new URL("./world.ts", import.meta.url)}";
    nobody.start = () => ({ healed: () => broken("Canary", "on purpose") });`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(breakEachRun)}`;
  const words = ["--schedules", "1000000", "--seed", "2", "--nodes", "1", "--adversary", "nobody", "--cores", "1"];
  const child = spawn(process.execPath, [preload, program, ...words]);
  const exited = once(child, "exit");
  t.teardown(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  t.is((await lines.next()).value, "seed 2: invariant Canary is broken: on purpose");
  t.is((await lines.next()).value, "  see it: npm run sim -- --seed 2 --nodes 1 --adversary nobody --trace");
});

test("unknown options and wrong numbers are refused with one line", (t) => {
  for (const [words, line] of [
    [["--schedle", "3"], /^Unknown option '--schedle'; npm run sim -- --help lists the options\n$/],
    [["--adversary", "x"], /^--adversary must be nobody or two-faced; is x\n$/],
    [["--nodes", "14"], /^--nodes must be a whole number from 1 to 13; is 14\n$/],
  ] as const) {
    const { status, stderr } = spawnSync(process.execPath, [program, ...words], { encoding: "utf8" });
    t.is(status, 2);
    t.regex(stderr, line);
  }
});
