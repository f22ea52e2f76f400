/** Generates programs around tokens. Many of them are wrong: the checker has to refuse those, and the others have to run soundly. */
import type { Tape } from "../run/tape.ts";
import {
  disguised,
  type Expression,
  expression,
  head,
  list,
  maybe,
  nat,
  pattern,
  projections,
  record,
  type Sort,
  sorts,
  tuple,
  written,
} from "./values.ts";

/** It has a command `go` with these parameters. `rules` are those of its checker, by default 3. */
export type Program = { readonly source: string; readonly params: readonly Sort[]; readonly rules?: number };

/** A program with the verdict that follows from its construction. */
export type Judged = { readonly source: string; readonly isRight: boolean };

/** Ends lines that the rest of the program does not need. */
export const claimMark = " -- claim";

/** Names that start with x have a twin that starts with y. */
const twin = (text: string): string => text.replace(/\bx(\d*)\b/g, "y$1");

/** Conditions, patterns and loops, with claims inside and after them that two numbers are equal. */
export function equalityProgram(tape: Tape): Program {
  const sort = tape.of(sorts);
  const body = statements(tape, projections({ text: "x", sort }), 1 + tape.below(3));
  const source = `${head}asset Safe = Safe { k : Nat, t : Token(k) }
table shelf : (k : Nat, other : Nat) => Token(k)
table safes : Nat => Safe
fn run {A : Type} (f : () -> A once) -> A = f()
proc shelve (k, other : Nat, t : Token(k)) -> Token(k) =
  put shelf[k, other] = t
  take shelf[k, other]
proc open (safe : Safe) -> () =
  put safes[0] = safe
  let Safe(k, t) = take safes[0]
  burn(k, t)
command go (x, y : ${sort.text}) =
${body}
`;
  return { source, params: [sort, sort] };
}

function statements(tape: Tape, known: readonly Expression[], depth: number): string {
  if (depth === 0) return claims(tape, known, 6);
  const inside = [...known];
  const bind = (sort: Sort): string => {
    const text = `x${inside.length}`;
    inside.push(...projections({ text, sort }));
    return text;
  };
  const rest = (): string => `{\n${statements(tape, inside, depth - 1)}\n}`;
  const outside = (): string => `{\n${claims(tape, known, 1)}\n}`;
  const { sort } = tape.of(known);
  const value = expression(tape, known, sort, tape.below(2));
  const forms = [
    () => `{\nrequire ${condition(tape, known)} else Differs\n${rest()}\n}`,
    () => `if ${condition(tape, known)} then ${rest()} else ${outside()}`,
    () => {
      const left = pattern(tape, sort, bind);
      return `match (${value}), (${twin(value)}) {\n${left}, ${twin(left)} => ${rest()}\n_, _ => ${outside()}\n}`;
    },
    () => {
      const binder = tape
        .one(`{\nlet # = ${value}`, `for # in [${value}, ${expression(tape, known, sort)}] {`)
        .replace("#", bind(sort));
      return `${binder}\n${twin(binder)}\n${rest()}\n}\n}`;
    },
  ];
  return `${tape.of(depth === 1 ? forms.slice(0, 3) : forms)()}\n${claims(tape, known, 1)}`;
}

function condition(tape: Tape, known: readonly Expression[]): string {
  const sort = tape.of(sorts);
  // Comparing several fields at once is a common way to write a condition.
  const fields = known.slice(tape.below(known.length)).slice(0, 2 + tape.below(2));
  const isOfFields = tape.below(3) === 0;
  const left = isOfFields ? `(${fields.map(({ text }) => text).join(", ")})` : expression(tape, known, sort);
  const right = twin(isOfFields || tape.below(4) < 3 ? left : expression(tape, known, sort));
  const comparison = `${left} ${tape.below(8) < 7 ? "==" : "!="} ${right}`;
  return tape.below(4) < 3 ? comparison : `${comparison} ${tape.one("&&", "||")} ${condition(tape, known)}`;
}

function claims(tape: Tape, known: readonly Expression[], count: number): string {
  const lines = tape.times(count, count, () => {
    const a = tape.below(4) === 0 ? `hash(${tape.of(known).text})` : expression(tape, known, nat, 1);
    const b = tape.below(4) < 3 ? twin(a) : expression(tape, known, nat, 1);
    const claim = tape.one(
      `burn(${b}, mint(${a}))`,
      `burn(${b}, keep(mint(${a})))`,
      `burn(${a}, join(mint(${a}), mint(${b})))`,
      `burn(${b}, shelve(${a}, ${b}, mint(${a})))`,
      `open(Safe(${b}, mint(${a})))`,
      `for t in [mint(${a})] ++ [mint(${a})] { burn(${b}, run(() => t)) }`,
    );
    return claim + claimMark;
  });
  return [...lines, "()"].join("\n");
}

const token: Sort = { text: "Token(x)", forms: [] };

function holder(tape: Tape, depth: number): Sort {
  if (depth === 0) return token;
  const inner = holder(tape, depth - 1);
  const box = { ...record("Box", nat, inner), text: `Box(${inner.text})` };
  const crate = { ...record("Crate", inner, token), text: `Crate(${inner.text}, x)` };
  return tape.one(maybe(inner), list(inner), tuple(inner, nat), tuple(token, inner), box, crate);
}

function filled(tape: Tape, sort: Sort): string {
  if (sort.forms.length === 0) return sort === token ? "mint(x)" : "x";
  const form = tape.of(sort.forms);
  return written(
    tape,
    form,
    form.parts.map((part) => filled(tape, part)),
  );
}

/** Code that burns all tokens in a value. */
function emptied(tape: Tape, { text, sort }: Expression): string {
  if (sort.forms.length === 0) return sort === token ? `burn(x, ${text})` : "()";
  const [item] = sort.forms[1]?.name === "[]" ? sort.forms[1].parts : [];
  if (item !== undefined) return `for item in ${text} { ${emptied(tape, { text: "item", sort: item })} }`;
  const cases = sort.forms.map((form) => {
    const parts = form.parts.map((part, i) => ({ text: `${text}p${i}`, sort: part }));
    const body = [...parts.map((part) => emptied(tape, part)), "()"].join("\n");
    return `${written(
      tape,
      form,
      parts.map((part) => part.text),
    )} => {\n${body}\n}`;
  });
  return `match ${text} {\n${cases.join("\n")}\n}`;
}

/** Stores a value with tokens inside, takes it apart by a random pattern, and uses most parts once. */
export function assetProgram(tape: Tape): Program {
  const sort = holder(tape, 1 + tape.below(2));
  const bound: Expression[] = [];
  const matched = pattern(tape, sort, (part) => `v${bound.push({ text: `v${bound.length + 1}`, sort: part })}`);
  const uses = bound.map((part) => {
    const once = emptied(tape, part);
    if (tape.below(4) < 3) return once;
    return tape.one(
      "()",
      `${once}\n${once}`,
      `if x == 0 then ${once} else ()`,
      `if x == 0 then ${once} else fail Differs`,
      `for i in range(x + 1) { ${once} }`,
    );
  });
  const source = `${head}data Box (A : Type) = Box { a : Nat, b : A }
asset Crate (A : Type, n : Nat) = Crate { a : A, b : Token(n) }
table held : (x : Nat) => ${sort.text}
fn again {x : Nat} (n : Nat, value : ${sort.text}) -> ${sort.text} = if n == 0 then value else again(n - 1, value)
fn pass {x : Nat} (value : ${sort.text}) -> ${sort.text} = again(2, value)
command go (x : Nat) =
-- Uses up the allowance of guards, so that the evaluators have to agree on all their gas.
burn(x, for i in range(150), t = mint(x) { keep(t) })
put held[x] = pass(${filled(tape, sort)})
match pass(take held[x]) {
${matched} => {\n${[...uses, "()"].join("\n")}\n}
other => ${emptied(tape, { text: "other", sort })}
}
`;
  return { source, params: [nat] };
}

/** Updates a record whose tokens' types name its other fields. With `isPassed`, each new record goes through a function. */
export function updateProgram(tape: Tape, isPassed = false): Program {
  const number = (): string => tape.one("x", "y", "box.k", "box.other");
  const updates = tape.times(1, 2, () => {
    const k = number();
    const fields = tape.one(
      `other = ${number()}`,
      `other = ${k}`,
      "other = box.k",
      "k = box.k",
      `k = ${k}`,
      `k = ${k}, other = ${number()}`,
      `t = mint(${k})`,
      `k = ${k}, t = mint(${k})`,
    );
    const update = `Box { ..box, ${fields.replaceAll("box.", "")} }`;
    // The update uses the box up, so its numbers are read before.
    return `let (k, other) = (box.k, box.other)
${tape.one("", `require box.k == ${k} else Differs`, `require ${number()} == ${number()} else Differs`)}
let ${tape.below(8) < 7 ? "box" : "_"} = ${isPassed ? `pass(${update})` : update}
${tape.one("", "put boxes[0] = box\nlet box = take boxes[0]")}`;
  });
  const source = `${head}asset Box = Box { k, other : Nat, t : Token(k) }
table boxes : Nat => Box
${isPassed ? "fn pass (box : Box) -> Box = box" : ""}
command go (x, y : Nat) =
let box = Box(x, y, mint(x))
${updates.join("\n")}
let Box { k, t, .. } = box
burn(k, t)
`;
  return { source, params: [nat, nat] };
}

/** Wraps a debt in other types, and tries each way in which a value can outlast its command. Only the debt's `once` forbids that. */
export function debtProgram(tape: Tape): Judged {
  const isOnce = tape.below(2) === 0;
  const lines = [`asset Debt ${isOnce ? "once " : ""}= Debt(Nat)`, "data Box (A : Type) = Box(A)"];
  let type = "Debt";
  for (let layer = tape.below(4); layer > 0; layer--) {
    const wrapped = tape.one("List(#)", "Maybe(#)", "(Nat, #)", "Box(#)", `Own${layer}`);
    const own = `asset Own${layer} = ${tape.one("", `None${layer} | `)}Own${layer}(${type})`;
    if (!wrapped.includes("#")) lines.splice(tape.below(lines.length + 1), 0, own);
    type = wrapped.replace("#", type);
  }
  const use = tape.one(
    `table t : Nat => ${type}`,
    `fn stored {A : Asset} (a : A) -> A = a\nfn f (d : ${type}) -> ${type} = stored(d)`,
  );
  lines.splice(tape.below(lines.length + 1), 0, use);
  return { source: `${head}${lines.join("\n")}\n`, isRight: !isOnce };
}

/** Reads a balance of another module around a change of it. Two readings are equal only if a `require` has compared them. */
export function balanceProgram(tape: Tape): Program {
  const read = (): string => `(get lib.funds[${tape.one("x", "y")}].amount or 0)`;
  const number = (): string => tape.one("a", "b", read());
  const lines = tape.times(4, 8, () =>
    tape.one(
      `lib.fund(${tape.one("x", "y")})`,
      `let ${tape.one("a", "b")} = ${read()}`,
      `require ${number()} == ${number()} else Differs`,
      `burn(${number()}, mint(${number()}))${claimMark}`,
    ),
  );
  const source = `${head}command go (x, y : Nat) =
let a = ${read()}
lib.fund(x)
let b = ${read()}
${lines.join("\n")}
burn(a, mint(b))${claimMark}
()
`;
  return { source, params: [nat, nat] };
}

/** The forms of rules 4 around tokens in rows whose types name their keys. */
export function scanProgram(tape: Tape): Program {
  const number = (): string => tape.one("x", "y");
  const either = (right: string, ...wrong: readonly string[]): string => (tape.below(3) < 2 ? right : tape.of(wrong));
  const rows = (): string =>
    `scan shelf[${tape.one("", number())}] ${tape.one("", "after (x, y) ")}${tape.one("", "down ")}limit ${tape.one(9, 1)}`;
  const [a, b] = [number(), number()];
  const forms = [
    () => `for (k, other) in ${rows()} { burn(${either("k", "other", "x")}, take shelf[k, other]) }`,
    () => `for key in ${rows()} { burn(${either("first(key)", "second(key)", "y")}, take shelf[key]) }`,
    () => `for key in ${rows()} { match key { (k, j) => burn(${either("k", "j")}, take shelf[key]) } }`,
    () => `for (k, j) in ${rows()} { if k == ${a} then burn(${either(a, b)}, take shelf[k, j]) }`,
    () => `burn(${either(a, b)}, take shelf[(${a}, ${b})] or mint(${either(a, b)}))`,
    () => `burn(${a}, some(${either(a, b)}, ${b}) or mint(${either(a, b)}))`,
    () => `for t in [mint(${a})] { burn(${a}, some(${a}, ${b}) or t) }`,
    () => `for t in [mint(${a})] { if ${b} == 0 then burn(${a}, t)${either(` else burn(${a}, t)`, "")} }`,
    () => `for (${either("t", "_")}, k) in [(mint(${a}), ${b})] { ${either(`burn(${a}, t)`, "burn(k, t)", "()")} }`,
    () => `match x, y { 0, 0 | ${either("0", "1")} => burn(x, mint(y)), _, _ => () }`,
    () => `match x, y { 0 | 1, 0 => burn(${either("y", "x")}, mint(0)), _, _ => () }`,
    () => `match (mint(x), mint(y), ${a}) { (s, t, 0) | ${either("(s, t, _)", "(t, s, _)")} => both(x, y, s, t) }`,
    () => `match find shelf[${a}, ${b}]${either(".was", "")} { Just(${either("_", "t")}) => (), Nothing => () }`,
    () => `match find shelf[${a}, ${b}] { Just(t) => burn(${a}, t), Nothing => () }`,
  ];
  const claims = tape.times(4, 6, () => tape.of(forms)() + claimMark);
  const source = `${head}table shelf : (k : Nat, other : Nat) => Token(k)
proc some (k, n : Nat) -> Maybe(Token(k)) = if n == 0 then Just(mint(k)) else Nothing
proc both (a, b : Nat, s : Token(a), t : Token(b)) -> () =
  burn(a, s)
  burn(b, t)
proc stock (k, other : Nat) -> () =
  if find shelf[k, other].was == Nothing then put shelf[k, other] = mint(k)
command go (x, y : Nat) =
${claims.map((claim) => `stock(${number()}, ${number()})\n${claim}`).join("\n")}
for (k, other) in scan shelf limit 9 { burn(k, take shelf[k, other]) }
`;
  return { source, params: [nat, nat], rules: 4 };
}

/** Writes a number in a roundabout way, in each place where a type can stand. */
export function spellingProgram(tape: Tape): Judged {
  const names = ["x.a", "x.b", "y.a", "y.b", "z"];
  const meant = tape.of(names);
  const claimed = tape.below(3) < 2 ? meant : tape.of(names);
  let text = meant;
  for (let layers = 1 + tape.below(3); layers > 0; layers--) {
    const other = tape.of(names);
    text = tape.below(3) < 2 ? disguised(tape, text, other) : tape.one(`own(${text})`, `pair(${other}, ${text}).b`);
  }
  const params = "x, y : Two, z : Nat";
  const [type, wanted] = [`Token(${text})`, `Token(${claimed})`];
  const use = tape.one(
    `fn f (${params}, t : ${type}) -> ${wanted} = t`,
    `fn f (${params}, t : ${wanted}) -> ${type} = t`,
    `proc f (${params}) -> ${wanted} =\nlet t : ${type} = mint(${meant})\nt`,
    `table held : (${params}) => ${type}\nproc f (${params}) -> ${wanted} = take held[x, y, z]`,
    `asset Safe = Safe { ${params}, t : ${type} }\nfn f (${params}, t : ${wanted}) -> Safe = Safe(x, y, z, t)`,
  );
  const own = "fn own (n : Nat) -> Nat = n\nfn pair (a, b : Nat) -> Two = Two(a, b)\n";
  return { source: `${head}${own}${use}\n`, isRight: claimed === meant };
}

const literals = [
  ["Nat", "5"],
  ["Text", '"five"'],
  ["Bool", "true"],
  ["Two", "Two(1, 2)"],
  ["Own", "Own(1)"],
] as const;

/** Gives a type an argument of the right or a wrong type, with the declarations in any order. */
export function declarationProgram(tape: Tape): Judged {
  const wanted = tape.of(literals);
  const given = tape.below(2) === 0 ? wanted : tape.of(literals);
  const type = tape.one("#", "List(#)", "(Nat, #)").replace("#", `B(${given[1]})`);
  const user = tape.one(
    "data A (x : #) = A",
    "data A = A(#)",
    "table t : Nat => #",
    "event E { x : # }",
    "fn f {x : #} () -> Nat = 0",
  );
  const lines: string[] = [];
  for (const line of [`data B (v : ${wanted[0]}) = B`, "data Own = Own(Nat)", user.replace("#", type)])
    lines.splice(tape.below(lines.length + 1), 0, line);
  return { source: `${head}${lines.join("\n")}\n`, isRight: given === wanted };
}

/** Versions of a module with one stored key. They group it into columns, and name a part of it in the row's type, each in its own way. */
export function versionPrograms(tape: Tape): { readonly sources: readonly string[]; readonly key: Sort } {
  const halves = tape.times(2, 2, () => tape.one(nat, tuple(nat, nat)));
  const key = tuple(...halves);
  const sources = tape.times(4, 4, (version) => {
    const columns = (tape.below(2) === 0 ? [key] : halves).map((sort, i) => ({ text: `c${i}`, sort }));
    const named = tape.of(columns.flatMap(projections).filter(({ sort }) => sort === nat)).text;
    const names = columns.map(({ text }) => text).join(", ");
    const start = `(k : ${key.text}) =\nlet ${columns.length === 1 ? names : `(${names})`} = k`;
    return `${head}table held : (${columns.map(({ text, sort }) => `${text} : ${sort.text}`).join(", ")}) => Token(${named})
${tape.one("", `migrate table held (old : Token(${named})) = keep(old)`)}
command version () = ${version}
command store ${start}
put held[${names}] = mint(${named})
command fetch ${start}
burn(${named}, take held[${names}])
`;
  });
  return { sources, key };
}
