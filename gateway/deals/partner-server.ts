/**
 * Answers partners, over TLS 1.3 with a certificate at both ends. No authority is involved: a certificate counts if it is on an accepted card.
 *
 * Rule  nothing is read from a stranger's request, and strangers' connections never keep a partner out
 */
import { hash } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { Socket } from "node:net";
import { createSecureContext, type TLSSocket } from "node:tls";
import type { HttpAddress } from "../../config/http-address.ts";
import { type Decided, refusal } from "../../deals/protocol.ts";
import { type DealFolder, pemOf } from "./cards.ts";
import { messageBytesMax, partnerConnectionsMax, strangerMs, strangersMax, transferMs } from "./limits.ts";
import { decodeMessage, type Exchanges, encodeMessage, questionSchemas, type Topic } from "./messages.ts";

/** `from` is the partner's principal. */
export type Answers = {
  readonly [T in Topic]: (from: string, question: Exchanges[T]["question"]) => Promise<Decided<Exchanges[T]["answer"]>>;
};

export type PartnerServer = { readonly close: () => Promise<void> };

type Options = {
  readonly folder: DealFolder;
  readonly answers: Answers;
  readonly timeoutScale: number;
  readonly onFailure: (error: unknown) => void;
};

/** The name by which a dialer asks for one of several certificates. */
export function serverNameOf(fingerprint: string): string {
  return `${fingerprint.slice(0, 32)}.partner`;
}

/** Undefined if the message is longer than any valid one; the rest is not read then. */
export async function readMessage(message: IncomingMessage): Promise<Buffer | undefined> {
  // The parser of HTTP holds a sender to the length that it declares.
  if (!(Number(message.headers["content-length"]) <= messageBytesMax)) return undefined;
  return Buffer.concat(await message.toArray());
}

/** Rejects with the system's error. */
export async function listenToPartners({ host, port }: HttpAddress, options: Options): Promise<PartnerServer> {
  const { folder } = options;
  const requestMs = Math.ceil(transferMs(messageBytesMax, options.timeoutScale));
  const server = createServer({
    minVersion: "TLSv1.3",
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: strangerMs,
    headersTimeout: requestMs,
    requestTimeout: requestMs,
    keepAliveTimeout: 60_000,
    SNICallback: (name, done) => {
      try {
        const own = folder.own();
        const chosen = own.find(({ fingerprint }) => serverNameOf(fingerprint) === name) ?? own[0];
        done(null, chosen && createSecureContext({ key: chosen.key, cert: pemOf(chosen.card) }));
      } catch (error) {
        options.onFailure(error);
        done(new Error("no certificate"));
      }
    },
  });
  const sockets = boundConnections(server, folder);
  server.on("request", (request, response) => {
    respond(options, request, response).catch((error: unknown) => {
      if (!request.socket.destroyed) options.onFailure(error);
      response.destroy();
    });
  });
  await once(server.listen({ host, port }), "listening");
  return {
    close: async () => {
      const closed = once(server.close(), "close");
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

/** Looks at the cards each time, so that the removal of one ends its open connections too. */
function partnerOf(folder: DealFolder, socket: Socket): string | undefined {
  const certificate = (socket as TLSSocket).getPeerX509Certificate();
  const presented = certificate && hash("sha256", certificate.raw);
  return folder.partners().find(({ fingerprint }) => fingerprint === presented)?.card.principal;
}

/** Returns the set of all open connections. */
function boundConnections(server: Server, folder: DealFolder): ReadonlySet<Socket> {
  const all = new Set<Socket>();
  const strangers = new Map<string, Socket>();
  const partners = new Map<string, Set<Socket>>();
  const endOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;
  server.on("connection", (socket: Socket) => {
    const end = endOf(socket);
    const leave = (): boolean => strangers.get(end) === socket && strangers.delete(end);
    const timer = setTimeout(() => leave() && socket.destroy(), strangerMs);
    all.add(socket);
    strangers.set(end, socket);
    socket.once("close", () => {
      clearTimeout(timer);
      all.delete(socket);
      leave();
    });
    for (const [oldest, other] of strangers.entries().take(Math.max(strangers.size - strangersMax, 0))) {
      strangers.delete(oldest);
      other.destroy();
    }
  });
  server.on("secureConnection", (socket) => {
    const partner = partnerOf(folder, socket);
    if (partner === undefined) return;
    strangers.delete(endOf(socket));
    const own = partners.get(partner) ?? new Set();
    partners.set(partner, own.add(socket.once("close", () => own.delete(socket))));
    const [oldest] = own;
    if (oldest !== undefined && own.size > partnerConnectionsMax) own.delete(oldest.destroy());
  });
  return all;
}

/** Connections with a request under way. A partner that sent further requests without waiting could make this gateway hold them all. */
const busy = new WeakSet<Socket>();

async function respond(
  { folder, answers }: Options,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { socket, method, url = "" } = request;
  const from = partnerOf(folder, socket);
  const topic = url.slice("/v1/".length);
  const turnAway = (status: number): void => void response.writeHead(status, { Connection: "close" }).end();
  if (from === undefined) return turnAway(401);
  if (busy.has(socket)) return void socket.destroy();
  if (method !== "POST" || !url.startsWith("/v1/") || !isTopic(topic)) return turnAway(404);
  busy.add(socket);
  response.once("finish", () => busy.delete(socket));
  const bytes = await readMessage(request);
  if (bytes === undefined) return turnAway(413);
  const answer = encodeMessage(await answerTo(answers, from, topic, bytes));
  response.writeHead(200, { "Content-Type": "application/octet-stream", "Content-Length": answer.length }).end(answer);
}

function isTopic(name: string): name is Topic {
  return Object.hasOwn(questionSchemas, name);
}

async function answerTo<T extends Topic>(answers: Answers, from: string, topic: T, bytes: Buffer): Promise<unknown> {
  const question = decodeMessage(bytes, questionSchemas[topic]);
  return question === undefined ? refusal("malformed", "the message is malformed") : answers[topic](from, question);
}
