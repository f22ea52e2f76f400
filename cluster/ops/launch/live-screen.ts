/** A terminal with log lines that scroll and a table that stays below them. */
import { stripVTControlCharacters } from "node:util";

/** The part of `process.stdout` that is used here. */
export type Terminal = {
  readonly columns?: number;
  readonly rows?: number;
  readonly write: (text: string) => boolean;
};

export type LiveScreen = {
  /** Adds lines above the table; they appear with the next draw, at most `drawMs` later. */
  readonly log: (text: string) => void;
  /** Replaces the table. Its lines are cut at the screen's edge, except those in `whole`, which people copy. */
  readonly table: (lines: readonly string[], whole?: readonly string[]) => void;
  /** Draws for the last time; the table stays as it is. */
  readonly close: () => void;
};

/** Milliseconds between two draws, so that a burst of log lines is one draw. */
const drawMs = 40;

export function liveScreen(terminal: Terminal): LiveScreen {
  let logs = "";
  let lines: readonly string[] = [];
  let whole: readonly string[] = [];
  let drawn = 0;
  let timer: NodeJS.Timeout | undefined;
  function draw(): void {
    clearTimeout(timer);
    timer = undefined;
    const { columns = 80, rows = 24 } = terminal;
    const shown = linesFor(lines, columns, rows, whole);
    terminal.write(frame(drawn, logs, shown));
    drawn =
      shown.length +
      wrappedRows(
        shown.filter((line) => whole.includes(line.trimEnd())),
        columns,
      );
    logs = "";
  }
  return {
    log: (text) => {
      logs += text;
      timer ??= setTimeout(draw, drawMs);
    },
    table: (next, nextWhole = []) => {
      lines = next;
      whole = nextWhole;
      timer ??= setTimeout(draw, drawMs);
    },
    close: draw,
  };
}

/**
 * The text that replaces a table of `drawn` lines with logs and the next table. To avoid flicker, each line overwrites the old one and
 * is then cleared to its end, and the terminal shows everything at once.
 */
export function frame(drawn: number, logs: string, table: readonly string[]): string {
  const up = drawn === 0 ? "\r" : `\r\u001b[${drawn}A`;
  const clearToEnd = "\u001b[K\n";
  const body = logs.replaceAll("\n", clearToEnd) + table.map((line) => line + clearToEnd).join("");
  return `\u001b[?2026h${up}${body}\u001b[J\u001b[?2026l`;
}

/** The lines that a table may have: the cursor and the newest log line need one each. */
export function tableHeight(rows: number): number {
  return Math.max(1, rows - 2);
}

/** The further rows that these lines take if they are not cut. */
export function wrappedRows(lines: readonly string[], columns: number): number {
  return lines.reduce((sum, line) => sum + Math.floor(line.length / Math.max(columns, 1)), 0);
}

/** Cuts lines so that they do not wrap, and leaves lines out so that the whole table fits on the screen. */
export function linesFor(
  lines: readonly string[],
  columns: number,
  rows: number,
  whole: readonly string[] = [],
): readonly string[] {
  const max = tableHeight(rows);
  const shown =
    lines.length <= max ? lines : [...lines.slice(0, max - 1), `... and ${lines.length - max + 1} more lines`];
  // A line as wide as the terminal would wrap on some.
  return shown.map((line) => (whole.includes(line) ? uncut(line, columns) : cut(line, columns - 1)));
}

/** Terminals differ in whether a line that ends at the edge wraps, and a space settles that. */
function uncut(line: string, columns: number): string {
  return line.length % columns === 0 ? `${line} ` : line;
}

function cut(line: string, columns: number): string {
  const text = stripVTControlCharacters(line);
  return text.length <= columns ? line : text.slice(0, Math.max(0, columns));
}
