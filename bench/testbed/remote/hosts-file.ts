/** Reads the file of `--hosts` (docs/benchmarking.md). */
import { dirname, resolve } from "node:path";
import { z } from "zod";
import { Stop } from "../../../cli/stop.ts";
import { unreadable } from "../../../config/files/because.ts";
import { readTextFile } from "../../../config/files/text-file.ts";
import { expandHome } from "../../../config/settings/home-path.ts";
import { parseToml } from "../../../config/settings/read-settings.ts";

export type HostEntry = {
  /** As for the command `ssh`. */
  readonly ssh: string;
  /** The program Node.js there. */
  readonly nodejs: string;
  /** Gets a temporary folder; empty for the system's place. */
  readonly folder: string;
};

export type HostsFile = {
  readonly sshConfig?: string | undefined;
  readonly basePort?: number | undefined;
  readonly node: readonly (HostEntry & { readonly address: string })[];
  readonly generator: readonly HostEntry[];
};

const entry = {
  ssh: z.string().regex(/^\w[\w.@:/[\]-]*$/, "must be a host as ssh takes it, such as user@name"),
  nodejs: z.string().default("node"),
  folder: z.string().default(""),
};

const schema = z.strictObject({
  sshConfig: z.string().optional(),
  basePort: z.int().min(1).optional(),
  node: z
    .array(
      z.strictObject({ ...entry, address: z.string("must be the address at which the other hosts reach this node") }),
      "list each node under [[node]]",
    )
    .min(1),
  generator: z.array(z.strictObject(entry), "list at least one load generator under [[generator]]").min(1),
});

/** Throws with a line for each mistake. */
export function readHostsFile(file: string): HostsFile {
  const table = parseToml({ file, text: textOf(file) });
  if (!table.ok) throw new Stop(table.reason);
  const { data, error } = schema.safeParse(table.value);
  if (error === undefined)
    return { ...data, sshConfig: data.sshConfig && resolve(dirname(file), expandHome(data.sshConfig)) };
  const placeOf = (path: readonly PropertyKey[]): string =>
    path.map((part) => (typeof part === "number" ? `number ${part + 1}: ` : `${String(part)}: `)).join("");
  throw new Stop(error.issues.map(({ path, message }) => `${file}: ${placeOf(path)}${message}`).join("\n"));
}

function textOf(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new Stop(unreadable(error, file, "correct --hosts"));
  }
}
