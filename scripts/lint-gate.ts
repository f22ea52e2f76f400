/**
 * Keeps sleeps and clocks out of the gate's tests, and out of the files below test/ that they load. With arguments, it
 * checks only those files and what they load. biome.json cannot do this, since it would have to repeat the tiers.
 */
import { spawnSync } from "node:child_process";
import { withImportedFiles } from "../test/together/imported-files.ts";
import { gateTiers, selectFiles } from "../test/together/selection.ts";

/** No verdict of the gate depends on the clocks of these files. */
const mayUseClocks: readonly string[] = [
  "test/eventually.ts",
  "test/own-clock.ts",
  // It reports the time that each file took.
  "test/together/progress.ts",
  // They delay bytes or give up on a command only if a test asks for that. The load's times only order its history.
  "test/chaos/link-proxy.ts",
  "test/chaos/load.ts",
];

const named = process.argv.slice(2);
const tests = named.length > 0 ? named : gateTiers.flatMap((tier) => selectFiles({ tier }));
const files = withImportedFiles(tests).filter((file) => !mayUseClocks.includes(file));
const args = [
  "lint",
  "--config-path=biome.gate.json",
  "--diagnostic-level=error",
  "--max-diagnostics=none",
  "--reporter=concise",
];
const { status } = spawnSync(process.execPath, ["node_modules/.bin/biome", ...args, ...files], { stdio: "inherit" });
process.exitCode = status ?? 1;
