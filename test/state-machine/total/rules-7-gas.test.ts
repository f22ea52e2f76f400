/** The gas that rules 7 add, in both evaluators and on rows in any form. test/speed/stored-prices.test.ts compares gas with time. */
import test from "ava";
import { encodeInt, encodeText, head } from "../../../hopper/run/codec/canonical.ts";
import * as keyed from "../keyed-ledger.ts";
import { apply, call, type Host, publish, restore, type Sent, sent, startHost, withGas } from "./host.ts";

const declarations = `table lists : Nat => List(Nat)
table maps : Nat => Map(List(Nat), Bool)
table texts : Nat => Text
table keyed : List(Nat) => Nat
event Told { flags : List(Bool) }
command fill () =
  put lists[0] = range(11)
  put lists[1] = range(21)
  put maps[0] = insert(emptyMap(), range(108), true)
  put texts[0] = "${"x".repeat(191 + 800)}"
  put keyed[range(21)] = 1
command numbers (all : List(Nat)) = ()
command text (one : Text) = ()
command fraction (one : Rat) = ()`;

const withArgument = (command: string, argument: string): Sent =>
  sent({ kind: "call", module: "a", command, args: [argument], gasLimit: 100_000, expect: [] });
const zeros = (count: number): Sent => withArgument("numbers", head(4, count) + "\0".repeat(count));

const told = (times: number): string =>
  `for i in range(${times}) { emit Told { flags = [${"true, ".repeat(7)}true] } }`;

/** A row has 12 free parts, and arguments have 512 free gas. */
const added: readonly (readonly [code: string | Sent, gas: number])[] = [
  ["size(get lists[0])", 0],
  ["size(get lists[1]) + size(get lists[1])", 80],
  // The key's 109 parts, and 3 of the map. The row weighs 415.
  ["let _ = find maps[0]", 800 + 28],
  ["let _ = find texts[0]", 100],
  ["get keyed[range(21)]", 80],
  ["size(scan keyed limit 1)", 80],
  // Each event uses 49 gas, and printing it costs 38.5.
  [told(9), 0],
  [told(99), 1908],
  [zeros(62), 0],
  [zeros(63), 8],
  [withArgument("text", encodeText("x".repeat(992 + 2000))), 1000],
  [withArgument("fraction", `\xd8\x1e\x82${encodeInt(3n ** 400n)}${encodeInt(7n ** 225n)}`), 3968],
];

const body = `${declarations}\n${added.map(([code], i) => (typeof code === "string" ? `command go${i} () =\n  ${code}\n` : "")).join("")}`;

function hostWith(rules: number, evaluator: "compiled" | "reference" = "compiled"): Host {
  const host = startHost({ rules, validators: 1, evaluator });
  for (const entry of [publish("a", body), call("a", "fill")]) {
    const { ok, text } = apply(host, entry);
    if (!ok) throw new Error(text);
  }
  return host;
}

for (const [evaluator, arePacked] of [
  ["compiled", false],
  ["compiled", true],
  ["reference", false],
] as const) {
  test(`rules 7 charge for arguments, decoded parts and outcomes (${evaluator}, ${arePacked ? "packed" : "open"} rows)`, (t) => {
    const [before = [], now = []] = [6, 7].map((rules) => {
      const host = hostWith(rules, evaluator);
      return added.map(([code], i) => {
        if (arePacked) restore(host);
        const { ok, text } = apply(host, typeof code === "string" ? call("a", `go${i}`) : code);
        t.true(ok, text);
        return host.machine.lastGas();
      });
    });
    t.deepEqual(
      now.map((gas, i) => gas - (before[i] ?? 0)),
      added.map(([, gas]) => gas),
    );
  });
}

test("at every gas limit, a call ends alike on open and packed rows, and it decodes no row that is far too expensive", (t) => {
  const [open, packed] = [hostWith(7), hostWith(7)];
  const { openRows } = packed.machine.contracts.machine.home;
  openRows.max = 0;
  const endings = new Set<string>();
  for (let gas = 100; gas < 1100; gas++) {
    while (openRows.count > 0) openRows.trim();
    const entry = withGas(call("a", "go2"), gas);
    const outcome = apply(packed, entry);
    t.deepEqual(outcome, apply(open, entry));
    endings.add(`${outcome.ok} ${openRows.count}`);
  }
  t.true(endings.has("false 0") && endings.has("true 1"), [...endings].join());
});

test("the estimate from a row's bytes never ends a call that can just pay", (t) => {
  for (const [type, item] of [
    ["Rat", "1%3"],
    ["Rat", `1%${2n ** 70n}`],
    ["Nat", `${2n ** 70n}`],
    ["Maybe(Nat)", "Nothing"],
  ]) {
    const host = startHost({ rules: 7, validators: 1 });
    const fill = `command fill () = put t[0] = for _ in range(300), all = [] { append(all, ${item}) }`;
    apply(host, publish("a", `table t : Nat => List(${type})\n${fill}\ncommand go () = size(get t[0])`));
    apply(host, call("a", "fill"));
    const paid = apply(host, call("a", "go"));
    const gas = host.machine.lastGas();
    restore(host);
    t.regex(paid.text, /^300 for/);
    t.deepEqual(apply(host, withGas(call("a", "go"), gas)), paid);
  }
});

test("arguments cost gas before they are read, and bytes after an invalid one change nothing", (t) => {
  const host = hostWith(7);
  const invalid = withArgument("numbers", `${head(4, 1000)}${"\0".repeat(999)}\x5b`);
  t.is(apply(host, withGas(invalid, 1000)).text, "Fault OutOfGas, for 1000 gas");
  // The payload's gas limit follows the cut head.
  for (const gas of [10_000, 5_000_000])
    t.is(apply(host, withGas(invalid, gas)).text, "Fault BadArgument, for 7496 gas");
});

const book = 'Book(@bank, "trade")';
const legs = (count: number): string =>
  Array.from({ length: count }, (_, i) => `Leg("assets:customer ${i}", ${i % 2 === 0 ? "" : "-"}125000)`).join(", ");
const post = (ref: string, count: number): string =>
  `post(${book}, "${ref}", 2026-03-01T00:00Z, "Invoice 2026-17, for tea", [${legs(count)}])`;
const usd = 'Unit(@bank, "USD")';

/** By module: the calls that prepare it, and those that are compared. */
const usual = {
  "std/money": [
    [`issue(${usd}, main(@bank), 900)`],
    [`transfer(${usd}, main(@bank), main(@eve), 5)`, `transfer(${usd}, main(@bank), main(@eve), 7)`],
  ],
  "std/books": [
    [`open(${book}, "USD", 2)`],
    [post("a", 2), post("b", 2), post("c", 4), post("d", 4), post("e", 20), post("f", 20)],
  ],
  "examples/workload/smallbank.hop": [
    ["open(0, 9)"],
    [
      "balance(1)",
      "depositChecking(1, 130)",
      "transactSavings(1, 2020)",
      "amalgamate(2, 3)",
      "writeCheck(4, 500)",
      "sendPayment(5, 6, 500)",
    ],
  ],
} as const;

for (const [file, [setUp, calls]] of Object.entries(usual)) {
  test(`the calls of ${file} cost at most a tenth more than under rules 6`, (t) => {
    const source = keyed.standard(file);
    const [before = [], now = []] = [6, 7].map((rules) => {
      const { send, machine } = keyed.keyedLedger(rules);
      t.true(send("bank", keyed.publish(source)).ok);
      const gases = [...setUp, ...calls].map((text) => {
        t.like(send("bank", keyed.call(source, text)), { ok: true }, text);
        return machine.lastGas();
      });
      return gases.slice(setUp.length);
    });
    t.log(`${before.join(" ")} become ${now.join(" ")}`);
    t.true(now.every((gas, i) => gas <= 1.1 * (before[i] ?? 0)));
  });
}
