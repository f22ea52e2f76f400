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

/** A stranger's text must not add lines, or control the terminal. */
export function visible(line: string): string {
  return line.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (letter) => `\\u{${letter.codePointAt(0)?.toString(16)}}`);
}
