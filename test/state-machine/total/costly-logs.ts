/** Short logs whose last command takes as much time as its gas and its size allow. */

import { newestRules } from "../../../hopper/ir/rules.ts";
import { call, type Entry, many, publish } from "./host.ts";

type Logs = Readonly<Record<string, () => readonly Entry[]>>;

const tables = `${many(400, (i) => `table t${i} : Nat => Nat`)}
pub proc p () -> List(Nat) reads ${many(400, (i) => `t${i}`, ", ")} = [${many(400, (i) => `get t${i}[0]`, ", ")}]`;
const purses = `asset C = C { amount : Nat }\n${many(990, (i) => `table t${i} : (Nat, Nat) => C`)}`;
const long = "A".repeat(120);
const doubled = (times: number): string => "  let a = (a, a)\n".repeat(times);
const list = (count: number, item: string): string => many(count, () => item, ",");
const named = (count: number, one: (name: string) => string, between = ","): string =>
  many(count, (i) => one(`x${i.toString(36)}`), between);
const alone = (body: string): readonly Entry[] => [publish("a", body)];
const using = (lib: string, body: string): readonly Entry[] => [publish("lib", lib), publish("a", `use lib\n${body}`)];
const longNumber = "9".repeat(19_000);
const constructors = (letter: string): string => `data E = ${named(9000, (x) => `${letter}${x}`, "|")}`;
/** The search for a missing case looks at `last` some 50,000 times. */
function matchedOften(type: string, short: string, last: string): readonly Entry[] {
  const row = (at: number, value: string): string => many(12, (i) => (i === at ? value : "_"), ",");
  const cases = many(12, (i) => `${row(i, "true")}, ${short} => 1\n${row(i, "false")}, ${short} => 1`);
  const flags = named(12, (x) => x);
  return alone(
    `fn f (n : ${type}, ${flags} : Bool) -> Nat = match ${flags}, n {\n${cases}\n${list(12, "_")}, ${last} => 1\n${list(13, "_")} => 2 }`,
  );
}
const dependent = "data T (n : Nat) = T\n";

export const costlyModules: Logs = {
  "callers of many tables": () =>
    using(
      tables,
      `proc a0 () -> Nat = size([${list(400, "lib.p()")}])\n${many(900, (i) => `proc a${i + 1} () -> Nat = a${i}()`)}`,
    ),
  "many undeclared effects": () => alone(`${tables}\n${many(590, (i) => `pub proc a${i} () -> List(Nat) = p()`)}`),
  "a long cycle of functions": () =>
    alone(many(999, (i) => `fn f${i} () -> Nat = f${(i + 1) % 999}() + f${(i * 7) % 999}()`)),
  "a large type in many messages": () =>
    alone(`data ${long} = X\nfn f () -> List(Nat) =\n  let a = X\n${doubled(10)}  [${list(20_000, "a")}]`),
  "a large type in the hash": () => alone(`data ${long} = X\ncommand f () =\n  let a = X\n${doubled(15)}  a`),
  "types that double": () => alone(`command f () =\n  let a = 1\n${doubled(60)}  a`),
  "arguments that double": () =>
    alone(
      `data D0 (A : Data) = D0(A)\n${many(40, (i) => `data D${i + 1} (A : Data) = D${i + 1}(D${i}(List(A)), D${i}(Maybe(A)))`)}\ntable t : Nat => D40(Nat)`,
    ),
  "unknown names that are nearly known": () =>
    alone(many(700, (i) => `fn ${"y".repeat(28)}${i} () -> Nat = ${"z".repeat(28)}${i}()`)),
  "moves over many tables": () =>
    using(purses, `${many(100, (i) => `use lib as l${i}`)}\ncommand f () =\n${"  moves 1 : 1 + 1\n".repeat(900)}`),
  "many locals in many branches": () =>
    alone(`fn f (${named(5000, (x) => x)}, b : Bool) -> List(Bool) = [${list(2000, "if b then b else b")}]`),
  "many uses of the first local": () =>
    alone(`fn f (b, ${named(6000, (x) => x)} : Bool) -> List(Bool) = [${list(16_000, "b")}]`),
  "many locals with values": () =>
    alone(
      `${dependent}fn g (b : Bool) -> Bool = b\nfn f (b, ${named(6000, (x) => x)} : Bool) -> List(Bool) = [${list(6000, "g(b)")}]`,
    ),
  "many captures of nested functions": () =>
    alone(
      `fn f (${named(5000, (x) => x)} : Nat) -> Nat =\n  let g = ${"() => ".repeat(100)}[${named(5000, (x) => x)}]\n  1`,
    ),
  "a wide record, often incomplete": () =>
    using(
      `data R = R { ${named(6000, (x) => `${x}:Nat`)} }`,
      `fn f () -> List(lib.R) = [${list(4000, "lib.R { x0=1 }")}]`,
    ),
  "a wide record, often matched": () =>
    using(
      `data R = R { ${named(900, (x) => `${x}:Nat`)} }`,
      `fn f (r : lib.R) -> List(Nat) = [${list(2000, "match r { lib.R { .. } => 1 }")}]`,
    ),
  "a wide record, often read": () =>
    using(
      `data R = R { ${named(6000, (x) => `${x}:Nat`)}, z:Nat }`,
      `fn f (r : lib.R) -> List(Nat) = [${list(15_000, "r.z")}]`,
    ),
  "many constructors, often matched": () =>
    using(
      `data E = A|${named(9000, (x) => `C${x}`, "|")}`,
      `fn f (e : lib.E) -> List(Nat) = [${list(2000, "match e { lib.A => 1, _ => 2 }")}]`,
    ),
  "many steps of a test": () => alone(`test "t" {\n${"  let a = 1\n".repeat(900)}${"  check true\n".repeat(4000)}}`),
  "many cases": () => alone(`fn f (n : Nat) -> Nat = match n { ${many(7000, (i) => `${i}=>1`, ",")}, _ => 0 }`),
  "many parameters of a type": () =>
    alone(`data D (${named(4000, (x) => `A${x}`)} : Data) = D(${named(4000, (x) => `A${x}`)})`),
  "many inferred types": () =>
    using(
      `pub fn g {${named(8000, (x) => `A${x}`)} : Data} () -> Nat = 1`,
      `fn f () -> List(Nat) = [${list(7000, "lib.g()")}]`,
    ),
  "a long computation in a type": () =>
    alone(
      `${dependent}fn f (n : Nat) -> Nat = if n == 0 then 0 else f(n - 1) + f(n - 1)\nfn g (t : T(f(60))) -> T(1) = t`,
    ),
  "a long number in a pattern": () => matchedOften("Nat", "0", longNumber),
  "long bytes in a pattern": () => matchedOften("Bytes", '0x""', `0x"${"ab".repeat(29_000)}"`),
  "a long list in a pattern": () => matchedOften("List(Nat)", "[]", `[${list(29_000, "_")}]`),
  "a chain of equalities": () =>
    alone(
      `${dependent}fn f (${many(900, (i) => `x${i}`, ",")} : Nat) -> () =\n${many(899, (i) => `  require x${899 - i} == x${898 - i} else A`)}`,
    ),
  "many equalities with a long text": () =>
    alone(
      `${dependent}fn f (${named(590, (x) => x)} : Text) -> () =\n  let t = "${"v".repeat(30_000)}"\n${named(590, (x) => `  require ${x} == t else A`, "\n")}`,
    ),
  "many constructors in many parameters": () =>
    using(constructors("C"), `command f (${named(5000, (x) => x)} : lib.E) = 1`),
  "an upgrade that renames many constructors": () => [...alone(constructors("C")), ...alone(constructors("D"))],
  "a long list of sums": () => alone(`command f (n : Nat) = [${list(16_000, "n+n")}]`),
};

const prelude = `fn power (n, times : Nat) -> Nat = for i in range(times), x = n { x * x }
fn copies {A : Data} (a : A, times : Nat) -> List(A) = for i in range(times), xs = [a] { xs ++ xs }
fn long (t : Text, times : Nat) -> Text = for i in range(times), x = t { x ++ x }
fn map (n : Nat) -> Map(Nat, Nat) = for i in range(n), m = emptyMap() { insert(m, i, i) }
`;

/** Repeats a statement until the gas ends. `a` and `b` are equal values, and different objects. */
function repeated(value: string, statement: string, declarations = ""): readonly Entry[] {
  const loop = `for j in range(3000) { for i in range(3000) {\n    ${statement}\n  } }`;
  const body = `${prelude}${declarations}\ncommand go () =\n  let a = ${value}\n  let b = ${value}\n  ${loop}`;
  return [publish("a", body), call("a", "go")];
}

const evaluated = (value: string, expression: string): readonly Entry[] => repeated(value, `let _ = ${expression}`);

/** Writes some large rows, and then runs a statement on each. */
function onRows(type: string, value: string, statement: string, rows = 5): readonly Entry[] {
  const body = `${prelude}table t : Nat => List(${type})
command fill (i : Nat) =\n  put t[i] = ${value}
command go () = for i in range(${rows}) {\n    ${statement}\n  }`;
  return [publish("a", body), ...Array.from({ length: rows }, (_, i) => call("a", "fill", i)), call("a", "go")];
}

/** Looks into 150 tables of each of the modules for the first time, with the key `lib.one()`. */
function firstUses(lib: string, modules: number): readonly Entry[] {
  const each = `use lib\n${many(150, (i) => `table t${i} : lib.E => Nat`)}
pub proc p (k : lib.E) -> List(Nat) reads ${many(150, (i) => `t${i}`, ",")} = [${many(150, (i) => `get t${i}[k] or 0`, ",")}]`;
  const calls = many(modules, (i) => `m${i}.p(lib.one())`, ",");
  return [
    publish("lib", lib),
    ...Array.from({ length: modules }, (_, i) => publish(`m${i}`, each)),
    publish("a", `use lib\n${many(modules, (i) => `use m${i}`)}\ncommand go () = [${calls}]`),
    call("a", "go"),
  ];
}

/** The most rows of `replacedLongNumbers` that a command can pay for under the newest rules. */
export const longRowsMax = 57;

/** A call that runs out of gas prints nothing, so these have to succeed. Rules 5 do not charge for digits, and allow more rows. */
export const printedLongRows: readonly (readonly [rules: number, rows: number])[] = [
  [5, 250],
  [newestRules, longRowsMax],
];

/** Writes long numbers and replaces them, so that the last outcome prints two for each row. */
export function replacedLongNumbers(rows: number): readonly Entry[] {
  const body = `${prelude}table t : Nat => Nat
command go (n : Nat) =\n  let a = power(3, 15) + n\n  for i in range(${rows}) { put t[i] = a }`;
  return [publish("a", body), call("a", "go", 0), call("a", "go", 1)];
}

const fraction = "rat(power(3, 14)) / rat(power(7, 13))";
const pair = "(rat(power(3, 14)), rat(power(7, 13)))";
const emitted = (type: string, value: string): readonly Entry[] =>
  repeated(value, "emit E { a }", `event E { a : ${type} }`);
const written = (type: string, value: string): readonly Entry[] =>
  repeated(value, "put t[0] = a", `table t : Nat => ${type}`);
const asKey = (type: string, value: string): readonly Entry[] =>
  repeated(value, "let _ = get t[a, mod(i, 2)] or 0", `table t : (a : ${type}, b : Int) => Nat`);

export const costlyCalls: Logs = {
  "reading large fractions": () => onRows("Rat", `copies(${fraction}, 7)`, "let _ = get t[i]"),
  "replacing rows of many parts": () => onRows("Bool", "copies(true, 19)", "put t[i] = []", 7),
  "replacing rows of maps": () => onRows("Map(Nat, Nat)", "copies(map(200), 9)", "put t[i] = []"),
  "replacing rows of long numbers": () => onRows("Nat", "copies(power(256, 3), 16)", "put t[i] = []", 6),
  "looking for missing rows": () => repeated("0", "let _ = get t[i * 3000 + j] or 0", "table t : Nat => Nat"),
  "dividing whole fractions": () => evaluated(pair, "match a { (x, y) => x / y }"),
  "multiplying whole fractions": () => evaluated(pair, "match a { (x, y) => x * y }"),
  "rounding whole fractions": () => evaluated(pair, "match a { (x, y) => roundHalfEven(x, y) }"),
  "dividing short whole fractions": () => evaluated("0", "rat(8944394323791464) / rat(5527939700884757)"),
  "adding short fractions": () =>
    evaluated("0", "8944394323791464%5527939700884757 + 3416454622906707%2111485077978051"),
  "rounding short fractions": () =>
    evaluated("0", "roundHalfEven(8944394323791464%5527939700884757, 3416454622906707%2111485077978051)"),
  "short gcds": () => evaluated("0", "gcd(8944394323791464, 5527939700884757)"),
  "gcds of one limb": () => evaluated("0", "gcd(12200160415121876738, 7540113804746346429)"),
  "comparing many parts": () => evaluated("copies(true, 18)", "a == b"),
  "comparing empty lists": () => evaluated("copies(range(0), 18)", "a == b"),
  "comparing a thousand parts": () => evaluated("copies(range(0), 10)", "a == b"),
  "digests of a thousand parts": () => evaluated("copies(range(0), 10)", "digest(a)"),
  "events of a thousand parts": () => emitted("List(Text)", 'copies("", 10)'),
  "keys of a thousand parts": () => asKey("List(List(Nat))", "copies(range(0), 10)"),
  "a loop over keys with a condition": () =>
    repeated(
      "for k in range(500) { put t[k, -k, k] = 1 }",
      "for k in scan t limit 500 while true { () }",
      "table t : (a : Int, b : Int, c : Int) => Nat",
    ),
  "comparing empty maps": () => evaluated("copies(map(0), 18)", "a == b"),
  "comparing long numbers": () => evaluated("copies(power(256, 3), 15)", "a == b"),
  "keys of maps with many parts": () =>
    evaluated("copies(range(0), 18)", "lookup(insert(emptyMap(), [range(0)], 1), a)"),
  "entries of a map": () => evaluated("map(1000)", "entries(a)"),
  "keeping entries of a map": () =>
    evaluated("map(1000)", "for k in range(1000), all = [entries(a)] { append(all, entries(a)) }"),
  "events of many parts": () => emitted("List(Text)", 'copies("", 19)'),
  "events of long numbers": () => emitted("List(Nat)", "copies(power(256, 3), 16)"),
  "rows of many parts": () => written("List(List(Nat))", "copies(range(0), 19)"),
  "keys of many parts": () => asKey("List(List(Nat))", "copies(range(0), 18)"),
  "keys of long texts": () => asKey("Text", 'long("é", 18)'),
  "a quorum of long roles": () =>
    evaluated(
      'long("x", 14)',
      "signer(atLeast(1, for k in range(2000), ps = [self] { append(ps, role(self, a ++ showInt(1000 + k))) }))",
    ),
  "a quorum of quorums": () =>
    evaluated(
      "atLeast(1, [atLeast(0, copies(atLeast(0, []), 15))])",
      'signer(role(a, "")) || signer(atLeast(1, copies(a, 5)))',
    ),
  "evidence of a module with many tables": () =>
    repeated(
      "0",
      "let _ = selfAuth",
      many(990, (i) => `table t${i} : Nat => Nat`),
    ),
  "the module's principal in an interpreted function": () =>
    evaluated(`size([${list(120, "size(range(0))")}])`, `[${list(120, "self")}]`),
  "digests of many parts": () => evaluated("copies(range(0), 18)", "digest(a)"),
  "printing a long number": () => evaluated("power(3, 15)", "showInt(a)"),
  "sums beyond 53 bits": () => evaluated("power(256, 3)", "a + b + a + b + a"),
  "negating a long number": () => evaluated("power(3, 15)", "(-a, abs(a), days(a))"),
  "dividing a long number by a short one": () => evaluated("-power(3, 15)", "div(a, 7)"),
  "keys of names": () => evaluated("0", 'key("a")'),
  "repeated moves over many tables": () => repeated(`[${list(120, "size(range(0))")}]`, "moves 1 : 1 + 0", purses),
  "first uses of keys with many constructors": () => firstUses(`${constructors("C")}\npub fn one () -> E = Cx0`, 4),
  "first uses of keys with many records": () =>
    firstUses(
      `data P = P(Bool)\ndata E = E(${list(3000, "P")})\npub fn one () -> E =\n  let p = P(true)\n  E(${list(3000, "p")})`,
      1,
    ),
  "printing many long numbers": () => replacedLongNumbers(longRowsMax),
  "splitting texts": () => evaluated('long("😀", 14)', 'textSplit(a, "")'),
  "reading numbers": () => evaluated('long("9", 14)', "readInt(a)"),
  "rounding a long quotient up": () => evaluated("power(3, 15)", "divUp(a, 7)"),
  hashing: () => evaluated('utf8("")', "sha256(a)"),
};
