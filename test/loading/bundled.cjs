/** The modules with which processes and threads begin, and where bundle.ts writes each with all that it imports. */
const { basename, join } = require("node:path");

const root = join(__dirname, "../..");
const folder = join(root, "node_modules/.cache/bundled");
const entries = [
  "cli/juno.ts",
  "cluster/threads/actor-thread.ts",
  "cluster/threads/archive-thread.ts",
  "cluster/threads/clients-thread.ts",
  "cluster/threads/reader-thread.ts",
  "cluster/threads/signed-thread.ts",
  "gateway/deals/deals-thread.ts",
  "gateway/replica/checker-thread.ts",
  "gateway/replica/replica-thread.ts",
  "pools/verify-worker.ts",
  "node_modules/piscina/dist/worker.js",
];

exports.folder = folder;
exports.bundles = entries.map((entry) => {
  const name = basename(entry).slice(0, -3);
  return { entry: join(root, entry), script: join(folder, `${name}.js`), starter: join(folder, `${name}.cjs`) };
});

/** Nodes and gateways of tests live for seconds: too short for most optimized code and collections of garbage to pay off. */
exports.serverFlags = [
  "--invocation-count-for-maglev=4000",
  "--invocation-count-for-turbofan=50000",
  "--initial-old-space-size=40",
  "--single-threaded-gc",
  "--no-memory-reducer",
].join(" ");

/** V8 accepts compiled code only under the flags that it was made with. */
exports.codeFileOf = (script, hasServerFlags) => `${script}.${hasServerFlags ? "server" : "plain"}.code`;
