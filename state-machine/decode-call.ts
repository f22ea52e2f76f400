/** Reads a call (contract-command.ts) without copying its arguments, which the machine decodes in their places. */
import { limits } from "../hopper/ir/cost-table.ts";
import { type Copy, newCopy, type Span, writeText } from "../hopper/run/codec/byte-strings.ts";
import type { Encoded } from "../hopper/run/codec/decode.ts";
import {
  type Input,
  Refused,
  readBytes,
  readHead,
  readInt,
  readNat,
  readText,
  refuse,
} from "../hopper/run/codec/read-scalars.ts";
import { Fault } from "../hopper/run/fault.ts";
import type { Int } from "../hopper/run/value.ts";

export type ContractExpectation = {
  readonly table: string;
  readonly account: string;
  readonly unit: string;
  readonly least: Int;
};

export type Call<Argument extends Encoded = Encoded> = {
  readonly kind: "call";
  readonly module: string;
  readonly command: string;
  /** Canonical bytes. */
  readonly args: readonly Argument[];
  readonly gasLimit: number;
  readonly expect: readonly ContractExpectation[];
};

export const callTag = 1;
const callItems = 6;

/** Reused for all payloads that fit. Not that of `copyOf`, which looking up a row overwrites. */
const shared: Copy = newCopy(4 * 1024);

/** Undefined for any bytes but a call's canonical form. The arguments are valid until the next call is read. */
export function decodeCall(payload: Uint8Array | string): Call<Span> | undefined {
  const { length } = payload;
  if (length > limits.valueBytes) return undefined;
  const { bytes, view } = length <= shared.bytes.length ? shared : newCopy(length);
  if (typeof payload === "string") writeText(bytes, 0, payload);
  else bytes.set(payload);
  const input: Input = { bytes, view, at: 0, end: length };
  try {
    const call = readCallItems(input);
    return input.at === length ? call : undefined;
  } catch (error) {
    if (error instanceof Refused || error instanceof Fault) return undefined;
    throw error;
  }
}

const noExpectations: readonly ContractExpectation[] = [];
/** Names in recent calls, by their length and ends. V8 has to hash a new string before it looks it up, and most calls repeat their names. */
const recentNames = new Array<string>(64).fill("");
const recentNameBytesMax = 256;

function readCallItems(input: Input): Call<Span> | undefined {
  if (readHead(input, 4) !== callItems || readNat(input) !== callTag) return undefined;
  const module = readName(input);
  const command = readName(input);
  const args = new Array<Span>(readHead(input, 4));
  for (let i = 0; i < args.length; i++) args[i] = readSpan(input);
  const gasLimit = readNat(input);
  const length = readHead(input, 4);
  const expect = length === 0 ? noExpectations : readExpectations(input, length);
  if (typeof gasLimit !== "number") return undefined;
  return { kind: "call", module, command, args, gasLimit, expect };
}

function readName(input: Input): string {
  const start = input.at;
  const length = readHead(input, 3);
  const { bytes, at } = input;
  const place = (length + 5 * (bytes[at] ?? 0) + 11 * (bytes[at + length - 1] ?? 0)) & (recentNames.length - 1);
  const known = recentNames[place] ?? "";
  let isKnown = length === known.length;
  for (let i = 0; isKnown && i < length; i++) {
    const byte = bytes[at + i] ?? 0;
    isKnown = byte < 0x80 && byte === known.charCodeAt(i);
  }
  input.at = isKnown ? at + length : start;
  if (isKnown) return known;
  const name = readText(input);
  if (length <= recentNameBytesMax) recentNames[place] = name;
  return name;
}

function readSpan(input: Input): Span {
  const length = readHead(input, 2);
  const { bytes, view, at: start } = input;
  input.at += length;
  return { bytes, view, start, end: input.at };
}

function readExpectations(input: Input, length: number): ContractExpectation[] {
  return Array.from({ length }, () => {
    if (readHead(input, 4) !== 4) refuse("an expectation has four parts");
    const table = readText(input);
    return { table, account: readBytes(input).bytes, unit: readBytes(input).bytes, least: readInt(input) };
  });
}
