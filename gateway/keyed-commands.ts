/**
 * Commands with an Idempotency-Key: each key takes effect once, also if the gateway is killed between sending a command and answering.
 *
 * In    a key, the request's body and its payloads
 * Out   the commands that the key stands for, new or known
 * Owns  keys.sqlite
 */

import { type OnSigned, ReadOnly, RequestTaken, type SignedCommand } from "../client/job.ts";
import { sha256 } from "../pools/sha256.ts";
import { open } from "../wire/envelope.ts";
import { type Digest, sameBytes } from "../wire/types.ts";
import { type Commands, createSlot, ResultLost, type Sending, type Sent, type Slot, sendCommands } from "./commands.ts";
import type { KeyedCommand, Keys } from "./keys.ts";
import { recoverMs } from "./limits.ts";
import { waitFor } from "./wait-for.ts";

export type KeyedCommands = {
  readonly commands: Commands;
  readonly keys: Keys;
  /** Those under way, by key, with the hash of their request's body. */
  readonly active: Map<string, { readonly body: Uint8Array; readonly sending: Sending }>;
  /** Commands under way stay unfinished on disk: the next start sends them again. */
  isStopped: boolean;
};

/** Sends again what an earlier process has sent without getting a result. Nothing else is sent before that has its results. */
export function recoverCommands(commands: Commands, keys: Keys, cluster: Digest): KeyedCommands {
  const keyed: KeyedCommands = { commands, keys, active: new Map(), isStopped: false };
  const isOwn = ({ envelope }: KeyedCommand): boolean => {
    const opened = open(envelope, cluster);
    return opened.ok && opened.value.signer === commands.id;
  };
  const { rows = [], others = [] } = Object.groupBy(keys.unfinished(), (row) => (isOwn(row) ? "rows" : "others"));
  for (const { key, position } of others) keys.writeFailure(key, position, "it was sent with another client's key");
  const { slots, ended } = passAgain(keyed, rows);
  const slotOf = new Map<number, Slot>(rows.map(({ request }, i) => [request, slots[i] ?? createSlot()]));
  for (const key of new Set(rows.map((row) => row.key))) {
    const all = keys.find(key);
    const sent = all.map((row) => slotOf.get(row.request)?.sent ?? finished(row));
    activate(keyed, key, all[0]?.body ?? new Uint8Array(0), { sent, cancel: () => false });
  }
  // After that long, new commands may make these too old for a result; they still take effect at most once.
  commands.recovered = waitFor(ended, recoverMs);
  return keyed;
}

/** Sends signed commands again. Each takes effect at most once, since its bytes are the same. */
function passAgain(
  keyed: KeyedCommands,
  rows: readonly KeyedCommand[],
): { readonly slots: readonly Slot[]; readonly ended: Promise<unknown> } {
  const { commands, keys } = keyed;
  const slots = rows.map((row) => {
    const slot = createSlot();
    slot.number(commands, row.request);
    return slot;
  });
  const onSigned: OnSigned = (signed) => {
    let makeDurable: (() => void) | undefined;
    for (const one of signed) {
      const row = rows[one.position];
      if (row !== undefined) makeDurable = keys.writeSigned(row.key, row.body, [{ ...one, position: row.position }]);
      slots[one.position]?.number(commands, one.request);
    }
    return makeDurable;
  };
  const receipts = commands.client.pass(
    rows.map(({ envelope }) => envelope),
    { onSigned },
  );
  const ends = rows.map(async ({ key, position }, i) => {
    const slot = slots[i];
    const end = await receipts[i]?.catch((error: unknown) =>
      error instanceof Error ? error : new Error(String(error)),
    );
    if (end !== undefined) slot?.settle(commands, end, () => writeEnd(keyed, key, position, slot.sent));
  });
  return { slots, ended: Promise.all(ends) };
}

/**
 * Sends the payloads under a key, or returns the commands that the key stands for already. `reused` means that the key belongs to a
 * request with another body.
 */
export function sendWithKey(
  keyed: KeyedCommands,
  key: string,
  text: Uint8Array,
  payloads: readonly Uint8Array[],
): Sending | "reused" {
  const { active, keys, commands } = keyed;
  const body = sha256(text);
  const known = active.get(key);
  if (known !== undefined) return sameBytes(known.body, body) ? known.sending : "reused";
  const rows = new Map(keys.find(key).map((row) => [row.position, row]));
  if ([...rows.values()].some((row) => !sameBytes(row.body, body))) return "reused";
  // In read-only mode they were not accepted. With another number, both could take effect later.
  const refused = [...rows.values()].filter(wasRefused);
  const again = new Map(sendRefused(keyed, refused).map((sent, i) => [refused[i]?.position, sent]));
  // Of a batch, only a part may have been sent when the gateway was killed.
  const missing = [...payloads.keys()].filter((position) => !rows.has(position));
  const placeOf = (position: number): number => missing[position] ?? 0;
  const sending =
    missing.length === 0
      ? { sent: [], cancel: () => false }
      : sendCommands(
          commands,
          missing.map((position) => payloads[position] ?? new Uint8Array(0)),
          {
            onSigned: (signed) =>
              keys.writeSigned(
                key,
                body,
                signed.map((one) => ({ ...one, position: placeOf(one.position) })),
              ),
            onSettled: (position, sent) => writeEnd(keyed, key, placeOf(position), sent),
          },
        );
  const sent = payloads.map((_, position) => {
    const row = rows.get(position);
    const own = row === undefined ? sending.sent[missing.indexOf(position)] : (again.get(position) ?? finished(row));
    if (own === undefined) throw new Error("assert: each payload is known or sent");
    return own;
  });
  const whole = { sent, cancel: sending.cancel };
  if (missing.length + refused.length > 0) activate(keyed, key, body, whole);
  return whole;
}

function wasRefused({ failure, envelope }: KeyedCommand): boolean {
  return failure !== undefined && envelope.length > 0;
}

function sendRefused(keyed: KeyedCommands, rows: readonly KeyedCommand[]): readonly Sent[] {
  let makeDurable: (() => void) | undefined;
  for (const row of rows) makeDurable = keyed.keys.writeSigned(row.key, row.body, [row]);
  makeDurable?.();
  return rows.length === 0 ? [] : passAgain(keyed, rows).slots.map(({ sent }) => sent);
}

/** Sends the payloads once. A caller that asks again later has no key, but the command's address. */
export function sendWithoutKey(keyed: KeyedCommands, payloads: readonly Uint8Array[]): Sending {
  const { commands, keys } = keyed;
  const open = new Map<number, SignedCommand>();
  const kept = new Map<number, string>();
  const sending = sendCommands(commands, payloads, {
    onSigned: (signed) => {
      let makeDurable: (() => void) | undefined;
      for (const one of signed) {
        open.set(one.position, one);
        const key = kept.get(one.position);
        if (key !== undefined) makeDurable = keys.writeSigned(key, noBody, [{ ...one, position: 0 }]);
      }
      return makeDurable;
    },
    onSettled: (position, sent) => {
      open.delete(position);
      const key = kept.get(position);
      if (key !== undefined) writeEnd(keyed, key, 0, sent);
    },
  });
  const keep = () => {
    let makeDurable: (() => void) | undefined;
    try {
      for (const [position, one] of open) {
        // No header can contain such a key.
        const key = `\0${one.request}`;
        if (kept.has(position)) continue;
        makeDurable = keys.writeNote(key, noBody, [{ ...one, position: 0 }]);
        kept.set(position, key);
      }
      makeDurable?.();
    } catch {
      // The disk may be full: then the command's address works until this process ends.
    }
  };
  return { ...sending, keep };
}

const noBody = new Uint8Array(0);

/** The command that was sent under this number, also by an earlier process. */
export function findCommand({ commands, keys }: KeyedCommands, request: number): Sent | undefined {
  const known = commands.known.get(request);
  if (known !== undefined) return known;
  const row = keys.withRequest(request);
  return row === undefined ? undefined : finished(row);
}

function activate({ active }: KeyedCommands, key: string, body: Uint8Array, sending: Sending): void {
  active.set(key, { body, sending });
  void Promise.all(sending.sent.map(({ settled }) => settled)).then(() => active.delete(key));
}

function writeEnd({ keys, isStopped }: KeyedCommands, key: string, position: number, sent: Sent): void {
  const { receipt, failure } = sent;
  try {
    if (receipt !== undefined) keys.writeReceipt(key, position, receipt);
    else if (isStopped || failure === undefined) return;
    // Such a command can never take effect, so the key is free again.
    else if (failure instanceof RequestTaken) keys.remove(key, position);
    else if (failure instanceof ReadOnly) keys.writeRefusal(key, position, failure.reason);
    else keys.writeFailure(key, position, failure.message);
  } catch {
    // The disk may be full. The caller has the result, and the next start asks for it again.
  }
}

/** A command whose end is on disk. */
function finished(row: KeyedCommand): Sent {
  const { request, receipt, failure } = row;
  const over = Promise.resolve();
  const reason = failure ?? "its result is unknown; look at the ledger";
  const lost = wasRefused(row) ? new ReadOnly([request], reason) : new ResultLost(reason);
  return {
    request,
    receipt,
    failure: receipt === undefined ? lost : undefined,
    signed: over,
    settled: over,
  };
}
