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
/** The names in the last call. V8 has to hash a new string before it looks it up, and most calls repeat their names. */
const last = { module: "", command: "" };

function readCallItems(input: Input): Call<Span> | undefined {
  if (readHead(input, 4) !== callItems || readNat(input) !== callTag) return undefined;
  last.module = readName(input, last.module);
  last.command = readName(input, last.command);
  const args = new Array<Span>(readHead(input, 4));
  for (let i = 0; i < args.length; i++) args[i] = readSpan(input);
  const gasLimit = readNat(input);
  const length = readHead(input, 4);
  const expect = length === 0 ? noExpectations : readExpectations(input, length);
  if (typeof gasLimit !== "number") return undefined;
  return { kind: "call", module: last.module, command: last.command, args, gasLimit, expect };
}

/** Returns `known` itself if it is this text in ASCII. */
function readName(input: Input, known: string): string {
  const start = input.at;
  const length = readHead(input, 3);
  let isKnown = length === known.length;
  for (let i = 0; isKnown && i < length; i++) {
    const byte = input.bytes[input.at + i] ?? 0;
    isKnown = byte < 0x80 && byte === known.charCodeAt(i);
  }
  input.at = isKnown ? input.at + length : start;
  return isKnown ? known : readText(input);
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
