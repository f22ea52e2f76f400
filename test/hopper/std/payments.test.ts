/** Modules that hold or move coins. */
import test from "ava";
import { flawsOf, testStandardModule, tryOut } from "./module-cases.ts";

// std/coin: units of money, and purses by unit and account.

const rest = "  put purse[u, from] = rest\n";
const kept = "  put purse[u, to] = join(c, take purse[u, to] or Coin(u, 0))\n";
const halves = "match c { Coin(u, m) => (Coin(u, n), Coin(u, m - n)) }";

testStandardModule(
  "std/coin",
  [
    ["what is left is lost", rest, "", "never-used"],
    ["what is left is kept twice", rest, rest + rest, "used-twice"],
    ["what is paid in is lost", kept, "", "never-used"],
    ["a coin is read after it was split", halves, "(c, Coin(c.unit, n))", "read-after-use"],
    ["a coin is given back twice", halves, "(c, c)", "used-twice"],
    ["Data holds coins, so that no asset moves", "asset Coin = Coin", "data Coin = Coin", "nothing-moves"],
    ["evidence is a name", "by.who == from.owner", "from.name == from.owner", "wrong-operands"],
    ["it tells no table", "by : Auth) -> Coin writes purse =", "by : Auth) -> Coin =", "effect-missing"],
  ],
  ["NotOwner", "UnitMismatch"],
);

const other = `module other
use std/coin (Account, Unit, main, withdraw, deposit, join)

command steal (u : Unit, from : Account) signed by u.issuer =
  deposit(main(u.issuer), withdraw(u, from, 1, auth))

command mix (u, v : Unit, a : Account) signed by a.owner =
  deposit(a, join(withdraw(u, a, 1, auth), withdraw(v, a, 1, auth)))

test "others take no coin without its owner, and mix no units" {
  let bank = key("bank")
  let usd = Unit(bank, "USD")
  let eur = Unit(bank, "EUR")
  let alice = main(key("alice"))
  as bank call coin.issue(usd, alice, 100) expect ok
  as bank call coin.issue(eur, alice, 100) expect ok
  as bank call steal(usd, alice) expect fault NotOwner
  as key("alice") call mix(usd, eur, alice) expect fault UnitMismatch
  as key("alice") call mix(usd, usd, alice) expect ok
}
`;

test("another module takes no coin without its owner, and mixes no units", (t) => {
  const tried = tryOut("other", other);
  if (!("tested" in tried)) return t.fail(tried.codes.join());
  t.is(tried.tested.tests.length, 1);
  t.deepEqual(flawsOf(tried.tested), []);
});

// std/note: a coin for anyone who knows a secret.

testStandardModule("std/note", [
  ["a cashed note pays nobody", "  deposit(to, held)\n", "", "never-used"],
  ["a note pays twice", "  deposit(to, held)\n", "  deposit(to, held)\n  deposit(to, held)\n", "used-twice"],
  ["what is due goes nowhere", "  deposit(by, held)\n", "", "never-used"],
  ["a note is not written down", "  put notes[id] = Note { by, due, lock, held }\n", "", "never-used"],
  [
    "a note holds a second coin",
    "Note { by, due, lock, held }",
    "Note { by, due, lock, held = Coin(u, n) }",
    "never-used, private",
  ],
  [
    "a note stays where it is",
    "{ lock, due, held, .. } = take notes[id]",
    "{ lock, due, held, .. } = get notes[id]",
    "get-asset",
  ],
  [
    "`..` passes over the coin",
    "let Note { by, due, held, .. }",
    "let Note { by, due, .. }",
    "never-used, unknown-name",
  ],
  ["Data holds a note", "asset Note = Note", "data Note = Note", "asset-in-data"],
  ["nobody signs for the coin", "due : Time\n) signed by by.owner", "due : Time\n)", "no-auth"],
  ["a secret is taken for a Text", "= sha256(secret)\n", "= sha256(utf8(secret))\n", "wrong-type"],
  [
    "an event tells the coin",
    "event GivenBack { id : Id }",
    "event GivenBack { id : Id, held : Coin }",
    "bad-event, missing-field",
  ],
]);

// std/escrow: a coin that two of three release.

testStandardModule("std/escrow", [
  ["the seller is not paid", "Release => deposit(main(seller), held)", "Release => ()", "one-branch"],
  ["two are paid with one coin", "  emit Settled", "  deposit(main(buyer), held)\n  emit Settled", "used-twice"],
  ["the rest of a share is lost", "      deposit(main(buyer), rest)\n", "", "never-used"],
  ["the part of a share is lost", "      deposit(main(seller), part)\n", "", "never-used"],
  ["an expired coin goes nowhere", "  deposit(main(buyer), held)\n  emit Expired", "  emit Expired", "never-used"],
  [
    "`..` passes over a coin",
    "let Escrow { buyer, due, held, .. }",
    "let Escrow { buyer, due, .. }",
    "never-used, unknown-name",
  ],
  [
    "a coin is made here",
    "deposit(main(seller), part)",
    "deposit(main(seller), Coin(part.unit, n))",
    "never-used, private",
  ],
  ["Data holds a coin", "asset Escrow = Escrow", "data Escrow = Escrow", "asset-in-data"],
  [
    "an escrow is copied",
    "= take open[id] else NoEscrow\n  let _ = quorum",
    "= get open[id] else NoEscrow\n  let _ = quorum",
    "get-asset",
  ],
  [
    "a person is taken for evidence",
    "withdraw(u, main(buyer), n, auth)",
    "withdraw(u, main(buyer), n, buyer)",
    "wrong-type",
  ],
  ["nobody signs for a coin", " signed by buyer =", " =", "no-auth"],
  ["a verdict is forgotten", "    Refund => deposit(main(buyer), held)\n", "", "missing-case"],
  [
    "an event tells a coin",
    "event Expired { id : Id }",
    "event Expired { id : Id, held : Coin }",
    "bad-event, missing-field",
  ],
]);

// std/route: a payment over accounts that let it through.

testStandardModule("std/route", [
  ["the fee is lost", "  deposit(via, kept)\n", "", "never-used"],
  [
    "what goes on is not handed on",
    "  emit Passed { u, via, n, fee }\n  on\n",
    "  emit Passed { u, via, n, fee }\n  Coin(u, n)\n",
    "never-used, private",
  ],
  ["nothing arrives", "  deposit(to, c)\n", "", "never-used"],
  ["it arrives twice", "  deposit(to, c)\n", "  deposit(to, c)\n  deposit(to, c)\n", "used-twice"],
  ["a hop drops the coin", "{ pass(u, via, c) }", "{ withdraw(u, from, n, auth) }", "never-used"],
  [
    "a hop sends the first coin",
    "{ pass(u, via, c) }",
    "{ pass(u, via, sent) }",
    "never-used, used-in-loop, used-twice",
  ],
  [
    "it is counted after it has left",
    "  let arrived = c.amount\n  require atLeastArrives <= arrived else TooLittleArrives\n  deposit(to, c)\n",
    "  deposit(to, c)\n  let arrived = c.amount\n  require atLeastArrives <= arrived else TooLittleArrives\n",
    "read-after-use",
  ],
  [
    "a hop draws on whom it passes",
    "  deposit(via, kept)\n",
    "  deposit(via, kept)\n  deposit(via, withdraw(u, via, 1, auth))\n",
    "no-auth",
  ],
  [
    "limits are of another type",
    "Terms { each, left = left - n, fee }",
    "Terms { each, left = rat(left), fee }",
    "wrong-type",
  ],
  ["it tells no table", "-> Coin writes terms =", "-> Coin reads terms =", "effect-missing"],
]);

// std/mandate: leave to spend somebody else's coins.

testStandardModule("std/mandate", [
  ["what is spent goes nowhere", "  deposit(to, out)\n", "", "never-used"],
  ["the rest of the fund is lost", "  put funds[has.u, has.owner] = rest\n", "", "never-used"],
  ["more is spent than is counted", "  deposit(to, out)\n", "  deposit(to, out)\n  deposit(to, out)\n", "used-twice"],
  [
    "both parts are spent",
    "  put funds[has.u, has.owner] = rest\n",
    "  deposit(to, rest)\n  put funds[has.u, has.owner] = rest\n",
    "used-twice",
  ],
  ["the fund stays as it was", "split(take funds[has.u, has.owner]", "split(get funds[has.u, has.owner]", "get-asset"],
  ["an emptied fund goes nowhere", "  deposit(main(owner), c)\n", "", "never-used"],
  [
    "it is counted after it has left",
    "  let n = c.amount\n  deposit(main(owner), c)\n",
    "  deposit(main(owner), c)\n  let n = c.amount\n",
    "read-after-use",
  ],
  [
    "what was in the fund is lost when it is filled",
    "= join(has, withdraw(u, main(owner), n, auth))",
    "= withdraw(u, main(owner), n, auth)",
    "never-used",
  ],
  [
    "the owner is taken for evidence",
    "= join(has, withdraw(u, main(owner), n, auth))",
    "= join(has, withdraw(u, main(owner), n, owner))",
    "wrong-type",
  ],
  [
    "a holder draws on the owner's account",
    "  deposit(to, out)\n",
    "  deposit(to, out)\n  deposit(to, withdraw(has.u, main(has.owner), n, auth))\n",
    "no-auth",
  ],
  [
    "an event tells the coins",
    "event Spent { id : Id, to : Account, n : Nat }",
    "event Spent { id : Id, to : Account, n : Coin }",
    "bad-event, wrong-type",
  ],
  ["counting tells no table", "n : Nat) -> () writes mandates =", "n : Nat) -> () reads mandates =", "effect-missing"],
]);
