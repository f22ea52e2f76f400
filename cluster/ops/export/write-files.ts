/** Writes exported files into a folder. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { because } from "../../../config/files/because.ts";
import type { Checked } from "../../../wire/types.ts";

export type ExportedFile = {
  readonly name: string;
  readonly text: string;
  /** Only its owner may read the file. */
  readonly isSecret?: true;
};

/** Grafana's dashboard and Prometheus' alerts, which are the same for every cluster. */
const ops = fileURLToPath(new URL("../dashboards", import.meta.url));

/** Replaces files of an earlier export; returns the paths of all files. `withOps` adds the dashboard and the alerts. */
export function writeFiles(
  folder: string,
  files: readonly ExportedFile[],
  { withOps }: { readonly withOps: boolean },
): Checked<readonly string[]> {
  const written: string[] = [];
  let path = folder;
  try {
    mkdirSync(folder, { recursive: true });
    for (const { name, text, isSecret } of files) {
      path = join(folder, name);
      // A file that exists would keep its rights.
      rmSync(path, { force: true });
      writeFileSync(path, text, { flag: "wx", mode: isSecret ? 0o600 : 0o644 });
      written.push(path);
    }
    for (const name of withOps ? readdirSync(ops) : []) {
      path = join(folder, name);
      writeFileSync(path, readFileSync(join(ops, name)));
      written.push(path);
    }
    return { ok: true, value: written };
  } catch (error) {
    return { ok: false, reason: `${because(error, path)}; choose another --out` };
  }
}
