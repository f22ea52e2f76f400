import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { entryFiles } from "./test/together/groups.ts";
import { byStart, selectionOfRun } from "./test/together/selection.ts";

const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url));

/** scripts/run-tests.ts sets JUNO_TESTS, after scripts/warm-cache.ts has written the bundles. */
const isCheck = process.env.JUNO_TESTS !== undefined;
const hooks = [
  "test/loading/quick-imports.cjs",
  ...(isCheck ? ["test/loading/use-bundles.cjs"] : []),
  ...(["quick", "searches"].includes(process.env.JUNO_TESTS) ? ["test/loading/no-nodes.cjs"] : []),
  ...(process.env.TEST_OTHER_MACHINE ? ["test/loading/other-machine.cjs"] : []),
];

/** Test files and the processes that they start load faster with these. scripts/warm-cache.ts fills the cache. */
const environmentVariables = {
  JUNO_PORT_COUNTER: join(tmpdir(), `juno-test-ports-${process.getuid?.()}`),
  NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? pathOf("node_modules/.cache/compiled"),
  NODE_OPTIONS: [
    process.env.NODE_OPTIONS ?? "",
    ...hooks.map((hook) => `--require=${JSON.stringify(pathOf(hook))}`),
  ].join(" "),
};

/** A file can start a cluster, with a process for each node. On a large machine, two files for each processor would exhaust its memory. */
const filesAtOnceMax = 32;

export default {
  files: selectionOfRun === undefined ? ["test/**/*.test.ts"] : entryFiles(selectionOfRun),
  require: isCheck ? ["./test/together/before-file.ts"] : [],
  extensions: ["ts"],
  environmentVariables,
  workerThreads: false,
  // Files with clusters wait for about half of their time. Still more files would only keep more idle nodes running.
  concurrency: process.env.JUNO_TESTS === "speed" ? 1 : Math.min(filesAtOnceMax, 2 * availableParallelism()),
  sortTestFiles: byStart,
  timeout: "4m",
};
