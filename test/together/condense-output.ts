/** Shortens ava's output: it leaves out the tests that pass, with their logs, and counts them in a line of progress. */
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { stripVTControlCharacters } from "node:util";

/** ava's symbols, and those that it uses on a terminal without Unicode. */
const passLine = /^ {2}[✔√] /;
const failLine = /^ {2}[✘×] /;
const logLine = /^ {4}[ℹi ] /;
/** After this rule, ava explains the failures, whose texts may look like any other line. */
const endLine = "  ─";

/** Resolves with the number of passed tests when `output` has ended. */
export async function condenseOutput(
  output: Readable,
  print: (line: string) => void,
  progressMs: number,
): Promise<number> {
  const startedAt = performance.now();
  let passed = 0;
  let failed = 0;
  let isInPassedTest = false;
  let isOver = false;
  using _progress = setInterval(() => {
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    print(`  After ${seconds} s: ${passed.toLocaleString("en")} passed, ${failed} failed so far`);
  }, progressMs);
  for await (const line of createInterface({ input: output })) {
    const text = stripVTControlCharacters(line);
    isOver ||= text === endLine;
    const isPass = !isOver && passLine.test(text);
    if (isPass) passed++;
    if (!isOver && failLine.test(text)) failed++;
    isInPassedTest = isPass || (isInPassedTest && (text.trim() === "" || logLine.test(text)));
    if (!isInPassedTest) print(line);
  }
  return passed;
}
