/**
 * Which test files share a process in `npm run check`. For most of them, loading Juno and compiling its hot code takes longer than their
 * tests. `npx ava FILE` runs any of them alone.
 */
import { globSync, readFileSync } from "node:fs";
import { matchesGlob } from "node:path";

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

/** `npm run check:quick`: without clusters, and without files whose searches or hostile sizes take over five seconds. */
const quick = "test/{actors,consensus,hopper,ledger,pages,pools,sdk,state-machine,transport,wire}/**";
const notQuick = [
  "test/actors/message-costs.test.ts",
  "test/hopper/check/{conservation,forgery,speed}.test.ts",
  "test/hopper/{docs/pages,finance/state,finance/open-items,tools/verbs}.test.ts",
  "test/hopper/run/{cbor-vectors,costs,flags,generated-*,hazards,hostile,laws,quorum,rows,scans,straight}.test.ts",
  "test/hopper/soundness/**",
  "test/hopper/std/{deletion,payments,records}.test.ts",
  "test/hopper/values/{bounds,changed,random,singletons}.test.ts",
  "test/ledger/{backup,files,prune}.test.ts",
  "test/ledger/faults/**",
  "test/pools/{simd,verifier,wasm-build}.test.ts",
  "test/state-machine/{consortium,demo/ledger-laws,large-state,upgrades}.test.ts",
  "test/state-machine/total/**",
  "test/wire/{limits,tampering}.test.ts",
];

function chosenFiles(): string[] {
  const all = globSync("test/**/*.test.ts", { cwd: root }).sort();
  if (process.env.JUNO_TESTS !== "quick") return all;
  return all.filter((file) => matchesGlob(file, quick) && !notQuick.some((glob) => matchesGlob(file, glob)));
}

function groupOf(file: string): string | undefined {
  const [group] = Object.entries(groups).find(([, glob]) => matchesGlob(file, glob)) ?? [];
  return group === undefined || needsOwnProcess.test(readFileSync(new URL(file, root), "utf8")) ? undefined : group;
}

export function filesOf(group: Group): string[] {
  return chosenFiles().filter((file) => groupOf(file) === group);
}

/** The files that ava starts a process for. */
export function entryFiles(): string[] {
  const entryOf = (file: string, group = groupOf(file)) => (group === undefined ? file : `test/together/${group}.ts`);
  return [...new Set(chosenFiles().map((file) => entryOf(file)))];
}
