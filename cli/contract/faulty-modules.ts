/** Says why a verb does not use a standard module with a known fault, and how the admins replace it. */
import { commandLine } from "../../config/juno-command.ts";
import { newestRules } from "../../hopper/ir/rules.ts";

function raiseRulesLine(): string {
  return commandLine("rules", String(newestRules));
}

export function replaceModuleLine(path: string): string {
  return commandLine("contract", "publish", path, "--keys", "ADMIN_KEYS", "--until", "INDEX", "--out", "FILE");
}

/** `rules` are the cluster's, if the replacement depends on them. */
export function faultyText(path: string, rules: number = newestRules): string {
  const first = rules < newestRules ? `${raiseRulesLine()}, and then ` : "";
  return `the cluster's ${path} has a known fault (docs/hopper/rules.md). The admins replace it: ${first}${replaceModuleLine(path)}`;
}

/** For a cluster whose rules accept only an earlier version of this standard module. */
export function olderRulesText(path: string, rules: number): string {
  return `rules ${rules} do not know today's ${path}, and its earlier versions have known faults. An admin runs: ${raiseRulesLine()}`;
}
