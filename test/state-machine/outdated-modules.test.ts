/** A published module that newer rules would refuse keeps its hash and goes on running. */
import test from "ava";
import { rules4, rules5, rules6 } from "../../hopper/ir/rules.ts";
import { publishedSources, startRecheck } from "../../state-machine/recheck.ts";
import { call, keyedLedger, publish } from "./keyed-ledger.ts";

const status = (path: string, frozen: string) => `module ${path} upgrade by @bank
data Status = Open | ${frozen}
table states : Nat => Status
pub fn twice (n : Nat) -> Nat = 2 * n
command freeze (n : Nat) = put states[n] = ${frozen}
`;
const user = "module user\nuse status (twice)\ncommand through () = twice(2)\n";
const freeze = call(status("status", "Frozen"), "freeze(3)");
const through = { ...freeze, module: "user", command: "through", args: [] };

for (const rules of [1, 3]) {
  test(`a module of rules ${rules} that rules 4 refuse goes on running, also after a restore`, (t) => {
    const first = keyedLedger(rules);
    t.like(first.send("bank", publish(status("status", "frozen"))), { ok: true });
    first.machine.changeRules(rules4);
    t.like(first.send("bank", publish(user)), { ok: true });
    const { outdated, stopped } = startRecheck(rules4, publishedSources(first.machine.contracts.machine));
    t.is(stopped.size, 0);
    t.regex([...outdated.values()].join(), /^2:22: a constructor starts with a capital letter/);
    const hashes = [first, first.restored()].map(({ send, ask, restored }) => {
      t.like(send("eve", freeze), { ok: true });
      t.regex(send("eve", through).text, /^4 for/);
      t.regex(ask("status\nget states[3]"), /^frozen for/);
      t.regex(ask("status\n(scan states limit 5, find states[4])"), /^\(\[3\], Nothing\) for/);
      t.regex(ask("status\nthrice(1)\nfn thrice (n : Nat) -> Nat = 3 * n"), /^3 for/);
      t.regex(ask("status\n1 + nobody"), /^Error: the query does not check at 1:5: there is no `nobody`/);
      t.regex(send("bank", publish(status("other", "frozen"))).text, /does not check at 2:22: a constructor starts/);
      return restored().machine.stateHash();
    });
    t.deepEqual(hashes[0], hashes[1]);
  });
}

test("queries of one form get the new forms exactly when rules 4 come into force", (t) => {
  const { send, ask, machine } = keyedLedger(3);
  send("bank", publish(status("status", "Frozen")));
  send("eve", freeze);
  const asked = (limit: number) => ask(`status\n(2027-01-01T00:00:0${limit}Z, scan states limit ${limit})`);
  t.regex(asked(1), /^Error: the query does not check at 1:12: `T00` is not expected here/);
  machine.changeRules(rules4);
  t.regex(asked(1), /^\(1798761601000, \[3\]\) for/);
  t.regex(asked(0), /^\(1798761600000, \[\]\) for/);
});

const ends = (pattern: string) => `module status upgrade by @bank
table seen : (row : Nat, column : Nat) => Nat
pub fn twice (n : Nat) -> Nat = match [2 * n, 0] { ${pattern} => x, _ => 1 }
`;

for (const rules of [1, 3, 4]) {
  test(`a module of rules ${rules} with an item after \`..\` keeps its meaning until it is upgraded`, (t) => {
    const first = keyedLedger(rules);
    t.like(first.send("bank", publish(ends("[..rest, x]"))), { ok: true });
    first.machine.changeRules(rules5);
    t.like(first.send("bank", publish(user)), { ok: true });
    const { outdated, stopped } = startRecheck(rules5, publishedSources(first.machine.contracts.machine));
    t.is(stopped.size, 0);
    t.regex([...outdated.values()].join(), /^3:61: nothing may follow/);
    const hashes = [first, first.restored()].map(({ send, ask, restored }) => {
      t.regex(send("eve", through).text, /^4 for/);
      t.regex(ask("status\nfor x in [1, 2], n = 0 while x < 2 { twice(x) }"), /^2 for/);
      t.regex(ask("status\nthrice(1)\nfn thrice (n : Nat) -> Nat = 3 * n"), /^3 for/);
      t.regex(ask("status\ntwice(nope)"), /at 1:7: there is no `nope` here/);
      for (const pattern of ["[.._, x]", "[_, ..rest, x]", "[x, ..a, ..b]"])
        t.regex(send("bank", publish(ends(pattern))).text, /nothing may follow `..`/);
      t.like(send("bank", publish(ends("[_, x, ..rest,]"))), { ok: true });
      t.regex(ask("status\ntwice(2)"), /^0 for/);
      return restored().machine.stateHash();
    });
    t.deepEqual(hashes[0], hashes[1]);
  });
}

const misleading = {
  "part of the default": "find seen[0] or 1 + n",
  "starts a new statement": "let m = 3\n    - n + 5",
  "is computed before": "Pair { b = take seen[0] or 0, a = get seen[0] or 3 }.a",
};

for (const [flaw, body] of Object.entries(misleading)) {
  test(`a misleading module of rules 5 is listed under rules 6, and keeps its meaning: ${flaw}`, (t) => {
    const source = (path: string) => `module ${path} upgrade by @bank
data Pair = Pair { a : Nat, b : Nat }
table seen : Nat => Nat
command go (n : Nat) =\n  ${body}\n`;
    const first = keyedLedger(5);
    t.like(first.send("bank", publish(source("old"))), { ok: true });
    const go = call(source("old"), "go(2)");
    const before = first.send("eve", go).text;
    t.regex(before, /^3 for/);
    first.machine.changeRules(rules6);
    const { outdated, stopped } = startRecheck(rules6, publishedSources(first.machine.contracts.machine));
    t.is(stopped.size, 0);
    t.true([...outdated.values()].join().includes(flaw));
    const hashes = [first, first.restored()].map(({ send, ask, restored }) => {
      t.is(send("eve", go).text, before);
      t.true(send("bank", publish(source("other"))).text.includes(flaw));
      t.regex(ask("old\nget seen[1] or 0 + 1"), /^1 for/);
      t.regex(ask("old\nlet a = 1\n      a + 1"), /^2 for/);
      // Queries of one form share their compiled code.
      const sums = ["1 + 0.5", "1 + 5", "2 + 0.5"].map((sum) => ask(`old\n${sum}`).split(" ")[0]);
      t.deepEqual(sums, ["3%2", "6", "5%2"]);
      return restored().machine.stateHash();
    });
    t.deepEqual(hashes[0], hashes[1]);
  });
}
