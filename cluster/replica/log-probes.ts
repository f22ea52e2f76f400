/**
 * Single requests for earlier entries, on a learner's connections.
 *
 * Rule  a node keeps only the newest request of a client, so a probe and the learner take turns
 */
import type { LogAnswer } from "../../consensus/catch-up/learner.ts";
import { answerMs, scaled } from "../../consensus/catch-up/limits.ts";
import type { Effect } from "../../consensus/catch-up/protocol.ts";
import { readAnswer } from "../../consensus/catch-up/read-answer.ts";
import { sha256 } from "../../pools/sha256.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import type { Entries } from "../../wire/entries.ts";
import { beginsWith, signedPrefix } from "../../wire/signed-prefix.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import { type CatchUpHost, carryOut } from "./catch-up-host.ts";

/** Nothing in it is checked. */
export type Probed = { readonly header: LogAnswer; readonly entries: Entries };

/** Asks a node for its entries from an index on, which the learner must have passed. Undefined if it does not answer in time. */
export type Probe = (node: NodeId, from: number) => Promise<Probed | undefined>;

type Ask = Extract<Effect, { kind: "ask" }>;

type Open = {
  readonly fromIndex: LogIndex;
  readonly resolve: (answer: Probed | undefined) => void;
  readonly timer: NodeJS.Timeout;
  isSent: boolean;
  /** The learner's request, which waits for the probe's answer. */
  held?: Ask;
};

export type Probes = { readonly host: CatchUpHost; readonly open: Map<NodeId, Open> };

/** With `mustWait`, it is sent after the learner's answer, or before its next request. */
export function startProbe(probes: Probes, node: NodeId, from: number, mustWait: boolean): ReturnType<Probe> {
  if (probes.open.has(node)) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    const timer = setTimeout(endProbe, scaled(probes.host.options, answerMs), probes, node).unref();
    const open = { fromIndex: from as LogIndex, resolve, timer, isSent: false };
    probes.open.set(node, open);
    if (!mustWait) send(probes, node, open);
  });
}

function send({ host }: Probes, node: NodeId, open: Open): void {
  open.isSent = true;
  const value = { client: host.options.client, node, fromIndex: open.fromIndex, wait: 0 };
  carryOut(host, { kind: "ask", node, body: { $case: "logRequest", value } });
}

export function askInTurn(probes: Probes, ask: Ask): void {
  const open = ask.body.$case === "logRequest" ? probes.open.get(ask.node) : undefined;
  if (open === undefined) carryOut(probes.host, ask);
  else open.held = ask;
  if (open?.isSent === false) send(probes, ask.node, open);
}

/** False if the frame is not the answer to a probe. */
export function receiveProbed(probes: Probes, node: NodeId, frame: Uint8Array): boolean {
  const [open, { cluster }] = [probes.open.get(node), probes.host];
  if (open === undefined) return false;
  if (!open.isSent) {
    // A learner that is behind may not ask this node again before the probe's time is over.
    if (beginsWith(frame, signedPrefix("logResponse", cluster))) send(probes, node, open);
    return false;
  }
  const answer = readAnswer(sha256, frame, node, cluster, createCommandReader(cluster));
  if (!answer.ok || answer.value.header.prevIndex + 1 !== open.fromIndex) return false;
  endProbe(probes, node, answer.value);
  return true;
}

export function endProbe(probes: Probes, node: NodeId, answer?: Probed): void {
  const open = probes.open.get(node);
  if (open === undefined) return;
  probes.open.delete(node);
  clearTimeout(open.timer);
  if (open.held !== undefined) carryOut(probes.host, open.held);
  open.resolve(answer);
}
