/** Which test files a run has, and in which order they start. */
import { globSync } from "node:fs";
import { areas, inBoth, repeats, withLongForm, withTools } from "./slow-files.ts";

/** The usage in run-arguments.ts describes each of these. */
export type Tier = "quick" | "engine" | "slow" | "tools" | "shorter" | "repeats";

export type Selection = {
  readonly tier: Tier;
  /** Only the files of these areas of the slow tier. */
  readonly areas?: readonly string[];
  /** Only every `count`th file, from the `number`th on. */
  readonly part?: { readonly number: number; readonly count: number };
};

/** Set by scripts/run-tests.ts, unless its command line names the files. */
export const selectionOfRun: Selection | undefined = process.env.TEST_SELECTION
  ? JSON.parse(process.env.TEST_SELECTION)
  : undefined;

export const engineFolders: readonly string[] = ["consensus", "actors", "client", "pools", "wire", "transport"];

/** These take longest. They start first, so that no processor is idle at the end. */
const longest =
  /\/together\/|\/(history|kill-cycles|liars|mutants|package|bench-(all|faults|ssh|verbs)|flags|mishaps|console|gaps|old-answers|old-copies-mixed|watched-links|benchmarking|going-back|mixed-cluster|under-load|wrong-checkpoints)\.test\.ts$/;

export function byStart(a: string, b: string): number {
  // Parts may run on machines with different locales.
  return Number(longest.test(b)) - Number(longest.test(a)) || a.localeCompare(b, "en");
}

export function matching(patterns: readonly string[]): string[] {
  const cwd = new URL("../..", import.meta.url);
  return globSync(
    patterns.map((pattern) => `test/${pattern}.test.ts`),
    { cwd },
  );
}

/** The slow tier's files, each with its area. */
function areasByFile(): Map<string, string> {
  const byFile = new Map<string, string>();
  for (const [name, { alone, together }] of Object.entries(areas))
    for (const file of matching([...alone, ...together])) if (!byFile.has(file)) byFile.set(file, name);
  for (const file of matching(repeats)) byFile.delete(file);
  return byFile;
}

function filesOfTier({ tier, areas: names = Object.keys(areas) }: Selection): string[] {
  if (tier === "tools") return matching(withTools);
  if (tier === "shorter") return matching(Object.values(areas).flatMap((area) => area.together));
  if (tier === "repeats") return matching([...repeats, ...withLongForm]);
  const slow = areasByFile();
  if (tier === "slow") return [...slow].filter(([, area]) => names.includes(area)).map(([file]) => file);
  const elsewhere = new Set([...slow.keys(), ...matching(repeats)]);
  for (const file of matching(inBoth)) elsewhere.delete(file);
  const patterns = tier === "engine" ? engineFolders.map((folder) => `${folder}/**/*`) : ["**/*"];
  return matching(patterns).filter((file) => !elsewhere.has(file));
}

export function selectFiles(selection: Selection): string[] {
  const { number, count } = selection.part ?? { number: 1, count: 1 };
  return filesOfTier(selection)
    .sort(byStart)
    .filter((_, i) => i % count === number - 1);
}
