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
  /** Replaces the table. */
  readonly table: (lines: readonly string[]) => void;
  /** Draws for the last time; the table stays as it is. */
  readonly close: () => void;
};

/** Milliseconds between two draws, so that a burst of log lines is one draw. */
const drawMs = 40;

export function liveScreen(terminal: Terminal): LiveScreen {
  let logs = "";
  let lines: readonly string[] = [];
  let drawn = 0;
  let timer: NodeJS.Timeout | undefined;
  function draw(): void {
    clearTimeout(timer);
    timer = undefined;
    const shown = linesFor(lines, terminal.columns ?? 80, terminal.rows ?? 24);
    terminal.write(frame(drawn, logs, shown));
    drawn = shown.length;
    logs = "";
  }
  return {
    log: (text) => {
      logs += text;
      timer ??= setTimeout(draw, drawMs);
    },
    table: (next) => {
      lines = next;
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

/** Cuts lines so that they do not wrap, and leaves lines out so that the whole table fits on the screen. */
export function linesFor(lines: readonly string[], columns: number, rows: number): readonly string[] {
  const max = tableHeight(rows);
  const shown =
    lines.length <= max ? lines : [...lines.slice(0, max - 1), `... and ${lines.length - max + 1} more lines`];
  // A line as wide as the terminal would wrap on some.
  return shown.map((line) => cut(line, columns - 1));
}

function cut(line: string, columns: number): string {
  const text = stripVTControlCharacters(line);
  return text.length <= columns ? line : text.slice(0, Math.max(0, columns));
}
