/** Formats data for stdout, in the form that `--output` asks for. */

export const outputForms = ["table", "json", "ndjson"] as const;
export type OutputForm = (typeof outputForms)[number];

/** `json` is one array, `ndjson` one object on each line, and `table` the text from `asText`. Every text ends with a line end. */
export function renderItems<Item>(
  form: OutputForm,
  items: readonly Item[],
  asText: (items: readonly Item[]) => string,
): string {
  switch (form) {
    case "table":
      return items.length === 0 ? "" : `${asText(items)}\n`;
    case "json":
      return `${JSON.stringify(items, undefined, 2)}\n`;
    case "ndjson":
      return items.map((item) => `${JSON.stringify(item)}\n`).join("");
  }
}

/** Controls, marks of format, fillers, and the blank of Braille. Some of them count as letters or symbols. */
const unseen = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\u2800]/gu;

/** A stranger's text must not add lines, control the terminal, or pass for another text. */
export function visible(line: string): string {
  return line.replaceAll(unseen, (letter) => `\\u{${letter.codePointAt(0)?.toString(16)}}`);
}

/** The same for a text whose lines and tabs stay. */
export function visibleLines(text: string): string {
  return text.replaceAll("\r\n", "\n").replaceAll(/[^\n\t]+/g, visible);
}

/** The same for a line with values in Hopper's notation, with the escapes that nodes use. */
export function visibleNotation(text: string): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return text.replaceAll(unseen, (letter) => letter.split("").map(escaped).join(""));
}

/** Writes a listing piece by piece. CSV has users' texts unchanged, so on a terminal their control codes are escaped. */
export async function printPieces(
  stdout: NodeJS.WriteStream,
  output: OutputForm | "csv",
  pieces: Iterable<string>,
): Promise<void> {
  for (const text of pieces) {
    stdout.write(output === "csv" && stdout.isTTY ? visibleLines(text) : text);
    // `once` of node:events would listen for errors too, and juno.ts would then leave a closed pipe to this function.
    if (stdout.writableNeedDrain) await new Promise((resolve) => stdout.once("drain", resolve));
  }
}
