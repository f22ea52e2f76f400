/**
 * Decides from a whole column how its cells are written, such as with a decimal point or a decimal comma.
 *
 * Rule  a notation is chosen only if it reads every readable cell, and every other such notation gives the same values
 */
import { type Column, type Mistake, quoted } from "./mistakes.ts";

type Cell = { readonly line: number; readonly column: Column | undefined; readonly text: string };

export type Notations<Name extends string> = {
  readonly names: readonly Name[];
  /** The cell's value in a normal form; undefined if the notation has no such value. */
  readonly read: (text: string, name: Name) => string | undefined;
  /** The flag that chooses among `names`. */
  readonly flag: "dates" | "decimal";
  /** The first cell that each notation cannot read, although another one can. */
  readonly refuted: Map<Name, Cell>;
  /** By pairs of names: the first cell that the two read differently. */
  readonly differing: Map<string, Cell>;
};

export function notationsOf<Name extends string>(
  names: readonly Name[],
  read: Notations<Name>["read"],
  flag: Notations<Name>["flag"],
): Notations<Name> {
  return { names, read, flag, refuted: new Map(), differing: new Map() };
}

export function observeCell<Name extends string>(
  { names, read, refuted, differing }: Notations<Name>,
  cell: Cell,
): void {
  const values = names.map((name) => read(cell.text, name));
  if (values.every((value) => value === values[0])) return;
  for (const [i, name] of names.entries()) {
    if (values[i] === undefined && !refuted.has(name)) refuted.set(name, cell);
    for (const [j, other] of names.entries())
      if (values[i] !== values[j] && !differing.has(`${name} ${other}`)) differing.set(`${name} ${other}`, cell);
  }
}

/** Returns a mistake if the column is ambiguous, or mixes notations. */
export function chooseNotation<Name extends string>(notations: Notations<Name>): Name | Mistake {
  const { names, read, flag, refuted, differing } = notations;
  const left = names.filter((name) => !refuted.has(name));
  const [chosen] = left;
  if (chosen === undefined) {
    const cells = [...refuted].sort(([, a], [, b]) => a.line - b.line).map(([, cell]) => cell);
    const last = cells.at(-1);
    const earlier = cells.findLast((cell) => cell !== last);
    if (last === undefined || earlier === undefined) throw new Error("assert: no cell refutes all notations");
    const text = `${quoted(last.text)} is written differently from ${quoted(earlier.text)} in line ${earlier.line}`;
    return { ...last, text: `${text}; write the whole column in one way` };
  }
  const [cell] = left.flatMap((other) => differing.get(`${chosen} ${other}`) ?? []);
  if (cell === undefined) return chosen;
  const readings = left.map((name) => `--${flag} ${name} for ${read(cell.text, name)}`);
  // The shortest reading of an amount has no third decimal, which few books allow.
  const lengthOf = (name: Name): number => read(cell.text, name)?.length ?? 0;
  const [proposed] = left.toSorted((a, b) => lengthOf(a) - lengthOf(b));
  return {
    ...cell,
    text: `${quoted(cell.text)} is ambiguous, and no other row decides it; add ${readings.join(", or ")}`,
    proposal: { [flag]: proposed },
  };
}
