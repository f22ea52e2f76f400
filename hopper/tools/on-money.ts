/**
 * Derives std/money/NAME from the source of std/NAME. The released paths have to stay on std/coin, and deriving keeps one source
 * for both: only the head differs.
 */

/** The operations of std/coin on coins of std/money. Each module gets its own copy, so nothing else has to be published. */
const adapter = `use std/money (Unit, Account, main)

-- A coin of std/money together with its unit.
asset Coin = Coin { unit : Unit, amount : Nat, inner : money.Coin(unit) }

fn hold (unit : Unit, inner : money.Coin(unit)) -> Coin = Coin(unit, inner.amount, inner)

fn join (a, b : Coin) -> Coin =
  let Coin(u, _, first) = a
  let Coin(v, _, second) = b
  require u == v else UnitMismatch
  hold(u, money.join(first, second))

fn split (c : Coin, n : Nat) -> (Coin, Coin) =
  let Coin(u, _, inner) = c
  let (part, rest) = money.split(inner, n)
  (hold(u, part), hold(u, rest))

proc withdraw (u : Unit, from : Account, n : Nat, by : Auth) -> Coin =
  require by.who == from.owner else NotOwner
  hold(u, money.withdraw(u, from, n, by))

proc deposit (to : Account, c : Coin) -> () =
  let Coin(u, _, inner) = c
  money.deposit(u, to, inner)`;

const head = /^module std\/(\w+)\r?\nuse std\/coin .*/;

/** Undefined if the module holds no coins. */
export function onMoney(source: string): string | undefined {
  if (!head.test(source)) return undefined;
  return source.replace(head, `module std/money/$1\n${adapter}`).replaceAll(" call coin.", " call money.");
}
