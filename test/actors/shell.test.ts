import { MessageChannel, type MessagePort } from "node:worker_threads";
import test, { type ExecutionContext } from "ava";
import type { ActorName, Mailbox, Post } from "../../actors/mailbox.ts";
import { localPorts, type Port, threadPort } from "../../actors/runtime/port.ts";
import { runShell, type Shell } from "../../actors/runtime/shell.ts";
import { runSlow, runSoon } from "../../transport/turn.ts";
import type { ClientId, Digest, LogIndex, RequestId } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";

const leaf = new Uint8Array(32) as Digest;

/** Mail with a number in it, as consensus sends it to the applier. */
const numbered = (number: number): Post => ({
  to: "applier",
  mail: { kind: "repeat", requests: [{ client: 7 as ClientId, request: number as RequestId, leaf }] },
});
const numberIn = (mail: Mailbox["applier"]): number => (mail.kind === "repeat" ? Number(mail.requests[0]?.request) : 0);
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i);

/** Returns a function that returns the next `count` numbers. */
function counter(): (count: number) => number[] {
  let last = 0;
  return (count) => {
    last += count;
    return range(last - count + 1, last);
  };
}

type Parcel = { readonly mails: readonly Mailbox["applier"][] } | { readonly credit: number };

/** Waits long enough for a port to deliver everything. */
async function aWhile(): Promise<void> {
  for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve));
}

type Far = {
  readonly port: MessagePort;
  readonly arrived: number[];
  readonly parcels: number[];
  readonly giveBack: (mails: number) => void;
};

/** The other end of an edge, without a shell: it records mail, and returns credit only when the test does. */
function farEnd(port: MessagePort): Far {
  const arrived: number[] = [];
  const parcels: number[] = [];
  port.on("message", (parcel: Parcel) => {
    if ("credit" in parcel) return;
    arrived.push(...parcel.mails.map(numberIn));
    parcels.push(parcel.mails.length);
  });
  return { port, arrived, parcels, giveBack: (credit) => port.postMessage({ credit }) };
}

type Source = { readonly shell: Shell<"consensus">; readonly far: Far; readonly congested: boolean[] };

/** A shell of consensus that posts `perTick` pieces of mail for each tick. */
function source(t: ExecutionContext, mailboxMax: number, perTick: number): Source {
  const { port1, port2 } = new MessageChannel();
  const congested: boolean[] = [];
  const next = counter();
  const shell = runShell<"consensus">({
    ports: new Map<ActorName, Port>([["applier", threadPort(port1)]]),
    mailboxMax,
    behaviour: {
      receive: () => next(perTick).map(numbered),
      congested: (now) => congested.push(now),
    },
  });
  const far = farEnd(port2);
  t.teardown(() => {
    shell.close();
    port2.close();
  });
  return { shell, far, congested };
}

const tick = { kind: "tick" } as const;

test("all mail of one turn travels in one parcel, in order", async (t) => {
  const { shell, far } = source(t, 1000, 10);
  for (let i = 0; i < 5; i++) shell.deliver(tick);
  await eventually("50 mails", () => far.arrived.length === 50);
  t.deepEqual(far.arrived, range(1, 50));
  t.deepEqual(far.parcels, [50]);
  t.deepEqual(shell.status(), { applier: { inMailbox: 50, waiting: 0, sent: 50, toReturn: 0 } });
});

test("a mailbox never holds more than its bound; returned credit lets as much more mail go", async (t) => {
  const { shell, far, congested } = source(t, 8, 30);
  shell.deliver(tick);
  await eventually("8 mails", () => far.arrived.length === 8);
  await aWhile();
  t.is(far.arrived.length, 8);
  t.deepEqual(shell.status(), { applier: { inMailbox: 8, waiting: 22, sent: 8, toReturn: 0 } });
  t.deepEqual(congested, [true]);
  far.giveBack(3);
  await eventually("11 mails", () => far.arrived.length === 11);
  await aWhile();
  t.is(far.arrived.length, 11);
  far.giveBack(8);
  await eventually("19 mails", () => far.arrived.length === 19);
  far.giveBack(8);
  await eventually("27 mails", () => far.arrived.length === 27);
  t.deepEqual(congested, [true]);
  far.giveBack(8);
  await eventually("30 mails", () => far.arrived.length === 30);
  await eventually("two reports of congestion", () => congested.length === 2);
  t.deepEqual(congested, [true, false], "told once each way");
  t.deepEqual(far.arrived, range(1, 30));
  t.deepEqual(far.parcels, [8, 3, 8, 8, 3]);
  t.deepEqual(shell.status(), { applier: { inMailbox: 3, waiting: 0, sent: 30, toReturn: 0 } });
});

for (const [mails, waiting] of [
  [7, 0],
  [8, 0],
  [9, 1],
] as const) {
  test(`${mails} pieces of mail into a mailbox of 8: ${waiting} wait`, async (t) => {
    const { shell, far, congested } = source(t, 8, mails);
    shell.deliver(tick);
    await eventually("the mails that do not wait", () => far.arrived.length === mails - waiting);
    t.is(shell.status().applier?.waiting, waiting);
    t.deepEqual(congested, waiting > 0 ? [true] : []);
  });
}

const wayBetween: { readonly [way: string]: () => readonly [Port, Port] } = {
  "two threads": () => {
    const { port1, port2 } = new MessageChannel();
    return [threadPort(port1), threadPort(port2)];
  },
  "one thread": localPorts,
  "one thread, one of them slow": () => localPorts(runSoon, runSlow),
};

for (const [way, ports] of Object.entries(wayBetween)) {
  test(`between two shells of ${way}, a stopping actor can handle the last mail of one that has stopped`, (t) => {
    const [port1, port2] = ports();
    const events: (number | "drained")[] = [];
    const consensus = runShell<"consensus">({
      ports: new Map<ActorName, Port>([["applier", port1]]),
      mailboxMax: 100,
      behaviour: { receive: () => [] },
    });
    const receive = (mail: Mailbox["applier"]) => {
      events.push(mail.kind === "drained" ? "drained" : numberIn(mail));
      return [];
    };
    const applier = runShell<"applier">({
      ports: new Map<ActorName, Port>([["consensus", port2]]),
      mailboxMax: 100,
      behaviour: { receive, drained: { kind: "drained" } },
    });
    for (const number of range(1, 40)) consensus.send(numbered(number));
    consensus.close();
    applier.drain();
    applier.close();
    t.deepEqual(events, [...range(1, 40), "drained"]);
  });

  test(`between two shells of ${way} mail keeps its order, and credit returns by itself`, async (t) => {
    const [port1, port2] = ports();
    const events: (number | "drained")[] = [];
    let inFlightMax = 0;
    const next = counter();
    const consensus = runShell<"consensus">({
      ports: new Map<ActorName, Port>([["applier", port1]]),
      mailboxMax: 16,
      behaviour: { receive: () => next(7).map(numbered) },
    });
    const applier = runShell<"applier">({
      ports: new Map<ActorName, Port>([["consensus", port2]]),
      mailboxMax: 16,
      behaviour: {
        receive: (mail) => {
          events.push(mail.kind === "drained" ? "drained" : numberIn(mail));
          inFlightMax = Math.max(inFlightMax, consensus.status().applier?.inMailbox ?? 0);
          return [];
        },
        drained: { kind: "drained" },
      },
    });
    t.teardown(() => {
      consensus.close();
      applier.close();
    });
    for (let i = 0; i < 100; i++) consensus.deliver(tick);
    await eventually("event 700", () => events.includes(700));
    // Credit returns in bulk, so credit for up to a quarter of the mailbox may be outstanding.
    await eventually("a short mailbox", () => (consensus.status().applier?.inMailbox ?? 16) < 4);
    t.deepEqual(
      events.filter((event) => event !== "drained"),
      range(1, 700),
    );
    t.true(inFlightMax <= 16 && inFlightMax > 0);
    t.is(events.at(-1), "drained", "the last mail was followed by it");
    const { waiting, sent, inMailbox } = consensus.status().applier ?? {};
    t.deepEqual([waiting, sent], [0, 700]);
    t.is(applier.status().consensus?.toReturn, inMailbox, "no credit is lost");
  });
}

test("on one thread, a parcel never arrives during the call that posts it, nor after the port is closed", async (t) => {
  const [here, there] = localPorts();
  const arrived: unknown[] = [];
  let posting = true;
  there.onParcel((parcel) => {
    t.false(posting);
    arrived.push(parcel);
    // An answer to an answer is not delivered during the call either.
    if (arrived.length < 3) {
      posting = true;
      here.post({ credit: arrived.length });
      posting = false;
    }
  });
  here.post({ credit: 0 });
  posting = false;
  await aWhile();
  t.deepEqual(arrived, [{ credit: 0 }, { credit: 1 }, { credit: 2 }]);
  there.close();
  here.post({ credit: 4 });
  await aWhile();
  t.is(arrived.length, 3);
  t.is(there.next(), undefined);
});

test("on one thread, mail waits for a listener or for a call of next", async (t) => {
  const [here, there] = localPorts();
  for (const credit of [1, 2, 3]) here.post({ credit });
  t.deepEqual(there.next(), { credit: 1 });
  const arrived: unknown[] = [];
  there.onParcel((parcel) => arrived.push(parcel));
  await aWhile();
  t.deepEqual(arrived, [{ credit: 2 }, { credit: 3 }]);
});

test("credit returns once a quarter of the mailbox is handled", async (t) => {
  const { port1, port2 } = new MessageChannel();
  const credits: number[] = [];
  port2.on("message", (parcel: Parcel) => {
    if ("credit" in parcel) credits.push(parcel.credit);
  });
  const shell = runShell<"applier">({
    ports: new Map<ActorName, Port>([["consensus", threadPort(port1)]]),
    mailboxMax: 16,
    behaviour: { receive: () => [] },
  });
  t.teardown(() => {
    shell.close();
    port2.close();
  });
  port2.postMessage({ mails: [1, 2, 3].map((number) => numbered(number).mail) });
  await aWhile();
  t.deepEqual(credits, []);
  t.is(shell.status().consensus?.toReturn, 3);
  port2.postMessage({ mails: [numbered(4).mail] });
  await eventually("a credit", () => credits.length > 0);
  t.deepEqual(credits, [4]);
  t.is(shell.status().consensus?.toReturn, 0);
});

test("drained comes only after all waiting mail of all ports", async (t) => {
  const events: string[] = [];
  const fromConsensus = new MessageChannel();
  const fromLog = new MessageChannel();
  // All mail waits before the shell starts.
  for (const number of [1, 2, 3]) fromConsensus.port1.postMessage({ mails: [numbered(number).mail] });
  for (const number of [4, 5]) fromLog.port1.postMessage({ mails: [numbered(number).mail] });
  const shell = runShell<"applier">({
    ports: new Map<ActorName, Port>([
      ["consensus", threadPort(fromConsensus.port2)],
      ["log", threadPort(fromLog.port2)],
    ]),
    mailboxMax: 16,
    behaviour: {
      receive: (mail) => {
        events.push(mail.kind === "drained" ? "drained" : `${numberIn(mail)}`);
        return [];
      },
      drained: { kind: "drained" },
    },
  });
  t.teardown(() => {
    shell.close();
    fromConsensus.port1.close();
    fromLog.port1.close();
  });
  await eventually("the drained event", () => events.includes("drained"));
  t.deepEqual(events.slice(0, 5).toSorted(), ["1", "2", "3", "4", "5"]);
  t.is(events[5], "drained");
  t.true(events.indexOf("1") < events.indexOf("2") && events.indexOf("4") < events.indexOf("5"));
});

test("if mail takes long to handle, its results leave before the next piece is handled", async (t) => {
  const { port1, port2 } = new MessageChannel();
  const events: string[] = [];
  for (const number of [1, 2, 3]) port2.postMessage({ mails: [numbered(number).mail] });
  const shell = runShell<"applier">({
    ports: new Map<ActorName, Port>([["consensus", threadPort(port1)]]),
    mailboxMax: 16,
    behaviour: {
      receive: (mail) => {
        events.push(mail.kind === "drained" ? "drained" : `${numberIn(mail)}`);
        return [];
      },
      drained: { kind: "drained" },
      turnMs: 0,
    },
  });
  t.teardown(() => {
    shell.close();
    port2.close();
  });
  await eventually("six events", () => events.length >= 6);
  t.deepEqual(events, ["1", "drained", "2", "drained", "3", "drained"]);
});

test("mail that results from drained is posted", async (t) => {
  const { port1, port2 } = new MessageChannel();
  const far = farEnd(port2);
  const shell = runShell<"log">({
    ports: new Map<ActorName, Port>([["applier", threadPort(port1)]]),
    mailboxMax: 16,
    behaviour: { receive: (mail) => (mail.kind === "drained" ? [numbered(9)] : []), drained: { kind: "drained" } },
  });
  t.teardown(() => {
    shell.close();
    port2.close();
  });
  shell.deliver({ kind: "write", write: {}, release: [] });
  await eventually("a mail", () => far.arrived.length > 0);
  await aWhile();
  t.deepEqual(far.arrived, [9]);
});

const overflowMax = 262_144;

test("mail up to the bound may wait, and one piece more throws", (t) => {
  const enough = source(t, 8, overflowMax);
  t.notThrows(() => enough.shell.deliver(tick));
  const tooMuch = source(t, 8, overflowMax + 1);
  t.throws(() => tooMuch.shell.deliver(tick), { message: `mail to applier overflows: ${overflowMax} pieces wait` });
});

test("mail to an actor without an edge throws", (t) => {
  const { port1, port2 } = new MessageChannel();
  const shell = runShell<"consensus">({
    ports: new Map<ActorName, Port>([["log", threadPort(port1)]]),
    mailboxMax: 8,
    behaviour: { receive: () => [{ to: "commit-tracker", mail: { kind: "committedUpTo", index: 1 as LogIndex } }] },
  });
  t.teardown(() => {
    shell.close();
    port2.close();
  });
  t.throws(() => shell.deliver(tick), { message: "no way to commit-tracker" });
});

test("a closed shell neither receives nor sends", async (t) => {
  const { shell, far } = source(t, 8, 3);
  shell.deliver(tick);
  shell.close();
  shell.deliver(tick);
  await aWhile();
  t.deepEqual(far.arrived, []);
});

for (const defer of [runSoon, runSlow]) {
  test(`with ${defer.name}, the event loop turns between two batches although the next one always waits`, async (t) => {
    const { port1, port2 } = new MessageChannel();
    let handled = 0;
    const handledAtTurns: number[] = [];
    const shell = runShell<"applier">({
      ports: new Map<ActorName, Port>([["consensus", threadPort(port1, defer)]]),
      mailboxMax: 16,
      behaviour: {
        receive: () => {
          if (++handled < 5) port2.postMessage({ mails: [numbered(handled).mail] });
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
          setImmediate(() => handledAtTurns.push(handled));
          return [];
        },
        turnMs: 0,
      },
    });
    t.teardown(() => shell.close());
    port2.postMessage({ mails: [numbered(0).mail] });
    await eventually("five turns", () => handledAtTurns.length === 5);
    // The first batch is handled on arrival, so it may share its turn with the second.
    t.deepEqual(handledAtTurns.slice(1), [2, 3, 4, 5]);
  });
}

test("a parcel on a thread's port does not overtake one that was deferred", async (t) => {
  const { port1, port2 } = new MessageChannel();
  const deferred = Promise.withResolvers<unknown>();
  const sending = threadPort(port1);
  const receiving = threadPort(port2, deferred.resolve);
  t.teardown(receiving.close);
  receiving.onParcel(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10));
  sending.post({ credit: 1 });
  sending.post({ credit: 2 });
  await deferred.promise;
  sending.post({ credit: 3 });
  t.deepEqual([receiving.next(), receiving.next()], [{ credit: 2 }, { credit: 3 }]);
});
