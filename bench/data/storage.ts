/** Describes the storage that holds a benchmark's ledgers. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { measureSyncMs } from "../../cluster/node/sync-time.ts";

export type Storage = {
  /** The file system, or its device where `df` names no types. */
  readonly storage: string;
  /** The quickest of some small writes, each with a sync. */
  readonly syncMs: number;
};

export const inMemoryMark = "in memory";

export function readStorage(parent: string): Storage {
  const folder = mkdtempSync(join(parent, "juno-bench-sync-"));
  try {
    const name = dfColumns("-PT", folder)[1] ?? dfColumns("-P", folder)[0] ?? "unknown";
    return {
      storage: /^(tmpfs|ramfs)$/.test(name) ? `${name} (${inMemoryMark})` : name,
      syncMs: Number(measureSyncMs(folder, 0).toPrecision(2)),
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function dfColumns(flags: string, folder: string): string[] {
  const { status, stdout } = spawnSync("df", [flags, folder], { encoding: "utf8" });
  return status === 0 ? (stdout.split("\n")[1]?.match(/\S+/g) ?? []) : [];
}
