/**
 * The HTTP server of nodes and gateways. Each brings its own routes and limits.
 *
 * In    requests
 * Out   answers, whole or as streams
 * Owns  the connections
 * Rule  a slow or absent reader costs one piece of its stream
 */
import { addAbortListener, once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage, Server, ServerOptions, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { readTextFile } from "../../config/files/text-file.ts";
import type { HttpAddress } from "../../config/http-address.ts";
import { followRenewals } from "../../transport/credentials.ts";

/** An `import` of node:http would load all of `fetch` too, which takes longer than the rest of the server. */
const { createServer } = process.getBuiltinModule("node:http");

export type HttpRequest = {
  readonly method: string;
  readonly path: string;
  readonly search: URLSearchParams;
  /** By names in lower case. */
  readonly headers: IncomingHttpHeaders;
  /** Of the connection's other end. */
  readonly address: string | undefined;
  /** The connection, which may carry many requests. */
  readonly socket: Socket;
  /** Undefined if the body is longer: the rest is not read then. */
  readonly readBody: (bytesMax: number) => Promise<Uint8Array | undefined>;
  /** Aborts when the caller has gone, or when a closing server needs the answer now. */
  readonly signal: AbortSignal;
};

/**
 * A stream is sent piece by piece, and its next piece is asked for when the caller has read the last ones. When the caller has gone, the
 * iterator is closed: one that waits for something must stop at the request's signal.
 */
export type Answer = {
  readonly status: number;
  /** The media type. */
  readonly type: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly content: Whole | AsyncIterable<string | Uint8Array>;
  /** Cuts a stream short, even while its caller does not read. */
  readonly until?: AbortSignal;
};

/** An array has the pieces of a document that is too large to encode in one turn. */
type Whole = string | Uint8Array | readonly Uint8Array[];

type Options = {
  readonly address: HttpAddress;
  /** Paths of the files. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
  readonly limits: {
    readonly connectionsMax: number;
    readonly headerBytesMax: number;
    readonly requestMs: number;
    /** How long a connection without a request stays open. Default: Node's 5 s after an answer, and `requestMs` before the first. */
    readonly idleMs?: number;
    /** How long `close` lets requests go on. */
    readonly drainMs: number;
  };
  readonly answer: (request: HttpRequest) => Promise<Answer>;
  /** `answer` or a stream threw. */
  readonly onFailure?: (error: unknown) => void;
};

export type HttpServer = {
  /** With the real port. */
  readonly address: HttpAddress;
  /** Number of open streams. */
  readonly streams: () => number;
  /** Ends the present streams, and lets the other present requests finish. It goes on accepting requests. */
  readonly drain: () => Promise<void>;
  /** Accepts no more connections, ends the streams, and lets the other requests finish. */
  readonly close: () => Promise<void>;
};

type State = Options & {
  /** The requests under way. */
  readonly open: Map<ServerResponse, AbortController>;
  readonly streams: Set<ServerResponse>;
  /** Set while the server closes. */
  onDrained: (() => void) | undefined;
};

/** Time for the answers that handlers give when `drainMs` is over. */
const lastAnswersMs = 500;
/** The longest pause in the body of a refused request, as in nginx. */
const lingerMs = 5_000;

export function plainText(content: string, status = 200): Answer {
  return { status, type: "text/plain; charset=utf-8", content };
}

export function isWhole(content: Answer["content"]): content is Whole {
  return typeof content === "string" || !(Symbol.asyncIterator in content);
}

/** Ends a stream that nobody will read. */
export async function discard(content: Answer["content"]): Promise<void> {
  if (!isWhole(content)) await content[Symbol.asyncIterator]().return?.();
}

/** Resolves once it listens; rejects with the system's error. */
export async function listenHttp(options: Options): Promise<HttpServer> {
  const { address, tls, limits } = options;
  const state: State = { ...options, open: new Map(), streams: new Set(), onDrained: undefined };
  // Node times a connection's first request from the connection's start, and load balancers connect in advance.
  const requestMs = Math.max(limits.requestMs, limits.idleMs ?? 0);
  const settings = {
    maxHeaderSize: limits.headerBytesMax,
    requestTimeout: requestMs,
    headersTimeout: requestMs,
    keepAliveTimeout: limits.idleMs,
  };
  const server: Server = tls === undefined ? createServer(settings) : await createHttpsServer(settings, tls);
  server.on("request", (request, response) => void respond(state, request, response));
  server.maxConnections = limits.connectionsMax;
  if (limits.idleMs !== undefined) keepRoom(server);
  server.listen({ host: address.host, port: address.port });
  await once(server, "listening");
  const bound = server.address();
  const port = typeof bound === "object" && bound !== null ? bound.port : address.port;
  return {
    address: { ...address, port },
    streams: () => state.streams.size,
    drain: () => drain(state),
    close: () => close(state, server),
  };
}

/** Idle connections must not keep new callers out: when the last place is taken, the one that has been idle longest is closed. */
function keepRoom(server: Server): void {
  // By the caller's address, since a request over TLS has another socket than its connection.
  const idle = new Map<string, Socket>();
  const keyOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;
  server.on("request", ({ socket }, response) => {
    const key = keyOf(socket);
    idle.delete(key);
    response.once("finish", () => socket.destroyed || idle.set(key, socket));
  });
  const closeOldest = (): void => {
    const [oldest] = idle;
    oldest?.[1].destroy();
    if (oldest !== undefined) idle.delete(oldest[0]);
  };
  let open = 0;
  server.on("connection", (socket: Socket) => {
    const key = keyOf(socket);
    if (++open >= server.maxConnections) closeOldest();
    idle.set(key, socket);
    socket.once("close", () => {
      open--;
      idle.delete(key);
    });
  });
  server.on("drop", closeOldest);
}

async function createHttpsServer(settings: ServerOptions, paths: NonNullable<Options["tls"]>): Promise<Server> {
  const [cert, key] = [readTextFile(paths.cert), readTextFile(paths.key)];
  const server = (await import("node:https")).createServer({ ...settings, cert, key });
  // Callers present no certificate, so the server needs no authority but its own chain.
  return followRenewals(server, { cert, key, ca: cert, files: { ...paths, ca: paths.cert } });
}

async function close(state: State, server: Server): Promise<void> {
  const closed = new Promise((resolve) => server.close(resolve));
  state.onDrained = () => server.closeAllConnections();
  if (state.open.size === 0) state.onDrained();
  await drain(state);
  state.onDrained();
  await closed;
}

async function drain({ open, streams, limits }: State): Promise<void> {
  const present = [...open];
  const unfinished = () => present.filter(([response]) => open.has(response));
  const ended = Promise.withResolvers<unknown>();
  void Promise.all(present.map(([response]) => new Promise((resolve) => response.once("close", resolve)))).then(
    ended.resolve,
  );
  for (const response of streams) response.destroy();
  using _hurry = setTimeout(() => {
    for (const [, controller] of unfinished()) controller.abort();
  }, limits.drainMs);
  using _end = setTimeout(ended.resolve, limits.drainMs + lastAnswersMs);
  await ended.promise;
  for (const [response] of unfinished()) response.destroy();
}

async function respond(state: State, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const controller = new AbortController();
  const { signal } = controller;
  state.open.set(response, controller);
  response.once("close", () => {
    // Aborting creates an error and an event, which a request with its answer does not need.
    if (!response.writableEnded) controller.abort();
    state.open.delete(response);
    if (state.open.size === 0) state.onDrained?.();
  });
  try {
    await send(state, response, await state.answer(requestOf(request, signal)), signal);
  } catch (error) {
    if (!signal.aborted) state.onFailure?.(error);
    response.destroy();
  }
}

function requestOf(request: IncomingMessage, signal: AbortSignal): HttpRequest {
  const { method = "", url = "", headers } = request;
  const [, host, path, search] = /^(?:https?:\/\/([^/?]*))?([^?]*)(.*)$/is.exec(url) ?? [];
  return {
    method,
    path: path || "/",
    search: new URLSearchParams(search),
    // The host of an absolute target replaces the header (RFC 9112, 3.2.2).
    headers: host === undefined ? headers : { ...headers, host },
    address: request.socket.remoteAddress,
    socket: request.socket,
    readBody: (bytesMax) => readBody(request, bytesMax),
    signal,
  };
}

async function readBody(request: IncomingMessage, bytesMax: number): Promise<Uint8Array | undefined> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  // By default, leaving the loop would close the connection before the answer is sent.
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > bytesMax) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

async function send(
  state: State,
  response: ServerResponse,
  { status, type, headers, content, until }: Answer,
  signal: AbortSignal,
): Promise<void> {
  const isClosing = state.onDrained !== undefined;
  const pieces = isWhole(content) ? [content].flat() : [];
  const bytes = pieces.reduce((sum, piece) => sum + Buffer.byteLength(piece), 0);
  const length = isWhole(content) ? { "Content-Length": bytes } : { "X-Accel-Buffering": "no" };
  response.writeHead(status, {
    ...(status === 204 || status === 304 ? {} : { "Content-Type": type, ...length }),
    "Cache-Control": "no-store",
    "X-Content-Type-Options": "nosniff",
    ...(isClosing || hasUnreadBody(response.req) ? { Connection: "close" } : {}),
    ...headers,
  });
  if (isWhole(content)) {
    if (hasUnreadBody(response.req)) {
      response.flushHeaders();
      for (const piece of pieces) response.write(piece);
      await skipBody(response.req, state.limits.requestMs, signal);
      return void response.end();
    }
    for (const piece of pieces.slice(0, -1)) response.write(piece);
    response.end(pieces.at(-1));
    return;
  }
  if (response.req.method === "HEAD") {
    response.end();
    return discard(content);
  }
  state.streams.add(response);
  using _ = until && addAbortListener(until, () => response.destroy());
  try {
    response.flushHeaders();
    for await (const piece of content) {
      signal.throwIfAborted();
      if (!response.write(piece)) await once(response, "drain", { signal });
    }
    // A stream that was cut short must not look complete.
    signal.throwIfAborted();
    response.end();
  } finally {
    state.streams.delete(response);
  }
}

/** Closing a socket on which a body still arrives resets it, and the caller loses the answer (RFC 9112, 9.6). */
async function skipBody(request: IncomingMessage, msMax: number, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  using silence = setTimeout(resolve, lingerMs);
  using _limit = setTimeout(resolve, msMax);
  using _abort = addAbortListener(signal, resolve);
  request
    .on("data", () => silence.refresh())
    .once("close", resolve)
    .resume();
  await promise;
}

/** No further request can follow such a body. */
function hasUnreadBody({ complete, headers }: IncomingMessage): boolean {
  return !complete && (headers["content-length"] !== undefined || headers["transfer-encoding"] !== undefined);
}
