/** Loaded into a node by `--import`: its demo contract has one more line, so it computes another state than its peers. */
import { registerHooks } from "node:module";

process.env.TEST_UNBUNDLED = "1";
registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context);
    if (!url.endsWith("/node-state-machine.ts")) return loaded;
    return { ...loaded, source: String(loaded.source).replace("demo: demoSource", 'demo: demoSource + "\\n"') };
  },
});
