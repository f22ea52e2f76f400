/** Decides whether a publication only moves std/deal to another version of std/money. */
import { isStandard } from "./standard-versions.ts";

/** The first version of a path. */
type First = { readonly path: string; readonly hash: string; readonly source: string };

/**
 * Nobody may change std/deal, since disclosures rest on its code. But it can no longer pay once std/money has migrated its table. From rules 5
 * on, the admins may therefore publish the same text again. Its tables have no type of std/money, so the versions need no comparison.
 */
export function rebindsDeal(rules: number, first: First | undefined, source: string): boolean {
  const unpinned = (text: string): string => text.replace(/^use std\/money #"[\da-f]{64}"/m, "use std/money");
  return rules >= 5 && first?.path === "std/deal" && isStandard(first) && unpinned(first.source) === unpinned(source);
}
