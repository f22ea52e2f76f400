import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";

/** `npm run check:quick`: without clusters, and without files whose searches or hostile sizes take over five seconds. */
const quick = [
  "test/{actors,consensus,hopper,ledger,pages,pools,sdk,state-machine,transport,wire}/**/*.test.ts",
  "!test/actors/message-costs.test.ts",
  "!test/hopper/check/{conservation,forgery,speed}.test.ts",
  "!test/hopper/{docs/pages,finance/state,tools/verbs}.test.ts",
  "!test/hopper/run/{cbor-vectors,costs,flags,generated-*,hazards,hostile,laws,quorum,rows,straight}.test.ts",
  "!test/hopper/soundness/**",
  "!test/hopper/std/{deletion,payments,records}.test.ts",
  "!test/hopper/values/{bounds,changed,random,singletons}.test.ts",
  "!test/ledger/{backup,files,prune}.test.ts",
  "!test/ledger/faults/**",
  "!test/pools/{simd,verifier,wasm-build}.test.ts",
  "!test/state-machine/{consortium,demo/ledger-laws,large-state,upgrades}.test.ts",
  "!test/state-machine/total/**",
  "!test/wire/{limits,tampering}.test.ts",
];

/** These take a minute or more. They start first, so that no processor is idle at the end. */
const longest = /\/(mutants|package|bench-verbs|liars|flags|schedules|walk|log-alone)\.test\.ts$/;

const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url));

/** Test files and the processes that they start load faster with these. scripts/warm-cache.ts fills the cache. */
const environmentVariables = {
  NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? pathOf("node_modules/.cache/compiled"),
  NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} --require=${JSON.stringify(pathOf("test/quick-imports.cjs"))}`,
};

export default {
  files: process.env.JUNO_TESTS === "quick" ? quick : ["test/**/*.test.ts"],
  extensions: ["ts"],
  environmentVariables,
  workerThreads: false,
  // Some files mostly wait for processes: one more than there are processors keeps these busy.
  concurrency: availableParallelism() + 1,
  sortTestFiles: (a, b) => Number(longest.test(b)) - Number(longest.test(a)) || a.localeCompare(b),
  timeout: "4m",
};
