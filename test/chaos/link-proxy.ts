/**
 * A TCP proxy that acts as one link of the network and can delay, drop or corrupt bytes like a bad network. Its weather, the set of current
 * faults, may change at any time, also for open connections.
 */
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Random } from "../sim/random.ts";

/** Faults of one direction. */
export type Weather =
  | { readonly kind: "clear" }
  /** Each chunk waits so many milliseconds, and up to as many more; their order stays. */
  | { readonly kind: "delay"; readonly ms: number; readonly jitterMs: number }
  /** Bytes a second. */
  | { readonly kind: "throttle"; readonly bytesPerSecond: number }
  /** A few bytes at a time. */
  | { readonly kind: "drip"; readonly bytes: number; readonly everyMs: number }
  /** Of the chunks, how many get one byte changed. */
  | { readonly kind: "corrupt"; readonly probability: number }
  /** Swallows all bytes. They are lost, and the connection is closed when the fault ends. */
  | { readonly kind: "blackHole" };

export const clear: Weather = { kind: "clear" };

export type Way = "up" | "down";

export type ProxyStats = {
  readonly open: number;
  readonly accepted: number;
  readonly corruptedChunks: number;
  /** Connections in which something was corrupted, and those of them that have ended since. */
  readonly spoilt: number;
  readonly spoiltEnded: number;
};

export type LinkProxy = {
  readonly port: number;
  /** `up` is from who dialed to the address behind. */
  readonly setWeather: (way: Way, weather: Weather) => void;
  /** Ends all connections, and refuses new ones until `repair`. */
  readonly cut: () => void;
  /** Clear weather; ends those connections from which bytes were taken or in which some were changed. */
  readonly repair: () => void;
  readonly stats: () => ProxyStats;
  readonly close: () => Promise<void>;
};

type Pair = { readonly ends: readonly [Socket, Socket]; spoilt: boolean };

type Link = {
  readonly target: { readonly host: string; readonly port: number };
  readonly random: Random;
  readonly weather: Record<Way, Weather>;
  readonly pairs: Set<Pair>;
  isCut: boolean;
  accepted: number;
  corruptedChunks: number;
  spoilt: number;
  spoiltEnded: number;
};

/** One direction of a connection. */
type Pipe = {
  readonly way: Way;
  readonly pair: Pair;
  readonly from: Socket;
  readonly to: Socket;
  readonly waiting: { readonly bytes: Buffer; readonly dueAt: number }[];
  heldBytes: number;
  busy: boolean;
  ended: boolean;
};

/** Number of bytes held back in one direction before the sender has to wait. */
const heldBytesMax = 1024 * 1024;

/** Opens a link to `host:port` on a free port of loopback. */
export async function openLink(target: { host: string; port: number }, random: Random): Promise<LinkProxy> {
  const link: Link = {
    target,
    random,
    weather: { up: clear, down: clear },
    pairs: new Set(),
    isCut: false,
    accepted: 0,
    corruptedChunks: 0,
    spoilt: 0,
    spoiltEnded: 0,
  };
  const server = createServer((socket) => accept(link, socket));
  const port = await listenOnFreePort(server);
  return {
    port,
    setWeather: (way, next) => {
      link.weather[way] = next;
    },
    cut: () => {
      link.isCut = true;
      endWhere(link, () => true);
    },
    repair: () => {
      link.isCut = false;
      link.weather.up = clear;
      link.weather.down = clear;
      endWhere(link, ({ spoilt }) => spoilt);
    },
    stats: () => {
      const { pairs, accepted, corruptedChunks, spoilt, spoiltEnded } = link;
      return { open: pairs.size, accepted, corruptedChunks, spoilt, spoiltEnded };
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        endWhere(link, () => true);
      }),
  };
}

async function listenOnFreePort(server: Server): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(0, "127.0.0.1", resolve);
  });
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("a listening server without a port");
  return address.port;
}

function endWhere({ pairs }: Link, isMeant: (pair: Pair) => boolean): void {
  for (const pair of [...pairs]) if (isMeant(pair)) for (const one of pair.ends) one.destroy();
}

function accept(link: Link, socket: Socket): void {
  link.accepted++;
  if (link.isCut) {
    socket.destroy();
    return;
  }
  const behind = connect(link.target);
  const pair: Pair = { ends: [socket, behind], spoilt: false };
  link.pairs.add(pair);
  const end = (): void => {
    socket.destroy();
    behind.destroy();
    if (link.pairs.delete(pair) && pair.spoilt) link.spoiltEnded++;
  };
  for (const one of pair.ends) one.setNoDelay(true).on("error", end).on("close", end);
  const idle = { pair, heldBytes: 0, busy: false, ended: false };
  pump(link, { ...idle, way: "up", from: socket, to: behind, waiting: [] });
  pump(link, { ...idle, way: "down", from: behind, to: socket, waiting: [] });
}

function pump(link: Link, pipe: Pipe): void {
  const { from, way } = pipe;
  from.on("data", (chunk: Buffer) => {
    const now = link.weather[way];
    if (now.kind === "blackHole") {
      spoil(link, pipe.pair);
      return;
    }
    const wait = now.kind === "delay" ? now.ms + link.random.next() * now.jitterMs : 0;
    const bytes = now.kind === "corrupt" ? corrupted(link, pipe.pair, now.probability, chunk) : chunk;
    pipe.waiting.push({ bytes, dueAt: performance.now() + wait });
    pipe.heldBytes += chunk.length;
    if (pipe.heldBytes > heldBytesMax) from.pause();
    void flow(link, pipe);
  });
  from.on("end", () => {
    pipe.ended = true;
    void flow(link, pipe);
  });
}

/** Bytes of the connection were taken or changed. */
function spoil(link: Link, pair: Pair): void {
  if (!pair.spoilt) link.spoilt++;
  pair.spoilt = true;
}

function corrupted(link: Link, pair: Pair, probability: number, chunk: Buffer): Buffer {
  const { random } = link;
  if (!random.chance(probability)) return chunk;
  link.corruptedChunks++;
  spoil(link, pair);
  const changed = Buffer.from(chunk);
  const at = random.between(0, chunk.length - 1);
  changed[at] = (changed[at] ?? 0) ^ random.between(1, 255);
  return changed;
}

/** Passes on what is due, one piece after the other. */
async function flow({ weather }: Link, pipe: Pipe): Promise<void> {
  const { from, to, waiting, way } = pipe;
  if (pipe.busy) return;
  pipe.busy = true;
  for (let first = waiting.shift(); first !== undefined && !to.destroyed; first = waiting.shift()) {
    await pause(first.dueAt - performance.now());
    pipe.heldBytes -= first.bytes.length;
    for (let rest = first.bytes; rest.length > 0 && !to.destroyed;) {
      const { bytes, thenMs } = pieceOf(weather[way], rest.length);
      const written = to.write(rest.subarray(0, bytes));
      rest = rest.subarray(bytes);
      if (!written) await drained(to);
      await pause(thenMs);
    }
    if (pipe.heldBytes <= heldBytesMax && from.isPaused()) from.resume();
  }
  pipe.busy = false;
  if (pipe.ended && waiting.length === 0) to.end();
}

/** How much may go at once in this weather, and how long to wait after it. */
function pieceOf(weather: Weather, bytesLeft: number): { readonly bytes: number; readonly thenMs: number } {
  switch (weather.kind) {
    case "throttle": {
      // In pieces of a twentieth of a second, so that a change of weather is soon felt.
      const bytes = Math.max(1, Math.min(bytesLeft, Math.floor(weather.bytesPerSecond / 20)));
      return { bytes, thenMs: (bytes * 1000) / weather.bytesPerSecond };
    }
    case "drip":
      return { bytes: Math.min(bytesLeft, weather.bytes), thenMs: weather.everyMs };
    default:
      return { bytes: bytesLeft, thenMs: 0 };
  }
}

async function pause(ms: number): Promise<void> {
  if (ms > 0) await new Promise((resolve) => setTimeout(resolve, ms));
}

function drained(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      socket.off("drain", done).off("close", done);
      resolve();
    };
    socket.on("drain", done).on("close", done);
  });
}
