/**
 * Gas for decoding, from rules 7 on. It follows from the bytes alone, so a command that cannot pay ends before anything is built.
 */
import { type CostTable, decodingCharges, sizeCharges, surcharges } from "../ir/cost-table.ts";
import type { Rules } from "../ir/rules.ts";
import { copyOf, type Span } from "./codec/byte-strings.ts";
import type { Encoded } from "./codec/decode.ts";
import { afterHead, lengthAt, majorAt } from "./codec/heads.ts";
import { gcdOfLimbs } from "./primitives/integer.ts";

/** What decoding some CBOR has to build. */
type Contents = {
  /** Its items, without tags. */
  items: number;
  /** Each long number and each fraction has one. */
  tags: number;
  /** The bytes of its texts, byte strings and long numbers. */
  stringBytes: number;
  /** The gas for checking that its fractions are reduced. */
  fractionGas: number;
};

const tagMajor = 6;
/** The first byte of a fraction's tag. Its list and its two numbers follow. */
const fractionLead = 0xd8;
const fractionItems = 3;

/** Stops after `itemsMax` items. Total: the bytes may be invalid, and none beyond the span counts. */
function contentsOf({ bytes, start, end }: Span, itemsMax: number, { costs, bounds }: Rules): Contents {
  const contents = { items: 0, tags: 0, stringBytes: 0, fractionGas: 0 };
  let fractionLeft = 0;
  for (let at = start; at < end && contents.items <= itemsMax;) {
    const major = majorAt(bytes, at);
    const after = afterHead(bytes, at);
    if (after > end) break;
    const length = major === 2 || major === 3 ? Math.min(lengthAt(bytes, at), end - after) : 0;
    if (major === tagMajor) {
      // No value has a tag on a tag, so decoding ends there too.
      if (after < end && majorAt(bytes, after) === tagMajor) break;
      contents.tags++;
      if (bytes[at] === fractionLead) fractionLeft = fractionItems;
    } else {
      if (fractionLeft-- > 0) contents.fractionGas += gasOfReducing(costs, bounds.euclidGas, after - at + length);
      contents.items++;
      contents.stringBytes += length;
    }
    at = after + length;
  }
  return contents;
}

/** For one number of a fraction, by its bytes. Two numbers of one size cost about as much as their `gcd`. */
function gasOfReducing(costs: CostTable, euclidGas: number, bytes: number): number {
  if (bytes <= 3) return 0;
  return bytes <= 5 ? euclidGas : 2 * euclidGas + gcdOfLimbs(costs, Math.ceil((bytes - 1) / 8));
}

/** The unit and the account of an expectation, as canonical bytes. */
type Expected = { readonly unit: string; readonly account: string };

/** The gas for a call's arguments and expectations. Counting stops once the result exceeds `most`. */
export function gasOfInput(
  rules: Rules,
  args: readonly Encoded[],
  expected: readonly Expected[],
  most: number,
): number {
  if (rules.number < 7) return 0;
  let gas =
    decodingCharges.expectation * expected.length + surcharges.part * args.length - decodingCharges.freeInputGas;
  for (const arg of args) if (gas <= most) gas += gasOfEncoded(rules, arg, most - gas);
  for (const { unit, account } of expected) {
    if (gas <= most) gas += gasOfEncoded(rules, unit, most - gas) + gasOfEncoded(rules, account, most - gas);
  }
  return Math.max(0, gas);
}

function gasOfEncoded(rules: Rules, encoded: Encoded, most: number): number {
  const span = typeof encoded === "string" ? { ...copyOf(encoded), start: 0, end: encoded.length } : encoded;
  const { items, stringBytes, fractionGas } = contentsOf(span, most / surcharges.part, rules);
  return surcharges.part * items + Math.ceil(stringBytes / rules.costs.writeBytesPerGas) + fractionGas;
}

/** The gas for the bytes of a row of this weight, at its first use in a command. Its parts cost more (parts-gas.ts). */
export function gasOfRowBytes({ number, costs }: Rules, weight: number): number {
  if (number < 6 || weight <= surcharges.smallBytes) return 0;
  const { freeRowBytes } = sizeCharges;
  const ofLarge = Math.ceil(Math.max(0, weight - freeRowBytes) / costs.writeBytesPerGas);
  if (number < 7) return ofLarge;
  return ofLarge + Math.ceil((Math.min(weight, freeRowBytes) - surcharges.smallBytes) / decodingCharges.rowBytesPerGas);
}

/** No part of a value has more items than a constructor, which is a list with a tag. */
const itemsPerPartMax = 2;
/** A long number and a fraction have at least so many parts beyond those of their items. */
const partsPerTagMin = 1.5;

/**
 * True only if the first use of a row with these bytes costs more than `gas`. Nodes differ in which rows they have decoded already, so
 * this may never end a command that could pay.
 */
export function exceedsGas(rules: Rules, row: Span, gas: number): boolean {
  // No byte costs more than a part.
  if (rules.number < 7 || surcharges.part * (row.end - row.start) <= gas) return false;
  const itemsMax = itemsPerPartMax * (decodingCharges.freeRowParts + gas / surcharges.part);
  const { items, tags, stringBytes } = contentsOf(row, itemsMax, rules);
  const partsMin = items / itemsPerPartMax + tags * partsPerTagMin;
  return (
    surcharges.part * Math.max(0, partsMin - decodingCharges.freeRowParts) + gasOfRowBytes(rules, stringBytes) > gas
  );
}
