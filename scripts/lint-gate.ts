/**
 * Keeps sleeps and clocks out of the gate's tests, and out of the files below test/ that they load. With arguments, it
 * checks only those files and what they load. biome.json cannot do this, since it would have to repeat the tiers.
 */
import { spawnSync } from "node:child_process";
import { withImportedFiles } from "../test/together/imported-files.ts";
import { selectFiles } from "../test/together/selection.ts";

/** No verdict depends on the clocks of these files. */
const mayUseClocks: readonly string[] = ["test/eventually.ts", "test/together/progress.ts"];

const named = process.argv.slice(2);
const tests = named.length > 0 ? named : selectFiles({ tier: "quick" });
const files = withImportedFiles(tests).filter((file) => !mayUseClocks.includes(file));
const args = ["lint", "--config-path=biome.gate.json", "--max-diagnostics=none", "--reporter=concise"];
const { status } = spawnSync(process.execPath, ["node_modules/.bin/biome", ...args, ...files], { stdio: "inherit" });
process.exitCode = status ?? 1;
