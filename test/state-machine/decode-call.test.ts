// @ts-nocheck
/** The reader of calls accepts the same bytes as the general decoder, and finds the same in them. */
import test from "ava";
import { textOfBytes } from "../../hopper/run/codec/canonical.ts";
import { decode } from "../../hopper/run/codec/decode.ts";
import { decodeContractCommand, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { anyInt } from "../hopper/run/shaped-values.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const [nat, text, bytes] = [{ of: "Nat" }, { of: "Text" }, { of: "Bytes" }];
const expectation = { of: "tuple", items: [text, bytes, bytes, { of: "Int" }] };
const callShape = {
  of: "tuple",
  items: [nat, text, text, { of: "list", item: bytes }, nat, { of: "list", item: expectation }],
};

function byShape(payload) {
  const read = decode(textOfBytes(payload), callShape, []);
  if (!read.ok) return undefined;
  const [, tag, module, command, args, gasLimit, expected] = read.value;
  if (tag !== 1 || typeof gasLimit !== "number") return undefined;
  const expect = expected.items.map(([, table, account, unit, least]) => {
    return { table, account: account.bytes, unit: unit.bytes, least };
  });
  return { kind: "call", module, command, args: args.items.map((one) => one.bytes), gasLimit, expect };
}

// The UTF-8 of "é" has the codes of "Ã©".
const name = fc.constantFrom("", "a", "b", "ab", "é", "Ã©", "f".repeat(64));
const anyBytes = fc.oneof(fc.uint8Array().map(textOfBytes), fc.constant("x".repeat(5000)));
const anyCall = fc.record({
  kind: fc.constant("call"),
  module: name,
  command: name,
  args: fc.array(anyBytes, { maxLength: 3 }),
  gasLimit: fc.oneof(fc.maxSafeNat(), fc.constant(2n ** 60n)),
  expect: fc.array(fc.record({ table: name, account: anyBytes, unit: name.map(escape), least: anyInt }), {
    maxLength: 2,
  }),
});

test("whole, damaged and cut calls are read as their shape says, whatever came before", async (t) => {
  let accepted = 0;
  const compare = (payload) => {
    const wanted = byShape(payload);
    if (wanted !== undefined) accepted++;
    t.deepEqual(decodeContractCommand(payload), wanted);
  };
  await fc.assert(
    fc.property(anyCall, fc.nat(), fc.nat(255), (call, place, byte) => {
      const payload = encodeContractCommand(call);
      const at = 1 + (place % Math.min(payload.length - 1, 40));
      for (const one of [payload, payload.with(at, byte), payload.subarray(0, at), payload.subarray(0, -1)])
        compare(one);
      compare(Uint8Array.of(...payload, byte));
    }),
    seededRuns(400),
  );
  t.true(accepted > 200);
});
