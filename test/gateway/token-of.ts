/** The token that Juno gives to a gateway on systems where it cannot see its callers' users. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Of the gateway of the cluster in `dir`. Undefined if it has none. */
export function tokenOf(dir: string): string | undefined {
  const file = join(dir, "gateway/token");
  return existsSync(file) ? readFileSync(file, "utf8").trim() : undefined;
}

/** The same as headers of a request. */
export function headersOf(dir: string): Record<string, string> {
  const token = tokenOf(dir);
  return token === undefined ? {} : { Authorization: `Bearer ${token}` };
}
