/** Programs on std/money that the checker of rules 2 judges wrongly. */
import type { CheckedModule } from "../../../hopper/check/checked-module.ts";
import { type Checked, checkModule } from "../../../hopper/check/module.ts";
import { accepted, moneySource } from "../check/modules.ts";

export const money: CheckedModule = accepted(moneySource, 3);
export const pairsSource = "module pairs\npub fn second {A, B : Data} (p : (A, B)) -> B = match p { (_, b) => b }\n";
export const pairs: CheckedModule = accepted(pairsSource, 3);

export function sourceOf(declarations: string): string {
  return `module user upgrade by key("eve")
use std/money (Unit, Account, Coin, main, pay, withdraw, deposit, join, split)
use pairs (second)
${declarations}
`;
}

export function checkUser(declarations: string, rules = 3, check: typeof checkModule = checkModule): Checked {
  return check(sourceOf(declarations), "user", (path) => (path === "pairs" ? pairs : money), rules);
}

export function userModule(declarations: string, rules = 3, check: typeof checkModule = checkModule): CheckedModule {
  const checked = checkUser(declarations, rules, check);
  if (checked.ok) return checked.module;
  throw new Error(checked.diagnostics.map(({ message }) => message).join("\n"));
}

export const prefixEvidence = `data Order = Order { shop : Text, number : Nat, from : Account }
proc settle (u : Unit, a, b : Order, by : Auth(a.from.owner)) -> () =
  require (a.shop, a.number) == (b.shop, b.number) else AnotherOrder
  pay(u, b.from, a.from, 5, by)`;

export const prefixUnit = `data Bank = Bank { who : Principal }
fn change (u, v : Unit, c : Coin(u)) -> Coin(v) =
  require Bank(u.issuer) == Bank(v.issuer) else AnotherBank
  c`;

export const bareConstructor =
  "fn isThere {u : Unit} (c : Maybe(Coin(u))) -> Bool = match c { Just => true, Nothing => false }";

/** The head of a command that `me` signs. */
export const go = "command go (u, v : Unit, me, other : Account) signed by me.owner =";

export const twoColumns: string = `table held : (p : (Nat, Unit), v : Unit) => Coin(second(p))
${go} put held[(0, u), v] = withdraw(u, me, 5, auth)`;

export const oneColumn: string = `table held : (k : ((Nat, Unit), Unit)) => Coin(second(k))
${go} deposit(v, me, take held[((0, u), v)])`;
