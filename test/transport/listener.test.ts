import { setImmediate as nextTurn } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import type { CloseReason, Connection } from "../../transport/connection.ts";
import { encodeHello } from "../../transport/hello.ts";
import { type Listener, type ListenerConfig, listen } from "../../transport/listener.ts";
import { eventually } from "../eventually.ts";
import { ownClock } from "../own-clock.ts";
import { address, framed, limits, type RawPeer, rawPeer, temporaryFolder, text } from "./setting.ts";

type Heard = { listener: Listener; frames: string[]; opened: Connection[]; closed: CloseReason[] };

/** No deadline of this listener passes unless the test moves the clock. */
async function hear(t: ExecutionContext, config: Partial<ListenerConfig> = {}): Promise<Heard> {
  ownClock(t);
  const frames: string[] = [];
  const opened: Connection[] = [];
  const closed: CloseReason[] = [];
  const listener = await listen({
    address: address("tcp://127.0.0.1:0"),
    protocol: "pull",
    limits,
    onFrame: (_, frame) => frames.push(text(frame)),
    onOpen: (connection) => opened.push(connection),
    onClose: (_, reason) => closed.push(reason),
    ...config,
  });
  t.teardown(() => listener.close());
  return { listener, frames, opened, closed };
}

/** A peer whose hello is sent and that stays connected, to show that the others' faults do not touch it. */
async function honest(t: ExecutionContext, heard: Heard): Promise<RawPeer> {
  const peer = await rawPeer(t, heard.listener.address);
  peer.socket.write(encodeHello("push"));
  const isOpen = (): boolean => heard.opened.some(({ remote }) => remote.endsWith(`:${peer.socket.localPort}`));
  await eventually("the hellos are exchanged", () => peer.received().length === 8 && isOpen());
  return peer;
}

/** Waits until the listener has read the bytes, so that their deadline runs. */
async function deliver(heard: Heard, peer: RawPeer, bytes: Uint8Array): Promise<void> {
  const { bytesIn } = heard.listener.stats();
  peer.socket.write(bytes);
  await eventually("the bytes are read", () => heard.listener.stats().bytesIn === bytesIn + bytes.length);
}

async function stillHeard(t: ExecutionContext, heard: Heard, peer: RawPeer): Promise<void> {
  peer.socket.write(framed("still here"));
  await eventually("the honest peer is heard", () => heard.frames.includes("still here"));
  t.false(peer.closed());
}

test.serial(
  "hellos are exchanged and frames come in order, with the hello in the same packet or cut apart",
  async (t) => {
    const heard = await hear(t);
    const peer = await rawPeer(t, heard.listener.address);
    const bytes = Buffer.concat([encodeHello("push"), framed("one"), framed(""), framed("three")]);
    peer.socket.write(bytes);
    await eventually("all frames came", () => heard.frames.length === 3);
    t.deepEqual(peer.received(), Buffer.from(encodeHello("pull")));
    const slow = await rawPeer(t, heard.listener.address);
    slow.socket.setNoDelay(true);
    for (const byte of bytes) await deliver(heard, slow, Buffer.of(byte));
    await eventually("all frames came again", () => heard.frames.length === 6);
    t.deepEqual(heard.frames, ["one", "", "three", "one", "", "three"]);
    t.like(heard.listener.stats(), { open: 2, halfOpen: 0, accepted: 2, framesIn: 6, bytesIn: 2 * bytes.length });
    slow.socket.destroy();
    await eventually("the end is seen", () => heard.closed.length === 1);
    t.deepEqual(heard.closed, ["peerClosed"]);
    t.regex(heard.opened[0]?.remote ?? "", /^tcp:\/\/127\.0\.0\.1:\d+$/);
  },
);

async function onlyRogueIsClosed(
  t: ExecutionContext,
  heard: Heard,
  { good, rogue, reason }: { good: RawPeer; rogue: RawPeer; reason: CloseReason },
): Promise<void> {
  await eventually("the rogue is closed", () => rogue.closed());
  await eventually("it is counted", () => Object.keys(heard.listener.stats().closed).length > 0);
  t.deepEqual(heard.listener.stats().closed, { [reason]: 1 });
  t.deepEqual(heard.frames, []);
  await stillHeard(t, heard, good);
  t.like(heard.listener.stats(), { open: 1, halfOpen: 0 });
}

const rogues: [string, CloseReason, (peer: RawPeer) => void][] = [
  ["garbage instead of a hello", "badHello", (peer) => peer.socket.write("GET / HTTP/1.1\r\n\r\n")],
  ["a hello of its own kind", "wrongProtocol", (peer) => peer.socket.write(encodeHello("pull"))],
  [
    "a protocol that nobody knows",
    "wrongProtocol",
    (peer) => peer.socket.write(Buffer.from("0053500000990000", "hex")),
  ],
  ["half a hello and a goodbye", "closedBeforeHello", (peer) => peer.socket.end(encodeHello("push").subarray(0, 4))],
  [
    "a frame one byte too long",
    "frameTooLarge",
    (peer) => peer.socket.write(Buffer.concat([encodeHello("push"), Buffer.from("0000000000100001", "hex")])),
  ],
  [
    "a frame of 2^64 - 1 bytes",
    "frameTooLarge",
    (peer) => peer.socket.write(Buffer.concat([encodeHello("push"), Buffer.alloc(8, 0xff)])),
  ],
  [
    "half a frame and a goodbye",
    "truncated",
    (peer) => peer.socket.end(Buffer.concat([encodeHello("push"), framed("half").subarray(0, 10)])),
  ],
];
for (const [what, reason, act] of rogues) {
  test.serial(`a peer that sends ${what} is closed as ${reason}, the others stay`, async (t) => {
    const heard = await hear(t);
    const good = await honest(t, heard);
    const rogue = await rawPeer(t, heard.listener.address);
    act(rogue);
    await onlyRogueIsClosed(t, heard, { good, rogue, reason });
  });
}

const halfFrame = Buffer.concat([encodeHello("push"), framed(Buffer.alloc(10_000)).subarray(0, 10)]);
const nothing = Buffer.alloc(0);

for (const { what, reason, first, drip = nothing } of [
  { what: "nothing at all", reason: "handshakeTimeout", first: nothing },
  { what: "half a hello", reason: "handshakeTimeout", first: encodeHello("push").subarray(0, 7) },
  { what: "half a frame", reason: "frameTimeout", first: halfFrame },
  { what: "a frame dripping byte by byte", reason: "frameTimeout", first: halfFrame, drip: Buffer.from("x") },
] as const) {
  test.serial(`a peer that sends ${what} is closed as ${reason}, the others stay`, async (t) => {
    const clock = ownClock(t);
    const heard = await hear(t, { limits: { ...limits, handshakeMs: 100, frameMs: 100 } });
    const good = await honest(t, heard);
    const rogue = await rawPeer(t, heard.listener.address);
    await eventually("the rogue is accepted", () => heard.listener.stats().accepted === 2);
    await deliver(heard, rogue, first);
    for (const ms of [33, 33, 33]) {
      await clock.advance(ms);
      await deliver(heard, rogue, drip);
    }
    t.deepEqual(heard.listener.stats().closed, {});
    await clock.advance(1);
    await onlyRogueIsClosed(t, heard, { good, rogue, reason });
  });
}

test.serial("many frames, each started late in the time of the one before, are no slow drip", async (t) => {
  const clock = ownClock(t);
  const heard = await hear(t, { limits: { ...limits, frameMs: 100 } });
  const peer = await honest(t, heard);
  const bytes = framed("frame");
  await deliver(heard, peer, bytes.subarray(0, 5));
  for (let count = 0; count < 8; count++) {
    await clock.advance(99);
    await deliver(heard, peer, Buffer.concat([bytes.subarray(5), bytes.subarray(0, 5)]));
  }
  await deliver(heard, peer, bytes.subarray(5));
  t.is(heard.frames.length, 9);
  await clock.advance(300);
  t.is(heard.closed.length, 0, "silence between frames is no slow drip");
});

test.serial("in a flood of connections the oldest unknown ones give way, and a member's stays", async (t) => {
  const clock = ownClock(t);
  const heard = await hear(t, { limits: { ...limits, connectionsMax: 5, handshakeMs: 100 } });
  const good = await honest(t, heard);
  heard.listener.known(heard.opened[0] as Connection, "node 1");
  const flood = await Promise.all(Array.from({ length: 30 }, () => rawPeer(t, heard.listener.address)));
  await eventually("the surplus is closed", () => flood.filter((peer) => peer.closed()).length >= 26);
  t.like(heard.listener.stats(), { accepted: 31, refused: 26 });
  await stillHeard(t, heard, good);
  await clock.advance(100);
  await eventually("the half-open ones time out", () => heard.listener.stats().halfOpen === 0);
  t.is(heard.listener.stats().closed.handshakeTimeout, 4);
  await stillHeard(t, heard, await honest(t, heard));
});

test.serial("where all places are members', the one with the most connections loses its oldest", async (t) => {
  const heard = await hear(t, { limits: { ...limits, connectionsMax: 4 } });
  const peers: RawPeer[] = [];
  for (const member of ["node 1", "node 2", "node 2", "node 2"]) {
    peers.push(await honest(t, heard));
    heard.listener.known(heard.opened.at(-1) as Connection, member);
  }
  await stillHeard(t, heard, await honest(t, heard));
  await eventually("one has given way", () => heard.closed.length === 1);
  t.deepEqual(
    peers.map((peer) => peer.closed()),
    [false, true, false, false],
  );
});

test.serial("where too much is queued for all together, the one that reads the least is closed", async (t) => {
  const heard = await hear(t, { protocol: "pair0", limits: { ...limits, queueBytesMax: 64 * 1024 * 1024 } });
  const peers = await Promise.all([0, 1, 2].map(() => rawPeer(t, heard.listener.address)));
  for (const { socket } of peers) socket.write(encodeHello("pair0"));
  await eventually("all are open", () => heard.opened.length === 3);
  const [idle, reader] = heard.opened;
  const deaf = peers.find(({ socket }) => heard.opened[2]?.remote.endsWith(`:${socket.localPort}`));
  deaf?.socket.pause();
  for (let i = 0; i < 40; i++) heard.opened[2]?.send(new Uint8Array(1024 * 1024));
  reader?.send(new Uint8Array(1000));
  t.true(idle !== undefined && heard.listener.relieve(64 * 1024 * 1024) > 10 * 1024 * 1024);
  t.is(heard.closed.length, 0);
  t.true(heard.listener.relieve(8 * 1024 * 1024) <= 8 * 1024 * 1024);
  t.deepEqual(heard.closed, ["app: did not read what it got"]);
  await eventually("the others are left", () => heard.listener.stats().open === 2);
});

test.serial("a connection that nobody knows after its time is closed, unless its owner does not read", async (t) => {
  const clock = ownClock(t);
  let isReading = false;
  const heard = await hear(t, { limits: { ...limits, unknownMs: 100 }, isReading: () => isReading });
  const known = await honest(t, heard);
  heard.listener.known(heard.opened[0] as Connection, "node 1");
  const unknown = await honest(t, heard);
  await clock.advance(350);
  t.deepEqual(heard.closed, [], "nobody could have heard it");
  isReading = true;
  await clock.advance(100);
  await eventually("it is closed", () => unknown.closed());
  t.deepEqual(heard.closed, ["app: did not say who it is"]);
  await stillHeard(t, heard, known);
});

test.serial("a paused connection is not read until it is resumed, and then nothing is missing", async (t) => {
  const clock = ownClock(t);
  const sizes: number[] = [];
  const heard = await hear(t, {
    limits: { ...limits, frameMs: 200 },
    onFrame: (connection, frame) => {
      sizes.push(frame.length);
      if (sizes.length === 3) connection.pause();
    },
  });
  const peer = await honest(t, heard);
  const count = 2000;
  const wire = framed(Buffer.alloc(20_000));
  for (let at = 0; at < count; at++) peer.socket.write(wire);
  await eventually("it paused", () => sizes.length === 3);
  // In as many turns of the event loop, a listener that went on would read everything.
  await clock.advance(1000);
  t.true(peer.socket.writableLength > 10_000_000, "the peer's writes come to a halt");
  t.is(sizes.length, 3);
  t.true(heard.listener.stats().bytesIn < 200_000, "what was read stays in the bounds of one chunk");
  t.is(heard.closed.length, 0, "the slow-drip clock stands still");
  heard.opened[0]?.resume();
  await eventually("all frames came", () => sizes.length === count);
  t.true(sizes.every((size) => size === 20_000));
});

test.serial("pausing on every frame and resuming later keeps the order", async (t) => {
  const frames: string[] = [];
  const heard = await hear(t, {
    onFrame: (connection, frame) => {
      frames.push(text(frame));
      connection.pause();
      if (frames.length % 3 === 0) connection.resume();
      else setImmediate(() => connection.resume());
    },
  });
  const peer = await honest(t, heard);
  const sent = Array.from({ length: 200 }, (_, at) => `frame ${at}`);
  peer.socket.write(Buffer.concat(sent.map((one) => framed(one))));
  await eventually("all came", () => frames.length === sent.length);
  t.deepEqual(frames, sent);
});

test.serial("no frame is given out after close, though it lay in the same packet", async (t) => {
  const frames: string[] = [];
  const heard = await hear(t, {
    onFrame: (connection, frame) => {
      frames.push(text(frame));
      connection.close("had enough");
    },
  });
  const peer = await honest(t, heard);
  peer.socket.write(Buffer.concat([framed("one"), framed("two")]));
  await eventually("it is closed", () => peer.closed());
  t.deepEqual(frames, ["one"]);
  t.deepEqual(heard.closed, ["app: had enough"]);
});

test.serial(
  "a peer that never reads costs its queue: further frames are refused and counted, others get theirs",
  async (t) => {
    const queueBytesMax = 1_000_000;
    const heard = await hear(t, { protocol: "pair0", limits: { ...limits, queueBytesMax } });
    const [deaf, good] = [await rawPeer(t, heard.listener.address), await rawPeer(t, heard.listener.address)];
    deaf.socket.pause();
    deaf.socket.write(encodeHello("pair0"));
    await eventually("the first is open", () => heard.opened.length === 1);
    good.socket.write(encodeHello("pair0"));
    await eventually("both are open", () => heard.opened.length === 2);
    const frame = new Uint8Array(50_000);
    let refused = 0;
    for (let count = 0; count < 1000 && refused < 7; count++) {
      if (!heard.opened[0]?.send(frame)) refused++;
      await nextTurn();
    }
    t.is(refused, 7);
    t.is(heard.listener.stats().dropped, 7);
    t.true(heard.opened[1]?.send(Buffer.from("reply")));
    const expected = Buffer.concat([encodeHello("pair0"), framed("reply")]);
    await eventually("the other gets its reply", () => good.received().equals(expected));
    t.is(heard.listener.stats().open, 2);
  },
);

test.serial("a peer of a push listener that sends anything is closed", async (t) => {
  const heard = await hear(t, { protocol: "push" });
  const peer = await rawPeer(t, heard.listener.address);
  peer.socket.write(encodeHello("pull"));
  await eventually("it is open", () => heard.opened.length === 1);
  t.true(heard.opened[0]?.send(Buffer.from("work")));
  await eventually("it got the frame", () => peer.received().length === 8 + 12);
  peer.socket.write("x");
  await eventually("it is closed", () => peer.closed());
  t.deepEqual(heard.closed, ["unexpectedFrame"]);
});

test.serial("a pull connection asked to send is a broken invariant", async (t) => {
  const heard = await hear(t);
  await honest(t, heard);
  t.throws(() => heard.opened[0]?.send(Buffer.of(1)), { message: /pull/ });
});

test.serial("over ipc frames carry the type byte 1, and another type closes the connection", async (t) => {
  const heard = await hear(t, { address: address(`ipc://${temporaryFolder(t)}/n.sock`) });
  const peer = await rawPeer(t, heard.listener.address);
  peer.socket.write(Buffer.concat([encodeHello("push"), Buffer.of(1), framed("over ipc"), Buffer.of(0), framed("no")]));
  await eventually("it is closed", () => peer.closed());
  t.deepEqual(heard.frames, ["over ipc"]);
  t.deepEqual(heard.closed, ["badFrameType"]);
  t.regex(heard.opened[0]?.remote ?? "", /^ipc:\/\/.*n\.sock#1$/);
});

test.serial("close ends open and half-open connections and may be called twice", async (t) => {
  const heard = await hear(t);
  const peers = [await honest(t, heard), await rawPeer(t, heard.listener.address)];
  await eventually("both are accepted", () => heard.listener.stats().halfOpen === 1);
  await Promise.all([heard.listener.close(), heard.listener.close()]);
  await eventually("both are closed", () => peers.every((peer) => peer.closed()));
  t.deepEqual(heard.closed, ["shutdown"]);
  t.like(heard.listener.stats(), { open: 0, halfOpen: 0, closed: { shutdown: 2 } });
  await t.throwsAsync(rawPeer(t, heard.listener.address), { code: "ECONNREFUSED" });
});

test.serial("unknown connections share a bound for unfinished frames, and a member has its own", async (t) => {
  const heard = await hear(t, { limits: { ...limits, unfinishedBytesMax: 200 } });
  const frame = framed("x".repeat(100));
  const member = await honest(t, heard);
  await eventually("it is open", () => heard.opened.length === 1);
  for (const connection of heard.opened) heard.listener.known(connection, "member");
  const peers = [member, await honest(t, heard), await honest(t, heard), await honest(t, heard)];
  for (const peer of peers) peer.socket.write(frame.subarray(0, 50));
  await eventually("one is closed", () => peers.some((peer) => peer.closed()));
  for (const peer of peers) if (!peer.closed()) peer.socket.write(frame.subarray(50));
  await eventually("the others are heard", () => heard.frames.length === 3);
  t.deepEqual([heard.closed, member.closed()], [["app: too many unfinished frames"], false]);
});
