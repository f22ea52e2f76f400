/**
 * Which test files share a process. For most of them, loading Juno and compiling its hot code takes longer than their
 * tests. `npx ava FILE` runs any of them alone.
 */

import { matchesGlob } from "node:path";
import { sourceOf } from "./imported-files.ts";
import { matching, type Selection, selectFiles } from "./selection.ts";
import { searches } from "./tiers.ts";

/** Folders whose tests run the same code. Each group has a file of its name next to this one. */
const groups = {
  simulator: "test/{actors,consensus,liars,model,sim}/**",
  language: "test/hopper/**",
  programs: "test/{bench,cli,cluster,gateway,sdk}/**",
  ledger: "test/{ledger,pages,pools,state-machine,wire}/**",
} as const;

export type Group = keyof typeof groups;

/** Hooks would apply to all files of a group. The others start processes, change their own, or count its objects. */
const needsOwnProcess =
  /test\.(serial\.)?(before|after)|child_process|cluster-processes|new Worker|registerHooks|load-mutant|setFlagsFromString|queryObjects|process\.env\.\w+ =|chdir/;

/** The selected files that share a process, each with its group. */
function groupsByFile(selection: Selection): Map<string, string> {
  const together = new Set(selection.tier === "quick" ? selectFiles(selection) : matching(searches.together));
  const byFile = new Map<string, string>();
  for (const file of selectFiles(selection).filter((file) => together.has(file))) {
    const [group] = Object.entries(groups).find(([, glob]) => matchesGlob(file, glob)) ?? [];
    if (group !== undefined && !needsOwnProcess.test(sourceOf(file))) byFile.set(file, group);
  }
  return byFile;
}

export function filesOf(group: Group, selection: Selection): string[] {
  return [...groupsByFile(selection)].filter(([, name]) => name === group).map(([file]) => file);
}

/** The files that ava starts a process for. */
export function entryFiles(selection: Selection): string[] {
  const byFile = groupsByFile(selection);
  const entries = selectFiles(selection).map((file) =>
    byFile.has(file) ? `test/together/${byFile.get(file)}.ts` : file,
  );
  return [...new Set(entries)];
}
