/** Runs first in each of the package's own processes and threads, as dist/bundles/prelude.mjs. */

/**
 * The cache holds code that will run, so it is inside the installation, and only its owner writes it. Node's default folder is shared with
 * other users. Node prefers NODE_COMPILE_CACHE, and runs without a cache if it cannot write one.
 */
function enableCache(): void {
  const root = process.getBuiltinModule("path").join(import.meta.dirname, "../..");
  if (process.getBuiltinModule("fs").statSync(root).uid !== (process.geteuid?.() ?? 0)) return;
  process.getBuiltinModule("module").enableCompileCache(`${root}/node_modules/.cache/compiled`);
}

const bundles = new URL(".", import.meta.url).href;
const maps = new Map<string, import("node:module").SourceMap>();

/** Translates a position in a bundle, and leaves any other as it is. */
function inSource(position: string, url: string, line: string, column: string): string {
  if (!url.startsWith(bundles)) return position;
  try {
    const { SourceMap } = process.getBuiltinModule("module");
    const { readFileSync } = process.getBuiltinModule("fs");
    const map = maps.get(url) ?? new SourceMap(JSON.parse(readFileSync(new URL(`${url}.map`), "utf8")));
    maps.set(url, map);
    const origin = map.findOrigin(Number(line), Number(column));
    return "fileName" in origin ? `${new URL(origin.fileName, url)}:${origin.lineNumber}` : position;
  } catch {
    // The error that is being reported matters more than a missing map.
    return position;
  }
}

/** Reads a map only when a stack trace needs it. Node's own support would read all of them at each start of a thread. */
function nameSourceLines(): void {
  const format = Error.prepareStackTrace;
  Error.prepareStackTrace = (error, frames): unknown => {
    const stack: unknown = format(error, frames);
    return typeof stack === "string" ? stack.replaceAll(/(?<= \(?)(file:\S+\.mjs):(\d+):(\d+)/g, inSource) : stack;
  };
}

// An old Node.js must get as far as the message that names the version that Juno needs.
if (Number.parseInt(process.versions.node, 10) >= 26) {
  enableCache();
  nameSourceLines();
}
