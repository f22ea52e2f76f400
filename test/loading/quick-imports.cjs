/**
 * Loaded into each process and thread of the tests (ava.config.js). Resolves relative imports of TypeScript files without Node's search
 * for a package.json and for symbolic links, which takes a third of the time that loading Juno takes.
 */

/** Programs in other folders may import through symbolic links. */
const root = new URL("../..", require("node:url").pathToFileURL(__filename)).href;

// Some tests run older versions of Node, which have no hooks.
require("node:module").registerHooks?.({
  resolve: (specifier, context, next) =>
    specifier.startsWith(".") && specifier.endsWith(".ts") && context.parentURL?.startsWith(root)
      ? { url: new URL(specifier, context.parentURL).href, format: "module-typescript", shortCircuit: true }
      : next(specifier, context),
});
