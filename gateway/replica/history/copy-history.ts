/** Copies all that a gateway knows of the past to the gateway of a recovered cluster. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { syncFile } from "../../../ledger/backup/copy-log.ts";
import { openDatabase } from "../../../ledger/sqlite.ts";
import type { Digest } from "../../../wire/types.ts";
import { booksName, companionsIn, eraFolder, newVolume, resultsName, volumesIn } from "./volume-files.ts";

/** `from` and `to` are data folders, and `cluster` is that of the first. Its gateway may be running. */
export function copyHistory(from: string, to: string, cluster: Digest): void {
  const names = existsSync(join(from, "history")) ? readdirSync(join(from, "history")) : [];
  for (const name of names.filter((one) => /^[\da-f]{16}$/.test(one))) {
    const [folder, target] = [join(from, "history", name), join(to, "history", name)];
    mkdirSync(target, { recursive: true, mode: 0o700 });
    copyFiles(folder, target, ["genesis.json", "changes.json"]);
    for (const volume of volumesIn({ folder })) copyVolume(volume, target);
  }
  if (existsSync(from)) copyVolume(from, eraFolder(to, cluster));
}

function copyVolume(from: string, era: string): void {
  copyFiles(from, newVolume(era), [...companionsIn(from), booksName, resultsName]);
}

function copyFiles(from: string, to: string, names: readonly string[]): void {
  for (const file of names.map((name) => join(from, name)).filter(existsSync)) {
    const target = join(to, basename(file));
    if (file.endsWith(".sqlite")) copyDatabase(file, target);
    else copyFileSync(file, target);
    syncFile(target);
  }
}

function copyDatabase(file: string, target: string): void {
  try {
    using db = openDatabase(file, "read");
    db.prepare("VACUUM INTO ?").run(target);
  } catch {
    // SQLite copies no damaged file, but its sound rows are still of use.
    rmSync(target, { force: true });
    for (const end of ["", "-wal"]) if (existsSync(file + end)) copyFileSync(file + end, target + end);
  }
}
