/** The names that members can have. A name is also that of a folder, and is in a successor's genesis. */
import { namePattern, nameRule } from "../settings/setting.ts";

/** Undefined for a name that settings and a genesis accept. */
export function flawOfName(name: string): string | undefined {
  return new RegExp(namePattern).test(name) ? undefined : `the name ${JSON.stringify(name)} must be ${nameRule}`;
}
