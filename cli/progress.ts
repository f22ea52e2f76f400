/** A progress bar of one line, for people at a terminal; elsewhere it is silent, or prints a line now and then. */
import { styleText } from "node:util";

/** `process.stderr`, or a stream like it. */
export type ProgressStream = NodeJS.WritableStream & { readonly isTTY?: boolean; readonly columns?: number };

export type Progress = {
  /** Tells how many of `total` are done; draws at most ten times a second. `text` replaces the numbers after the bar. */
  update(done: number, total: number, text?: string): void;
  /** Writes a line of text above the bar. */
  say(line: string): void;
  /** Clears the bar, if it is on the screen; a later `update` draws it again. */
  finish(): void;
};

const drawMs = 100;
const barColumns = 24;
const clearLine = "\r\u001b[K";

/** `unit` is the plural of the counted things. Without a terminal, a line is printed every `lineMs`; by default never. */
export function createProgress(
  stream: ProgressStream,
  unit: string,
  lineMs: number = Number.POSITIVE_INFINITY,
): Progress {
  if (stream.isTTY !== true) return progressInLines(stream, unit, lineMs);
  const startedAt = performance.now();
  let drawnAt = Number.NEGATIVE_INFINITY;
  /** Whether the bar is on the screen: only then may its line be cleared. */
  let stands = false;
  const clear = (): void => {
    if (stands) stream.write(clearLine);
    stands = false;
  };
  return {
    update(done, total, instead) {
      const now = performance.now();
      if (now - drawnAt < drawMs) return;
      drawnAt = now;
      const text = progressLine(done, total, unit, (now - startedAt) / 1000, instead).slice(
        0,
        Math.max(0, (stream.columns || 80) - 1),
      );
      clear();
      stands = true;
      stream.write(styleText("cyan", text, { stream }));
    },
    say(line) {
      clear();
      stream.write(`${line}\n`);
      drawnAt = Number.NEGATIVE_INFINITY;
    },
    finish: clear,
  };
}

function progressInLines(stream: ProgressStream, unit: string, lineMs: number): Progress {
  const say = (line: string): void => void stream.write(`${line}\n`);
  const startedAt = performance.now();
  let printedAt = startedAt;
  const update = (done: number, total: number, instead?: string): void => {
    const now = performance.now();
    if (now - printedAt < lineMs) return;
    printedAt = now;
    say(progressLine(done, total, unit, (now - startedAt) / 1000, instead));
  };
  return { update, say, finish: () => undefined };
}

/** `[######..................]  25%  250 of 1000 entries, 3100/s`. */
export function progressLine(done: number, total: number, unit: string, seconds: number, instead?: string): string {
  const part = total > 0 ? Math.min(1, done / total) : 1;
  const filled = Math.floor(part * barColumns);
  const rate = seconds > 0 ? Math.round(done / seconds) : 0;
  const percent = `${Math.floor(part * 100)}%`.padStart(4);
  const text = instead ?? `${done} of ${total} ${unit}${rate > 0 ? `, ${rate}/s` : ""}`;
  return `[${"#".repeat(filled)}${".".repeat(barColumns - filled)}] ${percent}  ${text}`;
}
