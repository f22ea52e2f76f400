/** The supervisor with real, tiny processes. Each prints what it is asked to, so no test waits on a guess. */
import test, { type ExecutionContext } from "ava";
import { type Command, type End, type Supervisor, supervise } from "../../../../cluster/ops/launch/supervisor.ts";
import { eventually } from "../../../eventually.ts";
import { ownClock } from "../../../own-clock.ts";

type Watch = {
  readonly supervisor: Supervisor;
  readonly lines: string[];
  readonly crashes: { readonly end: End; readonly livedMs: number; readonly waitMs: number }[];
  readonly gone: End[];
  /** How many lines had come when it was gone. */
  readonly linesAtGone: number[];
};

const quick = { firstMs: 20, maxMs: 80, recoveredMs: 60_000 };

/** No timer of this supervisor runs unless the test moves the clock. */
function run(
  t: ExecutionContext,
  script: string,
  changes: Partial<Command> = {},
  onLine: (supervisor: Supervisor) => void = () => undefined,
): Watch {
  ownClock(t);
  const lines: string[] = [];
  const crashes: Watch["crashes"] = [];
  const gone: End[] = [];
  const linesAtGone: number[] = [];
  const command = { args: ["-e", script], env: process.env, backOff: quick, stopMs: 10_000, ...changes };
  const supervisor = supervise(command, {
    onLine: (line) => {
      lines.push(line);
      onLine(supervisor);
    },
    onCrash: (end, livedMs, waitMs) => crashes.push({ end, livedMs, waitMs }),
    onGone: (end) => {
      gone.push(end);
      linesAtGone.push(lines.length);
    },
  });
  t.teardown(async () => {
    supervisor.kill();
    await supervisor.down;
  });
  return { supervisor, lines, crashes, gone, linesAtGone };
}

function alive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

const pidOf = ({ supervisor }: Watch): number => {
  const state = supervisor.state();
  if (state.kind !== "running" || state.pid === undefined) throw new Error(`is ${state.kind}`);
  return state.pid;
};

/** Says that it is ready and waits for a signal. */
const waits = "console.log('ready'); setInterval(() => undefined, 1000);";

test.serial("a process that crashes is started again, after a wait that grows to the most", async (t) => {
  const clock = ownClock(t);
  const watch = run(t, "console.log(process.pid); process.exit(3)");
  for (const [restarts, waitMs] of [20, 40, 80, 80].entries()) {
    await eventually("a crash", () => watch.crashes.length > restarts);
    clock.jump(waitMs - 1);
    t.deepEqual([watch.supervisor.state(), watch.supervisor.restarts()], [{ kind: "waiting" }, restarts]);
    clock.jump(1);
  }
  await eventually("five crashes", () => watch.crashes.length === 5);
  t.deepEqual(
    watch.crashes.map(({ waitMs }) => waitMs),
    [20, 40, 80, 80, 80],
  );
  t.deepEqual(watch.crashes[0]?.end, { code: 3, signal: null, how: "exit code 3" });
  t.deepEqual(watch.supervisor.state(), { kind: "waiting" });
  t.is(watch.supervisor.restarts(), 4);
  t.is(new Set(watch.lines).size, 5, "five processes, each with its line");
  watch.supervisor.stop();
  t.like(await watch.supervisor.down, { code: null, signal: null });
  clock.jump(quick.maxMs);
  t.is(watch.supervisor.restarts(), 4, "none is started after the stop");
  t.deepEqual(watch.gone, []);
});

test.serial("after a long enough life the wait is the first again", async (t) => {
  const clock = ownClock(t);
  const watch = run(t, waits, { backOff: { ...quick, recoveredMs: 250 } });
  for (const [crashes, livedMs] of [0, 249, 250].entries()) {
    clock.jump(livedMs);
    process.kill(pidOf(watch), "SIGKILL");
    const crash = await eventually("the crash", () => watch.crashes[crashes]);
    t.is(crash.livedMs, livedMs);
    clock.jump(crash.waitMs);
  }
  t.deepEqual(
    watch.crashes.map(({ waitMs }) => waitMs),
    [20, 40, 20],
  );
});

test.serial("an uncaught error and a signal are crashes too, and reported in words", async (t) => {
  const thrown = run(t, "throw new Error('no more')");
  const killed = run(t, waits);
  await eventually("the start", () => killed.lines.length === 1);
  process.kill(pidOf(killed), "SIGKILL");
  await eventually("both crashes", () => thrown.crashes.length + killed.crashes.length === 2);
  t.deepEqual(thrown.crashes[0]?.end, { code: 1, signal: null, how: "exit code 1" });
  t.true(thrown.lines.includes("Error: no more"));
  t.deepEqual(killed.crashes[0]?.end, { code: null, signal: "SIGKILL", how: "SIGKILL" });
});

for (const code of [0, 2]) {
  test.serial(`a process that ends with ${code} stays down`, async (t) => {
    const watch = run(t, `console.log('last'); process.exitCode = ${code}`);
    const end = { code, signal: null, how: `exit code ${code}` };
    t.deepEqual(await watch.supervisor.down, end);
    t.deepEqual(watch.gone, [end]);
    t.deepEqual(watch.lines, ["last"]);
    ownClock(t).jump(quick.maxMs);
    t.deepEqual([watch.supervisor.restarts(), watch.crashes.length], [0, 0]);
    watch.supervisor.stop();
    t.deepEqual(watch.supervisor.state(), { kind: "down", end });
  });
}

test.serial("stop ends the process in order, and none is left", async (t) => {
  const watch = run(t, `process.on('SIGTERM', () => { console.log('bye'); process.exit(0); }); ${waits}`);
  await eventually("the start", () => watch.lines.includes("ready"));
  const pid = pidOf(watch);
  t.true(alive(pid));
  watch.supervisor.stop();
  watch.supervisor.stop();
  t.deepEqual(await watch.supervisor.down, { code: 0, signal: null, how: "exit code 0" });
  t.deepEqual(watch.lines, ["ready", "bye"]);
  t.false(alive(pid));
  t.deepEqual([watch.gone.length, watch.crashes.length], [0, 0]);
});

test.serial("a process that fails while it stops is not started again", async (t) => {
  const watch = run(t, `process.on('SIGTERM', () => process.exit(1)); ${waits}`);
  await eventually("the start", () => watch.lines.length === 1);
  watch.supervisor.stop();
  t.is((await watch.supervisor.down).code, 1);
  ownClock(t).jump(quick.maxMs);
  t.deepEqual([watch.supervisor.restarts(), watch.crashes.length], [0, 0]);
});

test.serial("one that ignores SIGTERM gets SIGKILL when its time is over, not before", async (t) => {
  const clock = ownClock(t);
  const watch = run(t, `process.on('SIGTERM', () => console.log('no')); ${waits}`, { stopMs: 2_000 });
  await eventually("the start", () => watch.lines.length === 1);
  watch.supervisor.stop();
  await eventually("its refusal", () => watch.lines.length === 2);
  clock.jump(1_999);
  process.kill(pidOf(watch), "SIGTERM");
  await eventually("a sign of life", () => watch.lines.length === 3);
  clock.jump(1);
  t.is((await watch.supervisor.down).signal, "SIGKILL");
});

test.serial("kill does not wait", async (t) => {
  const watch = run(t, `process.on('SIGTERM', () => undefined); ${waits}`);
  await eventually("the start", () => watch.lines.length === 1);
  watch.supervisor.stop();
  watch.supervisor.kill();
  t.is((await watch.supervisor.down).signal, "SIGKILL");
});

test.serial(
  "both outputs come line by line, the last one without a line end before the process counts as ended",
  async (t) => {
    const script = "process.stdout.write('a\\nb'); process.stderr.write('c\\r\\nd')";
    const watch = run(t, script);
    await watch.supervisor.down;
    t.deepEqual(watch.lines.toSorted(), ["a", "b", "c", "d"]);
  },
);

test.serial("what is still in the pipe when the process is gone comes before its end", async (t) => {
  // Held, so that nothing is read before; a pipe of Linux takes 64 KiB.
  const watch = run(t, "process.stdout.write('x\\n'.repeat(30_000)); process.exit(0)");
  watch.supervisor.hold(true);
  await watch.supervisor.down;
  t.deepEqual(watch.linesAtGone, [30_000]);
});

test.serial("a process knows that it was launched, and that its launcher is there", async (t) => {
  const script = `
    process.on("SIGUSR2", () => setImmediate(() => console.log("marker")));
    process.stdin.on("end", () => console.log("alone")).resume();
    console.log(process.env.JUNO_LAUNCHED, process.env.MARK, process.env.MALLOC_ARENA_MAX);
    setInterval(() => undefined, 1000);`;
  const watch = run(t, script, { env: { ...process.env, MARK: "m" } });
  await eventually("the line", () => watch.lines.length > 0);
  t.is(watch.lines[0], "1 m 2", "and its memory has two arenas");
  process.kill(pidOf(watch), "SIGUSR2");
  await eventually("the marker", () => watch.lines.length > 1);
  t.deepEqual(watch.lines.slice(1), ["marker"], "its input stays open");
});

/** Prints far more than a pipe and our buffers hold. */
const floods =
  "const line = 'x'.repeat(1023) + '\\n'; const on = () => { while (process.stdout.write(line)); process.stdout.once('drain', on); }; on();";

test.serial("what is held prints nothing until it may go on", async (t) => {
  const watch = run(t, floods);
  await eventually("the first line", () => watch.lines.length > 0);
  watch.supervisor.hold(true);
  const held = watch.lines.length;
  const marker = run(t, floods);
  await eventually("many lines of a later process", () => marker.lines.length > 1000);
  t.is(watch.lines.length, held);
  watch.supervisor.hold(false);
  await eventually("more lines", () => watch.lines.length > held);
});

for (const how of ["stop", "kill"] as const) {
  test.serial(`where nobody reads what it prints, ${how} ends it all the same`, async (t) => {
    // As the launcher does while its own output is full: whatever comes holds the node again.
    const watch = run(t, floods, {}, (supervisor) => supervisor.hold(true));
    await eventually("the first line", () => watch.lines.length > 0);
    const pid = pidOf(watch);
    watch.supervisor[how]();
    t.regex((await watch.supervisor.down).how, /^SIG(TERM|KILL)$/);
    t.false(alive(pid));
  });
}
