/**
 * Usual transfers run from bytes to bytes, all other commands by way of texts. A blank in front of a command changes nothing but the way,
 * so both ways have to give the same outcomes and states.
 */
import test from "ava";
import { parse } from "../../../state-machine/demo/parse.ts";
import { createTransferParts, readTransfer } from "../../../state-machine/demo/read-transfer.ts";
import { failed } from "../../../state-machine/outcome.ts";
import { encodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import fc from "../../properties.ts";
import { hold } from "./hold.ts";
import { type Demo, startFront } from "./start-front.ts";

const long = "n".repeat(64);
const names = ["a", "Acct1", "Acct2", "Acct10", "b.c", "~!", "é", "\uff21", "\u{1f600}", long];
const name = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom(...names) },
  { weight: 1, arbitrary: fc.constantFrom("nobody", `${long}n`, "", "a b", "a,b", "a-b", "a\u0000", "a\u200bb") },
);
const digits = fc.oneof(
  fc.nat(12).map(String),
  fc.nat().map(String),
  fc.maxSafeNat().map(String),
  fc.constantFrom(
    "007",
    "10000000",
    "1230000000",
    "99999999999999999999",
    "9".repeat(64),
    "9".repeat(65),
    "",
    "-1",
    "1.5",
  ),
);
const amount = fc.oneof(
  digits,
  fc
    .tuple(digits, fc.constantFrom("1", "1", "1", "2", "3", "10", "0", "01", "1000000007", ""))
    .map((nd) => nd.join("%")),
  fc.constantFrom("(1)%2", "((-1)%2)", "1 % 2", "1%2 "),
);
const route = fc.oneof(
  { weight: 9, arbitrary: fc.tuple(name, name) },
  { weight: 1, arbitrary: fc.array(name, { maxLength: 5 }) },
);
const transfer = fc
  .tuple(
    route,
    fc.constantFrom(", ", ", ", ",", ",  ", ",\t", " , "),
    amount,
    fc.constantFrom(")", ")", ")", ")", "", ") ", "))"),
  )
  .map(([path, comma, sum, end]) => `transfer(${path.join("->")}${comma}${sum}${end}`);
const command = fc.oneof(
  { weight: 12, arbitrary: transfer },
  { weight: 2, arbitrary: fc.tuple(name, amount).map(([account, sum]) => `AdjustAccount ${account} ${sum}`) },
  { weight: 1, arbitrary: fc.nat(60).map((i) => `CreateAccount new${i}`) },
);

/** With up to 32 accounts, transfers print all of them. */
const counts = fc.constantFrom(names.length, 25, 31, 32, 33, 40);

function opened(count: number, balance: string): Demo {
  const demo = startFront();
  const extra = Array.from({ length: count - names.length }, (_, i) => `extra${i}`);
  for (const account of [...names, ...extra]) demo.run(`CreateAccount ${account}`);
  for (const account of names) demo.run(`AdjustAccount ${account} ${balance}`);
  return demo;
}

/** The outcome by way of texts. An error of the parser names its position, which the blank would shift. */
function byTexts(demo: Demo, text: string): Uint8Array {
  const parsed = parse(text);
  return parsed.ok ? demo.front(Buffer.from(` ${text}`)) : encodeOutcome(failed(parsed.text));
}

test("transfers from bytes to bytes have the outcomes of those by way of texts", async (t) => {
  const balance = fc.constantFrom(
    "100",
    "9999999",
    "1000000000",
    "1%3",
    "1234567%100",
    "999999999999999",
    "9".repeat(64),
  );
  await hold(
    t,
    fc.property(counts, balance, fc.array(command, { maxLength: 60 }), (count, each, commands) => {
      const direct = opened(count, each);
      const other = opened(count, each);
      for (const text of commands) {
        t.deepEqual(Buffer.from(direct.front(Buffer.from(text))), Buffer.from(byTexts(other, text)), text);
      }
      t.is(direct.stateHash(), other.stateHash());
    }),
    50,
  );
});

test("any bytes in a transfer have the outcome of the general way", async (t) => {
  const usual = Buffer.from("transfer(Acct1->Acct2, 12%1)");
  const changed = fc.tuple(fc.nat(usual.length - 1), fc.nat(255)).map(([at, byte]) => {
    const payload = Buffer.from(usual);
    payload[at] = byte;
    return payload;
  });
  const direct = opened(names.length, "100");
  const other = opened(names.length, "100");
  await hold(
    t,
    fc.property(changed, (payload) => {
      const text = payload.toString();
      // Other bytes than UTF-8 are refused with their position.
      if (Buffer.from(text).equals(payload))
        t.deepEqual(Buffer.from(direct.front(payload)), Buffer.from(byTexts(other, text)));
      else t.regex(direct.apply(payload).text, /^Parse error: not UTF-8 from byte \d+ on$/);
    }),
    1000,
  );
  t.is(direct.stateHash(), other.stateHash());
});

test("usual transfers are read from bytes, and all others left to the parser", (t) => {
  const isRead = (text: string) => readTransfer(Buffer.from(text), createTransferParts());
  for (const text of ["transfer(a->b, 1%1)", "transfer(a->b,1)", `transfer(${long}->~!, 999999999999999%20)`]) {
    t.true(isRead(text), text);
  }
  for (const text of [
    "",
    " transfer(a->b, 1)",
    "transfer(a->b, 1) ",
    "transfer(a->b->c, 1)",
    "transfer(a->b,  1)",
    "transfer(a->b, 1%0)",
    "transfer(a->b, 1234567890123456)",
    `transfer(${long}n->b, 1)`,
    "transfer(->b, 1)",
    "transfer(é->b, 1)",
    "transfer(a->b, )",
    "transfer(a->b, 1",
  ]) {
    t.false(isRead(text), text);
  }
});
