/** The applier with a real application: waiting queries share one time limit, which still ends each endless one. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { type Context, type RunningScriptOptions, Script } from "node:vm";
import test, { type ExecutionContext } from "ava";
import { receive, start } from "../../actors/applier.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { type HungQueries, openHungQueries } from "../../cluster/replica/hung-queries.ts";
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { TimedOut, withTimeLimit } from "../../cluster/replica/time-limit.ts";
import type { CreateApplication } from "../../state-machine/application.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { bindQuestion, innerOutcomeOf } from "../../wire/receipt-question.ts";
import type { ClientId, Digest, LogIndex, RequestId } from "../../wire/types.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import { ownClock } from "../own-clock.ts";
import { idleIo } from "./echo-machine.ts";

const block = (ms?: number): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

/** Lets the time pass that is left of the limit. The thread works for `workMs` of it, and stands still for `idleMs`. */
type RunOut = (spent: { readonly workMs?: number; readonly idleMs?: number }) => void;

/** The limit ends only when the test says so. SIGINT then stops the script, in the same way as a timeout of `node:vm`. */
function ownTimeLimit(t: ExecutionContext): RunOut {
  const clock = ownClock(t);
  const { runInContext } = Script.prototype;
  let cpuUs = 0;
  let endsAt = Number.POSITIVE_INFINITY;
  t.teardown(() => mock.restoreAll());
  mock.method(process, "threadCpuUsage", (before = { user: 0 }) => ({ user: cpuUs - before.user, system: 0 }));
  function runUntilSignal(this: Script, context: Context, { timeout = 0 }: RunningScriptOptions): unknown {
    endsAt = clock.now() + timeout;
    try {
      return runInContext.call(this, context, { breakOnSigint: true });
    } catch (error) {
      if (Object(error).code !== "ERR_SCRIPT_EXECUTION_INTERRUPTED") throw error;
      throw Object.assign(new Error("timed out"), { code: "ERR_SCRIPT_EXECUTION_TIMEOUT" });
    }
  }
  mock.method(Script.prototype, "runInContext", runUntilSignal);
  return ({ workMs = 0, idleMs = 0 }) => {
    cpuUs += 1000 * workMs;
    clock.jump(workMs + idleMs);
    t.true(clock.now() >= endsAt, "the limit is no longer than its setting");
    process.kill(process.pid, "SIGINT");
    block();
  };
}

const queryMsMax = 1000;
const tooLong = "Error: the application did not answer this query within 1 s";

/** The applier's clock moves only while a query hangs. `onClock` runs at each reading. */
function applierWith(runOut: RunOut, hung?: HungQueries) {
  const seen = { now: 0, limits: 0, runs: 0, warnings: [] as string[], onClock: (): unknown => undefined };
  const create: CreateApplication = () => {
    let isHalfway = false;
    return {
      apply: () => ({ ok: true, text: "" }),
      query: (bytes) => {
        const question = Buffer.from(bytes).toString();
        if (question === "throw") throw new Error("thrown");
        if (question === "slow") {
          seen.runs++;
          seen.now += 5000;
        }
        if (question === "suspended late" && seen.runs++ === 0) runOut({ workMs: 200, idleMs: 1100 });
        if (question === "loop" || question === "block" || (question === "suspended" && seen.runs++ === 0)) {
          isHalfway = true;
          seen.now += queryMsMax;
          runOut(question === "loop" ? { workMs: queryMsMax } : { idleMs: queryMsMax });
        }
        return { ok: !isHalfway, text: isHalfway ? "halfway" : question };
      },
      snapshot: () => new Uint8Array(),
    };
  };
  const validators = [{ id: 0, name: "node0", publicKey: new Uint8Array(32) }];
  const configuration = configurationOf({ name: "juno", validators, clients: [], admins: [], rules: 5 });
  const warn = (text: string): void => void seen.warnings.push(text);
  const hosted = { first: "0".repeat(64), moduleOf: () => ({ create, commandMs: 0 }), warn, queryMsMax, hung };
  const machine = createNodeStateMachine(new Uint8Array(32) as Digest, configuration, undefined, hosted);
  const { queryLimit: limit } = machine;
  if (limit === undefined) throw new Error("an application has a limit");
  const run = (queries: () => void) => {
    seen.limits++;
    return limit.run(queries);
  };
  const now = (): number => {
    seen.onClock();
    return seen.now;
  };
  const io = { ...idleIo, machine: { ...machine, queryLimit: { ...limit, run } }, now, later: () => undefined };
  const state = start({ checkpointEvery: 1_000_000 }, io);
  const questions: Uint8Array[] = [];
  const ask = (client: number, text: string, module = "application\n"): void => {
    const request = questions.push(Buffer.from(module + text)) as RequestId;
    const question = bindQuestion(Buffer.from(module + text));
    receive(state, { kind: "query", query: { client: client as ClientId, request, index: 0 as LogIndex, question } });
  };
  const answers = (): string[] =>
    receive(state, { kind: "drained" }).flatMap(({ mail }) =>
      mail.kind === "queryResponse"
        ? [showOutcome(innerOutcomeOf(questions[mail.request - 1], mail.outcome) ?? new Uint8Array()).text]
        : [],
    );
  return { seen, ask, answers };
}

test.serial("all waiting queries share one limit, and other questions need none", (t) => {
  const { seen, ask, answers } = applierWith(ownTimeLimit(t));
  const texts = Array.from({ length: 300 }, (_, client) => `q${client}`);
  for (const [client, text] of texts.entries()) ask(client, text);
  t.deepEqual(answers(), texts);
  ask(0, "juno/quotas", "");
  t.is(answers().length, 1);
  t.deepEqual(answers(), []);
  t.is(seen.limits, 1);
});

test.serial("a query that throws does not end the turn", (t) => {
  const { ask, answers } = applierWith(ownTimeLimit(t));
  for (const text of ["a", "throw", "b"]) ask(1, text);
  t.deepEqual(answers(), ["a", "Error: the application threw an exception; see a node's log", "b"]);
});

test.serial("an endless query amid a flood is ended, its client pauses, and no other answer is lost", (t) => {
  const { seen, ask, answers } = applierWith(ownTimeLimit(t));
  for (let turn = 0; turn < 5; turn++) {
    for (let client = 0; client < 400; client++) ask(client, "flood");
    t.is(answers().length, 400);
  }
  ask(1, "before");
  ask(2, "loop");
  ask(2, "paused");
  ask(3, "after");
  ask(4, "loop");
  t.deepEqual(answers(), ["before", tooLong]);
  t.deepEqual(answers(), ["after", tooLong]);
  t.is(seen.warnings.length, 1);
  seen.now += 2500;
  ask(2, "paused");
  t.deepEqual(answers(), []);
  seen.now += 500;
  t.deepEqual(answers(), ["paused"]);
});

test.serial("a slow query runs once, however often its client repeats it", (t) => {
  const { seen, ask, answers } = applierWith(ownTimeLimit(t));
  for (const text of ["slow", "slow"]) ask(1, text);
  t.deepEqual(answers(), ["slow", "slow"]);
  // These repeats were sent during the run.
  for (let repeat = 0; repeat < 5; repeat++) ask(1, "slow");
  t.deepEqual(answers(), []);
  seen.now += 15_000;
  ask(1, "quick");
  t.deepEqual(answers(), ["quick"]);
  t.is(seen.runs, 1);
});

test.serial("a query that used no processor until the limit runs again, and is not blamed", (t) => {
  const { seen, ask, answers } = applierWith(ownTimeLimit(t));
  for (const client of [1, 1, 2]) {
    ask(client, "suspended");
    t.deepEqual(answers(), ["suspended"]);
  }
  t.deepEqual(seen.warnings, []);
});

test.serial("a query that uses no processor in its second run either is ended", (t) => {
  const { seen, ask, answers } = applierWith(ownTimeLimit(t));
  ask(1, "block");
  t.deepEqual(answers(), [tooLong]);
  t.is(seen.warnings.length, 1);
});

test.serial("a query that had worked for a while before it was suspended is not blamed either", (t) => {
  const { seen, ask, answers } = applierWith(ownTimeLimit(t));
  ask(1, "suspended late");
  t.deepEqual(answers(), ["suspended late"]);
  t.deepEqual(seen.warnings, []);
});

test.serial("if the time runs out between two queries, neither is blamed", (t) => {
  const runOut = ownTimeLimit(t);
  const { seen, ask, answers } = applierWith(runOut);
  for (const text of ["a", "b", "c"]) ask(1, text);
  let readings = 0;
  seen.onClock = () => seen.limits === 1 && ++readings === 3 && runOut({ idleMs: queryMsMax });
  t.deepEqual([...answers(), ...answers()], ["a", "b", "c"]);
  t.is(seen.limits, 2);
  t.deepEqual(seen.warnings, []);
});

test.serial("a query that the limit has ended is not remembered as hung", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const file = join(path, "hung-queries");
  const runOut = ownTimeLimit(t);
  const isNoted = (): boolean => existsSync(file) && readFileSync(file, "utf8") !== "";
  const runOutOnceNoted: RunOut = (spent) => {
    while (!isNoted()) block(20);
    runOut(spent);
  };
  const { ask, answers } = applierWith(runOutOnceNoted, openHungQueries(file, t.fail));
  ask(1, "loop");
  t.deepEqual(answers(), [tooLong]);
  await eventually("the note's removal", () => !isNoted());
});

test("the real limit ends a loop and a blocked thread", (t) => {
  const loop = (): void => {
    for (;;);
  };
  for (const run of [loop, block]) t.throws(() => withTimeLimit(10, run), { instanceOf: TimedOut });
});
