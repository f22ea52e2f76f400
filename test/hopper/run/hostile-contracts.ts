/** Contracts that try to make a node throw or run without end, and the functions that publish and call them. */
import { defaultRules, type Rules } from "../../../hopper/ir/rules.ts";
import { encodeInt, encodeText, textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import type { Evaluator } from "../../../hopper/run/machine.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { type Contracts, createContracts } from "../../../state-machine/contracts.ts";
import type { Outcome } from "../../../state-machine/outcome.ts";
import { signatures, stepBy } from "../../state-machine/step-contracts.ts";

const signer = textOfBytes(sha256(new Uint8Array(32).fill(1)));
const head = `module a upgrade by key("${Buffer.from(signer, "latin1").toString("hex")}")\n`;
const tree = "data T = L | N(T, T)\nfn leaf () -> T = L\n";
const chain = "data C = E | S(C)\nfn zero () -> C = E\n";
const grown = "for i in range(60), acc = leaf() { N(acc, acc) }";
const deep = (rounds: number): string => `for i in range(${rounds}), acc = zero() { S(acc) }`;
/** A principal as an argument: each time it is read it is another object. */
const someone = `\x82\x00\x58\x20${"k".repeat(32)}`;

type Harm = readonly [what: string, source: string, outcome: RegExp, args?: readonly string[]];
export const harms: readonly Harm[] = [
  [
    "two equal keys of a row that is not there",
    "table t : Principal => Nat\ncommand go (a, b : Principal) =\n  let x = get t[a] or 0\n  put t[b] = 1\n  put t[a] = x + 2\n  get t[b] else None",
    /^2 for/,
    [someone, someone],
  ],
  [
    "an equal key after a write",
    "table t : Principal => Nat\ncommand go (a, b : Principal) =\n  let x = get t[a] or 0\n  put t[b] = 1\n  get t[a] or 99",
    /^1 for/,
    [someone, someone],
  ],
  [
    "a number one bit too long",
    "command go (n : Int) = n",
    /^Fault BadArgument/,
    [`\xc3\x59\x20\x00${"\xff".repeat(8192)}`],
  ],
  ["2^60 parts in a row", `${tree}table t : Nat => T\ncommand go () =\n  put t[0] = ${grown}`, /^Fault TooLarge/],
  [
    "2^60 parts in a key",
    `${tree}table t : T => Nat\ncommand go () =\n  let x = ${grown}\n  get t[x] or 0`,
    /^Fault TooLarge/,
  ],
  [
    "2^60 parts in an event",
    `${tree}event Told { x : T }\ncommand go () =\n  let x = ${grown}\n  emit Told { x }`,
    /^Fault TooLarge/,
  ],
  [
    "2^60 parts compared",
    `${tree}command go () =\n  let x = ${grown}\n  let y = ${grown}\n  x == y`,
    /^Fault TooLarge/,
  ],
  [
    "2^60 parts in each of two accounts",
    `asset Coin = Coin { amount : Nat }\ntable t : (Text, T) => Coin\n${tree}command go () =\n  let x = ${grown}\n  let y = ${grown}\n  moves "usd" : x + 1, y - 1`,
    /^Fault TooLarge/,
  ],
  ["2^60 parts given back", `${tree}command go () = ${grown}`, /^Fault TooLarge/],
  [
    "2^60 parts as a key of a map",
    `${tree}command go () =\n  let x = ${grown}\n  let e : Map(T, Nat) = emptyMap()\n  lookup(insert(e, x, 1), x)`,
    /^Fault TooLarge/,
  ],
  [
    "60^6 parts in maps of maps",
    `table t : Nat => ${"Map(Nat, ".repeat(6)}Nat${")".repeat(6)}
command go () =
  let m0 = 1
${Array.from({ length: 6 }, (_, i) => `  let m${i + 1} = for n in range(60), m = emptyMap() { insert(m, n, m${i}) }\n`).join("")}  put t[0] = m6`,
    /^Fault TooLarge/,
  ],
  ["a deep row", `${chain}table t : Nat => C\ncommand go () =\n  put t[0] = ${deep(20_000)}`, /^Fault DepthExceeded/],
  [
    "a deep key",
    `${chain}table t : C => Nat\ncommand go () =\n  let x = ${deep(20_000)}\n  get t[x] or 0`,
    /^Fault DepthExceeded/,
  ],
  [
    "deep values compared",
    `${chain}command go () =\n  let x = ${deep(20_000)}\n  let y = ${deep(20_000)}\n  x == y`,
    /^Fault DepthExceeded/,
  ],
  ["a deep value given back", `${chain}command go () = ${deep(20_000)}`, /^Fault DepthExceeded/],
  ["a row as deep as may be", `${chain}table t : Nat => C\ncommand go () =\n  put t[0] = ${deep(255)}`, /^\(\) for/],
  [
    "a row one deeper",
    `${chain}table t : Nat => C\ncommand go () =\n  put t[0] = ${deep(256)}`,
    /^Fault DepthExceeded/,
  ],
  [
    "a deep principal",
    'table t : Nat => Principal\ncommand go () =\n  put t[0] = for i in range(20000), acc = key("a") { atLeast(1, [acc]) }',
    /^Fault DepthExceeded/,
  ],
  [
    "a deep principal that is asked for",
    'command go () =\n  let by = quorum(1, [for i in range(20000), acc = key("a") { atLeast(1, [acc]) }]) else No\n  by.who',
    /^Fault DepthExceeded/,
  ],
  [
    "text of three bytes a character",
    'table t : Nat => Text\ncommand go () =\n  put t[0] = for i in range(19), acc = "€" { acc ++ acc }',
    /^Fault TooLarge/,
  ],
  [
    "a row of large numbers",
    "table t : Nat => List(Nat)\ncommand go () =\n  put t[0] = for i in range(17), acc = [9007199254740991] { acc ++ acc }",
    /^Fault TooLarge/,
  ],
  ["a long result", "command go () = range(262144)", /^Fault TooLarge/],
  [
    "the rest of a long list, over and over",
    "rec fn count (xs : List(Nat), n : Nat) -> Nat = match xs { [] => n, [_, ..rest] => count(rest, n + 1) }\ncommand go () = count(range(100000), 0)",
    /^Fault OutOfGas/,
  ],
  [
    "a quorum of many times the same",
    'command go () =\n  let ps = for i in range(17), acc = [key("a")] { acc ++ acc }\n  for i in range(100), acc = true { match quorum(1, ps) { Just(by) => signer(by.who), Nothing => acc } }',
    /^Fault OutOfGas/,
  ],
  [
    "small keys next to a large one, compared over and over",
    'command go () =\n  let x = for i in range(19), acc = "a" { acc ++ acc }\n  for i in range(100000), acc = false { x == "a" }',
    /^Fault OutOfGas/,
  ],
  [
    "a long key, looked for over and over",
    'table t : Text => Nat\ncommand go () =\n  let x = for i in range(19), acc = "a" { acc ++ acc }\n  for i in range(100000), acc = 0 { get t[x] or 0 }',
    /^Fault OutOfGas/,
  ],
  ...(
    [
      ["calls in a let", "{\nlet x = f(n - 1)\nx\n}"],
      ["calls in sums in sums", `${"1 + (".repeat(100)}f(n - 1)${")".repeat(100)}`],
      ["calls in lists in lists", `${"size([".repeat(80)}f(n - 1)${"])".repeat(80)}`],
    ] as const
  ).map(([what, inside]): Harm => {
    const source = `fn f (n : Nat) -> Nat = if n == 0 then 0 else ${inside}\ncommand go () = f(100000)`;
    return [`${what}, over and over`, source, /^Fault DepthExceeded/];
  }),
  [
    "a dictionary in a table",
    'table t : Nat => Map(Text, Nat)\ncommand go (n : Nat, name : Text) =\n  let e : Map(Text, Nat) = emptyMap()\n  put t[n] = insert(insert(e, "b", 1), name, 2)',
    /^\(\) for/,
    [encodeInt(1), encodeText("__proto__")],
  ],
];

export const evaluators: readonly Evaluator[] = ["compiled", "reference"];

export function start(evaluator: Evaluator, source: string, rules: Rules = defaultRules): Contracts {
  const contracts = createContracts({ sha256, evaluator, signatures, rules });
  const published = publish(contracts, source);
  if (!published.ok) throw new Error(published.text);
  return contracts;
}

export function publish(contracts: Contracts, source: string, path = "a"): Outcome {
  const start = path === "a" ? head : `module ${path}\n`;
  return stepBy(contracts, [signer], { kind: "publish", path, source: `${start}${source}\n` });
}

export function call(contracts: Contracts, module: string, command: string, args: readonly string[] = []): Outcome {
  return stepBy(contracts, [signer], { kind: "call", module, command, args, gasLimit: 10_000_000, expect: [] });
}
