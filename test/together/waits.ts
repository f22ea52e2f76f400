/** What each test file is waiting for. `eventually` writes it next to the journal, and the watchdog quotes it. */
import { randomUUID } from "node:crypto";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { currentFile, journal } from "./progress.ts";

/** A wait has ended if its last line has no `what`. */
type Line = { readonly id: string; readonly file: string; readonly what?: string | undefined };

export type Wait = { readonly goesOn: (what: string) => void; readonly ends: () => void };

const listNextTo = (path: string): string => `${path}.waits`;

/** No watchdog reads the waits of `npx ava` or of a script, so those are printed once they have lasted a minute. */
const printAtCount = 60;

export function recordWait(): Wait {
  const id = randomUUID();
  const file = currentFile();
  let count = 0;
  let written: string | undefined;
  const write = (what: string | undefined): void => {
    if (journal === undefined || what === written) return;
    written = what;
    appendFileSync(listNextTo(journal), `${JSON.stringify({ id, file, what } satisfies Line)}\n`);
  };
  return {
    goesOn: (what) => {
      write(what);
      if (journal === undefined && ++count === printAtCount) console.error(`Still waiting for ${what}`);
    },
    ends: () => write(undefined),
  };
}

/** The waits of `file` that have not ended. */
export function openWaits(path: string, file: string): string[] {
  const text = existsSync(listNextTo(path)) ? readFileSync(listNextTo(path), "utf8") : "";
  const lines = text
    .split("\n")
    .slice(0, -1)
    .map((line): Line => JSON.parse(line));
  const latest = new Map(lines.filter((line) => line.file === file).map(({ id, what }) => [id, what]));
  return [...new Set(latest.values())].filter((what) => what !== undefined);
}
