/** Asks partners. It sends nothing before the other end has shown a certificate of that partner's cards. */
import { hash } from "node:crypto";
import { Agent, request } from "node:https";
import { because } from "../../config/files/because.ts";
import { type Decided, refusal } from "../../deals/protocol.ts";
import { addressOf, type DealFolder, type Filed, type OwnCard, type PartnerCard, pemOf } from "./cards.ts";
import { partnerConnectionsMax, transferMs } from "./limits.ts";
import { answerSchemas, decodeMessage, type Exchanges, encodeMessage, type Topic } from "./messages.ts";
import { readMessage, serverNameOf } from "./partner-server.ts";

/** The connections to one partner. `cards` names the cards at both ends, and `own` is the fingerprint of this party's. */
type Line = { readonly cards: string; readonly own: string; readonly agent: Agent };

/** The lines are by principal. */
export type Dialer = { readonly folder: DealFolder; readonly lines: Map<string, Line>; readonly timeoutScale: number };

export function closeDialer({ lines }: Dialer): void {
  for (const { agent } of lines.values()) agent.destroy();
}

/** Never rejects: a partner that gives no valid answer in time is reported as `no-partner`. */
export async function askPartner<T extends Topic>(
  dialer: Dialer,
  party: string,
  topic: T,
  question: Exchanges[T]["question"],
): Promise<Decided<Exchanges[T]["answer"]>> {
  const cards = dialer.folder.partners().filter(({ card }) => card.principal === party);
  const [newest] = cards;
  if (newest === undefined)
    return refusal("no-partner", "this gateway has no card for it; accept one with juno deal partner");
  const body = encodeMessage(question);
  // While a party rotates its certificate, some partners know only the old one. Begin with the one that was used last.
  const last = dialer.lines.get(party)?.own;
  const own = dialer.folder.own().toSorted((a, b) => Number(b.fingerprint === last) - Number(a.fingerprint === last));
  let reason = "this gateway has no card of its own";
  for (const one of own) {
    // TLS throws at once for a damaged key.
    const send = async (): Promise<Buffer | Failed> =>
      post(lineTo(dialer, party, one, cards).agent, newest, topic, body, dialer.timeoutScale);
    const sent = await send().catch((error: unknown) => ({ reason: because(error), isFinal: false }));
    const answer = Buffer.isBuffer(sent) ? decodeMessage(sent, answerSchemas[topic]) : undefined;
    if (answer !== undefined) return answer;
    reason = Buffer.isBuffer(sent) ? "its answer is malformed" : sent.reason;
    if (Buffer.isBuffer(sent) || sent.isFinal) break;
  }
  return refusal("no-partner", `${newest.card.address}: ${reason}`);
}

function lineTo({ lines }: Dialer, party: string, own: Filed<OwnCard>, theirs: readonly Filed<PartnerCard>[]): Line {
  const accepted = theirs.map(({ fingerprint }) => fingerprint);
  const cards = [own.fingerprint, ...accepted].join();
  const known = lines.get(party);
  if (known?.cards === cards) return known;
  // Requests under way keep their connections, which the partner closes when they are idle.
  for (const idle of Object.values(known?.agent.freeSockets ?? {}).flat()) idle?.destroy();
  const agent = new Agent({
    keepAlive: true,
    maxSockets: partnerConnectionsMax / 2,
    // A resumed session would skip the check of the certificate.
    maxCachedSessions: 0,
    minVersion: "TLSv1.3",
    key: own.key,
    cert: pemOf(own.card),
    ca: theirs.map(({ card }) => pemOf(card)),
    rejectUnauthorized: true,
    servername: serverNameOf(accepted[0] ?? ""),
    checkServerIdentity: (_, { raw }) =>
      accepted.includes(hash("sha256", raw)) ? undefined : new Error(otherCertificate),
  });
  const line = { cards, own: own.fingerprint, agent };
  lines.set(party, line);
  return line;
}

const otherCertificate = "it shows a certificate that is on none of its cards here; ask for its new card";

/** `isFinal`: another certificate of this party would not help. */
type Failed = { readonly reason: string; readonly isFinal: boolean };

function post(
  agent: Agent,
  to: PartnerCard,
  topic: Topic,
  body: Buffer,
  timeoutScale: number,
  mayRepeat = true,
): Promise<Buffer | Failed> {
  const { promise, resolve } = Promise.withResolvers<Buffer | Failed>();
  const headers = { "Content-Type": "application/octet-stream", "Content-Length": body.length };
  const asking = request({ ...addressOf(to.card.address), agent, method: "POST", path: `/v1/${topic}`, headers });
  const giveUp = (): void => {
    resolve({ reason: "no answer in time", isFinal: true });
    asking.destroy();
  };
  let timer = setTimeout(giveUp, transferMs(body.length, timeoutScale));
  const onError = (error: Error & { readonly code?: string }): void => {
    const isCut = error.code === "ECONNRESET" || error.code === "EPIPE";
    const reason = /CERT|SIGNATURE/.test(error.code ?? "") ? otherCertificate : because(error);
    // The partner may just have closed an idle connection. Every message can be repeated.
    resolve(
      isCut && asking.reusedSocket && mayRepeat && !isOver
        ? post(agent, to, topic, body, timeoutScale, false)
        : { reason, isFinal: !isCut },
    );
  };
  let isOver = false;
  asking.on("error", onError).once("response", (response) => {
    const { statusCode } = response;
    clearTimeout(timer);
    const bytes = Number(response.headers["content-length"]) || 0;
    timer = setTimeout(giveUp, transferMs(bytes, timeoutScale));
    const reason =
      statusCode === 401 ? "it has not accepted this gateway's card" : `it answers with status ${statusCode}`;
    const read = statusCode === 200 ? readMessage(response) : Promise.resolve(undefined);
    read.then((answer) => {
      resolve(
        answer ?? { reason: statusCode === 200 ? "its answer is too long" : reason, isFinal: statusCode !== 401 },
      );
      if (answer === undefined) asking.destroy();
    }, onError);
  });
  asking.end(body);
  return promise.finally(() => {
    isOver = true;
    clearTimeout(timer);
  });
}
