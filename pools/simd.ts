/**
 * Juno's own engine: checks batches with one equation in WebAssembly SIMD, five times as fast as libsodium.
 *
 * It follows ZIP-215 by construction. The reference only decides on messages that are too large for its memory. A
 * native engine signs, and checks signatures under keys that are used once and have no tables here.
 *
 * A batch shares the doublings of all its points. Half of the remaining cost is the square root that decodes R, so a
 * leader passes its result on as a hint. The engine needs relaxed SIMD and a fused multiply-add; on other processors
 * it checks one by one with libsodium. Tests: test/pools/simd.test.ts, and fuzz-engines.ts next to it.
 */
import { hintBytes } from "../wire/hints.ts";
import { type BatchEquation, createBatchEquation } from "./batch-equation.ts";
import type { Engine } from "./engine.ts";
import { findInvalid } from "./find-invalid.ts";
import { keepHints, readHints } from "./hints.ts";
import { type FastEngine, oneVerdict } from "./one-verdict.ts";
import { checkAt, numbersPerCheck, type SignatureBatch } from "./signature-batch.ts";

/** With at least so many checks in one batch, a key's tables are worth replacing another key's. */
const usesForTables = 4;

/** Up to so many checks are made one by one: a sum would cost more. */
const fewMax = 3;

const noHint = new Uint8Array(hintBytes);

/** A call may always have so many checks. */
const fewestInCall = 64;

type State = {
  readonly equation: BatchEquation;
  readonly native: FastEngine;
  /** For messages that are too large for the equation's memory. */
  readonly other: Engine;
  /** Verdicts of the equation's checks. */
  readonly found: Uint8Array;
  /** Size of the next batch's first block; small while most signatures are invalid. */
  block: number;
};

/**
 * Creates an engine with its own memory; each thread needs one. Processors without fused multiplication and addition get the
 * native engine under this name.
 */
export function createSimdEngine(native: FastEngine, reference: Engine): Engine {
  const equation = createBatchEquation();
  if (!equation.isExact) return { ...oneVerdict(native, reference), name: "simd" };
  const { checksMax } = equation;
  const state: State = {
    equation,
    native,
    other: oneVerdict(native, reference),
    found: new Uint8Array(checksMax),
    block: checksMax,
  };
  return {
    name: "simd",
    verify: (signature, message, publicKey) => verify(state, signature, message, publicKey),
    sign: native.sign,
    many: {
      verify: (batch, start, end, valid) => verifyMany(state, batch, start, end, valid),
      /** Fewer while most signatures are invalid: each takes three times as long then, and votes may wait for a call. */
      get checksMax(): number {
        return Math.min(checksMax, Math.max(fewestInCall, state.block * 8));
      },
    },
  };
}

function verify(
  { equation, native, other }: State,
  signature: Uint8Array,
  message: Uint8Array,
  publicKey: Uint8Array,
  hint?: Uint8Array,
): boolean {
  const { keys, hints, dataBytesMax } = equation;
  if (signature.length !== 64 || publicKey.length !== 32) return false;
  if (64 + message.length > dataBytesMax) return other.verify(signature, message, publicKey);
  let slot = keys.find(publicKey) ?? (keys.isFull ? undefined : keys.add(publicKey));
  if (slot === undefined) {
    if (native.accepts(signature, message, publicKey)) return true;
    slot = keys.lend(publicKey);
  }
  hints.set(hint ?? noHint);
  const isValid = equation.checkOne(signature, message, slot);
  hint?.set(hints.subarray(0, hintBytes));
  return isValid;
}

function verifyMany(state: State, batch: SignatureBatch, start: number, end: number, valid: Uint8Array): void {
  if (end - start <= fewMax) {
    for (let number = start; number < end; number++) verifyOne(state, batch, number, valid);
    return;
  }
  const { equation, found } = state;
  const { checksMax, dataBytesMax } = equation;
  const checks = batch.checks.slice(start * numbersPerCheck, end * numbersPerCheck);
  const { dataStart, dataEnd } = span(checks);
  if (dataEnd - dataStart > dataBytesMax || end - start > checksMax) {
    const middle = (start + end) >> 1;
    verifyMany(state, batch, start, middle, valid);
    verifyMany(state, batch, middle, end, valid);
    return;
  }
  const { numbers, others } = toSlots(equation, batch, start, checks);
  if (numbers.length > 0) {
    readHints(equation, batch, numbers);
    equation.load(batch.data, dataStart, dataEnd, checks, numbers.length);
    keepHints(equation, batch, numbers);
    state.block = Math.min(findInvalid(numbers.length, equation, found, state.block), checksMax);
    for (const [at, number] of numbers.entries()) valid[number] = found[at] ?? 0;
  }
  for (const number of others) verifyOne(state, batch, number, valid);
}

type Sorted = {
  /** Numbers of the checks that the equation makes. */
  readonly numbers: readonly number[];
  /** Numbers of those whose keys have no slot. */
  readonly others: readonly number[];
};

/** Sorts the batch's checks from `start`. Those that the equation makes move to the start of `checks`, in its format. */
function toSlots(equation: BatchEquation, batch: SignatureBatch, start: number, checks: Uint32Array): Sorted {
  const slots = slotsOf(equation, batch, checks);
  const numbers: number[] = [];
  const others: number[] = [];
  for (let from = 0, number = start; from < checks.length; from += numbersPerCheck, number++) {
    const slot = slots.get(checks[from + 3] ?? 0);
    if (slot === undefined) others.push(number);
    else {
      const to = numbers.length * numbersPerCheck;
      checks.copyWithin(to, from, from + 3);
      checks[to + 3] = slot;
      numbers.push(number);
    }
  }
  return { numbers, others };
}

function verifyOne(state: State, batch: SignatureBatch, number: number, valid: Uint8Array): void {
  const { messageStart, messageEnd, signatureStart, keyNumber } = checkAt(batch, number);
  const isValid = verify(
    state,
    batch.data.subarray(signatureStart, signatureStart + 64),
    batch.data.subarray(messageStart, messageEnd),
    keyAt(batch, keyNumber),
    batch.hints?.subarray(number * hintBytes, (number + 1) * hintBytes),
  );
  valid[number] = isValid ? 1 : 0;
}

/**
 * Finds or assigns slots for the batch's keys, by key number. Keys with few checks may get none, and nor do those that would
 * replace another key of this batch: its checks would be made with the wrong key.
 */
function slotsOf({ keys, keysMax }: BatchEquation, batch: SignatureBatch, checks: Uint32Array): Map<number, number> {
  const uses: Map<number, number> = new Map();
  for (let at = 3; at < checks.length; at += numbersPerCheck) {
    const keyNumber = checks[at] ?? 0;
    uses.set(keyNumber, (uses.get(keyNumber) ?? 0) + 1);
  }
  const slots: Map<number, number> = new Map();
  // Keys that already have tables come first: this marks them as used, so no other key of this batch replaces them.
  for (const keyNumber of uses.keys()) {
    const slot = keys.find(keyAt(batch, keyNumber));
    if (slot !== undefined) slots.set(keyNumber, slot);
  }
  for (const [keyNumber, count] of uses) {
    if (slots.has(keyNumber) || (keys.isFull && (count < usesForTables || slots.size >= keysMax))) continue;
    const key = keyAt(batch, keyNumber);
    // Two key numbers may refer to equal keys.
    slots.set(keyNumber, keys.find(key) ?? keys.add(key));
  }
  return slots;
}

function keyAt({ keys }: SignatureBatch, keyNumber: number): Uint8Array {
  return keys.subarray(keyNumber * 32, keyNumber * 32 + 32);
}

/** The range of data that contains all messages and signatures. */
function span(checks: Uint32Array): { readonly dataStart: number; readonly dataEnd: number } {
  let dataStart = 2 ** 32;
  let dataEnd = 0;
  for (let at = 0; at < checks.length; at += numbersPerCheck) {
    const [messageStart = 0, messageEnd = 0, signatureStart = 0] = [checks[at], checks[at + 1], checks[at + 2]];
    dataStart = Math.min(dataStart, messageStart, signatureStart);
    dataEnd = Math.max(dataEnd, messageEnd, signatureStart + 64);
  }
  return { dataStart, dataEnd };
}
