/** Keeps the lines typed at a prompt in a file that only its owner may read. */
import { readFileSync, writeFileSync } from "node:fs";
import { inheritOwner } from "../../ledger/inherit-owner.ts";

export const historyLinesMax = 1000;

/** Newest line first, as readline expects; empty if the file cannot be read. */
export function readHistory(file: string): string[] {
  try {
    return readFileSync(file, "utf8")
      .split("\n")
      .filter((line) => line !== "")
      .slice(-historyLinesMax)
      .reverse();
  } catch {
    return [];
  }
}

/** Expects the newest line first. Returns false if the file cannot be written, which is not a reason to stop. */
export function writeHistory(file: string, lines: readonly string[]): boolean {
  try {
    writeFileSync(file, [...lines].slice(0, historyLinesMax).reverse().join("\n").concat("\n"), { mode: 0o600 });
    inheritOwner(file);
    return true;
  } catch {
    return false;
  }
}
