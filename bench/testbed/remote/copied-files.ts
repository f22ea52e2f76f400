/** Lists the files that hosts get: this installation of Juno, a workload, and parts of a cluster. */
import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { isCheckout, packageRoot } from "../../data/installation.ts";

/** `to` is relative to the host's temporary folder. */
export type Copy = { readonly from: string; readonly to: string };

/** A checkout's other folders may hold the user's clusters, with their keys. */
const codeFolders =
  "actors bench cli client cluster config consensus deals gateway hopper ledger pools sdk state-machine transport wire";
const notRun = /^(node_modules|tests?|results|\..*|.*\.(md|map|bare|d\.[cm]?ts))$/;

/** Where the copy has `bench/` and `cli/`. */
export const copiedRoot: string = isCheckout ? "." : "dist";

/** Everything below a folder, but for files and folders whose names match `skipped`. */
export function copiesOf(from: string, to: string, skipped?: RegExp): Copy[] {
  return readdirSync(from, { withFileTypes: true }).flatMap((entry) => {
    const copy = { from: join(from, entry.name), to: join(to, entry.name) };
    if (skipped?.test(entry.name)) return [];
    return entry.isDirectory() ? copiesOf(copy.from, copy.to, skipped) : entry.isFile() ? [copy] : [];
  });
}

/** Juno and the packages that it depends on, with native code for `platform` only, such as `linux-x64`. */
export function installationCopies(platform: string): Copy[] {
  const packages = new Map([[".", packageRoot]]);
  // The loop also visits the packages that it adds.
  for (const [to, from] of packages) {
    const manifest = join(from, "package.json");
    for (const name of Object.keys(JSON.parse(readFileSync(manifest, "utf8")).dependencies ?? {})) {
      const parent = createRequire(manifest)
        .resolve.paths(`${name}/`)
        ?.find((folder) => existsSync(join(folder, name)));
      if (parent === undefined) throw new Error(`the package ${name} is missing; run npm install`);
      const [found, top] = [realpathSync(join(parent, name)), join("node_modules", name)];
      packages.set((packages.get(top) ?? found) === found ? top : join(to, top), found);
    }
  }
  packages.delete(".");
  return [
    { from: join(packageRoot, "package.json"), to: "package.json" },
    ...(isCheckout ? codeFolders.split(" ") : [copiedRoot]).flatMap((name) =>
      copiesOf(join(packageRoot, name), name, notRun),
    ),
    ...[...packages].flatMap(([to, from]) => copiesOf(from, to, notRun)),
  ].filter(({ to }) => !to.includes("/prebuilds/") || to.includes(`/prebuilds/${platform}`));
}
