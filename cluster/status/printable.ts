import { stripVTControlCharacters } from "node:util";

/** Names and hashes come from another process, and must not control the terminal. */
export function printable(text: string): string {
  return stripVTControlCharacters(text).replace(/\p{Cc}/gu, "");
}
