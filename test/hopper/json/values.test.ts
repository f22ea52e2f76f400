import assert from "node:assert/strict";
import { inspect } from "node:util";
import test from "ava";
import { encodeCall } from "../../../client/contracts/encode-call.ts";
import { checkSource } from "../../../client/contracts/known-modules.ts";
import { interfaceOfModule } from "../../../client/contracts/written-call.ts";
import { withTypedOutcome } from "../../../client/lazy-rows.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { argumentsBytesMax, encodeArguments, encodeJson } from "../../../hopper/json/encode-json.ts";
import { readValue } from "../../../hopper/json/read-value.ts";
import { readFraction, readInteger, readTime } from "../../../hopper/json/scalars.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { showUpTo } from "../../../hopper/run/print/show.ts";
import { chooseBySeed } from "../../../hopper/tools/choices.ts";
import { makeValue } from "../../../hopper/tools/make-value.ts";
import { fieldsFromJson } from "../../../sdk/native-values.ts";
import { showTypedCall } from "../../../state-machine/typed-call.ts";
import { typedAnswer, typedOutcome } from "../../../state-machine/typed-outcome.ts";
import { payloadBytesMax } from "../../../wire/limits.ts";
import { anyCharacter } from "../../any-character.ts";
import { accepted, reasonOf } from "../../cluster/reason-of.ts";
import fc from "../../properties.ts";
import { keyedLedger, publish, standard } from "../../state-machine/keyed-ledger.ts";

const source = `module a/b
data Odd = Odd { __proto__ : Nat, constructor : Text }
data Tree = Leaf | Fork(Tree, Int, Tree) | Published { at : Time, by : Principal }
table memos : (memo : Text, n : Nat) => Text
event Noted { memo, again : Text, n : Nat }
command all (
  odd : Odd, tree : Tree, rest : (Rat, Bool, Bytes, Id, Duration, ()), byTree : Map(Tree, Maybe(Odd)),
  byMap : Map((Int, Map(Text, Rat)), List(Principal))
) = ()
command note (memo, again : Text) =
  put memos[memo, 1] = memo
  emit Noted { memo, again, n = 1 }
  memo
command small (odd : Odd, map : Map(Nat, Tree)) = require false else Never
fn later (p : Principal, t : Text) -> (Nat) -> (Principal, Text) = (n) => (p, t)
command who (p : Principal) = (p, role(self, "a>"), later(p, "b>"))
command many (n : Nat) = for i in range(n), _ = () { emit Noted { memo = "", again = "", n = i } }
`;
const module = accepted(checkSource({ file: "b.hop", text: source }));
const shown = JSON.parse(JSON.stringify(interfaceOfModule(module)));
const ledger = keyedLedger(newestRules);
ledger.send("bank", publish(source));
const key = `key:${"ab".repeat(32)}`;
const odd = JSON.parse('{"__proto__":"1","constructor":""}');

const encoded = (command: string, args: Record<string, unknown>) =>
  accepted(encodeCall({ module: "a/b", command, args, gas: 5_000_000 }, () => module));

function typed(command: Parameters<typeof ledger.send>[1]) {
  const outcome = ledger.send("bank", command);
  const plain = { ok: outcome.ok, text: outcome.text, changes: outcome.diff };
  const [lazy, eager] = [() => withTypedOutcome({ ...plain }), { ...plain, ...typedOutcome(plain) }];
  // The library's results, whose rows are parsed on demand, look the same in every way.
  const views = [
    (one: object) => one,
    (one: object) => ({ ...one }),
    Object.freeze,
    structuredClone,
    JSON.stringify,
    inspect,
  ];
  for (const view of views as ((one: object) => unknown)[]) assert.deepEqual(view(lazy()), view(eager));
  assert.deepEqual(Object.assign(lazy(), { rows: [] }), { ...eager, rows: [] });
  return typedOutcome(plain);
}

test("generated values go from their text through JSON to their canonical bytes, with pairs in any order", (t) => {
  for (let seed = 0; seed < 300; seed++) {
    for (const { name, shape } of shown.commands[0].params) {
      const value = makeValue(chooseBySeed(seed), shape, shown.shapes);
      const json = JSON.parse(JSON.stringify(readValue(showUpTo(1e7, value, shape, shown.shapes).text)));
      const given = shape.of === "map" ? json.toReversed() : json;
      t.is(accepted(encodeJson(given, shape, shown.shapes, name)), encode(value, shape, shown.shapes));
    }
  }
});

test("any text arrives unchanged in the call, the result, the event and the row", async (t) => {
  const pieces = fc.constantFrom(
    '"',
    "\\",
    "\n",
    "\u2028",
    " for 5 gas",
    "…#0123456789abcdef",
    `${" = ".repeat(400)}…#0123456789abcdef, `,
    "<cut #0123456789abcdef>",
    ", n = ",
    " }",
    "]",
    "\ufeff",
  );
  const texts = fc.array(fc.oneof(pieces, fc.string({ unit: anyCharacter }))).map((parts) => parts.join(""));
  for (const memo of new Set(await fc.sample(texts, { numRuns: 300 }))) {
    const call = encoded("note", { memo, again: memo });
    t.deepEqual(showTypedCall(call, shown).args, { memo, again: memo });
    const { gas: _, ...rest } = typed(call);
    t.deepEqual(rest, {
      value: memo,
      events: [{ module: "a/b", name: "Noted", fields: { memo, again: memo, n: "1" } }],
      rows: [{ module: "a/b", table: "memos", key: [memo, "1"], before: null, after: memo }],
    });
  }
});

test("shortened outcomes are marked, and a cut text forges no field", (t) => {
  const call = encoded("note", { memo: "x".repeat(30_000), again: `, n = 999, x = ${"y".repeat(30_000)}` });
  const { cut, events } = typed(call);
  t.true(cut);
  t.regex(
    JSON.stringify(events?.[0]?.fields),
    /^\{"memo":\{"\$cut":"#\w{16}"\},"again":\{"\$cut":"#\w{16}"\},"n":"1"\}$/,
  );
  const older = keyedLedger(2);
  older.send("bank", publish(source));
  const forged = typedOutcome(older.send("bank", call));
  t.deepEqual([forged.cut, Object.keys(forged.events?.[0]?.fields ?? {})], [true, ["$cut"]]);
  t.true(typed(encoded("many", { n: 3000 })).cut);
  t.is(typed(encoded("many", { n: 1000 })).events?.length, 1000);
});

test("faults, principals and functions are read; the demo's accounts are no rows", (t) => {
  t.deepEqual(typed(encoded("small", { odd, map: [] })).fault, { name: "Never", where: "small" });
  const role = { $: "role", 0: { $: "module", 0: `0x${module.hash}` }, 1: "a>" };
  const { value } = typed(encoded("who", { p: role }));
  t.like(value, [role, role]);
  t.regex(JSON.stringify(value), /\{"\$fn":"<fn .*>"\}\]$/);
  ledger.send("validator", { kind: "clock", time: 1_800_000_000_000 });
  t.like(typedAnswer({ ok: true, text: ledger.ask("a/b\nPublished(now, self)") }), {
    value: { $: "Published", at: "1800000000000" },
  });
  t.deepEqual(typed("CreateAccount a/b.memos[1]"), {});
});

test("a mistake is refused with its place", (t) => {
  let deep: unknown = "Leaf";
  for (let i = 0; i < 20_000; i++) deep = { $: "Fork", 0: deep, 1: "0", 2: "Leaf" };
  for (const [args, reason] of [
    [{ odd }, /^args.map: missing/],
    [{ odd, map: [], $: "x" }, /^args.\$: unknown/],
    [{ odd: {}, map: [] }, /^args.odd.__proto__: missing/],
    [{ odd: { ...odd, constructor: "\ud800" }, map: [] }, /^args.odd.constructor: expected a text without/],
    [
      {
        odd,
        map: [
          [1, "Leaf"],
          ["1", "Leaf"],
        ],
      },
      /^args.map\[1\]: the map has this key/,
    ],
    [{ odd, map: [[1.5, "Leaf"]] }, /^args.map\[0\]\[0\]: expected a whole number/],
    [{ odd, map: [[1, "Bud"]] }, /expected one of Leaf, Fork, Published/],
    [{ odd, map: [[1, { $: "Published", at: 0, by: "key:bank" }]] }, /\.by: expected a principal/],
    [{ odd, map: [[1, deep]] }, /nested too deeply/],
    [null, /^args: expected an object/],
  ] as const)
    t.regex(reasonOf(encodeArguments(shown, "small", args)), reason);
});

test("numbers and times are exact, or refused", (t) => {
  const end = 2n ** 65_536n;
  t.deepEqual([end - 1n, end, 2 ** 53, "1e3", ""].map(readInteger), [
    end - 1n,
    undefined,
    undefined,
    undefined,
    undefined,
  ]);
  t.deepEqual(["-0.50", "6%4", 0, 1.5, "1%0"].map(readFraction), [[-1n, 2n], [3n, 2n], [0n, 1n], undefined, undefined]);
  for (const time of ["2028-02-29T12:00:30.5+05:30", "1969-12-31T23:59:59.999999-08:00"])
    t.is(readTime(time), BigInt(Date.parse(time)));
  for (const time of ["2027-02-29T00:00:00Z", "2027-12-32T00:00:00Z", "2027-01-31T12:00:00"])
    t.is(readTime(time), undefined);
});

test("both notations give the same command", (t) => {
  const money = accepted(checkSource({ file: "money.hop", text: standard("std/money") }));
  const who = `key("${key.slice(4)}")`;
  const row = `Unit(${who}, "USD"), main(${who})`;
  const [unit, account] = [
    { issuer: key, code: "USD" },
    { owner: key, name: "main" },
  ];
  const written = { module: "std/money", command: `issue(${row}, 5)`, expect: [`purse[${row}] >= -30`] };
  const expect = [{ table: "purse", unit, account, least: "-30" }];
  const values = { module: "std/money", command: "issue", args: { u: unit, to: account, n: "5" }, expect };
  t.deepEqual(accepted(encodeCall(values, () => money)), accepted(encodeCall(written, () => money)));
  const misspelt = { ...written, expects: [] };
  t.regex(reasonOf(encodeCall(misspelt, () => money)), /^expects: unknown/);
});

test("from rules 3 on, an upgrade cannot give the arguments of signed and logged calls other names", (t) => {
  const version = (params: string) =>
    publish(`module m upgrade by atLeast(0, [])\ncommand pay (${params} : Text) = payer\n`);
  for (const rules of [2, 3]) {
    const { send } = keyedLedger(rules);
    t.true(send("bank", version("payer, payee")).ok);
    const { text } = send("bank", version("payee, payer"));
    t.is(text.includes("has to keep the parameters (payer, payee)"), rules === 3, text);
  }
});

test("a typed event of another version keeps its fields", (t) => {
  t.deepEqual(fieldsFromJson({ n: "1", former: "2" }, shown.events[0].fields, shown.shapes), { n: 1n, former: "2" });
});

test("the encoding of arguments ends where no command has room for them", (t) => {
  t.is(argumentsBytesMax, payloadBytesMax);
  // The heads of the two texts have four bytes.
  const withBytes = (bytes: number) => encodeArguments(shown, "note", { memo: "m".repeat(bytes - 4), again: "" });
  t.true(withBytes(argumentsBytesMax).ok);
  t.is(reasonOf(withBytes(argumentsBytesMax + 1)), "args.again: a command has at most 65536 bytes");
});
