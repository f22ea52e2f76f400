/**
 * Commands that carry signatures of their own keys, and that any client may submit.
 *
 * Rules 1 and 2  the submitting client counts as a signer; a command is spent when it succeeds; its mark stays forever
 * Rules 3        only the listed keys count; a command with valid signatures is spent whatever its outcome; expired marks go
 */
import { bytesOfText, textOfBytes } from "../hopper/run/canonical.ts";
import { hexOf } from "../hopper/run/show.ts";
import type { Table } from "../hopper/run/table.ts";
import type { Bytes } from "../hopper/run/value.ts";
import { decodeContractCommand, type SignedCommand, signingBytes } from "./contract-command.ts";
import type { CommandContext, Contracts, SignatureCheck } from "./contracts.ts";
import { failed, type Outcome } from "./outcome.ts";
import { byKey } from "./show-outcome.ts";

/** Limits, since each key takes a signature check. From rules 3 on, all admins of a cluster can sign one command. */
const keysMaxBefore3 = 16;
export const keysMax = 64;

/** A mark's key is `until`, big-endian, and then the command's hash, so that the oldest mark is first. */
const untilBytes = 8;
/** The CBOR head of such a key. Marks of older rules are the hash alone, and sort before it. */
const markHead = "\x58\x28";
/** More than a command adds, so that the table shrinks again. */
const marksRemovedMax = 2;

const noBytes = new Uint8Array(0);

/** By table: no mark expires before this index. It saves a search, and has no effect on the state. */
const firstExpiry = new WeakMap<Table, number>();

/** Checks the command's signatures, and calls `run` with those who count as its signers. */
export function applySigned(
  contracts: Contracts,
  command: SignedCommand,
  { index, signers, retired, verified }: CommandContext,
  run: (signers: ReadonlySet<string>) => Outcome,
): Outcome {
  const { machine, signatures } = contracts;
  const { spent } = machine.own;
  const isBefore3 = machine.rules.number < 3;
  const refusal = refusalOf(command, index, isBefore3 ? keysMaxBefore3 : keysMax);
  if (refusal !== undefined) return failed(`Error: ${refusal}`);
  const message = verified === undefined ? signingBytes(signatures.cluster, command) : noBytes;
  const hash = { bytes: textOfBytes(verified ?? machine.sha256(message)) };
  if (spent.row(hash) !== undefined) return failed("Error: this command has run before");
  const mark = markOf(command.until, hash);
  const ranAt = spent.row(mark)?.value;
  if (ranAt !== undefined) return failed(`Error: this command has run before, at index ${ranAt}`);
  const listed = command.keys.map((key) => textOfBytes(machine.sha256(bytesOfText(key))));
  const invalid = listed.findIndex((signer, i) =>
    verified === undefined ? !isValid(signatures, command, i, message) : retired?.has(signer),
  );
  if (invalid >= 0) return failed(`Error: the signature of key ${invalid + 1} is not valid for this command`);
  if (isBefore3) {
    const outcome = run(new Set([...signers, ...listed]));
    return outcome.ok ? spend(spent, hash, command.until, outcome) : outcome;
  }
  removeExpired(spent, index);
  firstExpiry.set(spent, Math.min(firstExpiry.get(spent) ?? 0, command.until));
  return spend(spent, mark, index, run(new Set(listed)));
}

/**
 * The hash of what the keys have signed, if the payload is a signed command whose signatures are all valid. It needs no state, so any
 * thread can compute it before the command's turn.
 */
export function verifiedHash(
  signatures: SignatureCheck,
  sha256: (bytes: Uint8Array) => Uint8Array,
  payload: Uint8Array,
): Uint8Array | undefined {
  const command = decodeContractCommand(payload);
  if (command?.kind !== "signed" || refusalOf(command, 0, keysMax) !== undefined) return undefined;
  const message = signingBytes(signatures.cluster, command);
  return command.keys.every((_, i) => isValid(signatures, command, i, message)) ? sha256(message) : undefined;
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

/** Writes the mark. The outcome of a refused command lists no rows, so it does not show it. */
function spend(spent: Table, mark: Bytes, value: number, outcome: Outcome): Outcome {
  spent.set(mark, value);
  if (!outcome.ok) return outcome;
  const change = { key: `spent[0x"${hexOf(mark)}"]`, before: null, after: String(value) };
  return { ...outcome, diff: [...outcome.diff, change].sort(byKey) };
}

function markOf(until: number, hash: Bytes): Bytes {
  let bytes = hash.bytes;
  for (let i = 0, rest = until; i < untilBytes; i++, rest = Math.floor(rest / 256))
    bytes = String.fromCharCode(rest & 0xff) + bytes;
  return { bytes };
}

function removeExpired(spent: Table, index: number): void {
  if (index <= (firstExpiry.get(spent) ?? 0)) return;
  for (const row of Iterator.from(spent.rowsFrom(markHead)).take(marksRemovedMax).toArray()) {
    const prefix = row.bytes.slice(markHead.length, markHead.length + untilBytes);
    const until = Number.parseInt(hexOf({ bytes: prefix }), 16);
    firstExpiry.set(spent, until);
    if (until >= index) return;
    spent.remove(row);
  }
}
