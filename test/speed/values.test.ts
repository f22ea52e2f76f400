/** Values that are chosen to collide in hash tables, or to take the most steps, are not much slower than others. */
import test from "ava";
import { limits } from "../../hopper/ir/cost-table.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { encode } from "../../hopper/run/codec/canonical.ts";
import { decode } from "../../hopper/run/codec/decode.ts";
import { execute } from "../../hopper/run/machine.ts";
import { homeOf } from "../../hopper/run/tables/home.ts";
import { Table } from "../../hopper/run/tables/table.ts";
import { sha256 } from "../../pools/sha256.ts";
import { longestFraction } from "../hopper/run/hardest-fractions.ts";
import { keysOf, textToNat } from "../hopper/run/long-keys.ts";
import { apply, publish, startHost } from "../state-machine/total/host.ts";
import { medianOf, processorMs, takesLessThan, threadMicros } from "./processor-time.ts";

const rows = 1200;

/** Processor time to put each row and to look it up again, in milliseconds. */
function timeOf(letters: number): number {
  const table = new Table("a/t", textToNat, [], homeOf(sha256));
  return processorMs(() => {
    for (const [i, key] of keysOf(letters, rows).entries()) table.set(key, i);
    for (const key of keysOf(letters, rows)) table.row(key);
  });
}

test("rows with keys of 17,000 letters take less than 10 times as long as with 16,000", (t) => {
  const ratio = medianOf(3, () => timeOf(17_000) / timeOf(16_000));
  t.true(ratio < 10, ratio.toFixed(1));
});

test("long numbers that share their lowest bits take no longer than others", (t) => {
  const host = startHost({ rules: newestRules, validators: 1 });
  apply(host, publish("a", "table t : List(Nat) => Nat\ncommand look (a : List(Nat)) = find t[a]"));
  const { machine } = host.machine.contracts;
  const circumstances = { signers: new Set<string>(), now: 0, gasLimit: limits.gas };
  const timeOf = (length: number, factor: bigint): number => {
    const items = Array.from({ length }, (_, i) => BigInt(i + 1) * factor);
    const times = [1, 2, 3].map(() => {
      const start = threadMicros();
      t.is(execute(machine, "a", "look", [{ items }], circumstances).failure, undefined);
      return threadMicros() - start;
    });
    return Math.min(...times);
  };
  // Encoding caches the shorter numbers, and weighing only the longer ones.
  for (const [length, factor] of [
    [8000, 2n ** 256n],
    [3500, 2n ** 2048n],
  ] as const) {
    const ordinary = timeOf(length, factor + 1n);
    const colliding = timeOf(length, factor);
    t.true(colliding < 5 * ordinary, `${colliding} µs against ${ordinary} µs`);
  }
});

test("a fraction of the longest numbers is decoded in less than 600 ms", (t) => {
  const bytes = encode(longestFraction, { of: "Rat" }, []);
  takesLessThan(t, 600, () => t.true(decode(bytes, { of: "Rat" }, []).ok));
});
