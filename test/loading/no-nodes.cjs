/** Loaded into each process and thread of the quick tests and the searches (ava.config.js), which start no node. */
require("node:module").registerHooks?.({
  resolve: (specifier, context, next) => {
    if (specifier.endsWith("/actor-thread.ts"))
      throw new Error("A test that starts a node is a system test: add its file to an area in test/together/tiers.ts");
    return next(specifier, context);
  },
});
