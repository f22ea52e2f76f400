/** The command line of scripts/run-tests.ts. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import { shellWord } from "../../config/juno-command.ts";
import { areasTouchedBy, type Selection } from "./selection.ts";
import { areas } from "./tiers.ts";

const areaNames = Object.keys(areas);

export const stressCopies = 16;

export const usage: string = `Usage: ./scripts/test.sh [--searches | --journeys | --gateways | --system [AREA ...] | --changed REV | --speed | FILE ...]
                         [--stress] [--bare] [--other-machine] [--list] [--times]

Without flags: the quick tests, which need only Node.js and npm. With files: only their tests.
npm test takes the same arguments. For ava's own flags, such as --match, run npx ava FILE.

  --searches          the seeded searches: simulations, liars, generated programs
  --journeys          the few tests with real nodes that every change has to pass
  --gateways          only the quick tests that use a gateway; the gate repeats them with --other-machine
  --system            all other tests with real nodes or optional programs
  --system AREA ...   only some areas: ${areaNames.join(", ")}
  --changed REV       the areas that your changes since this git revision touch
  --speed             the bounds on time and memory, one file at a time; they need a quiet machine
  --stress FILE       runs ${stressCopies} copies of the file at once, to find a test that fails by chance
  --bare              hides the optional programs, as on a fresh machine
  --other-machine     imitates a large Mac: darwin, 16 processors, no /proc, and one loopback address
  --list              lists the tests that pass, with their logs, in place of a line of progress
  --times             prints the time that each file took`;

export type RunArguments = {
  readonly selection: Selection;
  /** If there are any, they replace the selection's files. */
  readonly files: readonly string[];
  readonly flags: Readonly<Partial<Record<"stress" | "bare" | "other-machine" | "list" | "times" | "help", boolean>>>;
};

const toggle = { type: "boolean" } as const;
const options = {
  searches: toggle,
  journeys: toggle,
  gateways: toggle,
  system: toggle,
  changed: { type: "string" },
  speed: toggle,
  stress: toggle,
  bare: toggle,
  "other-machine": toggle,
  list: toggle,
  times: toggle,
  help: toggle,
} as const;

/** Throws an error that says which argument is wrong. */
export function parseRunArguments(args: readonly string[]): RunArguments {
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const tiers = (["searches", "journeys", "gateways", "system", "changed", "speed"] as const).filter(
    (name) => name in values,
  );
  if (tiers.length > 1) throw new Error(`--${tiers.join(" and --")} cannot be combined: run one after the other`);
  const [tier = "quick"] = tiers;
  const { files = [], names = [] } = Object.groupBy(positionals, (word) =>
    /[/.*]|^test$/.test(word) ? "files" : "names",
  );
  const unknown = names.find((name) => !areaNames.includes(name));
  if (unknown !== undefined) throw new Error(`${unknown} is neither a test file nor an area`);
  if (names.length > 0 && tier !== "system")
    throw new Error(`Only the system tier has areas: --system ${names.join(" ")}`);
  if (files.length > 0 && (names.length > 0 || tier === "changed"))
    throw new Error("Files cannot be combined with areas or --changed");
  if (values.stress && (files.length !== 1 || !existsSync(files[0] ?? "")))
    throw new Error("--stress needs the path of one test file");
  if (tier === "gateways") return { selection: { tier: "quick", onlyGateways: true }, files, flags: values };
  if (tier === "changed")
    return { selection: { tier: "system", areas: areasTouchedBy(changedSince(values.changed)) }, files, flags: values };
  return { selection: names.length > 0 ? { tier, areas: names } : { tier }, files, flags: values };
}

/** It includes files that are not committed, and both paths of a file that has moved. */
function changedSince(revision = ""): string[] {
  const git = (...args: string[]): string[] =>
    execFileSync("git", args, { encoding: "utf8", stdio: "pipe" }).split("\0");
  return [
    ...git("diff", "-z", "--name-only", "--no-renames", "--end-of-options", revision, "--"),
    ...git("ls-files", "-z", "--others", "--exclude-standard"),
  ];
}

/** The variables that change what tests do. */
const testVariables = ["JUNO_SEED", "JUNO_SEARCH", "JUNO_THREADS_LAYOUT", "JUNO_VECTORS", "TEST_UNBUNDLED"];

/** The command that runs only `files`, under the same conditions as a run with these arguments and this environment. */
export function repeatCommand(
  { selection, flags }: RunArguments,
  env: NodeJS.ProcessEnv,
  files: readonly string[],
): string {
  const variables = testVariables
    .filter((name) => env[name] !== undefined)
    .map((name) => `${name}=${shellWord(env[name] ?? "")}`);
  const conditions = (["stress", "bare", "other-machine"] as const).filter((name) => flags[name]);
  const names = selection.tier === "quick" ? conditions : [selection.tier, ...conditions];
  return [...variables, "./scripts/test.sh", ...names.map((name) => `--${name}`), ...files.map(shellWord)].join(" ");
}
