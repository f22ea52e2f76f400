/** Changes checkpoints as a faulty disk or a dishonest operator would. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { headBytes } from "../../ledger/snapshots/checkpoint-file.ts";
import { sha256 } from "../../pools/sha256.ts";

/** Flips a bit in four bytes, and computes the file's checksum again if it is `forged`. */
export function edited(checkpoint: Uint8Array, at: number, how: "damaged" | "forged"): Uint8Array {
  const bytes = Uint8Array.from(checkpoint, (byte, place) => (place >= at && place < at + 4 ? byte ^ 1 : byte));
  if (how === "forged") bytes.set(sha256(bytes.subarray(headBytes)), 4);
  return bytes;
}

/** Edits the end of the state. The file's other names keep their content. */
export function editCheckpoint(file: string, how: "damaged" | "forged"): void {
  const bytes = readFileSync(file);
  rmSync(file);
  writeFileSync(file, edited(bytes, bytes.length - 4, how));
}
