/** Blocks of a Markdown page that are generated from run files, between comments that name the run file and the block. */

/** Writes the blocks of a run file, by their names. */
export type BlockWriter = (run: string, block: string) => string;

const start = /^<!-- figures: (\S+) (.+) -->$/;
const end = "<!-- end of figures -->";

/** Returns the page with each block written again; throws if a block has no end, or an unknown name. */
export function fillBlocks(page: string, write: BlockWriter): string {
  const filled: string[] = [];
  let open: string | undefined;
  for (const line of page.split("\n")) {
    if (open !== undefined) {
      if (start.test(line)) throw new RangeError(`${open} has no end: ${end}`);
      if (line !== end) continue;
      open = undefined;
    }
    filled.push(line);
    const [, run, block] = start.exec(line) ?? [];
    if (run === undefined || block === undefined) continue;
    filled.push("", write(run, block), "");
    open = line;
  }
  if (open !== undefined) throw new RangeError(`${open} has no end: ${end}`);
  return filled.join("\n");
}

/** A table; the first line is its head. */
export function markdownTable([head = [], ...lines]: readonly (readonly string[])[]): string {
  const row = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [row(head), `|${"---|".repeat(head.length)}`, ...lines.map(row)].join("\n");
}
