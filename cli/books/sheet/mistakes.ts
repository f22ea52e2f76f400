/** The mistakes in a file, each with its place and its remedy. */
import { visible } from "../../print-data.ts";
import type { FileOptions } from "./options.ts";

export type Mistake = {
  /** Counts from 1, as in an editor. */
  readonly line: number;
  readonly column?: Column | undefined;
  readonly text: string;
  /** Set if the file only lacks flags: one of the answers that `text` offers. */
  readonly proposal?: FileOptions | undefined;
  /** Set if nothing but the file's balances can show the direction: the answer that turns every row round. */
  readonly opposite?: FileOptions | undefined;
};

/** `position` counts from 0. */
export type Column = { readonly position: number; readonly title: string };

export type Mistakes = { readonly first: Mistake[]; count: number };

/** After this mistake, the rest of the file cannot be read. */
export class Unreadable extends Error {
  readonly mistake: Mistake;

  constructor(mistake: Mistake) {
    super(mistake.text);
    this.mistake = mistake;
  }
}

const shownMax = 20;

/** Keeps those of the earliest lines. */
export function addMistake(mistakes: Mistakes, mistake: Mistake): void {
  const { first } = mistakes;
  mistakes.count++;
  first.splice(first.findLastIndex(({ line }) => line <= mistake.line) + 1, 0, mistake);
  first.length = Math.min(first.length, shownMax);
}

export function showMistake(file: string, { line, column, text }: Mistake): string {
  const across = column === undefined ? "" : `, column ${column.position + 1} (${shortened(column.title)})`;
  return visible(`${file}, line ${line}${across}: ${text}`);
}

export function showMistakes(file: string, { first, count }: Mistakes): string {
  const lines = first.map((mistake) => showMistake(file, mistake));
  const more = count > first.length ? `; these are the first ${first.length}` : "";
  return `${lines.join("\n")}\nNothing was sent: the file has ${count === 1 ? "1 mistake" : `${count} mistakes`}${more}.`;
}

export function quoted(cell: string): string {
  return `"${shortened(cell)}"`;
}

function shortened(text: string): string {
  return text.length > 60 ? `${text.slice(0, 60).toWellFormed()}…` : text;
}
