/** ava loads this before each test file. */
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { recordFailures } from "./failed-files.ts";
import { enterFile } from "./progress.ts";

enterFile(relative(".", fileURLToPath(test.meta.file)));
recordFailures();
process.once("exit", () => enterFile(""));
