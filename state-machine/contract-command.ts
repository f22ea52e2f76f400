/**
 * The payloads of contract commands, in canonical CBOR. No UTF-8 text starts with their first byte, so they can share the log with the
 * demo's commands, which are texts.
 *
 *   publish   [0, path, source]
 *   call      [1, module: path or hash, command, [each argument's canonical bytes], gas limit, [expectation]]
 *   policy    [2, who: principal, policy: principal]
 *   signed    [3, one of the above, until: log index, [public key], [signature]]
 *   clock     [4, time: milliseconds since 1970]: a validator reports its clock. From rules 4 on, this form asks the others to report
 *             [4, time, index, root]: from rules 4 on, with the last entry that it has applied and the outcome tree's root there
 *   state     [5, index, format, hash]: a validator reports its state at that log index
 *
 *   expectation   [table: path.name, account, unit, least]: the account's rows in the table have to change by at least `least` of the
 *                 unit. Account and unit are the canonical bytes of parts of the table's key; a key of one part has no unit, written ""
 */
import { textOfRange } from "../hopper/run/codec/byte-strings.ts";
import { bytesOfText, encode, textOfBytes } from "../hopper/run/codec/canonical.ts";
import { decode } from "../hopper/run/codec/decode.ts";
import type { Bytes, Data, List, Value } from "../hopper/run/value.ts";
import type { ReportedState } from "./agreed-state.ts";
import { type Call, type ContractExpectation, callTag, decodeCall } from "./decode-call.ts";

export type { ContractExpectation };

/** Byte strings are JavaScript strings of characters below 256. */
export type PlainCommand =
  | { readonly kind: "publish"; readonly path: string; readonly source: string }
  | Call<string>
  | { readonly kind: "policy"; readonly who: Data; readonly policy: Data };

/** The same, with the arguments of a call in either form. */
export type Runnable = PlainCommand | Call;

export type SignedCommand = {
  readonly kind: "signed";
  readonly inner: PlainCommand;
  /** The last log index at which the command may run. */
  readonly until: number;
  /** Public keys of 32 bytes, all of which have signed; `signatures`, of 64 bytes each, are in the same order. */
  readonly keys: readonly string[];
  readonly signatures: readonly string[];
};

export type ClockCommand = {
  readonly kind: "clock";
  readonly time: number;
  /** `root` has 32 characters below 256. */
  readonly applied?: { readonly index: number; readonly root: string };
};

export type StateCommand = { readonly kind: "state" } & ReportedState;

/** Commands that only validators may send. */
export type ValidatorCommand = ClockCommand | StateCommand;

export type ContractCommand = PlainCommand | SignedCommand | ValidatorCommand;

/** One array for all uses: encoders are cached by it. */
const noShapes = [] as const;
const number = { of: "Nat" } as const;
const text = { of: "Text" } as const;
const bytes = { of: "Bytes" } as const;
const principal = { of: "Principal" } as const;
const many = { of: "list", item: bytes } as const;
const expectation = { of: "tuple", items: [text, bytes, bytes, { of: "Int" }] } as const;
const publishShape = { of: "tuple", items: [number, text, text] } as const;
const policyShape = { of: "tuple", items: [number, principal, principal] } as const;
const clockShape = { of: "tuple", items: [number, number] } as const;
const reportShape = { of: "tuple", items: [number, number, number, bytes] } as const;
const signedShape = { of: "tuple", items: [number, bytes, number, many, many] } as const;
const callShape = {
  of: "tuple",
  items: [number, text, text, many, number, { of: "list", item: expectation }],
} as const;
const signingShape = { of: "tuple", items: [text, bytes, bytes, number, many] } as const;

/** The CBOR heads of arrays of two to six items. */
const lead = { two: 0x82, three: 0x83, four: 0x84, five: 0x85, six: 0x86 } as const;
const tags = { publish: 0, call: callTag, policy: 2, signed: 3, clock: 4, state: 5 } as const;

/** Stands first in what the keys of a signed command sign, so that the signature is valid for nothing else. */
const signingTag = "juno/contract";

export function isValidatorCommand(command: ContractCommand | Call): command is ValidatorCommand {
  return command.kind === "clock" || command.kind === "state";
}

/** True if a payload is a contract command and not a text of the demo. */
export function isContractCommand(payload: Uint8Array): boolean {
  const first = payload[0] ?? 0;
  return first >= lead.two && first <= lead.six;
}

/** False if the payload is no publication, plain or signed. It decodes nothing. */
export function mayPublish(payload: Uint8Array): boolean {
  // The head of a byte string says how many bytes its length takes: none up to 0x57, and then 1, 2, 4 or 8.
  const head = payload[2] ?? 0;
  const start = payload[0] === lead.five ? 3 + (head < 0x58 ? 0 : 2 ** (head - 0x58)) : 0;
  return payload[start] === lead.three && payload[start + 1] === tags.publish;
}

/** False if a payload with this first byte is no call. */
export function beginsCall(first: number | undefined): boolean {
  return first === lead.six;
}

/** False if a payload with this first byte is no signed command. */
export function beginsSigned(first: number | undefined): boolean {
  return first === lead.five;
}

export function encodeContractCommand(command: ContractCommand): Uint8Array {
  return bytesOfText(bytesOf(command));
}

/** The message that each key of a signed command signs: the cluster, the command, its last index, and all keys that sign it. */
export function signingBytes(cluster: Uint8Array, command: Omit<SignedCommand, "signatures">): Uint8Array {
  const { inner, until, keys } = command;
  const fields: Value[] = [signingTag, asBytes(textOfBytes(cluster)), asBytes(bytesOf(inner)), until, listOf(keys)];
  return bytesOfText(encode([0, ...fields], signingShape, noShapes));
}

function bytesOf(command: ContractCommand): string {
  switch (command.kind) {
    case "publish":
      return encode([0, tags.publish, command.path, command.source], publishShape, noShapes);
    case "clock": {
      const { time, applied } = command;
      if (applied === undefined) return encode([0, tags.clock, time], clockShape, noShapes);
      return encode([0, tags.clock, time, applied.index, asBytes(applied.root)], reportShape, noShapes);
    }
    case "state":
      return encode([0, tags.state, command.index, command.format, asBytes(command.hash)], reportShape, noShapes);
    case "policy":
      return encode([0, tags.policy, command.who, command.policy], policyShape, noShapes);
    case "signed": {
      const { inner, until, keys, signatures } = command;
      const fields = [asBytes(bytesOf(inner)), until, listOf(keys), listOf(signatures)];
      return encode([0, tags.signed, ...fields], signedShape, noShapes);
    }
    case "call": {
      const { module, command: name, args, gasLimit } = command;
      const expect = command.expect.map(
        (one): Data => [0, one.table, asBytes(one.account), asBytes(one.unit), one.least],
      );
      return encode([0, tags.call, module, name, listOf(args), gasLimit, { items: expect }], callShape, noShapes);
    }
  }
}

/** Undefined for any bytes but a command's canonical form. */
export function decodeContractCommand(payload: Uint8Array): ContractCommand | undefined {
  return commandOf(textOfBytes(payload));
}

function commandOf(payload: string): ContractCommand | undefined {
  switch (payload.charCodeAt(0)) {
    case lead.two:
      return clockOf(payload);
    case lead.three:
      return publishOf(payload) ?? policyOf(payload);
    case lead.four:
      return reportOf(payload);
    case lead.five:
      return signedOf(payload);
    case lead.six:
      return callOf(payload);
    default:
      return undefined;
  }
}

function publishOf(payload: string): PlainCommand | undefined {
  const read = decode(payload, publishShape, noShapes);
  if (!read.ok) return undefined;
  const [, tag, path, source] = read.value as Data;
  return tag === tags.publish ? { kind: "publish", path: path as string, source: source as string } : undefined;
}

function policyOf(payload: string): PlainCommand | undefined {
  const read = decode(payload, policyShape, noShapes);
  if (!read.ok) return undefined;
  const [, tag, who, policy] = read.value as Data;
  return tag === tags.policy ? { kind: "policy", who: who as Data, policy: policy as Data } : undefined;
}

function clockOf(payload: string): ClockCommand | undefined {
  const read = decode(payload, clockShape, noShapes);
  if (!read.ok) return undefined;
  const [, tag, time] = read.value as Data;
  return tag === tags.clock && typeof time === "number" ? { kind: "clock", time } : undefined;
}

/** Both kinds of reports have two numbers and a hash. */
function reportOf(payload: string): ValidatorCommand | undefined {
  const read = decode(payload, reportShape, noShapes);
  if (!read.ok) return undefined;
  const [, tag, first, second, last] = read.value as Data;
  const hash = stringOf(last);
  if (typeof first !== "number" || typeof second !== "number" || hash.length !== 32) return undefined;
  if (tag === tags.clock) return { kind: "clock", time: first, applied: { index: second, root: hash } };
  return tag === tags.state ? { kind: "state", index: first, format: second, hash } : undefined;
}

function callOf(payload: string): PlainCommand | undefined {
  const call = decodeCall(payload);
  return call && { ...call, args: call.args.map(({ bytes, start, end }) => textOfRange(bytes, start, end)) };
}

function signedOf(payload: string): SignedCommand | undefined {
  const read = decode(payload, signedShape, noShapes);
  if (!read.ok) return undefined;
  const [, tag, within, until, keys, signatures] = read.value as Data;
  if (tag !== tags.signed || typeof until !== "number") return undefined;
  const inner = plainCommandOf(stringOf(within));
  return inner && { kind: "signed", inner, until, keys: stringsOf(keys), signatures: stringsOf(signatures) };
}

/** Decodes the command inside a signed one, from a string of its bytes. */
export function plainCommandOf(payload: string): PlainCommand | undefined {
  // Refused before it is read: a payload has room for thousands of signed commands inside each other.
  if (payload.charCodeAt(0) === lead.five) return undefined;
  const command = commandOf(payload);
  return command === undefined || command.kind === "signed" || isValidatorCommand(command) ? undefined : command;
}

function asBytes(text: string): Bytes {
  return { bytes: text };
}

function listOf(strings: readonly string[]): List {
  return { items: strings.map(asBytes) };
}

function stringOf(value: Value | undefined): string {
  return (value as Bytes).bytes;
}

function stringsOf(value: Value | undefined): string[] {
  return (value as List).items.map(stringOf);
}
