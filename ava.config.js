import { availableParallelism } from "node:os";

/** `npm run check:quick`: without clusters, long searches, and other versions of Node. */
const quick = [
  "test/{actors,consensus,hopper,ledger,pages,pools,sdk,state-machine,transport,wire}/**/*.test.ts",
  "!test/hopper/run/flags.test.ts",
  "!test/hopper/soundness/**",
  "!test/ledger/faults/**",
  "!test/state-machine/total/**",
];

export default {
  files: process.env.JUNO_TESTS === "quick" ? quick : ["test/**/*.test.ts"],
  extensions: ["ts"],
  workerThreads: false,
  // Some files mostly wait for processes: one more than there are processors keeps these busy.
  concurrency: availableParallelism() + 1,
  timeout: "4m",
};
