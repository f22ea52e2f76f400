/** The modules with which processes and threads begin, and where bundle.ts writes each with all that it imports. */
const { basename, join } = require("node:path");

const root = join(__dirname, "../..");
const entries = [
  "cli/juno.ts",
  "cluster/threads/actor-thread.ts",
  "cluster/threads/reader-thread.ts",
  "cluster/threads/signed-thread.ts",
  "gateway/replica/replica-thread.ts",
  "pools/verify-worker.ts",
];

exports.bundles = entries.map((entry) => ({
  entry: join(root, entry),
  bundle: join(root, "node_modules/.cache/bundled", `${basename(entry, ".ts")}.mjs`),
}));
