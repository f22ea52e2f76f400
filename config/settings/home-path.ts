/** Replaces `~` at the beginning of a path: a shell does so in `--dir ~/x`, but not in `--dir=~/x` or in a file. */
import { homedir } from "node:os";
import { join } from "node:path";

export function expandHome(path: string): string {
  return path === "~" || path.startsWith("~/") ? join(homedir(), path.slice(1)) : path;
}
