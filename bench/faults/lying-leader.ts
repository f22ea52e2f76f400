/**
 * Makes an honest leader lie: decides what the relays deliver in place of each frame, until another node leads. It also records how the
 * followers react, since their messages pass through the same relays.
 */
import { sha256 } from "../../pools/sha256.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import { open } from "../../wire/envelope.ts";
import { splitHints } from "../../wire/hints.ts";
import type { AppendEntries, Body, ClientId, LogIndex, RequestId } from "../../wire/types.ts";
import type { ValidatorKeys } from "./validator-keys.ts";

export type Lie = {
  readonly kind: "equivocate" | "forge" | "censor";
  readonly leader: number;
  readonly term: number;
  /** The client whose command is forged, or whose commands are ignored. */
  readonly victim: number;
};

/** Times are those given to `framesInstead`. */
export type LieRecord = {
  /** `index` is that of the first false entry. */
  first?: { readonly at: number; readonly index?: number };
  /** When each follower first asked for a new term after that. */
  readonly objections: Map<number, number>;
  /** The first batch or heartbeat of another leader. */
  replacedAt?: number;
};

export type Liar = Lie & {
  readonly keys: ValidatorKeys;
  readonly record: LieRecord;
  /** The last true batch. The lies begin after it, so that they begin at the same index for all followers. */
  lastTrue?: { readonly endIndex: number; readonly command: Uint8Array };
};

export const forgedText = "AdjustAccount Acct2 1000000%1";

export function createLiar(lie: Lie, keys: ValidatorKeys): Liar {
  return { ...lie, keys, record: { objections: new Map() } };
}

/** The frames that the node `to` gets instead of this one. */
export function framesInstead(liar: Liar, to: number, frame: Uint8Array, now: number): Uint8Array[] {
  if (liar.record.replacedAt !== undefined) return [frame];
  const opened = open(splitHints(frame).envelope, liar.keys.clusterId, liar.keys.configurationId);
  if (!opened.ok) return [frame];
  const { body } = opened.value;
  recordReaction(liar, body, now);
  if (liar.kind === "censor") return to === liar.leader ? withoutVictim(liar, body, frame, now) : [frame];
  const isOwnBatch = body.$case === "appendEntries" && body.value.leader === liar.leader;
  return isOwnBatch ? falseBatches(liar, to, body.value, frame, now) : [frame];
}

function recordReaction({ record, leader, term }: Liar, { $case, value }: Body, now: number): void {
  if ($case === "appendEntries" && value.term > term && value.leader !== leader) record.replacedAt = now;
  if (record.first === undefined || $case !== "timeout") return;
  if (value.term > term && value.node !== leader && !record.objections.has(value.node))
    record.objections.set(value.node, now);
}

function falseBatches(liar: Liar, to: number, batch: AppendEntries, frame: Uint8Array, now: number): Uint8Array[] {
  const { keys, leader, record } = liar;
  const { prevIndex, term, entries } = batch;
  const [first] = entries;
  if (first === undefined) return [frame];
  liar.lastTrue ??= { endIndex: prevIndex + entries.length, command: first.command };
  if (prevIndex < liar.lastTrue.endIndex) return [frame];
  record.first ??= { at: now, index: prevIndex + 1 };
  if (liar.kind === "forge") {
    const value = { client: liar.victim as ClientId, request: 1 as RequestId, payload: Buffer.from(forgedText) };
    const command = keys.sign(leader, { $case: "command", value });
    return [signBatch(keys, { ...batch, entries: [{ term, command }, ...entries] })];
  }
  // An earlier command has its client's signature, so each of the two batches is valid on its own.
  const other = signBatch(keys, { ...batch, entries: entries.with(0, { ...first, command: liar.lastTrue.command }) });
  const place = (to - leader + keys.count) % keys.count;
  return place % 2 === 0 ? [frame, other] : [other, frame];
}

/** Computes the end hash for the changed entries. */
function signBatch(keys: ValidatorKeys, batch: AppendEntries): Uint8Array {
  const next = chainer(sha256);
  const endHash = batch.entries.reduce(
    (hash, { term, command }, row) =>
      next(hash, (batch.prevIndex + 1 + row) as LogIndex, term, leafHash(sha256, command)),
    batch.prevHash,
  );
  return keys.sign(batch.leader, { $case: "appendEntries", value: { ...batch, endHash } });
}

/** To the other members, a leader that never gets a command looks the same as one that ignores it. */
function withoutVictim({ keys, victim, record }: Liar, body: Body, frame: Uint8Array, now: number): Uint8Array[] {
  if ((body.$case === "command" || body.$case === "commandBatch") && body.value.client === victim) {
    record.first ??= { at: now };
    return [];
  }
  if (body.$case !== "relay") return [frame];
  const commands = body.value.commands.filter((command) => {
    const opened = open(command, keys.clusterId);
    return !opened.ok || opened.value.signer !== victim;
  });
  if (commands.length === body.value.commands.length) return [frame];
  record.first ??= { at: now };
  if (commands.length === 0) return [];
  return [keys.sign(body.value.node, { $case: "relay", value: { ...body.value, commands } })];
}
