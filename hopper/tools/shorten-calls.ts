/** Simplifies a sequence of calls that breaks an invariant: fewer calls, fewer signers, smaller numbers, less time. */
import type { Ref } from "../ir/ir.ts";
import { type Argument, numberArgument } from "./make-argument.ts";

export type GeneratedCall = {
  readonly command: Ref;
  /** As the test writes it, such as `money.transfer`. */
  readonly name: string;
  readonly args: readonly Argument[];
  readonly signers: readonly Argument[];
  readonly now: number;
};

type Calls = readonly GeneratedCall[];

/** The largest number of replays. */
const triesMax = 1500;

/** `replay` returns the calls that succeeded up to a broken invariant, or undefined if all invariants held. */
export function shortenCalls<T extends { readonly calls: Calls }>(
  found: T,
  start: number,
  replay: (calls: Calls) => T | undefined,
): T {
  let best = found;
  let candidates = simpler(best.calls, start);
  for (let tries = 0; tries < triesMax; tries++) {
    const candidate = candidates.next();
    if (candidate.done) break;
    const broken = replay(candidate.value);
    if (broken === undefined) continue;
    best = broken;
    candidates = simpler(best.calls, start);
  }
  return best;
}

function* simpler(calls: Calls, start: number): Generator<Calls> {
  for (let size = calls.length - 1; size > 0; size = size > 3 ? size >> 1 : size - 1) {
    for (let at = 0; at + size <= calls.length; at++) yield calls.toSpliced(at, size);
  }
  for (const [at, call] of calls.entries()) {
    const earliest = calls[at - 1]?.now ?? start;
    if (call.now > earliest) yield calls.with(at, { ...call, now: earliest });
    for (const i of call.signers.keys()) yield calls.with(at, { ...call, signers: call.signers.toSpliced(i, 1) });
    for (const [i, arg] of call.args.entries()) {
      for (const smaller of smallerNumbers(arg)) yield calls.with(at, { ...call, args: call.args.with(i, smaller) });
    }
  }
}

function* smallerNumbers({ value, text }: Argument): Generator<Argument> {
  if (typeof value !== "number" || !/^-?[\d_]+$/.test(text)) return;
  for (let less = value; less !== 0; less = Math.trunc(less / 2)) yield numberArgument(value - less);
}
