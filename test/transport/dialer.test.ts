import { createServer, isIP, type LookupFunction, type Socket } from "node:net";
import test, { type ExecutionContext } from "ava";
import type { Address } from "../../transport/address.ts";
import type { CloseReason, Connection } from "../../transport/connection.ts";
import { type Dialer, dial } from "../../transport/dialer.ts";
import type { DialerConfig } from "../../transport/dialer-connections.ts";
import { encodeHello } from "../../transport/hello.ts";
import { type Listener, type ListenerConfig, listen } from "../../transport/listener.ts";
import { eventually } from "../eventually.ts";
import { ownClock, steadyClock } from "../own-clock.ts";
import { address, framed, ipv6Urls, limits, rawPeer, temporaryFolder, text } from "./setting.ts";

/** Longer than a test may take. */
const neverMs = 3_600_000;

const backoffMs = { min: 10, max: 50 };

function link(t: ExecutionContext, to: Address, config: Partial<DialerConfig> = {}): Dialer {
  const dialer = dial({ address: to, protocol: "push", limits, backoffMs, ...config });
  t.teardown(() => dialer.close(0));
  return dialer;
}

async function pull(t: ExecutionContext, at: Address, config: Partial<ListenerConfig> = {}) {
  const frames: string[] = [];
  const onFrame = (_: unknown, frame: Uint8Array) => frames.push(text(frame));
  const listener: Listener = await listen({ address: at, protocol: "pull", limits, onFrame, ...config });
  t.teardown(() => listener.close());
  return { frames, listener };
}

/** A server that does with each accepted socket what the test says. */
async function rawServer(t: ExecutionContext, onSocket: (socket: Socket, count: number) => void): Promise<Address> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => undefined);
    onSocket(socket, sockets.length);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const bound = server.address();
  if (bound === null || typeof bound === "string") throw new Error("no port");
  return address(`tcp://127.0.0.1:${bound.port}`);
}

const send = (dialer: Dialer, ...texts: string[]) => texts.map((one) => dialer.send(Buffer.from(one)));

test.serial("a link whose check fails is closed for its user, once, and opened when the peer is back", async (t) => {
  steadyClock(t);
  let isAway = false;
  const at = await rawServer(t, (socket) => (isAway ? socket.destroy() : socket.write(encodeHello("pull"))));
  const events: string[] = [];
  const dialer = link(t, at, { checkMs: 10, onOpen: () => events.push("open"), onClose: () => events.push("close") });
  await eventually("it is connected", () => dialer.isConnected());
  isAway = true;
  send(dialer, "swallowed");
  await eventually("some checks failed", () => dialer.stats().failedDials >= 3);
  t.deepEqual([events, dialer.isConnected()], [["open", "close"], false]);
  isAway = false;
  await eventually("it is connected again", () => dialer.isConnected());
  t.deepEqual(events, ["open", "close", "open"]);
});

test.serial("frames given before the peer is there go out in order when it comes", async (t) => {
  steadyClock(t);
  const at = address(`ipc://${temporaryFolder(t)}/n.sock`);
  const dialer = link(t, at);
  t.deepEqual(send(dialer, "one", "two", "three"), [true, true, true]);
  await eventually("some tries failed", () => dialer.stats().failedDials >= 3);
  t.like(dialer.stats(), { connected: false, queuedFrames: 3, queuedBytes: 11, sent: 0 });
  t.is(dialer.stats().lastFailure, "socket: ENOENT");
  const { frames } = await pull(t, at);
  await eventually("all came", () => frames.length === 3);
  t.deepEqual(frames, ["one", "two", "three"]);
  t.like(dialer.stats(), { connected: true, queuedFrames: 0, queuedBytes: 0, sent: 3, dropped: 0, reconnects: 0 });
});

test.serial("a greeting is the first frame on each connection, before all that waits", async (t) => {
  steadyClock(t);
  const at = address(`ipc://${temporaryFolder(t)}/n.sock`);
  const dialer = link(t, at, { greeting: Buffer.from("hello") });
  send(dialer, "one");
  const first = await pull(t, at);
  await eventually("the frame came", () => first.frames.length === 2);
  await first.listener.close();
  await eventually("the end is seen", () => !dialer.stats().connected);
  send(dialer, "two");
  const second = await pull(t, at);
  await eventually("the next frame came", () => second.frames.length === 2);
  t.deepEqual(
    [first.frames, second.frames],
    [
      ["hello", "one"],
      ["hello", "two"],
    ],
  );
  t.like(dialer.stats(), { sent: 2, queuedFrames: 0 });
});

test.serial("a full queue drops the oldest frames and counts them", async (t) => {
  steadyClock(t);
  const at = address(`ipc://${temporaryFolder(t)}/n.sock`);
  const dialer = link(t, at, { limits: { ...limits, queueFramesMax: 4 } });
  t.true(send(dialer, "0", "1", "2", "3", "4", "5", "6", "7", "8", "9").every((taken) => taken));
  t.is(dialer.stats().dropped, 6);
  const { frames } = await pull(t, at);
  await eventually("the newest came", () => frames.length === 4);
  t.deepEqual(frames, ["6", "7", "8", "9"]);
});

test.serial("a peer that restarts is found again, over tcp and ipc, and gets what was sent meanwhile", async (t) => {
  steadyClock(t);
  for (const url of ["tcp://127.0.0.1:0", `ipc://${temporaryFolder(t)}/n.sock`]) {
    const events: string[] = [];
    const first = await pull(t, address(url));
    const at = first.listener.address;
    const dialer = link(t, at, { onOpen: () => events.push("open"), onClose: (reason) => events.push(reason) });
    send(dialer, "before");
    await eventually("the first frame came", () => first.frames.length === 1);
    await first.listener.close();
    await eventually("the end is seen", () => !dialer.stats().connected);
    send(dialer, "meanwhile");
    const second = await pull(t, at);
    await eventually("the frame came", () => second.frames.length === 1);
    t.deepEqual(second.frames, ["meanwhile"]);
    t.like(dialer.stats(), { connected: true, sent: 2, reconnects: 1 });
    t.deepEqual(events, ["open", "peerClosed", "open"]);
  }
});

test.serial("the waits between tries grow while a peer takes connections and drops them", async (t) => {
  const clock = steadyClock(t);
  const times: number[] = [];
  const at = await rawServer(t, (socket) => {
    times.push(clock.elapsedMs());
    socket.destroy();
  });
  const dialer = link(t, at, { backoffMs: { min: 40, max: 160 } });
  await eventually("six tries were made", () => times.length >= 6);
  const waits = times.slice(1).map((time, index) => time - (times[index] ?? 0));
  for (const [index, whole] of [40, 80, 160, 160, 160].entries()) {
    t.true((waits[index] ?? 0) >= whole / 2, `wait ${index} took ${waits[index]} ms`);
  }
  t.true(dialer.stats().failedDials >= 5);
});

test.serial("a peer that takes the connection but says nothing is given up after handshakeMs", async (t) => {
  const clock = ownClock(t);
  let hellos = 0;
  const at = await rawServer(t, (socket) => socket.once("data", () => hellos++));
  const dialer = link(t, at, { limits: { ...limits, handshakeMs: 100 } });
  await eventually("the first hello", () => hellos === 1);
  await clock.advance(99);
  t.is(dialer.stats().failedDials, 0);
  await clock.advance(1);
  await eventually("it has given up", () => dialer.stats().failedDials === 1);
  t.is(dialer.stats().lastFailure, "handshakeTimeout");
  await clock.advance(backoffMs.max);
  await eventually("it tried again", () => hellos === 2);
});

test.serial("a peer of the wrong protocol gets no frame", async (t) => {
  ownClock(t);
  let bytes = 0;
  const at = await rawServer(t, (socket) => {
    socket.on("data", (chunk) => {
      bytes += chunk.length;
    });
    socket.write(encodeHello("pair0"));
  });
  const dialer = link(t, at);
  send(dialer, "secret");
  await eventually("it is refused", () => dialer.stats().lastFailure === "wrongProtocol");
  t.true(bytes <= 8);
  t.is(dialer.stats().queuedFrames, 1);
});

test.serial("a frame cut off by a broken connection starts afresh on the next one", async (t) => {
  steadyClock(t);
  // A frame that fits into the kernel's buffers counts as sent. Linux lets them grow to 4 MiB for sending and 32 MiB for receiving.
  const large = Buffer.alloc(48_000_000, "L");
  const again: Buffer[] = [];
  const at = await rawServer(t, (socket, count) => {
    socket.write(encodeHello("pull"));
    let seen = 0;
    socket.on("data", (chunk: Buffer) => {
      seen += chunk.length;
      if (count === 1 && seen > 500_000) socket.destroy();
      if (count === 2) again.push(chunk);
    });
  });
  const dialer = link(t, at, { limits: { ...limits, queueBytesMax: 2 * large.length } });
  dialer.send(large);
  send(dialer, "after");
  const expected = Buffer.concat([encodeHello("push"), framed(large), framed("after")]);
  const received = () => again.reduce((sum, chunk) => sum + chunk.length, 0);
  await eventually("all came on the second connection", () => received() >= expected.length);
  t.true(Buffer.concat(again).equals(expected));
  t.like(dialer.stats(), { reconnects: 1, sent: 2, dropped: 0 });
});

test.serial("a peer that reads nothing costs no more than the queue, the oldest waiting frames give way", async (t) => {
  steadyClock(t);
  const at = await rawServer(t, (socket) => {
    socket.pause();
    socket.write(encodeHello("pull"));
  });
  const queueBytesMax = 2_000_000;
  const dialer = link(t, at, { limits: { ...limits, queueBytesMax } });
  await eventually("it is connected", () => dialer.stats().connected);
  const frame = new Uint8Array(100_000);
  let given = 0;
  while (dialer.stats().dropped < 10 && given < 1000) {
    t.true(dialer.send(frame));
    given++;
    t.true(dialer.stats().queuedBytes <= queueBytesMax);
    await new Promise(setImmediate);
  }
  const { sent, dropped, queuedFrames } = dialer.stats();
  t.is(dropped, 10);
  t.is(sent + dropped + queuedFrames, given);
});

test.serial("a thousand small frames of one turn go out in few writes", async (t) => {
  steadyClock(t);
  const chunks: number[] = [];
  const at = await rawServer(t, (socket) => {
    socket.write(encodeHello("pull"));
    socket.on("data", (chunk) => chunks.push(chunk.length));
  });
  const dialer = link(t, at);
  await eventually("it is connected", () => dialer.stats().connected);
  for (let count = 0; count < 1000; count++) dialer.send(Buffer.alloc(24));
  await eventually("all came", () => chunks.reduce((sum, length) => sum + length, 0) === 8 + 1000 * 32);
  t.true(chunks.length <= 4, `${chunks.length} reads`);
});

test.serial("pair0 carries frames both ways, also between our two ends over every plain transport", async (t) => {
  steadyClock(t);
  for (const url of ["tcp://127.0.0.1:0", ...ipv6Urls, `ipc://${temporaryFolder(t)}/n.sock`]) {
    const listener = await listen({
      address: address(url),
      protocol: "pair0",
      limits,
      onFrame: (connection, frame) => connection.send(Buffer.from(text(frame).toUpperCase())),
    });
    t.teardown(() => listener.close());
    const replies: string[] = [];
    const dialer = link(t, listener.address, { protocol: "pair0", onFrame: (frame) => replies.push(text(frame)) });
    send(dialer, "a", "b", "x".repeat(200_000));
    await eventually("all replies came", () => replies.length === 3);
    t.deepEqual(replies, ["A", "B", "X".repeat(200_000)]);
    t.like(listener.stats(), { framesIn: 3, framesOut: 3 });
  }
});

test.serial("a dialer cuts off a peer that answers with too large a frame", async (t) => {
  steadyClock(t);
  const reasons: CloseReason[] = [];
  const at = await rawServer(t, (socket) => {
    socket.write(Buffer.concat([encodeHello("pair0"), Buffer.alloc(8, 1)]));
  });
  link(t, at, { protocol: "pair0", onClose: (reason) => reasons.push(reason) });
  await eventually("it is cut off", () => reasons.length > 0);
  t.is(reasons[0], "frameTooLarge");
});

test.serial("with idleCheckMs, a link is checked although it carries nothing", async (t) => {
  steadyClock(t);
  const { listener } = await pull(t, address("tcp://127.0.0.1:0"));
  const dialer = link(t, listener.address, { checkMs: 10, idleCheckMs: 20 });
  await eventually("two checks were made", () => listener.stats().accepted >= 3);
  t.like(dialer.stats(), { connected: true, sent: 0, reconnects: 0, failedDials: 0 });
});

test.serial("second connections show that a silent peer can be reached, and cost a good link nothing", async (t) => {
  steadyClock(t);
  const { frames, listener } = await pull(t, address("tcp://127.0.0.1:0"));
  const dialer = link(t, listener.address, { checkMs: 10 });
  await eventually("two checks were made", () => {
    send(dialer, "on");
    return listener.stats().accepted >= 3;
  });
  const { sent, queuedFrames, ...rest } = dialer.stats();
  t.like(rest, { connected: true, awayMs: 0, reconnects: 0, failedDials: 0, dropped: 0 });
  await eventually("all came", () => frames.length === sent + queuedFrames);
});

/** A link to a listener that answers each frame, and then calls `onAnswered`. */
async function echoedLink(t: ExecutionContext, checkMs: number, onAnswered: () => void = () => undefined) {
  const onFrame = (connection: Connection, frame: Uint8Array): void => {
    connection.send(frame);
    onAnswered();
  };
  const listener = await listen({ address: address("tcp://127.0.0.1:0"), protocol: "pair0", limits, onFrame });
  t.teardown(() => listener.close());
  let answers = 0;
  const dialer = link(t, listener.address, { protocol: "pair0", checkMs, onFrame: () => answers++ });
  await eventually("it is connected", () => dialer.stats().connected);
  /** The listener accepts connections in their order, so a marker comes after those that the dialer has begun. */
  const checkCount = async (): Promise<number> => {
    const marker = await rawPeer(t, listener.address);
    await eventually("the marker is accepted", () => marker.received().length > 0);
    return listener.stats().accepted - 2;
  };
  return { dialer, answers: () => answers, checkCount };
}

test.serial("a peer that sends frames is not checked", async (t) => {
  const clock = ownClock(t);
  const checkMs = 100;
  const { dialer, answers, checkCount } = await echoedLink(t, checkMs);
  for (let count = 1; count <= 6; count++) {
    send(dialer, "on");
    await eventually("the answer", () => answers() === count);
    await clock.advance(checkMs / 2);
  }
  t.is(await checkCount(), 0);
});

test.serial("an answer that waits in the socket while this thread is busy prevents the check", async (t) => {
  const clock = ownClock(t);
  const checkMs = 1_000;
  // After the answer is written, and before the next turn reads it.
  const standStill = (): void => void setImmediate(() => clock.jump(checkMs + 50));
  const { dialer, answers, checkCount } = await echoedLink(t, checkMs, standStill);
  send(dialer, "one");
  // The dialer begins to wait for the answer.
  clock.jump(1);
  await eventually("the answer", () => answers() === 1);
  await clock.advance(1);
  t.is(await checkCount(), 0);
});

test.serial("a peer that restarts just after an answer is found again at once", async (t) => {
  steadyClock(t);
  const connections: Connection[] = [];
  const listener = await listen({
    address: address("tcp://127.0.0.1:0"),
    protocol: "pair0",
    limits,
    onOpen: (connection) => connections.push(connection),
    onFrame: (connection, frame) => connection.send(frame),
  });
  t.teardown(() => listener.close());
  const answers: string[] = [];
  const onFrame = (frame: Uint8Array) => answers.push(text(frame));
  const dialer = link(t, listener.address, { protocol: "pair0", checkMs: 2 ** 30, onFrame });
  await eventually("it is connected", () => dialer.stats().connected);
  send(dialer, "one");
  await eventually("it is answered", () => answers.length === 1);
  connections[0]?.close("restarted");
  await eventually("it is connected again", () => dialer.stats().connected && dialer.stats().reconnects === 1);
  t.deepEqual(answers, ["one"]);
});

test.serial("a link follows its peer to another address, though the old one still takes what is sent", async (t) => {
  steadyClock(t);
  const before = await pull(t, address("tcp://127.0.0.1:0"));
  const { address: at } = before.listener;
  if (at.scheme !== "tcp") throw new Error("no port");
  // macOS has no 127.0.0.2, and some containers have no IPv6.
  const other = ipv6Urls.length > 0 ? "::1" : "127.0.0.2";
  const after = await pull(t, { ...at, host: other });
  let host = "127.0.0.1";
  const lookup: LookupFunction = (_, __, callback) => callback(null, [{ address: host, family: isIP(host) }]);
  const dialer = link(t, { ...at, host: "node1" }, { checkMs: 10, lookup });
  send(dialer, "one");
  await eventually("it came", () => before.frames.length === 1);
  host = other;
  await eventually("the link has moved", () => {
    send(dialer, "two");
    return after.frames.length > 0;
  });
  t.is(dialer.stats().reconnects, 1);
});

test.serial("close waits for queued frames", async (t) => {
  steadyClock(t);
  const { frames, listener } = await pull(t, address("tcp://127.0.0.1:0"));
  const dialer = link(t, listener.address);
  for (let count = 0; count < 50; count++) dialer.send(Buffer.alloc(100_000));
  await dialer.close(neverMs);
  t.like(dialer.stats(), { connected: false, queuedFrames: 0, sent: 50 });
  await eventually("all came", () => frames.length === 50);
  t.deepEqual(send(dialer, "late"), [false]);
});

test.serial("close waits for an absent peer that comes in time, and no longer than allowed", async (t) => {
  const clock = ownClock(t);
  const folder = temporaryFolder(t);
  const late = address(`ipc://${folder}/late.sock`);
  const dialers = [link(t, late), link(t, address(`ipc://${folder}/never.sock`))] as const;
  for (const dialer of dialers) send(dialer, "kept");
  const drained = dialers[0].close(neverMs);
  let hasGivenUp = false;
  void dialers[1].close(200).then(() => (hasGivenUp = true));
  await clock.advance(100);
  const { frames } = await pull(t, late);
  await clock.advance(99);
  t.false(hasGivenUp);
  await clock.advance(1);
  await eventually("one has given up", () => hasGivenUp);
  await drained;
  await eventually("the frame came", () => frames.length === 1);
  t.is(dialers[1].stats().queuedFrames, 1);
});

test("an address that can never be dialed is refused at once, with the remedy", (t) => {
  t.throws(() => link(t, address("tcp://h:0")), { message: /port 0 is only for listening; write the peer's port/ });
  t.throws(() => link(t, address(`ipc:///${"x".repeat(200)}`)), { message: /longer than \d+ bytes; choose/ });
});

test.serial(
  "while nobody answers, the other address is tried in turn, and the link stays where it was answered",
  async (t) => {
    const clock = steadyClock(t);
    const folder = temporaryFolder(t);
    const [old, now] = [address(`ipc://${folder}/old.sock`), address(`ipc://${folder}/new.sock`)];
    let elsewhere: Address | undefined;
    const dialer = link(t, old, { otherwise: () => elsewhere, checkMs: 30 });
    send(dialer, "one");
    await eventually("some tries failed", () => dialer.stats().failedDials >= 2);
    const { frames, listener } = await pull(t, now);
    elsewhere = now;
    await eventually("it came", () => frames.length === 1);
    for (let i = 0; i < 4; i++) {
      send(dialer, "more");
      await clock.after(40);
    }
    t.like(dialer.stats(), { connected: true, reconnects: 0 });
    await listener.close();
    const moved = await pull(t, old);
    send(dialer, "two");
    await eventually("it came at the first address", () => moved.frames.length > 0);
  },
);

test.serial("attempts that find no listener are reported, and those that a listener drops are not", async (t) => {
  steadyClock(t);
  const refusals = { missing: 0, dropping: 0 };
  link(t, address(`ipc://${temporaryFolder(t)}/none.sock`), { onRefused: () => refusals.missing++ });
  const dropped = link(t, await rawServer(t, (socket) => socket.destroy()), { onRefused: () => refusals.dropping++ });
  await eventually("both have failed twice", () => refusals.missing >= 2 && dropped.stats().failedDials >= 2);
  t.is(refusals.dropping, 0);
});
