/** Commands that may read `now` wait while the agreed time is old, and the validator's statements make it fresh. */

import test from "ava";
import { createCheckpoints } from "../../actors/applier/checkpoints.ts";
import { createComparisons } from "../../actors/applier/disagreement.ts";
import { addLeaf, createRecentTree } from "../../actors/applier/recent-tree.ts";
import { createStatements, tickStatements, timeAgeMsMax } from "../../actors/applier/statements.ts";
import { reportCodec } from "../../cluster/replica/report-codec.ts";
import { sharedReportMs } from "../../config/shared-processors.ts";
import { mayReadTime } from "../../state-machine/agreed-time.ts";
import {
  type ClockCommand,
  decodeContractCommand,
  encodeContractCommand,
} from "../../state-machine/contract-command.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import { commandOf, members } from "../wire/cluster.ts";
import { receiverBench } from "./receiver-bench.ts";

const start = 1_800_000_000_000;
const configuration = { ...members.configuration, rules: 4 };
const call = encodeContractCommand({ kind: "call", module: "a", command: "b", args: [], gasLimit: 1, expect: [] });
const publish = (source: string) => encodeContractCommand({ kind: "publish", path: "a", source });

function gate(isAsked: boolean) {
  const bench = receiverBench(100, 0, 0, { members: { ...members, configuration } });
  Object.assign(bench.state.io, { clock: () => start, mayReadTime });
  const passed = () =>
    bench.posts
      .splice(0)
      .flatMap<unknown>(({ mail }) => (mail.kind === "commands" ? [...mail.entries.requests] : mail.kind));
  bench.mail({ kind: "time", freshUntil: start, isAsked });
  const send = (client: number, request: number, payload: Uint8Array) => {
    bench.frame("client", commandOf(client, request, payload), client);
    bench.answerAll();
    return passed();
  };
  const tell = (freshUntil: number) => {
    bench.mail({ kind: "time", freshUntil, isAsked });
    return passed();
  };
  return { send, tell, room: () => bench.state.lanes.commands.room.free };
}

test("while the time is old, a call waits with its client's later commands, and its repeats take no room", (t) => {
  const { send, tell, room } = gate(true);
  t.deepEqual(send(7, 1, call), ["timeWanted"]);
  t.deepEqual(send(7, 2, Buffer.from("ObserveAccounts")), []);
  const free = room();
  t.deepEqual(send(7, 1, call), []);
  t.is(room(), free);
  t.deepEqual(send(8, 3, Buffer.from("ObserveAccounts")), [3]);
  t.deepEqual(tell(start), ["timeWanted"]);
  t.deepEqual(tell(start + 1), [1, 2]);
  t.deepEqual(send(7, 4, call), [4]);
});

test("if no module reads the time, only the publication of one waits", (t) => {
  const { send, tell } = gate(false);
  t.deepEqual(send(7, 1, call), [1]);
  t.deepEqual(send(7, 2, publish("let unknown = nowhere")), [2]);
  t.deepEqual(send(7, 3, publish("require now<due")), ["timeWanted"]);
  t.deepEqual(tell(start + 1), [3]);
});

/** One validator's statements, with a log that the test moves. */
function validator(reportEveryMs = 0) {
  const tree = createRecentTree(1);
  const applier = {
    comparisons: createComparisons(),
    checkpoints: createCheckpoints(100),
    clients: new Map(),
    tree,
    lastToReport: 0,
    isTimeWanted: false,
    appliedIndex: 0 as LogIndex,
  };
  const log = { time: 0, index: 0, timedUpTo: 0, now: 0, freshUntil: 0 };
  const machine = {
    configuration: () => configuration,
    clockShown: () => undefined,
    saidUpTo: () => 0,
    reportCodec,
    now: () => log.now,
    reported: () => log,
    timedUpTo: () => log.timedUpTo,
  };
  const statements = createStatements({
    self: 0 as NodeId,
    applier,
    machine,
    write: (_, payload) => payload,
    reportEveryMs,
  });
  const tick = (time: number, now = time - start) =>
    tickStatements(statements, time, now).flatMap(({ mail }) => {
      if (mail.kind === "time") log.freshUntil = mail.freshUntil;
      return mail.kind === "frame" ? [decodeContractCommand(mail.frame) as ClockCommand] : [];
    });
  const apply = () => {
    addLeaf(tree, new Uint8Array(32), 0, new Uint8Array());
    applier.lastToReport = applier.appliedIndex = tree.size as LogIndex;
  };
  return { applier, log, tick, apply };
}

test("a validator that shares processors reports once in its interval, but answers a request within a second", (t) => {
  const { applier, log, tick, apply } = validator(16_000);
  const first = start - (start % 16_000) + 16_000;
  const secondsOfReports = (from, to) => {
    const seconds = [];
    for (let second = from; second < to; second++) {
      apply();
      for (const { time, applied } of tick(first + 1000 * second)) {
        seconds.push(second);
        Object.assign(log, { time, index: applied.index });
      }
    }
    return seconds;
  };
  t.deepEqual(secondsOfReports(0, 40), [0, 16, 32]);
  applier.lastAsked = applier.appliedIndex;
  t.deepEqual(secondsOfReports(40, 50), [40, 48]);
});

test("a validator that shares processors repeats a lost report before gateways give up", (t) => {
  const { tick, apply } = validator(16_000);
  const first = start - (start % 16_000) + 16_000;
  apply();
  const seconds = Array.from({ length: 16 }, (_, second) => second);
  t.deepEqual(
    seconds.filter((second) => tick(first + 1000 * second).length > 0),
    [0, 5, 10, 15],
  );
});

test("the interval of reports follows the scale, but stays within the minute that verbs wait for a gateway", (t) => {
  t.deepEqual(
    [1, 2, 15, 16, 17].map((scale) => sharedReportMs(scale)),
    [0, 4000, 30_000, 32_000, 32_000],
  );
});

test("a validator reports after other entries only, once a second, and also after its clock was set back", (t) => {
  const { log, tick, apply } = validator();
  t.deepEqual(tick(start), []);
  apply();
  t.like(tick(start + 100), [{ time: start + 100, applied: { index: 1 } }]);
  t.deepEqual(tick(start + 1_000), []);
  t.like(tick(start + 1_100), [{ time: start + 100 }], "the same report again, since it is not in the log");
  Object.assign(log, { time: start + 100, index: 1 });
  t.deepEqual(tick(start + 60_000), []);
  apply();
  t.is(tick(start + 60_100).length, 1);
  Object.assign(log, { time: start + 60_100, index: 2 });
  apply();
  t.deepEqual(tick(start + 60_900), []);
  t.like(tick(start - 5_000, 61_000), [{ time: start + 60_101, applied: { index: 3 } }]);
});

test("a validator whose clock is 50 s ahead takes the time for fresh once a quorum has answered its request", (t) => {
  const { applier, log, tick, apply } = validator();
  const ahead = start + 50_000;
  Object.assign(log, { now: start, time: ahead - 60_000 });
  t.deepEqual(tick(ahead), []);
  applier.isTimeWanted = true;
  t.deepEqual(tick(ahead), [{ kind: "clock", time: ahead }]);
  // An older report of its own is no answer.
  log.time = ahead - 30_000;
  tick(ahead + 100);
  t.is(log.freshUntil, start + timeAgeMsMax);
  apply();
  log.time = ahead + 100;
  tick(ahead + 200);
  t.is(log.freshUntil, start + timeAgeMsMax);
  log.timedUpTo = 1;
  tick(ahead + 300);
  t.is(log.freshUntil, ahead + timeAgeMsMax);
});
