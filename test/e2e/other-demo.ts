/** Loaded into a node by `importing`: its demo contract has one more line, so it computes another state than its peers. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const read = fs.readFileSync;

function readOtherDemo(...args: Parameters<typeof read>): ReturnType<typeof read> {
  return String(args[0]).endsWith("/hopper/demo/juno.hop") ? `${read(...args)}\n` : read(...args);
}

Object.assign(fs, { readFileSync: readOtherDemo });
syncBuiltinESMExports();
