/** Finds the files of this installation: a checkout, or the compiled `dist/` of the package. */

import { existsSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { basename, dirname, extname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** The folder that holds `bench/`, `cli/` and `hopper/`. */
export const ownRoot: string = fileURLToPath(new URL("../..", import.meta.url));

const extension = extname(import.meta.filename);

export const isCheckout: boolean = extension === ".ts";

/** The folder that holds `package.json` and `examples/`. */
export const packageRoot: string = isCheckout ? ownRoot : join(ownRoot, "..");

/** The file of a module such as `cli/juno`, here or in another checkout. */
export function moduleFile(name: string, root: string = ownRoot): string {
  return join(root, `${name}${root === ownRoot ? extension : ".ts"}`);
}

/** The `juno` command. */
export function junoEntry(root: string = ownRoot): string {
  return moduleFile("cli/juno", root);
}

/** Whether a package can be imported that a checkout has, but Juno's package does not depend on. */
export function isInstalled(name: string): boolean {
  try {
    return findPackageJSON(name, import.meta.url) !== undefined;
  } catch {
    return false;
  }
}

/** The command that installs packages where the copy of Juno in `root` finds them, when it is typed in `here`. */
export function installCommand(
  names: readonly string[],
  root: string = packageRoot,
  here: string = process.cwd(),
): string {
  const project = basename(dirname(root)) === "node_modules" ? resolve(root, "../..") : resolve(root);
  const command = `npm install ${names.join(" ")}`;
  // Global packages are in PREFIX/lib/node_modules, and find each other there.
  if (basename(project) === "lib" && !existsSync(join(project, "package.json")))
    return `${command} --global --prefix "${dirname(project)}"`;
  return project === here ? command : `${command} --prefix "${project}"`;
}
