import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { convertRunFile } from "../../bench/data/convert-run-file.ts";
import type { RunFile } from "../../bench/data/run-file.ts";

/** A real run of a part of `bench all` that is not published. */
export function savedRun(name: string): RunFile {
  const packed = readFileSync(join(import.meta.dirname, "runs", `${name}.json.gz`));
  return convertRunFile(JSON.parse(gunzipSync(packed).toString()));
}
