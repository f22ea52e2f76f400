/** Converts the files of a stopped gateway for version 0.3. A later start of this version converts them back. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { explain } from "../ledger/sqlite.ts";
import { lockFile } from "../ledger/store/lock.ts";
import type { Checked } from "../wire/types.ts";
import { downgradeKeys, keysFileIn } from "./commands/keys.ts";
import { downgradeResults } from "./replica/results-file.ts";

/** The value is the number of keys that several callers have used. */
export function downgradeGateway(folder: string): Checked<number> {
  if (!existsSync(keysFileIn(folder))) return { ok: false, reason: `${folder} has no files of a gateway` };
  try {
    const lock = lockFile(join(folder, "gateway.lock"));
    if (lock === "held") return { ok: false, reason: `${folder} is in use by a running gateway; stop that one first` };
    try {
      // The keys go last: until then, version 0.3 refuses the folder.
      const results = join(folder, "results.sqlite");
      if (existsSync(results)) downgradeResults(results);
      return { ok: true, value: downgradeKeys(folder) };
    } finally {
      lock.release();
    }
  } catch (error) {
    return { ok: false, reason: explain(error, folder) };
  }
}
