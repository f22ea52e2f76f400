/**
 * Loaded into each process and thread in `npm test` (ava.config.js): Juno's processes and threads start from the files of bundle.ts.
 * A module that changes Juno's source while it loads sets TEST_UNBUNDLED.
 */
const { registerHooks, setSourceMapsSupport } = require("node:module");
const { pathToFileURL } = require("node:url");
const bundles = require("../../node_modules/.cache/bundled/bundles.json");

// Piscina names its threads' modules by their paths.
const urls = new Map(
  bundles.flatMap(({ entry, url }) => [entry, pathToFileURL(entry).href].map((name) => [name, url])),
);

// Some tests run older versions of Node, which have no hooks.
registerHooks?.({
  resolve: (specifier, context, next) => {
    const url = process.env.TEST_UNBUNDLED === undefined ? urls.get(specifier) : undefined;
    if (url === undefined) return next(specifier, context);
    setSourceMapsSupport(true, { nodeModules: true });
    return { url, format: "module", shortCircuit: true };
  },
});
