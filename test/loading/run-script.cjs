/** Runs a script of bundle.ts from its compiled code. */
const { existsSync, readFileSync } = require("node:fs");
const { Script } = require("node:vm");
const { isMainThread } = require("node:worker_threads");
const { codeFileOf, serverFlags } = require("./bundled.cjs");

if (isMainThread && ["start", "gateway"].includes(process.argv[2])) {
  require("node:v8").setFlagsFromString(serverFlags);
  // For the threads of this process.
  process.env.TEST_SERVER_FLAGS = "1";
}

module.exports = (filename, ...parameters) => {
  const codeFile = codeFileOf(filename, process.env.TEST_SERVER_FLAGS !== undefined);
  // Bundles with broken rules have none.
  const cachedData = existsSync(codeFile) ? readFileSync(codeFile) : undefined;
  new Script(readFileSync(filename, "latin1"), { filename, cachedData }).runInThisContext()(...parameters);
};
