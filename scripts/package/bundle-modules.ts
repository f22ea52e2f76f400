/**
 * Joins Juno's modules into a few files, for the package and for the tests. A node would otherwise load up to 1,300 modules, which is
 * most of the time that it takes to start.
 */
import { readdirSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { basename, dirname, extname, join, relative, sep } from "node:path";
import { build, type Metafile, type Plugin } from "esbuild";

/** Modules are named by their paths from `root`, the checkout. */
export type Bundling = {
  readonly root: string;
  readonly outdir: string;
  /** Modules find files and threads through `import.meta`. This gives the file that a bundled module takes for its own. */
  readonly placeOf: (module: string) => string;
  readonly edit: (module: string, source: string) => string;
  /** Packages to bundle in addition to the usual ones. */
  readonly morePackages?: readonly string[];
  /** esbuild's template for the names of shared files. */
  readonly chunkNames?: string;
};

/** Every node loads these. The other packages are rarely loaded, are one file already, or have native code. */
const bundledPackages = /^(@bufbuild\/protobuf|@noble\/|@scure\/|comlink|pino$|piscina|smol-toml)/;

export const withSlashes = (path: string): string => path.replaceAll(sep, "/");

export function filesIn(root: string, folders: readonly string[], name: RegExp): string[] {
  return folders
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((file) => join(folder, file)),
    )
    .map(withSlashes)
    .filter((file) => name.test(file))
    .sort();
}

/** The modules with which the threads of nodes, gateways and clients begin. */
export function threadEntries(root: string): string[] {
  const own = filesIn(root, ["cluster", "gateway"], /-thread\.ts$/);
  return [...own, "pools/verify-worker.ts", "pools/sign-worker.ts", "node_modules/piscina/dist/worker.js"];
}

/** The name of an entry's file in `outdir`. */
export const bundleName = (entry: string): string => `${entry.slice(0, -3).replaceAll("/", "-")}.mjs`;

/** The entries share one copy of each module. A module that is imported on demand is still loaded on demand. */
export async function bundleModules(entries: readonly string[], bundling: Bundling): Promise<Metafile> {
  const { metafile } = await build({
    absWorkingDir: bundling.root,
    entryPoints: entries.map((entry) => ({ in: `./${entry}`, out: basename(bundleName(entry), ".mjs") })),
    outdir: bundling.outdir,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    chunkNames: bundling.chunkNames ?? "[name]-[hash]",
    format: "esm",
    platform: "node",
    target: "node26",
    // Names stay, for stack traces and profiles. Lines are short, since Node prints the line of an uncaught error.
    minifyWhitespace: true,
    lineLimit: 200,
    sourcemap: "linked",
    sourcesContent: false,
    metafile: true,
    // `inPlace` uses this name, since esbuild would take a CommonJS module with `import.meta` for an ES module.
    define: { bundlesFolder: "import.meta.dirname" },
    plugins: [modulesInPlace(bundling), packages(bundling)],
  });
  return metafile;
}

const modulesInPlace = ({ root, outdir, placeOf, edit }: Bundling): Plugin => ({
  name: "modules in their places",
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$|node_modules.(piscina|sodium-native).*\.js$/ }, ({ path }) => {
      const module = withSlashes(relative(root, path));
      const source = edit(module, readFileSync(path, "utf8"));
      const contents = inPlace(source, withSlashes(relative(outdir, placeOf(module))));
      return { loader: extname(path) === ".ts" ? "ts" : "js", contents };
    }),
});

/** A user's bundler may turn the library into CommonJS, where `import.meta` is empty. */
const bundleUrl = 'import.meta.url ?? process.getBuiltinModule("url").pathToFileURL(__filename)';

/** `place` is relative to the bundles, so that an installation can be moved. */
function inPlace(source: string, place: string): string {
  const pathTo = (to: string) => `process.getBuiltinModule("path").join(bundlesFolder, ${JSON.stringify(to)})`;
  return source.replaceAll(/\bimport\.meta\.(url|filename|dirname|main)\b|\b__dirname\b/g, (_, field) => {
    if (field === "url") return `new URL(${JSON.stringify(place)}, ${bundleUrl}).href`;
    if (field === "main") return `(process.argv[1] === ${pathTo(place)})`;
    return pathTo(field === "filename" ? place : dirname(place));
  });
}

const packages = ({ morePackages = [] }: Bundling): Plugin => ({
  name: "packages",
  setup: ({ onLoad, onResolve }) => {
    onResolve({ filter: /^[^./]/ }, ({ path, importer, kind }) => {
      // An ES module has no `require` with which CommonJS packages could load Node's own modules.
      if (isBuiltin(path)) return kind === "require-call" ? { path, namespace: "builtin" } : undefined;
      const isOfPackage = extname(importer) !== ".ts" && !path.startsWith("@napi-rs/");
      return bundledPackages.test(path) || morePackages.includes(path) || isOfPackage
        ? undefined
        : { path, external: true };
    });
    onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
  },
});
