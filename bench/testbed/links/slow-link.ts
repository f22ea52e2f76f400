/**
 * A slow link: a TCP relay that delays bytes like a longer or narrower wire, for kernels without `netem`.
 *
 * It delays both directions of each connection, and keeps bytes in order. It does not delay the opening of a connection, lose bytes, or
 * reorder packets. While it is cut, it holds all bytes, as TCP does until a broken wire works again. A reset still passes.
 */

import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { parseAddress } from "../../../transport/address.ts";

export type SlowLinkOptions = {
  readonly target: { readonly host: string; readonly port: number };
  /** Where it listens; the loopback unless given. */
  readonly host?: string;
  /** One way. */
  readonly delayMs: number;
  /** Of each direction of each connection; no limit unless given. */
  readonly bytesPerSecond?: number;
  /** Called for each connection. Its result changes the bytes on their way to the target. */
  readonly createRewriter?: () => Rewriter;
};

export type Rewriter = (piece: Buffer) => Buffer;

export type SlowLink = AsyncDisposable & {
  /** The port that leads to the target. */
  readonly port: number;
  /** Also applies to connections that are opened later. Held bytes begin their delay when the cut ends. */
  readonly setCut: (isCut: boolean) => void;
  /** Closes all connections and stops listening. */
  readonly close: () => Promise<void>;
};

/** The state that all connections of a link share. */
type Wire = {
  /** On the clock of `performance.now`; infinite during a cut. */
  wholeSinceMs: number;
  /** For each direction of each connection, the function that forwards its due bytes. */
  readonly releases: Set<() => void>;
};

/** One direction stops reading when it holds this much: 1 Gbit/s for a quarter of a second. */
const heldBytesMax = 32 * 1024 * 1024;

/** How long a target may take for its first byte after the caller has ended the connection. */
const unansweredMs = 1000;

/** Clients keep dialling a suspended node, which closes nothing. Their abandoned connections would use up the open files. */
function dropUnanswered(near: Socket, far: Socket): void {
  const isDelivering = !far.connecting && !far.writableFinished;
  if (far.bytesRead > 0 || isDelivering) return;
  near.destroy();
  far.destroy();
}

/** Rejects if no port is free. */
export async function startSlowLink(options: SlowLinkOptions): Promise<SlowLink> {
  const sockets = new Set<Socket>();
  const wire: Wire = { wholeSinceMs: 0, releases: new Set() };
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
    const far = connect({ ...options.target, allowHalfOpen: true, noDelay: true });
    near.once("end", () => setTimeout(dropUnanswered, options.delayMs + unansweredMs, near, far).unref());
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(socket);
      // A broken connection breaks on the other side too, so that peers dial again as without a relay.
      // A reset fails on a socket that is shutting down, and its handle then keeps the process spinning at exit.
      socket.on("error", () => (other.writableEnded || other.connecting ? other.destroy() : other.resetAndDestroy()));
      socket.once("close", () => sockets.delete(socket));
      holdBack(socket, other, wire, options, socket === near ? options.createRewriter?.() : undefined);
    }
  });
  server.listen({ host: options.host ?? "127.0.0.1", port: 0 });
  await once(server, "listening");
  const close = async (): Promise<void> => {
    for (const socket of sockets) socket.destroy();
    await new Promise<void>((resolve) => server.close(() => resolve()));
  };
  const setCut = (isCut: boolean): void => {
    wire.wholeSinceMs = isCut ? Number.POSITIVE_INFINITY : performance.now();
    for (const release of wire.releases) release();
  };
  return { port: portOf(server), setCut, close, [Symbol.asyncDispose]: close };
}

/** Throws for a URL that is not `tcp://`. */
export function tcpTarget(url: string): SlowLinkOptions["target"] {
  const parsed = parseAddress(url);
  if (!parsed.ok || parsed.address.scheme !== "tcp") throw new Error(`${url}: only tcp can be relayed`);
  return parsed.address;
}

function portOf(server: Server): number {
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("a TCP server has a port");
  return address.port;
}

/** Forwards the bytes of `from`, each piece when it is due; the end of the stream is also a piece. */
function holdBack(
  from: Socket,
  to: Socket,
  wire: Wire,
  { delayMs, bytesPerSecond = Number.POSITIVE_INFINITY }: SlowLinkOptions,
  rewrite: Rewriter = (piece) => piece,
): void {
  const held: { readonly piece: Buffer | undefined; readonly dueMs: number }[] = [];
  let heldBytes = 0;
  /** Time at which the limited bandwidth has let all received bytes pass. */
  let passedMs = 0;
  let timer: NodeJS.Timeout | undefined;

  function hold(piece: Buffer | undefined): void {
    const bytes = piece?.length ?? 0;
    passedMs = Math.max(passedMs, performance.now()) + (bytes * 1000) / bytesPerSecond;
    held.push({ piece, dueMs: passedMs + delayMs });
    heldBytes += bytes;
    if (heldBytes > heldBytesMax) from.pause();
    if (timer === undefined) release();
  }

  function release(): void {
    clearTimeout(timer);
    timer = undefined;
    for (let first = held[0]; first !== undefined; first = held[0]) {
      // A timer may fire slightly early by this clock.
      const restMs = Math.max(first.dueMs, wire.wholeSinceMs + delayMs) - performance.now();
      if (restMs === Number.POSITIVE_INFINITY) return;
      if (restMs > 0) {
        timer = setTimeout(release, Math.max(1, Math.ceil(restMs)));
        return;
      }
      held.shift();
      if (first.piece === undefined) to.end();
      else to.write(first.piece);
      heldBytes -= first.piece?.length ?? 0;
    }
    if (from.isPaused() && heldBytes + to.writableLength < heldBytesMax) from.resume();
  }

  from.on("data", (piece: Buffer) => hold(rewrite(piece)));
  from.once("end", () => hold(undefined));
  to.on("drain", release);
  wire.releases.add(release);
  to.once("close", () => {
    clearTimeout(timer);
    wire.releases.delete(release);
  });
}
