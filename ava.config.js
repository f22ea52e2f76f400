import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { entryFiles } from "./test/together/groups.ts";

/** These take a minute or more. They start first, so that no processor is idle at the end. */
const longest = /\/together\/|\/(mutants|package|bench-verbs|flags|walk|log-alone)\.test\.ts$/;

const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url));

/** Test files and the processes that they start load faster with these. scripts/warm-cache.ts fills the cache. */
const environmentVariables = {
  NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? pathOf("node_modules/.cache/compiled"),
  NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} --require=${JSON.stringify(pathOf("test/quick-imports.cjs"))}`,
};

export default {
  // `npm run check` and `check:quick` set JUNO_TESTS.
  files: process.env.JUNO_TESTS === undefined ? ["test/**/*.test.ts"] : entryFiles(),
  extensions: ["ts"],
  environmentVariables,
  workerThreads: false,
  // Some files mostly wait for processes: one more than there are processors keeps these busy.
  concurrency: availableParallelism() + 1,
  sortTestFiles: (a, b) => Number(longest.test(b)) - Number(longest.test(a)) || a.localeCompare(b),
  timeout: "4m",
};
