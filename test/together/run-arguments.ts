/** The command line of scripts/run-tests.ts. */
import { parseArgs } from "node:util";
import { shellWord } from "../../config/juno-command.ts";
import { engineFolders, type Selection, selectFiles } from "./selection.ts";
import { areas } from "./slow-files.ts";

const areaNames = Object.keys(areas);

export const usage: string = `Usage: ./scripts/test.sh [--engine | --slow [AREA ...] | --tools | --shorter | --repeats] [--part K/N]
                         [--bare] [--other-machine] [--list] [--times] [FILE.test.ts ...]

Without flags: the quick tests, which need only Node.js and npm. With files: only their tests.
npm test takes the same arguments. For ava's own flags, such as --match, run npx ava FILE.

  --engine          only the quick tests of ${engineFolders.join(", ")}
  --slow            the slow tests
  --slow AREA ...   only those of some areas: ${areaNames.join(", ")}
  --tools           only those slow tests that use optional programs, such as Chromium
  --shorter         only those slow tests that take seconds, and need no optional programs
  --repeats         the long forms of slow tests, and tests that repeat others under other conditions
  --part K/N        only the Kth of N parts, such as 2/4
  --bare            hides the optional programs, as on a fresh machine
  --other-machine   imitates 16 processors, no /proc and one loopback address, as on a large Mac
  --list            lists the tests that pass, with their logs, in place of a line of progress
  --times           prints the time that each file took`;

export type RunArguments = {
  readonly selection: Selection;
  /** If there are any, they replace the selection's files. */
  readonly files: readonly string[];
  readonly flags: Readonly<Partial<Record<"bare" | "other-machine" | "list" | "times" | "help", boolean>>>;
};

const toggle = { type: "boolean" } as const;
const options = {
  engine: toggle,
  slow: toggle,
  tools: toggle,
  shorter: toggle,
  repeats: toggle,
  part: { type: "string" },
  bare: toggle,
  "other-machine": toggle,
  list: toggle,
  times: toggle,
  help: toggle,
} as const;

/** Throws an error that says which argument is wrong. */
export function parseRunArguments(args: readonly string[]): RunArguments {
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const tier = (["tools", "shorter", "slow", "engine", "repeats"] as const).find((name) => values[name]) ?? "quick";
  const { files = [], names = [] } = Object.groupBy(positionals, (word) =>
    /[/.*]|^test$/.test(word) ? "files" : "names",
  );
  const unknown = names.find((name) => !areaNames.includes(name));
  if (unknown !== undefined) throw new Error(`${unknown} is neither a test file nor an area`);
  if (names.length > 0 && tier !== "slow") throw new Error(`Only the slow tier has areas: --slow ${names.join(" ")}`);
  if (files.length > 0 && (names.length > 0 || values.part !== undefined))
    throw new Error("Files cannot be combined with areas or --part");
  const selection = {
    tier,
    areas: names.length > 0 ? names : areaNames,
    part: parsePart(values.part ?? "1/1"),
  } as const;
  if (values.part !== undefined && selectFiles(selection).length === 0)
    throw new Error(`--part ${values.part} has no file: use fewer parts`);
  return { selection, files, flags: values };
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
  const conditions = (["bare", "other-machine"] as const).filter((name) => flags[name]);
  const names = selection.tier === "quick" ? conditions : [selection.tier, ...conditions];
  return [...variables, "./scripts/test.sh", ...names.map((name) => `--${name}`), ...files.map(shellWord)].join(" ");
}

function parsePart(text: string): { number: number; count: number } {
  const [number = 0, count = 0] = /^\d+\/\d+$/.test(text) ? text.split("/").map(Number) : [];
  if (number < 1 || number > count) throw new Error(`--part ${text}: expected K/N with K from 1 to N, such as 2/4`);
  return { number, count };
}
