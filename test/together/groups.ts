/**
 * Which test files share a process in the quick tier. For most of them, loading Juno and compiling its hot code takes longer than their
 * tests. `npx ava FILE` runs any of them alone.
 */

import { globSync, readFileSync } from "node:fs";
import { matchesGlob } from "node:path";
import { slowFiles } from "./slow-files.ts";

const root = new URL("../..", import.meta.url);

/** Folders whose tests run the same code. Each group has a file of its name next to this one. */
const groups = {
  simulator: "test/{actors,consensus,liars,model,sim}/**",
  language: "test/hopper/**",
  programs: "test/{bench,cli,cluster,gateway,sdk}/**",
  ledger: "test/{ledger,pages,pools,state-machine,wire}/**",
} as const;

export type Group = keyof typeof groups;

/** Hooks would apply to all files of a group. The others start processes, change their own, or measure its time or memory. */
const needsOwnProcess =
  /test\.(serial\.)?(before|after)|child_process|cluster-processes|new Worker|registerHooks|load-mutant|setFlagsFromString|processor-time|[cC]puUsage|memoryUsage|queryObjects|process\.env\.\w+ =|chdir/;

export const engineFolders: readonly string[] = ["consensus", "actors", "client", "pools", "wire", "transport"];

/** "engine" is the part of the quick tier in `engineFolders`. "tools" is the part of the slow tier that uses optional programs. */
export function filesOfTier(tier: string): string[] {
  const matching = (patterns: readonly string[]) =>
    globSync(
      patterns.map((pattern) => `test/${pattern}.test.ts`),
      { cwd: root },
    ).sort();
  const { long, withTools, inBoth } = slowFiles;
  if (tier === "tools") return matching(withTools);
  if (tier === "slow") return matching([...long, ...withTools, ...inBoth]);
  const slow = new Set(matching([...long, ...withTools]));
  const patterns = tier === "engine" ? engineFolders.map((folder) => `${folder}/**/*`) : ["**/*"];
  return matching(patterns).filter((file) => !slow.has(file));
}

function groupOf(file: string): string | undefined {
  const [group] = Object.entries(groups).find(([, glob]) => matchesGlob(file, glob)) ?? [];
  return group === undefined || needsOwnProcess.test(readFileSync(new URL(file, root), "utf8")) ? undefined : group;
}

export function filesOf(group: Group, tier: string): string[] {
  return filesOfTier(tier).filter((file) => groupOf(file) === group);
}

/** The files that ava starts a process for. With "files", the command line chooses among all. */
export function entryFiles(tier: string): string[] {
  if (tier === "files") return ["test/**/*.test.ts"];
  if (tier !== "quick" && tier !== "engine") return filesOfTier(tier);
  const entryOf = (file: string, group = groupOf(file)) => (group === undefined ? file : `test/together/${group}.ts`);
  return [...new Set(filesOfTier(tier).map((file) => entryOf(file)))];
}
