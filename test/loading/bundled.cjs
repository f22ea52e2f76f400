/** The modules with which processes and threads begin, and where bundle.ts writes each of them. */
const { basename, join } = require("node:path");

const root = join(__dirname, "../..");
const folder = join(root, "node_modules/.cache/bundled");
const entries = [
  "cli/juno.ts",
  "cluster/threads/actor-thread.ts",
  "cluster/threads/archive-thread.ts",
  "cluster/threads/clients-thread.ts",
  "cluster/threads/hasher-thread.ts",
  "cluster/threads/history-thread.ts",
  "cluster/threads/reader-thread.ts",
  "cluster/threads/signed-thread.ts",
  "gateway/deals/deals-thread.ts",
  "gateway/replica/checker-thread.ts",
  "gateway/replica/replica-thread.ts",
  "pools/verify-worker.ts",
  "node_modules/piscina/dist/worker.js",
];

exports.folder = folder;
exports.bundles = entries.map((entry) => ({
  entry: join(root, entry),
  file: join(folder, `${basename(entry).slice(0, -3)}.mjs`),
}));
