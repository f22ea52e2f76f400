/** Caches and copies that make commands faster change no result. */
import test from "ava";
import { limits } from "../../../hopper/ir/cost-table.ts";
import type { NamedShape, Shape } from "../../../hopper/ir/ir.ts";
import { copyOf, textOfRange, writeText } from "../../../hopper/run/codec/byte-strings.ts";
import { bytesOfText, encode, encodePrincipal } from "../../../hopper/run/codec/canonical.ts";
import { decode } from "../../../hopper/run/codec/decode.ts";
import { policyOf } from "../../../hopper/run/policies.ts";
import { showUpTo } from "../../../hopper/run/print/show.ts";
import { homeOf } from "../../../hopper/run/tables/home.ts";
import { createOwnTables } from "../../../hopper/run/tables/own-tables.ts";
import { rowText } from "../../../hopper/run/tables/packed.ts";
import type { Table } from "../../../hopper/run/tables/table.ts";
import { principal, type Value } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import fc from "../../properties.ts";

test("bytes and strings convert alike at every length and offset", (t) => {
  for (const length of [...Array(100).keys(), 256, 257, 65_535, 65_536, 65_537]) {
    const bytes = Uint8Array.from({ length: length + 3 }, (_, i) => i * 37 + length);
    const text = Array.from(bytes.subarray(2, -1), (byte) => String.fromCharCode(byte)).join("");
    t.true(textOfRange(bytes.subarray(1), 1, length + 1) === text, `${length}`);
    const written = bytes.slice().fill(0, 2, -1);
    writeText(written.subarray(1), 1, text);
    t.is(Buffer.compare(written, bytes), 0);
    t.is(Buffer.compare(copyOf(text).bytes.subarray(0, length), bytes.subarray(2, -1)), 0);
  }
});

const account: Shape = { of: "named", index: 0 };
const fields: Shape[] = [{ of: "Principal" }, { of: "Text" }];
const shapes = [
  { name: "Account", constructors: [{ name: "Account", fields, labels: [null, null] }], amount: null },
] as unknown as NamedShape[];

test("a record decodes and prints the same, whatever came before it", async (t) => {
  // These keys share one place in the cache.
  const key = fc.nat(32).map((at) => `kk${"k".repeat(at)}x`.padEnd(32, "k").slice(0, 32));
  const step = fc.tuple(key, fc.constantFrom("", "a", "ab", "é"), fc.nat(120));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: "max" }), (steps) => {
      for (const [bytes, name, most] of steps.flatMap((one) => [one, one])) {
        const value: Value = [0, [0, { bytes }], name];
        const encoded = encode(value, account, shapes);
        const decoded = decode(encoded, account, shapes);
        if (!decoded.ok) throw new Error(decoded.reason);
        t.deepEqual(decoded.value, value);
        // The rest of the bytes is still in the shared copy.
        t.regex(JSON.stringify(decode(encoded.slice(0, -1), account, shapes)), /cut off|longer than what is there/);
        const whole = `Account(key("${Buffer.from(bytes, "latin1").toString("hex")}"), "${name}")`;
        for (const room of [most, 200, most])
          t.is(
            showUpTo(room, decoded.value, account, shapes).text,
            whole.length > room ? `${whole.slice(0, room)}…` : whole,
          );
      }
    }),
    { numRuns: 30 },
  );
});

test("a record that was decoded before is still refused where it lies too deep", (t) => {
  const bytes = encode([0, [0, { bytes: "k".repeat(32) }], "a"], account, shapes);
  const isReadAt = (depth: number): boolean => {
    let shape: Shape = account;
    for (let i = 0; i < depth; i++) shape = { of: "list", item: shape };
    return decode(bytes, account, shapes).ok && decode("\x81".repeat(depth) + bytes, shape, shapes).ok;
  };
  t.deepEqual(
    [4, 3, 2, 1].map((less) => isReadAt(limits.valueNesting - less)),
    [true, true, false, false],
  );
});

test("a key that had no policy has one as soon as it is set or restored, and only in that table", (t) => {
  const who = [principal.key, { bytes: "p".repeat(32) }] as const;
  const policy = [principal.key, { bytes: "q".repeat(32) }] as const;
  const [set, restored, other] = [1, 2, 3].map(() => createOwnTables(homeOf(sha256)).policies) as [Table, Table, Table];
  for (const table of [set, restored, other]) table.set([principal.key, { bytes: "a".repeat(32) }], policy);
  t.is(policyOf(set, who), undefined);
  set.set(who, policy);
  t.deepEqual(policyOf(set, who), policy);
  t.is(policyOf(restored, who), undefined);
  restored.load(bytesOfText(rowText({ bytes: encodePrincipal(who), value: encodePrincipal(policy) })), 0, 1);
  t.deepEqual(policyOf(restored, who), policy);
  t.is(policyOf(other, who), undefined);
  t.deepEqual(policyOf(set, who), policy);
});
