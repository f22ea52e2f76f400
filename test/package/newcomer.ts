import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { mostlyIdle } from "../e2e/cluster-processes.ts";
import { dismiss } from "../pages/reader.ts";
import type { Reader } from "./follow-page.ts";
import type { InstalledPackage } from "./installed-package.ts";

/** As NODE_OPTIONS, it makes a reader's machine a Mac. */
export const asOnMac: string = `--require=${JSON.stringify(join(import.meta.dirname, "../loading/other-machine.cjs"))}`;

/** The environment of a user of the package. It lacks the tests' ways to load code faster. */
export function packageEnv(home: string): NodeJS.ProcessEnv {
  const { PATH, PACKAGE_NODE_BIN, TMPDIR, TEST_OWNER, JUNO_PORT_COUNTER, TEST_OTHER_MACHINE } = process.env;
  // With this folder, the package runs on another version of Node than the test.
  const path = [PACKAGE_NODE_BIN, PATH].filter(Boolean).join(":");
  const machine = TEST_OTHER_MACHINE ? { NODE_OPTIONS: asOnMac } : {};
  return { ...mostlyIdle, ...machine, PATH: path, HOME: home, TMPDIR, TEST_OWNER, JUNO_PORT_COUNTER };
}

/** A reader in an empty folder with the package, who changes commands as Getting started says. Their cluster ends with the test. */
export function newcomer(t: ExecutionContext, { folder, own }: InstalledPackage, name: string): Reader {
  const empty = join(folder, name);
  mkdirSync(empty);
  symlinkSync(join(folder, "node_modules"), join(empty, "node_modules"));
  const env = packageEnv(folder);
  const adapt = (command: string) =>
    command
      .replace("./scripts/juno.sh", "npx juno")
      .replace("npx node", "node")
      .replace("npx esbuild", `"${join(import.meta.dirname, "../../node_modules/.bin/esbuild")}"`)
      .replace(" examples/", " node_modules/juno-bft/examples/")
      .replace(/juno (up|recover)(?!.*--base-port)/, "$& --base-port 0")
      .replace("npx juno", `node "${join(own, "dist/cli/juno.js")}"`)
      .replace("localhost:10300", () => {
        if (env.GATEWAY === undefined) throw new Error(`call untilGateway before: ${command}`);
        return env.GATEWAY;
      });
  const person: Reader = { folder: empty, env, running: [], adapt };
  t.teardown(() => dismiss({ ...person, root: empty }));
  return person;
}
