/** Memory and work grow no faster than the modules, entries and rows that cause them. */
import test from "ava";
import { newestRules, rules4 } from "../../hopper/ir/rules.ts";
import { emptyDictionary, entriesOf, insert } from "../../hopper/run/primitives/dictionary.ts";
import { Table } from "../../hopper/run/tables/table.ts";
import { apply, call, publish, restore, startHost } from "./total/host.ts";

test("each module of a chain of imports refers to its own imports only, and runs after a change of the rules", (t) => {
  const host = startHost({ rules: 2, validators: 1 });
  apply(host, publish("c0", "data T (n : Nat) = T\npub fn f () -> Nat = 0"));
  for (let i = 1; i <= 300; i++)
    apply(host, publish(`c${i}`, `use c${i - 1}\npub fn f () -> Nat = 1\ncommand go () = c${i - 1}.f()`));
  const { machine, checked } = host.machine.contracts;
  t.is(Math.max(...machine.modules.values().map(({ linked }) => linked.modules.size)), 1);
  t.is(Math.max(...checked.values().map(({ names }) => names.dependent?.used.length ?? 0)), 1);
  host.machine.changeRules(rules4);
  t.regex(apply(host, call("c300", "go")).text, /^1 for/);
});

test("lists of a map's entries share their pairs, also with later maps", (t) => {
  const map = insert(emptyDictionary, 1, "a");
  t.is(entriesOf(insert(map, 2, "b")).items[0], entriesOf(map).items[0]);
});

test.serial("a restore during a long upgrade walks over the rows once", (t) => {
  const host = startHost({ rules: newestRules, validators: 1 });
  const body =
    "table t : Nat => Nat\ncommand fill (from : Nat) = for i in range(2500), a = () { put t[from + i] = i }\n";
  const next = publish("a", `${body}migrate table t (n : Nat) = n + 1`);
  for (const entry of [publish("a", body), call("a", "fill", 0), call("a", "fill", 2500)]) apply(host, entry);
  t.regex(apply(host, next).text, /^Turned 4096 of 5000/);
  const { rowsFrom } = Table.prototype;
  let walks = 0;
  Table.prototype.rowsFrom = function (bytes) {
    walks++;
    return rowsFrom.call(this, bytes);
  };
  try {
    restore(host);
  } finally {
    Table.prototype.rowsFrom = rowsFrom;
  }
  t.is(walks, 1);
  t.regex(apply(host, next).text, /^Published a/);
});
