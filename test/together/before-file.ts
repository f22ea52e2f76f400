/** ava loads this before each test file. */
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { enterFile } from "./progress.ts";

enterFile(relative(".", fileURLToPath(test.meta.file)));
process.once("exit", () => enterFile(""));
