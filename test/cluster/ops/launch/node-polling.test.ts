import test, { type ExecutionContext } from "ava";
import { poll, type Watched } from "../../../../cluster/ops/launch/node-polling.ts";
import { supervise } from "../../../../cluster/ops/launch/supervisor.ts";
import { controlPath } from "../../../../cluster/status/control-path.ts";
import type { Wanted } from "../../../../cluster/status/node-status.ts";
import { type Closable, serveControl } from "../../../../cluster/status/serve-control.ts";
import { eventually } from "../../../eventually.ts";
import { ownClock, steadyClock } from "../../../own-clock.ts";
import { sampleStatus } from "../../sample-status.ts";
import { temporaryFolder } from "../../temporary-folder.ts";

/** A process that runs until the test is over, and a control socket that answers for it. */
function node(t: ExecutionContext): Watched {
  const command = {
    args: ["-e", "setInterval(() => undefined, 1000)"],
    env: process.env,
    backOff: { firstMs: 60_000, maxMs: 60_000, recoveredMs: 60_000 },
    stopMs: 1000,
  };
  const supervisor = supervise(command, { onLine: () => undefined, onCrash: () => undefined, onGone: () => undefined });
  t.teardown(async () => {
    supervisor.kill();
    await supervisor.down;
  });
  return { name: "node0", dataFolder: temporaryFolder(t), supervisor, status: undefined, before: undefined };
}

async function serve(
  t: ExecutionContext,
  { dataFolder }: Watched,
  status: (wanted: Wanted) => Promise<object>,
): Promise<Closable> {
  const control = await serveControl(controlPath(dataFolder), status);
  t.teardown(control.close);
  return control;
}

test.serial("each round keeps the last two answers; a node that stops to answer has none", async (t) => {
  const clock = steadyClock(t);
  const one = node(t);
  let term = 0;
  const control = await serve(t, one, async () => sampleStatus({ term: ++term }));
  const seen: (readonly [number | undefined, number | undefined])[] = [];
  const polling = poll([one], 30, () => seen.push([one.before?.term, one.status?.term]));
  await eventually("two answers in a row", () => one.before !== undefined && one.status !== undefined);
  // A busy machine may miss a round: then there is no answer of that round.
  for (const [round, [before, now]] of seen.entries()) {
    t.is(before, seen[round - 1]?.[1]);
    t.true(now === undefined || now > (before ?? 0));
  }
  await control.close();
  await eventually("it is missed", () => one.status === undefined && one.before === undefined);
  await polling.end();
  const rounds = seen.length;
  await clock.advance(100);
  t.is(seen.length, rounds, "no round after the end");
});

test.serial("one that hangs costs the others no more than one round's time", async (t) => {
  steadyClock(t);
  const [slow, quick] = [node(t), node(t)];
  await serve(t, slow, () => new Promise(() => undefined));
  await serve(t, quick, async () => sampleStatus());
  let rounds = 0;
  const polling = poll([slow, quick], 200, () => rounds++);
  await eventually("two rounds and an answer", () => rounds >= 2 && quick.status !== undefined);
  t.is(slow.status, undefined);
  t.deepEqual(slow.busy, { last: undefined });
  await polling.end();
});

test.serial("a node that stops to answer is busy, with its last status, until it answers again", async (t) => {
  steadyClock(t);
  const one = node(t);
  let answer: () => Promise<object> = async () => sampleStatus({ term: 7 });
  await serve(t, one, () => answer());
  const polling = poll([one], 100, () => undefined);
  await eventually("an answer", () => one.status !== undefined);
  answer = () => new Promise(() => undefined);
  await eventually("some rounds without one", () => one.status === undefined && one.before === undefined);
  t.is(one.busy?.last?.term, 7);
  answer = async () => sampleStatus({ term: 8 });
  await eventually("the next answer", () => one.status !== undefined);
  t.deepEqual([one.status?.term, one.busy], [8, undefined]);
  await polling.end();
});

test.serial("a poll does not ask for the hash of the state, which may take long", async (t) => {
  steadyClock(t);
  const one = node(t);
  await serve(t, one, async (wanted) => (wanted === "brief" ? sampleStatus() : new Promise(() => undefined)));
  const polling = poll([one], 200, () => undefined);
  await eventually("an answer", () => one.status !== undefined);
  await polling.end();
  t.pass();
});

test.serial("a node that is down is not asked, though something answers there", async (t) => {
  steadyClock(t);
  const one = node(t);
  let asked = 0;
  await serve(t, one, async () => {
    asked++;
    return sampleStatus();
  });
  one.supervisor.kill();
  await one.supervisor.down;
  let rounds = 0;
  const polling = poll([one], 20, () => rounds++);
  await eventually("three rounds", () => rounds >= 3);
  await polling.end();
  t.deepEqual([asked, one.status], [0, undefined]);
});

test.serial("a round is reported at once, and the end of a process begins the next one", async (t) => {
  steadyClock(t);
  const one = node(t);
  await serve(t, one, async () => sampleStatus());
  const terms: (number | undefined)[] = [];
  const polling = poll([one], 3_600_000, () => terms.push(one.status?.term));
  t.teardown(polling.end);
  await eventually("the first round", () => terms.length === 1);
  one.supervisor.kill();
  await eventually("the second round", () => terms.length === 2);
  t.deepEqual(terms, [3, undefined]);
});

test.serial("the end does not wait for the pause between rounds", async (t) => {
  ownClock(t);
  const polling = poll([], 3_600_000, () => undefined);
  await t.notThrowsAsync(polling.end());
});
