/** Joins the modules of each entry into one file. A node loads up to 1,300 modules, which takes longer than most tests use it. */
import { readFile } from "node:fs/promises";
import { isBuiltin } from "node:module";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { bundles } from "./bundled.cjs";

/** Other packages look for their own files, or are rarely loaded. */
const bundledPackages = /^(@bufbuild\/protobuf|@noble\/|@stricli\/|comlink|smol-toml|zod)/;

const asInTheCheckout: Plugin = {
  name: "as in the checkout",
  setup: ({ onLoad, onResolve }) => {
    // Files and threads are found from each module's own place.
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const meta = { url: pathToFileURL(path).href, filename: path, dirname: dirname(path) };
      const source = await readFile(path, "utf8");
      return { loader: "ts", contents: source.replaceAll("import.meta.", `(${JSON.stringify(meta)}).`) };
    });
    // A bundle's imports load at once; `require` loads when the importing module runs.
    onResolve({ filter: /^[^./]/ }, ({ path, kind, importer }) => {
      if (kind !== "import-statement") return kind === "entry-point" ? undefined : { path, external: true };
      const isBundled = !isBuiltin(path) && (bundledPackages.test(path) || !importer.endsWith(".ts"));
      return isBundled ? undefined : { path, namespace: "required" };
    });
    onLoad({ filter: /./, namespace: "required" }, ({ path }) => ({
      contents: `module.exports = require("${path}");`,
    }));
  },
};

export async function writeBundles(): Promise<void> {
  const banner = { js: 'const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);' };
  await Promise.all(
    bundles.map(({ entry, bundle: outfile }) =>
      build({
        entryPoints: [entry],
        outfile,
        bundle: true,
        format: "esm",
        platform: "node",
        banner,
        plugins: [asInTheCheckout],
      }),
    ),
  );
}
