/**
 * Commands that carry signatures of their own keys, and that any client may submit.
 *
 * Rules 1 and 2  the submitting client counts as a signer; a command is spent when it succeeds; its mark stays forever
 * Rules 3        only the listed keys count; a command with valid signatures is spent whatever its outcome; expired marks go
 * Rules 4        the mark counts against the quota of the submitting client; if there is no room for it, the command is not spent
 */
import { bytesOfText, textOfBytes } from "../hopper/run/codec/canonical.ts";
import { recentKey } from "../hopper/run/codec/recent-keys.ts";
import type { Machine } from "../hopper/run/machine.ts";
import { chargeAhead, exceedsQuota, quotaExceeded } from "../hopper/run/quota.ts";
import { quotaBytesOf } from "../hopper/run/tables/row.ts";
import type { Table } from "../hopper/run/tables/table.ts";
import type { Bytes } from "../hopper/run/value.ts";
import {
  beginsCall,
  decodeContractCommand,
  encodeContractCommand,
  plainCommandOf,
  type Runnable,
  type SignedCommand,
  signingBytes,
} from "./contract-command.ts";
import type { CommandContext, Contracts, SignatureCheck } from "./contracts.ts";
import { decodeCall } from "./decode-call.ts";
import { failed } from "./outcome.ts";
import { type Applied, withMark } from "./show-outcome.ts";

/** Limits, since each key takes a signature check. From rules 3 on, all admins of a cluster can sign one command. */
const keysMaxBefore3 = 16;
export const keysMax = 64;

/** A mark's key is `until`, big-endian, and then the command's hash, so that the oldest mark is first. */
const untilBytes = 8;
/** The CBOR head of such a key. Marks of older rules are the hash alone, and sort before it. */
const markHead = "\x58\x28";
/** More than a command adds, so that the table shrinks again. */
const marksRemovedMax = 2;

/** By table: no mark expires before this index. It saves a search, and has no effect on the state. */
const firstExpiry = new WeakMap<Table, number>();
/** By table: whether it has marks of older rules. It saves a search too. */
const oldMarks = new WeakMap<Table, boolean>();

/**
 * All that the state machine needs of a signed command with valid signatures. It is one string of bytes, since that is cheapest to pass
 * between threads: the mark, the number of keys, the hash of each key, and the inner command.
 */
export type Verified = string;

const hashBytes = 32;
const markBytes = untilBytes + hashBytes;

type RunPlain = (contracts: Contracts, command: Runnable, given: CommandContext) => Applied;

type Signed = {
  readonly inner: Runnable;
  readonly until: number;
  readonly mark: Bytes;
  /** SHA-256 of the keys. */
  readonly listed: readonly string[];
  /** Whether the signature of the key at this place does not count. */
  readonly isInvalid: (signer: string, place: number) => boolean;
};

/** Checks the command's signatures, and calls `run` with those who count as its signers. */
export function applySigned(
  contracts: Contracts,
  command: SignedCommand,
  given: CommandContext,
  run: RunPlain,
): Applied {
  const { machine, signatures } = contracts;
  const { inner, until, keys } = command;
  const refusal = refusalOf(command, given.index, keysMaxIn(contracts));
  if (refusal !== undefined) return failed(`Error: ${refusal}`);
  const message = signingBytes(signatures.cluster, command);
  const mark = { bytes: markOf(until, machine.sha256(message)) };
  const listed = signersOf(keys, machine.sha256);
  const isInvalid = (_: string, place: number): boolean => !isValid(signatures, command, place, message);
  return runOnce(contracts, { inner, until, mark, listed, isInvalid }, given, run);
}

/**
 * Undefined unless the payload is a signed command that may run at this index, with valid signatures. It needs no state, so any thread can
 * compute it before the command's turn.
 */
export function verifyCommand(
  signatures: SignatureCheck,
  sha256: (bytes: Uint8Array) => Uint8Array,
  payload: Uint8Array,
  index: number,
): Verified | undefined {
  const command = decodeContractCommand(payload);
  if (command?.kind !== "signed" || refusalOf(command, index, keysMax) !== undefined) return undefined;
  const { inner, until, keys } = command;
  const message = signingBytes(signatures.cluster, command);
  if (!keys.every((_, i) => isValid(signatures, command, i, message))) return undefined;
  const listed = signersOf(keys, sha256);
  const innerBytes = textOfBytes(encodeContractCommand(inner));
  const mark = markOf(until, sha256(message));
  return [mark, String.fromCharCode(keys.length), ...listed, innerBytes].join("");
}

/** False if `applySigned` would refuse the command at this index without running it. It changes nothing. */
export function mayRun(contracts: Contracts, command: SignedCommand, index: number): boolean {
  const { machine, signatures } = contracts;
  if (refusalOf(command, index, keysMaxIn(contracts)) !== undefined) return false;
  const message = signingBytes(signatures.cluster, command);
  const mark = { bytes: markOf(command.until, machine.sha256(message)) };
  if ([mark, oldMarkOf(mark)].some((one) => machine.own.spent.row(one) !== undefined)) return false;
  return command.keys.every((_, i) => isValid(signatures, command, i, message));
}

/** The outcome of `applySigned`, computed from `given.verified` alone; undefined if there is none, or if the command is refused unread. */
export function applyVerified(contracts: Contracts, given: CommandContext, run: RunPlain): Applied | undefined {
  const { verified, validator, index, retired } = given;
  if (verified === undefined || validator !== undefined) return undefined;
  const until = untilAt(verified, 0);
  const count = verified.charCodeAt(markBytes);
  if (index > until || count > keysMaxIn(contracts)) return undefined;
  const listed = new Array<string>(count);
  let at = markBytes + 1;
  // The arguments mostly name this key too, and one string is compared with itself at once.
  for (let i = 0; i < count; i++, at += hashBytes) listed[i] = recentKey(verified.slice(at, at + hashBytes)).bytes;
  const within = verified.slice(at);
  const inner = beginsCall(within.charCodeAt(0)) ? decodeCall(within) : plainCommandOf(within);
  if (inner === undefined) throw new Error("assert: a verified command can be decoded");
  const mark = { bytes: verified.slice(0, markBytes) };
  const isInvalid = (signer: string): boolean => retired !== undefined && retired.size > 0 && retired.has(signer);
  return runOnce(contracts, { inner, until, mark, listed, isInvalid }, given, run);
}

export function signersOf(keys: readonly string[], sha256: (bytes: Uint8Array) => Uint8Array): string[] {
  return keys.map((key) => textOfBytes(sha256(bytesOfText(key))));
}

function keysMaxIn({ machine }: Contracts): number {
  return machine.rules.number < 3 ? keysMaxBefore3 : keysMax;
}

function runOnce(contracts: Contracts, signed: Signed, given: CommandContext, run: RunPlain): Applied {
  const { inner, until, mark, listed, isInvalid } = signed;
  const { machine } = contracts;
  const { spent } = machine.own;
  const isBefore3 = machine.rules.number < 3;
  if (hasOldMarks(spent) && spent.row(oldMarkOf(mark)) !== undefined)
    return failed("Error: this command has run before");
  // One search finds the mark, or its place.
  const row = spent.place(mark);
  if (row.value !== undefined) return failed(`Error: this command has run before, at index ${row.value}`);
  const invalid = listed.findIndex(isInvalid);
  if (invalid >= 0 || isBefore3) spent.remove(row);
  if (invalid >= 0) return failed(`Error: the signature of key ${invalid + 1} is not valid for this command`);
  const signers = setOf(listed);
  if (isBefore3) {
    const hash = oldMarkOf(mark);
    oldMarks.set(spent, true);
    const outcome = run(contracts, inner, {
      ...given,
      signers: new Set([...given.signers, ...signers]),
    });
    if (outcome.ok) spent.set(hash, until);
    return withMark(outcome, { key: hash, value: until });
  }
  spent.write(row, given.index);
  if (until < (firstExpiry.get(spent) ?? 0)) firstExpiry.set(spent, until);
  const bytes = quotaBytesOf(row);
  chargeAhead(machine.usage, accountOf(until), bytes);
  removeExpired(machine, given.index);
  // Other commands may free the room for their marks.
  const isRefused = inner.kind === "publish" && exceedsQuota(machine);
  const applied = isRefused ? undefined : run(contracts, inner, { ...given, signers });
  if (applied !== undefined && (applied.ok || !exceedsQuota(machine)))
    return withMark(applied, { key: mark, value: given.index });
  spent.remove(row);
  chargeAhead(machine.usage, accountOf(until), -bytes);
  // Anyone can send it again from the log, so signers who take this refusal as final and sign again may pay twice.
  return failed(
    `Fault ${quotaExceeded}, for 0 gas; the signed command is not spent, and can still run up to log index ${until}`,
  );
}

/** For each doubling of `until`. A client thus has fewer than a thousand accounts of marks, which count against no quota. */
const accountsPerDoubling = 16;

/**
 * Marks that expire at about the same index share an account of the quotas. With one account for all, a client could add marks that
 * never expire, and get their bytes back from the expired marks of another, which would stay charged for them.
 */
function accountOf(until: number): string {
  let width = 1;
  while (2 * accountsPerDoubling * width <= until) width *= 2;
  return `marks ${Math.floor(until / width) * width}`;
}

function setOf(keys: readonly string[]): CommandContext["signers"] {
  const [only] = keys;
  return only !== undefined && keys.length === 1 ? new OneKey(only) : new Set(keys);
}

/** Most commands have one key. A `Set` would have to hash it. */
class OneKey {
  readonly #key: string;

  constructor(key: string) {
    this.#key = key;
  }

  has(key: string): boolean {
    return key === this.#key;
  }

  *[Symbol.iterator](): Iterator<string> {
    yield this.#key;
  }
}

function oldMarkOf({ bytes }: Bytes): Bytes {
  return { bytes: bytes.slice(untilBytes) };
}

function hasOldMarks(spent: Table): boolean {
  let has = oldMarks.get(spent);
  if (has === undefined) {
    const [first] = spent.rowsFrom("");
    has = first !== undefined && first.bytes < markHead;
    oldMarks.set(spent, has);
  }
  return has;
}

function isValid({ verify }: SignatureCheck, command: SignedCommand, i: number, message: Uint8Array): boolean {
  return verify(bytesOfText(command.signatures[i] ?? ""), message, bytesOfText(command.keys[i] ?? ""));
}

function refusalOf({ until, keys, signatures }: SignedCommand, index: number, most: number): string | undefined {
  if (keys.length === 0 || keys.length > most) return `a signed command has 1 to ${most} keys, not ${keys.length}`;
  if (keys.length > 1 && new Set(keys).size < keys.length) return "a key is listed twice";
  if (keys.length !== signatures.length) return `${keys.length} keys, but ${signatures.length} signatures`;
  return index > until ? `it was to run by log index ${until}, and this is ${index}` : undefined;
}

function markOf(until: number, hash: Uint8Array): string {
  let bytes = textOfBytes(hash);
  for (let i = 0, rest = until; i < untilBytes; i++, rest = Math.floor(rest / 256))
    bytes = String.fromCharCode(rest & 0xff) + bytes;
  return bytes;
}

/** The `until` of the mark that begins at `start`. */
function untilAt(bytes: string, start: number): number {
  let until = 0;
  for (let at = start; at < start + untilBytes; at++) until = until * 256 + bytes.charCodeAt(at);
  return until;
}

function removeExpired({ own: { spent }, usage }: Machine, index: number): void {
  if (index <= (firstExpiry.get(spent) ?? 0)) return;
  for (const row of Iterator.from(spent.rowsFrom(markHead)).take(marksRemovedMax).toArray()) {
    const until = untilAt(row.bytes, markHead.length);
    firstExpiry.set(spent, until);
    if (until >= index) break;
    chargeAhead(usage, accountOf(until), -quotaBytesOf(row));
    spent.remove(row);
  }
}
