/** The types of generated programs, and random expressions, patterns and arguments for them. Numbers are small, so that many are equal. */
import type { Value } from "../../../hopper/run/value.ts";
import type { Tape } from "../run/tape.ts";

/** A `Token(n)` also holds its n in a field, which shows a wrong type without any help from checker or guards. */
export const libSource = `module lib
asset Token (n : Nat) = Token { was : Nat }
data One = One { a : Nat }
data Two = Two { a, b : Nat }
data Three = Three { a, b, c : Nat }
data Deep = Deep { a : Two, b : Nat, c : (Nat, Nat) }
data Side = Left(Nat) | Right(Nat, Two)
table alive : () => Int
proc count (more : Int) -> () = put alive[()] = (get alive[()] or 0) + more
pub proc mint (n : Nat) -> Token(n) writes alive =
  count(1)
  Token(n)
pub proc burn (n : Nat, t : Token(n)) -> () writes alive =
  let Token(was) = t
  require was == n else WrongToken
  count(-1)
pub proc join {n : Nat} (s, t : Token(n)) -> Token(n) writes alive =
  count(-1)
  match s, t { Token(a), Token(b) => if a == b then Token(a) else fail WrongToken }
pub fn keep {n : Nat} (t : Token(n)) -> Token(n) = t
pub fn first {A, B : Data} (p : (A, B)) -> A = match p { (a, _) => a }
pub fn second {A, B : Data} (p : (A, B)) -> B = match p { (_, b) => b }
pub fn choose {A : Data} (n : Nat, a, b : A) -> A = if n == 0 then a else b
pub fn last {A : Data} (xs : List(A), a : A) -> A = for x in xs, found = a { x }
pub fn hash {A : Data} (a : A) -> Nat = if digest(a) < 0x"80" then 0 else 1
asset Fund = Fund { amount : Nat }
table funds : Nat => Fund
pub proc fund (n : Nat) -> () writes funds =
  let Fund(amount) = take funds[n] or Fund(0)
  put funds[n] = Fund(if amount == 0 then 1 else 0)
command balanced () = require (get alive[()] or 0) == 0 else LostToken
`;

export const head = `module made upgrade by key("owner")
use lib (Token, One, Two, Three, Deep, Side, Left, Right, mint, burn, join, keep, first, second, choose, last, hash)
`;

/** A constructor, a tuple (no name), or a list of some length. */
export type Form = { readonly name: string; readonly parts: readonly Sort[]; readonly isRecord?: true };
export type Sort = { readonly text: string; readonly forms: readonly Form[] };
export type Expression = { readonly text: string; readonly sort: Sort };

export const nat: Sort = { text: "Nat", forms: [] };
const labels = ["a", "b", "c"];

export function record(name: string, ...parts: readonly Sort[]): Sort {
  return { text: name, forms: [{ name, parts, isRecord: true }] };
}

export function tuple(...parts: readonly Sort[]): Sort {
  return { text: `(${parts.map(({ text }) => text).join(", ")})`, forms: [{ name: "", parts }] };
}

export function maybe(item: Sort): Sort {
  return {
    text: `Maybe(${item.text})`,
    forms: [
      { name: "Nothing", parts: [] },
      { name: "Just", parts: [item] },
    ],
  };
}

export function list(item: Sort): Sort {
  return { text: `List(${item.text})`, forms: [[], [item], [item, item]].map((parts) => ({ name: "[]", parts })) };
}

const two = record("Two", nat, nat);
export const sorts: readonly Sort[] = [
  nat,
  record("One", nat),
  two,
  record("Three", nat, nat, nat),
  record("Deep", two, nat, tuple(nat, nat)),
  tuple(nat, nat),
  tuple(nat, nat, nat),
  maybe(nat),
  list(nat),
  {
    text: "Side",
    forms: [
      { name: "Left", parts: [nat] },
      { name: "Right", parts: [nat, two] },
    ],
  },
];

/** The same text serves as an expression and as a pattern. */
export function written(tape: Tape, { name, isRecord }: Form, parts: readonly string[]): string {
  if (name === "[]") return `[${parts.join(", ")}]`;
  if (isRecord && tape.below(2) === 1)
    return `${name} { ${parts
      .map((part, i) => `${labels[i]} = ${part}`)
      .toReversed()
      .join(", ")} }`;
  return parts.length === 0 ? name : `${name}(${parts.join(", ")})`;
}

/** The expression itself and all its projections. */
export function projections(whole: Expression): readonly Expression[] {
  const [form] = whole.sort.forms;
  const isPair = form?.name === "" && form.parts.length === 2;
  if (form === undefined || !(form.isRecord || isPair)) return [whole];
  const part = (i: number): string =>
    isPair ? `${i === 0 ? "first" : "second"}(${whole.text})` : `${whole.text}.${labels[i]}`;
  return [whole, ...form.parts.flatMap((sort, i) => projections({ text: part(i), sort }))];
}

export function expression(tape: Tape, known: readonly Expression[], sort: Sort, depth = 2): string {
  const fitting = known.filter((one) => one.sort.text === sort.text);
  const inner = (of: Sort): string => expression(tape, known, of, depth - 1);
  const choice = depth <= 0 ? 0 : tape.below(12);
  if (choice < 6 && fitting.length > 0 && (sort === nat || choice < 3)) return tape.of(fitting).text;
  if (choice === 6) return `choose(${inner(nat)}, ${inner(sort)}, ${inner(sort)})`;
  if (choice === 7) return disguised(tape, inner(sort), inner(sort));
  if (sort === nat && choice === 8) return `(${inner(nat)} + ${inner(nat)})`;
  if (sort === nat && choice === 9) return `hash(${inner(tape.of(sorts))})`;
  if (sort === nat) return String(tape.below(2));
  // The type of `[]` or `Nothing` alone cannot be inferred.
  const form = tape.of(sort.forms.filter(({ parts }) => parts.length > 0));
  if (form.isRecord && choice === 8) return `${form.name} { ..${inner(sort)}, a = ${inner(form.parts[0] ?? nat)} }`;
  // Programs often build a value from neighbouring fields of another.
  const start = tape.below(known.length + 1);
  const neighbour = (of: Sort, i: number): string => {
    const found = known[start + i];
    return found?.sort === of ? found.text : inner(of);
  };
  return written(tape, form, form.parts.map(neighbour));
}

/** An expression that always equals `text`. `other` has the same type. */
export function disguised(tape: Tape, text: string, other: string): string {
  return tape.one(
    `first((${text}, ${other}))`,
    `second((${other}, ${text}))`,
    `choose(0, ${text}, ${other})`,
    `last([${other}, ${text}], ${other})`,
    `({ ${text} })`,
  );
}

/** A pattern of any form. `bind` returns a new name for a part. */
export function pattern(tape: Tape, sort: Sort, bind: (sort: Sort) => string, isTop = true): string {
  if (sort.forms.length === 0 || (!isTop && tape.below(2) === 0)) {
    const choice = tape.below(8);
    if (choice === 7) return "_";
    return choice === 6 && sort === nat ? String(tape.below(2)) : bind(sort);
  }
  const form = tape.of(sort.forms);
  const inner = (of: Sort): string => pattern(tape, of, bind, false);
  const choice = tape.below(6);
  if (choice === 5 && /^\w/.test(form.name)) return form.name;
  if (choice === 4 && form.isRecord) return `${form.name} { a = ${inner(form.parts[0] ?? nat)}, .. }`;
  const parts = form.parts.map(inner);
  if (choice >= 3 && form.name === "[]") parts.push(choice === 3 ? ".." : `..${inner(sort)}`);
  return written(tape, form, parts);
}

export function argument(tape: Tape, sort: Sort): Value {
  if (sort === nat) return tape.one(0, 0, 1);
  const form = tape.of(sort.forms);
  const parts = form.parts.map((part) => argument(tape, part));
  return form.name === "[]" ? { items: parts } : [sort.forms.indexOf(form), ...parts];
}
