/** The thread of the clients' sockets, with real connections. */
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import type { FrameRun } from "../../../actors/receiver/command-run.ts";
import { type ClientsLink, startClientsThread } from "../../../cluster/threads/receiver/clients-link.ts";
import {
  aheadMax,
  connectionAheadMax,
  joinedBytesMax,
  manySendersMin,
  runFramesMax,
  unwrittenBytesMax,
  viewedBytesMax,
  viewsMax,
} from "../../../cluster/threads/receiver/clients-protocol.ts";
import { type Incoming, isOfClient } from "../../../cluster/threads/receiver/receiver-connections.ts";
import { createFrameReader, encodeFrames } from "../../../transport/frame.ts";
import { encodeHello } from "../../../transport/hello.ts";
import { frameBytesMax } from "../../../wire/limits.ts";
import { eventually } from "../../eventually.ts";

const setup = { name: "test", listenClients: "tcp://127.0.0.1:0", tls: undefined, queueBytesMax: 4 * frameBytesMax };
const numbered = (count: number, bytes = 4) =>
  Array.from({ length: count }, (_, i) => {
    const frame = Buffer.alloc(bytes);
    frame.writeUInt32BE(i);
    return frame;
  });
const numbersOf = (frames: Uint8Array[]) => frames.map((frame) => Buffer.from(frame).readUInt32BE());

type OnFrame = (link: ClientsLink, mail: Extract<Incoming, { kind: "frame" }>) => void;

async function start(
  t: ExecutionContext,
  onFrame: OnFrame = () => undefined,
  waiting = () => 0,
  onRun?: (run: FrameRun) => boolean,
) {
  const frames: Uint8Array[] = [];
  const closed: number[] = [];
  const link: ClientsLink = startClientsThread(
    setup,
    (mail) => {
      if (mail.kind === "closed") return closed.push(mail.connection);
      frames.push(mail.frame);
      return onFrame(link, mail);
    },
    waiting,
    onRun,
  );
  t.teardown(link.stop);
  const address = await link.listening;
  const dial = async () => {
    const socket = connect(Number(new URL(address).port), "127.0.0.1").on("error", () => undefined);
    t.teardown(() => socket.destroy());
    socket.write(encodeHello("pair0"));
    await once(socket, "data");
    const reader = createFrameReader("stream", frameBytesMax);
    const answers: Uint8Array[] = [];
    socket.on("data", (chunk: Buffer) => answers.push(...reader.feed(chunk).frames));
    return { socket, answers, send: (all: Uint8Array[]) => socket.write(Buffer.concat(encodeFrames(all, "stream"))) };
  };
  return { link, address, frames, closed, dial };
}

// These connections never say who they are, so they are closed after ten seconds. The floods of one test must not delay another.
test.serial("each of many clients gets its own answers in order", async (t) => {
  const { closed, dial } = await start(t, (link, { connection, frame }) => link.reply(connection, frame));
  const clients = await Promise.all(Array.from({ length: 2 * manySendersMin }, dial));
  const sent = numbered(40 * clients.length, 100);
  for (const [i, frame] of sent.entries()) {
    clients[i % clients.length]?.send([frame]);
    if (i % 10 === 0) await sleep(1);
  }
  await eventually("all answers", () => clients.every(({ answers }) => answers.length === 40));
  for (const [own, { answers }] of clients.entries())
    t.deepEqual(numbersOf(answers), numbersOf(sent.filter((_, i) => i % clients.length === own)));
  for (const { socket } of clients) socket.destroy();
  await eventually("all closings", () => closed.length === clients.length);
  t.true(closed.every(isOfClient));
});

test.serial("frames that wait keep a bounded amount of other frames' memory", async (t) => {
  let waiting = 0;
  const { frames, dial } = await start(
    t,
    () => void waiting++,
    () => waiting,
  );
  const { send } = await dial();
  const sent = [...numbered(1, viewedBytesMax), ...numbered(2 * viewsMax, 100)];
  for (const part of [sent.slice(0, 1), sent.slice(1)]) {
    const count = frames.length + part.length;
    send(part);
    await eventually("the frames", () => frames.length === count);
  }
  t.deepEqual(numbersOf(frames), numbersOf(sent));
  const views = frames.filter((frame) => frame.buffer.byteLength > frame.length);
  t.is(views.length, viewsMax - 1);
  t.true(views.every(({ buffer }) => buffer.byteLength <= viewedBytesMax));
});

const brakes: Record<string, (link: ClientsLink, connection: number, isOn: boolean) => void> = {
  "a held connection": (link, connection, isOn) => link.hold(connection, isOn),
  "a congested receiver": (link, _, isOn) => link.setCongested(isOn),
};
for (const [what, brake] of Object.entries(brakes)) {
  test.serial(`${what} gets a bounded rest of a flood, and later all of it in order`, async (t) => {
    let first: number | undefined;
    const { link, frames, dial } = await start(t, (own, { connection }) => {
      if (first === undefined) brake(own, connection, true);
      first ??= connection;
    });
    const sent = numbered(4000, 1000);
    (await dial()).send(sent);
    await eventually("a frame", () => frames.length > 0);
    await sleep(300);
    t.true(frames.length * 1000 <= connectionAheadMax, `${frames.length} frames`);
    brake(link, first ?? 0, false);
    await eventually("all frames", () => frames.length === sent.length);
    t.deepEqual(numbersOf(frames), numbersOf(sent));
  });
}

test.serial("floods that together outrun the receiver leave a turn to the newest connection", async (t) => {
  let isSlow = true;
  let quietAt = -1;
  const { frames, dial } = await start(t, (_, { frame }) => {
    if (frame.length === 4) quietAt = frames.length;
    else if (isSlow && frames.length % 50 === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  });
  const flooders = await Promise.all(Array.from({ length: (4 * aheadMax) / connectionAheadMax }, dial));
  const quiet = await dial();
  const flood = Buffer.concat(encodeFrames(numbered(256, 8192), "stream"));
  for (const { socket } of flooders) socket.write(flood);
  await eventually("a congestion", () => frames.length * 8192 > 2 * aheadMax);
  const sentAt = frames.length;
  quiet.send(numbered(1));
  await eventually("the quiet frame", () => quietAt >= 0);
  isSlow = false;
  // A round of all connections, and the two messages on their way.
  t.true((quietAt - sentAt) * 8192 <= 7 * aheadMax, `after ${quietAt - sentAt} frames`);
});

test.serial("no frame follows the one at which the receiver closes a connection", async (t) => {
  const { frames, closed, dial } = await start(t, (link, { connection }) => link.close(connection, "forged"));
  const { socket, send } = await dial();
  send(numbered(500));
  await eventually("the closing", () => closed.length === 1 && socket.destroyed);
  t.is(frames.length, 1);
});

test.serial("answers keep coming after more bytes than may be on their way", async (t) => {
  const large = new Uint8Array(frameBytesMax);
  const { dial } = await start(t, (link, { connection }) => link.reply(connection, large));
  const { socket, send, answers } = await dial();
  for (let bytes = 0; bytes <= unwrittenBytesMax; bytes += large.length) {
    send(numbered(1));
    while (answers.length === 0) await once(socket, "data");
    t.is(answers.pop()?.length, large.length);
  }
});

test.serial("a port that is taken is reported with its correction", async (t) => {
  const { address } = await start(t);
  const second = startClientsThread(
    { ...setup, listenClients: address },
    () => undefined,
    () => 0,
  );
  t.teardown(second.stop);
  await t.throwsAsync(second.listening, { message: /the port is taken/ });
});

test.serial("frames in a row are offered as bounded runs, and those of a declined run come one by one", async (t) => {
  const runs: FrameRun[] = [];
  const { frames, dial } = await start(t, undefined, undefined, (run) => {
    if (runs.push(run) % 2 === 0) return false;
    frames.push(...run.ends.map((end, i) => run.data.subarray(run.ends[i - 1] ?? 0, end)));
    return true;
  });
  const sent = [...numbered(500, 13), ...numbered(2, joinedBytesMax + 1), ...numbered(100, 1001)];
  (await dial()).send(sent);
  await eventually("all frames", () => frames.length === sent.length);
  t.true(frames.every((frame, i) => sent[i]?.equals(frame)));
  t.is(Math.max(...runs.map(({ ends }) => ends.length)), runFramesMax);
  t.true(runs.every(({ data }) => data.length <= joinedBytesMax));
});
