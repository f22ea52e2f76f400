/**
 * Random modules whose commands reach the same few rows over and over: by equal keys from several procs that call each other, in
 * branches, loops, cases and parts for rows that are not there. All values are whole numbers, so that any name serves as a key.
 */
import { newestRules } from "../../../hopper/ir/rules.ts";
import type { Tape } from "./tape.ts";

/** Recursive functions: with tail calls, calling each other, and as deep as possible. */
const prelude = `module a
event Told { n : Nat, m : Nat }
table one : Nat => Nat
table two : (a : Nat, b : Nat) => Nat
rec fn last (n, m : Nat) -> Nat = if n == 0 then m else last(n - 1, m + n)
rec fn even (n : Nat) -> Nat = if n == 0 then 1 else odd(n - 1)
rec fn odd (n : Nat) -> Nat = if n == 0 then 0 else even(n - 1)
rec fn deep (n : Nat) -> Nat = if n == 0 then 0 else 1 + deep(n - 1)
fn swap (p : (Nat, Nat)) -> (Nat, Nat) = match p { (a, b) => (b, a) }
`;

type Making = { readonly tape: Tape; readonly procs: number[]; readonly rules: number; names: number };
/** A place in a body: the names that are known there, and how much deeper it may go. */
type Where = { readonly making: Making; readonly names: readonly string[]; readonly deep: number };

export const commandArguments = 3;

export function generateRows(tape: Tape, rules: number = newestRules): string {
  const making: Making = { tape, procs: [], rules, names: 0 };
  const procs = tape.times(1, 5, (i) => {
    const params = tape.times(1, 3, (p) => `p${p}`);
    const body = block({ making, names: params, deep: 2 });
    making.procs.push(params.length);
    return `proc f${i} (${params.join(", ")} : Nat) -> Nat =\n${body}`;
  });
  const params = Array.from({ length: commandArguments }, (_, i) => `c${i}`);
  // However soon the tape ends, the command calls them all, with its arguments in another order.
  const calls = making.procs.map((count, i) => {
    return `  let y${i} = f${i}(${Array.from({ length: count }, (_, p) => params[(i + p) % params.length]).join(", ")})\n`;
  });
  const names = [...params, ...calls.map((_, i) => `y${i}`)];
  const body = calls.join("") + block({ making, names, deep: 3 });
  return `${prelude}${procs.join("\n")}\ncommand go (${params.join(", ")} : Nat) =\n${body}\n`;
}

function fresh(making: Making): string {
  return `x${making.names++}`;
}

function inner({ making, names, deep }: Where, ...more: readonly string[]): Where {
  return { making, names: [...names, ...more], deep: deep - 1 };
}

function atom({ making: { tape }, names }: Where): string {
  return names.length > 0 && tape.below(4) > 0 ? tape.of(names) : String(tape.below(3));
}

/** A row of either table, mostly with names as keys. */
function row(where: Where): string {
  const { tape } = where.making;
  const part = (): string => (tape.below(8) === 7 ? number(inner(where)) : atom(where));
  return tape.below(2) === 0 ? `two[${part()}, ${part()}]` : `one[${part()}]`;
}

function number(where: Where): string {
  const { making, deep } = where;
  const { tape } = making;
  if (deep <= 0) return atom(where);
  const part = (): string => number(inner(where));
  if (making.rules >= 4 && tape.below(4) === 3)
    return tape.below(3) === 0 ? `(find ${row(where)} or ${part()})` : scanned(where);
  switch (tape.below(13)) {
    case 1:
    case 12:
    case 2:
      return `(${tape.one("get", "take")} ${row(where)} or ${part()})`;
    case 3:
      return `(${tape.one("get", "take")} ${row(where)} ${tape.below(3) === 2 ? "else Absent" : `or ${atom(where)}`})`;
    case 4:
    case 5:
    case 6: {
      if (making.procs.length === 0) return part();
      const index = tape.below(making.procs.length);
      return `f${index}(${Array.from({ length: making.procs[index] ?? 0 }, part).join(", ")})`;
    }
    case 7:
      return tape.one(`last(${atom(where)}, ${part()})`, `even(${atom(where)})`, `deep(${100 * tape.below(7)})`);
    case 8:
      return `(${part()} ${tape.one("+", "+", "-")} ${part()})`;
    case 9:
      return `(if ${part()} < ${part()} then ${braces(where)} else ${braces(where)})`;
    case 10:
      return chosen(where);
    case 11: {
      const [item, sum] = [fresh(making), fresh(making)];
      const body = braces(inner(where, item, sum));
      return `(for ${item} in range(${tape.below(4)}), ${sum} = ${part()} ${condition(inner(where, item, sum))}${body})`;
    }
    default:
      return atom(where);
  }
}

/** The `while` of a loop, or nothing. It may change rows too. */
function condition(where: Where): string {
  const { rules, tape } = where.making;
  return rules >= 5 && tape.below(3) > 0 ? `while ${number(where)} <= ${atom(where)} ` : "";
}

/** A loop over keys whose body may change the same table. */
function scanned(where: Where): string {
  const { making } = where;
  const { tape } = making;
  const [a, b, sum] = [fresh(making), fresh(making), fresh(making)];
  const after = tape.one("", `after (${atom(where)}, ${atom(where)}) `);
  const rows = `scan two[${tape.one("", atom(where))}] ${after}${tape.one("", "down ")}limit ${tape.one(3, 1)}`;
  return `(for (${a}, ${b}) in ${rows}, ${sum} = ${number(inner(where))} ${condition(inner(where, a, b, sum))}${braces(inner(where, a, b, sum))})`;
}

/** A match that binds, and has several cases. */
function chosen(where: Where): string {
  const { making } = where;
  const [a, b] = [fresh(making), fresh(making)];
  const part = (): string => number(inner(where));
  const both = braces(inner(where, a, b));
  if (making.tape.below(2) === 0)
    return `(match swap((${part()}, ${part()})) { (0, ${a}) => ${braces(inner(where, a))}, (${a}, ${b}) => ${both} })`;
  return `(match [${part()}, ${part()}] { [${a}, 1] => ${braces(inner(where, a))}, [${a}, ${b}] => ${both}, _ => ${part()} })`;
}

function braces(where: Where): string {
  return `{\n${block(where)}\n}`;
}

/** Statements and the number that they return. */
function block(outer: Where): string {
  const { making } = outer;
  const { tape } = making;
  let where = outer;
  const lines = tape.times(outer.deep > 1 ? 1 : 0, Math.max(1, outer.deep + 1), () => {
    const value = number(inner(where));
    switch (tape.below(8)) {
      case 1:
      case 2:
      case 6:
      case 7:
        return `put ${row(where)} = ${value}`;
      case 3:
        return `put new ${row(where)} = ${value}${tape.one("", " else Other")}`;
      case 4:
        return tape.one(`emit Told { n = ${value}, m = ${atom(where)} }`, `require ${value} < 99 else Refused`);
      case 5: {
        const item = fresh(making);
        const body = `put ${row(inner(where, item))} = ${number(inner(where, item))}`;
        return `for ${item} in range(${tape.below(4)}) {\n${body}\n}`;
      }
      default: {
        const name = fresh(making);
        where = { ...where, names: [...where.names, name] };
        return `let ${name} = ${value}`;
      }
    }
  });
  return [...lines, number(inner(where))].join("\n");
}
