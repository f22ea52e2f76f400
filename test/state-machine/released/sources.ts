/** Standard modules of earlier releases, which stored ledgers have. */
import { readFileSync } from "node:fs";

export type Released = "account-of-0.3" | "books-of-0.4" | "escrow-of-0.2" | "note-of-0.3";

export function released(name: Released): string {
  return readFileSync(new URL(`${name}.hop.txt`, import.meta.url), "utf8");
}
