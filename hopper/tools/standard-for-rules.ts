/** Rules 3 accept the standard modules of version 0.3 from any client, and no later ones. Only std/account has changed since. */
import { pathOf } from "./load-modules.ts";

const addedToAccount = /^ {4}-- Fillers, joiners.*? {4}-- Those that all versions refuse\.\r?\n/ms;

/** The source of a standard module for a cluster under these rules. */
export function standardForRules(source: string, rules: number): string {
  return rules === 3 && pathOf(source) === "std/account" ? source.replace(addedToAccount, "") : source;
}
