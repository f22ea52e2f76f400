import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/** Looks only at PATH, so that `./scripts/test.sh --bare` can hide a program. Debian keeps servers in `sbin`, next to `bin`. */
export function findProgram(name: string): string | undefined {
  const folders = (process.env.PATH ?? "").split(delimiter);
  return folders
    .flatMap((folder) => [join(folder, name), join(folder, "../sbin", name)])
    .find((path) => existsSync(path));
}
