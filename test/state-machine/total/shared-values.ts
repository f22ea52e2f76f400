/** Generated calls that build a large value of shared parts for little gas, and then use it in one of the ways that walk over it. */
import { mulberry32 } from "../../../hopper/tools/mulberry32.ts";
import { call, publish, type Sent } from "./host.ts";

type Typed = readonly [type: string, value: string];

const prelude = `data Tree = Leaf | Node(Tree, Tree, Tree)
asset Coin = Coin { amount : Nat }
fn eight {A : Data} (a : A) -> List(A) = [a, a, a, a, a, a, a, a]
fn three {A : Data} (a : A) -> List(A) = [a, a, a]
fn pair {A : Data} (a : A) -> (A, A) = (a, a)
fn both {A : Data} (a : A) -> Map(Nat, A) = insert(insert(emptyMap(), 0, a), 1, a)
fn tree (n : Nat) -> Tree = for i in range(n), t = Leaf { Node(t, t, t) }
fn board (n : Nat) -> Principal = for i in range(n), p = atLeast(0, []) { atLeast(1, eight(p)) }`;

const leaves: readonly Typed[] = [
  ["Bool", "true"],
  ["Nat", "1180591620717411303424"],
  ["Nat", "9".repeat(15_000)],
  ["Rat", "1%3"],
  ["List(Nat)", "range(0)"],
  ["Text", '"é"'],
  ["Text", `"${"€".repeat(9000)}"`],
  ["Tree", "tree(4)"],
  ["Tree", "tree(10)"],
  ["Principal", "board(2)"],
  ["Principal", "board(5)"],
];

const wrappers: readonly ((inner: Typed) => Typed)[] = [
  ([type, value]) => [`List(${type})`, `eight(${value})`],
  ([type, value]) => [`List(${type})`, `eight(${value})`],
  ([type, value]) => [`List(${type})`, `three(${value})`],
  ([type, value]) => [`(${type}, ${type})`, `pair(${value})`],
  ([type, value]) => [`Map(Nat, ${type})`, `both(${value})`],
];

/** Statements on the value `a`. */
export const uses: readonly string[] = [
  "a",
  "a == a",
  "emit Told { a }",
  "put rows[0] = a",
  "find keyed[a, 0]",
  "put keyed[a, 0] = 1",
  "take keyed[a, 0] or 0",
  "scan keyed[a] limit 1",
  "scan keyed after (a, 0) limit 1",
  "digest(a)",
  "size(entries(insert(emptyMap(), a, 1)))",
  "lookup(emptyMap(), a) or 0",
  "moves 1 : a + 0",
  "put functions[0] = () => a",
  "signer(atLeast(1, [board(5)]))",
];

/** A module of rules 4, and its call. Consecutive seeds go through all uses. */
export function sharedValueLog(seed: number): readonly [publication: Sent, call: Sent, description: string] {
  const random = mulberry32(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  let typed = pick(leaves);
  for (let levels = pick([0, 2, 4, 5, 6, 7]); levels > 0; levels--) typed = pick(wrappers)(typed);
  const [type, value] = typed;
  const use = uses[seed % uses.length];
  const body = `${prelude}
event Told { a : ${type} }
table rows : Nat => ${type}
table keyed : (a : ${type}, n : Nat) => Nat
table purses : (Nat, ${type}) => Coin
table functions : Nat => () -> ${type}
command go () =
  let a = ${value}
  ${use}`;
  return [publish("a", body), call("a", "go"), `seed ${seed}: ${use}, with a = ${value.slice(0, 80)}`];
}
