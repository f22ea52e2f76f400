/** Which test files a run has, and in which order they start. */
import { globSync } from "node:fs";
import { sourceOf, withImportedFiles } from "./imported-files.ts";
import { areas, defaultArea, journeys, searches, speed } from "./tiers.ts";

export const gateTiers = ["quick", "searches", "journeys"] as const;

/** The usage in run-arguments.ts describes each of these. */
export type Tier = (typeof gateTiers)[number] | "system" | "speed";

export type Selection = {
  readonly tier: Tier;
  /** Only the files of these areas of the system tier. */
  readonly areas?: readonly string[];
  /** Only the files that use a gateway. */
  readonly onlyGateways?: true;
};

/** Set by scripts/run-tests.ts, unless its command line names the files. */
export const selectionOfRun: Selection | undefined = process.env.TEST_SELECTION
  ? JSON.parse(process.env.TEST_SELECTION)
  : undefined;

/** These take longest. They start first, so that no processor is idle at the end. */
const longest =
  /\/together\/|\/(history|liars|mutants|package|bench-(all|faults|ssh|verbs)|flags|mishaps|console|gaps|old-answers|old-copies-mixed|watched-links|benchmarking|going-back|mixed-cluster|under-load|wrong-checkpoints)\.test\.ts$/;

export function byStart(a: string, b: string): number {
  return Number(longest.test(b)) - Number(longest.test(a)) || a.localeCompare(b, "en");
}

export function matching(patterns: readonly string[]): string[] {
  const cwd = new URL("../..", import.meta.url);
  return globSync(
    patterns.map((pattern) => `test/${pattern}.test.ts`),
    { cwd },
  );
}

/** The usual ways to start nodes. If a quick test or a search finds another, loading/no-nodes.cjs stops it. */
const nodeStart =
  /^import \{[^}]*\b(makeCluster|clusterOf|startNode)\b[^}]*\} from "[^"]*\/(cluster-processes|start-node|index)\.ts"/m;

/** The ways to run a gateway or to decide on its token without a node. */
const gatewayUse = /^import (?!type )[^;]*\/(start-gateway|offline-gateway|up-gateway|gateway-token|own-user)\.ts"/m;

function loadsSource(file: string, pattern: RegExp): boolean {
  return withImportedFiles([file]).some((loaded) => pattern.test(sourceOf(loaded)));
}

type Place = { readonly tier: Tier; readonly area?: string };

let places: Map<string, Place> | undefined;

/** Each test file with its place. The first list that names a file decides. */
function placesByFile(): Map<string, Place> {
  if (places !== undefined) return places;
  const lists: [readonly string[], Place][] = [
    [[...searches.alone, ...searches.together], { tier: "searches" }],
    [journeys, { tier: "journeys" }],
    [speed, { tier: "speed" }],
    ...Object.entries(areas).map(([area, { files }]): [readonly string[], Place] => [files, { tier: "system", area }]),
  ];
  places = new Map();
  for (const [patterns, place] of lists) for (const file of matching(patterns)) places.getOrInsert(file, place);
  for (const file of matching(["**/*"]))
    places.getOrInsertComputed(file, () =>
      loadsSource(file, nodeStart) ? { tier: "system", area: defaultArea } : { tier: "quick" },
    );
  return places;
}

export function selectFiles({ tier, areas: names, onlyGateways }: Selection): string[] {
  return [...placesByFile()]
    .filter(([, place]) => place.tier === tier && (names === undefined || names.includes(place.area ?? "")))
    .map(([file]) => file)
    .filter((file) => !onlyGateways || loadsSource(file, gatewayUse))
    .sort(byStart);
}

/** The areas that name one of these paths, or whose tests load one. */
export function areasTouchedBy(changed: readonly string[]): string[] {
  return Object.entries(areas)
    .filter(([name, { after }]) => {
      const paths = [...after, ...withImportedFiles(selectFiles({ tier: "system", areas: [name] }))];
      return changed.some((file) => paths.some((path) => file === path || file.startsWith(`${path}/`)));
    })
    .map(([name]) => name);
}
