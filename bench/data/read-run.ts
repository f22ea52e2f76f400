/** Reads and checks a saved run file of any version. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { matchesSchema } from "../../config/settings/matches-schema.ts";
import type { Checked } from "../../wire/types.ts";
import { convertRunFile, type SavedRun } from "./convert-run-file.ts";
import type { RunFile } from "./run-file.ts";

const schema = {
  type: "object",
  properties: {
    format: { const: 1 },
    benchmark: { type: "string" },
    setup: { type: "object" },
    settings: { type: "object" },
    errors: { type: "array" },
    samples: { type: "array" },
    summary: {
      type: "array",
      items: {
        type: "object",
        properties: {
          series: { type: "string" },
          metric: { type: "string" },
          unit: { type: "string" },
          median: { type: "number" },
          min: { type: "number" },
          max: { type: "number" },
        },
        required: ["series", "metric", "unit", "median", "min", "max", "runs"],
      },
    },
  },
  required: ["format", "benchmark", "setup", "settings", "summary", "errors", "samples"],
} as const;

/** Reads a run file, or the one in a benchmark's folder. */
export function readRun(path: string): Checked<RunFile> {
  try {
    const [file, ...more] = runFilesAt(path);
    if (file === undefined || more.length > 0)
      return { ok: false, reason: `${path}: has no run file or several; name one .json file` };
    const document: unknown = JSON.parse(readFileSync(file, "utf8"));
    if (!matchesSchema(schema, document)) return { ok: false, reason: `${file}: not a run file of juno bench` };
    // The schema checks all that the comparison reads.
    return { ok: true, value: convertRunFile(document as unknown as SavedRun) };
  } catch (error) {
    return { ok: false, reason: `${path}: ${error instanceof Error ? error.message : String(error)}` };
  }
}

/** Those in a folder, or else the path itself. */
export function runFilesAt(path: string): string[] {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .filter((name) => /(?<!\.vl)\.json$/.test(name))
    .map((name) => join(path, name));
}
