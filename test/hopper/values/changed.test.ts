/**
 * Changes a program that uses std/money at random: drops, doubles and swaps lines, and mixes up units, owners and evidence. Those that still
 * check are run: they never mix units, and never spend without the owner's signature.
 */
import test from "ava";
import fc from "../../properties.ts";
import { isLongForm, seededRuns } from "../../search-size.ts";
import { changeLines } from "../check/change-lines.ts";
import { check } from "../check/modules.ts";
import { ann, bob, eur, runKeeping, startBank, usd } from "./bank.ts";

const program = `module mix
use std/money (Unit, Account, Coin, main, join, split, withdraw, deposit)
asset Safe = Safe { u : Unit, held : Coin(u) }
table box : (u : Unit, n : Nat) => Coin(u)
table safes : Nat => Safe
table owners : Nat => Principal
fn half {u : Unit} (c : Coin(u)) -> (Coin(u), Coin(u)) =
  let n = div(c.amount, 2)
  split(c, abs(n))
proc move (u : Unit, from, to : Principal, n : Nat, by : Auth(from)) -> () =
  deposit(u, main(to), withdraw(u, main(from), n, by))
command keep (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  put new box[u, n] = withdraw(u, main(p), n, auth) else Taken
command more (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  let c = take box[u, n] else None
  let d = withdraw(u, main(p), 1, auth)
  put box[u, n] = join(c, d)
command lock (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  let held = withdraw(v, main(p), n, auth)
  put new safes[n] = Safe { u = v, held } else Taken
command add (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  let Safe(w, has) = take safes[n] else None
  require w == u else Different
  let more = withdraw(u, main(p), 1, auth)
  put safes[n] = Safe(u, join(has, more))
command open (u, v : Unit, p, q : Principal, n : Nat) signed by q =
  let Safe { u = w, held } = take safes[n] else None
  let (one, two) = half(held)
  deposit(w, main(p), one)
  deposit(w, main(q), two)
command own (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  put owners[n] = p
command trust (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  let who = get owners[n] else None
  require who == p else NotOwner
  move(u, who, q, n, auth)
command both (u, v : Unit, p, q : Principal, n : Nat) =
  let by = quorum(2, [p, q]) else TooFew
  require signer(p) else TooFew
  move(v, by.who, q, 0, by)
command swap (u, v : Unit, p, q : Principal, n : Nat) signed by p =
  if u == v then move(v, p, q, n, auth) else move(u, p, q, 1, auth)
`;
const lines = program.split("\n");
const start = lines.findIndex((line) => line.startsWith("fn half"));
const names = ["u", "v", "w", "p", "q", "who", "auth", "by", "held", "c", "d", "has", "more", "one", "two", "1", "n"];
const change = fc.record({
  kind: fc.constantFrom("drop", "double", "swap", "replace", "replace", "replace", "replace", "replace"),
  line: fc.integer({ min: start, max: lines.length - 2 }),
  other: fc.integer({ min: start, max: lines.length - 2 }),
  at: fc.nat(20),
  to: fc.constantFrom(...names),
});
type Change = typeof change extends fc.Arbitrary<infer C> ? C : never;

function changed(text: readonly string[], by: Change): readonly string[] {
  const next = changeLines(text, by);
  if (by.kind !== "replace") return next;
  const { [by.line]: line = "" } = text;
  const found = [...line.matchAll(/\b\w+\b/g)].filter(([word]) => names.includes(word));
  const { 0: from = "", index } = found[by.at % Math.max(1, found.length)] ?? {};
  if (index !== undefined) next[by.line] = line.slice(0, index) + by.to + line.slice(index + from.length);
  return next;
}

const commands = ["keep", "more", "lock", "add", "open", "own", "trust", "both", "swap"] as const;
const calls = fc.array(
  fc.record({
    command: fc.constantFrom(...commands),
    units: fc.constantFrom([usd, eur], [eur, usd], [usd, usd]),
    people: fc.constantFrom([ann, bob], [bob, ann], [ann, ann]),
    n: fc.integer({ min: 0, max: 3 }),
    signers: fc.constantFrom([ann], [bob], [ann, bob], [ann, bob], [ann, bob]),
  }),
  { minLength: 12, maxLength: 24 },
);

test("changed programs never mix two units, and never spend without the owner", async (t) => {
  let ran = 0;
  const done = new Map<string, number>();
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), calls, (changes, plan) => {
      const source = changes.reduce(changed, lines).join("\n");
      if (!check(source, 2).ok) return;
      ran++;
      const machine = startBank(source);
      for (const { command, units, people, n, signers } of plan) {
        const { failure } = runKeeping(machine, command, [...units, ...people, n], signers);
        const what = failure === undefined ? command : (failure.name ?? "");
        done.set(what, (done.get(what) ?? 0) + 1);
      }
    }),
    { ...seededRuns(isLongForm ? 1500 : 600), includeErrorInReport: true },
  );
  t.log(`${ran} changed programs still check: ${[...done].map(([what, n]) => `${what} ${n}`).join(", ")}`);
  t.true(ran >= (isLongForm ? 50 : 20), `${ran} programs`);
  for (const command of commands) t.true((done.get(command) ?? 0) >= (isLongForm ? 5 : 2), command);
});
