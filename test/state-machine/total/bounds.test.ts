/** From rules 3 on, the work, memory and outcome of a command are bounded. test/speed/gas.test.ts times the same logs. */

import test from "ava";
import { nameLettersMax } from "../../../hopper/check/reader/tokens.ts";
import { tightBounds } from "../../../hopper/ir/cost-table.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { openRowsMax, openWeightMax } from "../../../hopper/run/tables/open-rows.ts";
import { isLongForm } from "../../search-size.ts";
import { costlyCalls, costlyModules, longRowsMax, printedLongRows, replacedLongNumbers } from "./costly-logs.ts";
import { apply, call, type Host, publish, startHost } from "./host.ts";

const hasAllLogs = isLongForm || process.env.JUNO_COSTLY === "all";
const inShortForm =
  /callers of|in many messages|often incomplete|reading large|(dividing|multiplying) whole|empty lists|quorum|evidence|in a pattern|equalities|many parameters$|renames|uses of keys with many c/;

for (const [what, log] of Object.entries({ ...costlyModules, ...costlyCalls })) {
  if (!hasAllLogs && !inShortForm.test(what)) continue;
  test(`a costly log succeeds or ends at a limit: ${what}`, (t) => {
    const host = startHost({ rules: newestRules, validators: 1, openRowsMax: 0 });
    const entries = log();
    for (const entry of entries) {
      const { ok, text } = apply(host, entry);
      t.true(ok || (entry === entries.at(-1) && /too long|OutOfGas|TooMany/.test(text)), text);
    }
  });
}

for (const [rules, rows] of printedLongRows) {
  test(`rules ${rules} print ${rows} replaced long numbers`, (t) => {
    const host = startHost({ rules, validators: 1, openRowsMax: 0 });
    t.deepEqual(
      replacedLongNumbers(rows).map((entry) => apply(host, entry).diff.length),
      [0, rows, rows],
    );
  });
}

test("a command cannot pay for more long numbers than are timed", (t) => {
  const host = startHost({ rules: newestRules, validators: 1 });
  const texts = replacedLongNumbers(longRowsMax + 1).map((entry) => apply(host, entry).text);
  t.regex(texts.at(-1) ?? "", /^Fault OutOfGas/);
});

function hostWithRows(rules: number): Host {
  const host = startHost({ rules, validators: 1 });
  apply(
    host,
    publish(
      "a",
      `table t : Nat => Text
fn long (n : Nat) -> Text = for i in range(n), t = "x" { t ++ t }
command fill (from, rows, n : Nat) =\n  let text = long(n)\n  for i in range(rows) { put t[from + i] = text }
command spread (from : Nat) = for i in range(4000) { put t[i * 100 + from] = "" }
command look (rows : Nat) = for i in range(rows) { let _ = get t[i] or "" }`,
    ),
  );
  return host;
}

test("a command looks up and writes a bounded amount, from rules 3 on", (t) => {
  const [old, host] = [hostWithRows(2), hostWithRows(3)];
  const tooMany = call("a", "look", tightBounds.usedRows + 1);
  t.true(apply(host, call("a", "look", tightBounds.usedRows)).ok);
  t.regex(apply(host, tooMany).text, /^Fault TooManyRowsUsed/);
  t.true(apply(old, tooMany).ok);
  // A key of three bytes, and a text with its head.
  const rows = Math.floor(tightBounds.writtenBytes / (3 + 1 + 2 ** 12));
  t.true(apply(host, call("a", "fill", 1000, rows, 12)).ok);
  t.regex(apply(host, call("a", "fill", 2000, rows + 1, 12)).text, /^Fault TooManyBytesWritten/);
  t.true(apply(old, call("a", "fill", 2000, rows + 1, 12)).ok);
});

test("bulk calls leave no more rows open than the cache and the last call hold", (t) => {
  const host = hostWithRows(1);
  const { openRows } = host.machine.contracts.machine.home;
  for (let i = 0; i < 10; i++) t.true(apply(host, call("a", "spread", i)).ok);
  t.true(openRows.count <= openRowsMax + 4000, `${openRows.count}`);
  for (let i = 0; i < 2; i++) t.true(apply(host, call("a", "fill", 1_000_000 + 20 * i, 20, 19)).ok);
  apply(host, call("a", "look", 0));
  t.true(openRows.weight <= openWeightMax, `${openRows.weight}`);
});

test("names are bounded, so that the largest outcome fits into a frame", (t) => {
  const host = startHost({ rules: newestRules, validators: 1 });
  const name = "t".repeat(nameLettersMax);
  const text = `"${"€".repeat(80)}"`;
  const body = (table: string): string => `table ${table} : Text => Text
command go (n : Nat) = for i in range(4096) { put ${table}[${text} ++ showInt(i)] = ${text} ++ showInt(n) }`;
  t.regex(apply(host, publish("a", body(`${name}t`))).text, /a name has at most 128 letters, and this one has 129/);
  t.regex(apply(host, publish(`a/${name}`, "")).text, /a name has at most 128 letters/);
  apply(host, publish(name, body(name)));
  const { diff } = apply(host, call(name, "go", 1));
  t.is(diff.length, 4096);
  t.true(Buffer.byteLength(JSON.stringify(diff)) < 2_300_000);
});

test("a message shortens a large type", (t) => {
  const body = `data ${"A".repeat(100)} = X\nfn f () -> Nat =\n  let a = X\n${"  let a = (a, a)\n".repeat(14)}  a`;
  const { text } = apply(startHost({ rules: newestRules, validators: 1 }), publish("a", body));
  t.regex(text, /this is a \(+A+, .*…\)$/);
  t.true(text.length < 1000);
});
