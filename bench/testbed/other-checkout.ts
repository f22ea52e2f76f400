/** Checks the checkout that a benchmark compares with, and prepares the files of its nodes. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "smol-toml";
import { Stop } from "../../cli/stop.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { nodeKeys } from "../../config/settings/node-keys.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { junoEntry, moduleFile } from "../data/installation.ts";
import type { Revision } from "../data/setup.ts";
import type { SweepFlags } from "../load/load-flags.ts";
import { tunedSections } from "./node-settings.ts";
import { revisionOf } from "./revision-of.ts";

/** The first versions that run today's workloads, and that let nodes share a process. */
const oldestVersions = { "--against": "0.7", "--processes": "0.9" };

export function sharedNote({ otherClient }: Pick<SweepFlags, "otherClient">): string {
  const client = otherClient ? "encoding of calls" : "client";
  return `both sides share this checkout's ${client}, the workload's modules and Node.js, so a change in those does not show.`;
}

/** For a run from the installed package. */
export const packageNote =
  "this side is the bundled package, and the other runs its sources, which can differ in speed and memory.";

function requireCheckout(checkout: string): void {
  const lacks = ["client/client.ts", "hopper/std/coin.hop"].find((path) => !existsSync(join(checkout, path)));
  if (lacks !== undefined)
    throw new Stop(
      `${checkout} is not a checkout of Juno to compare with: it has no ${lacks}. Make one with git worktree add --detach FOLDER COMMIT`,
    );
  if (!existsSync(join(checkout, "node_modules")))
    throw new Stop(`${checkout} has no packages: run npm ci there first`);
}

/** Undefined without `--against`. Throws unless that checkout can run the nodes of this sweep. */
export function otherRevisionOf({
  against,
  processes,
}: Pick<SweepFlags, "against" | "processes">): Revision | undefined {
  if (against === undefined) return undefined;
  const checkout = resolve(against);
  requireCheckout(checkout);
  // Unlike --version, a verb's help loads the packages.
  const { status, stderr } = spawnSync(process.execPath, [junoEntry(checkout), "start", "--help"], {
    encoding: "utf8",
  });
  if (status !== 0) {
    const reason = /^\w*Error\b.*/m.exec(stderr)?.[0] ?? stderr.trim().split("\n")[0];
    throw new Stop(`juno does not start in ${checkout} (${reason}). If packages are missing, run npm ci there`);
  }
  requireVersion(checkout, processes === undefined ? "--against" : "--processes");
  return revisionOf(checkout);
}

function requireVersion(checkout: string, flag: keyof typeof oldestVersions): void {
  const version = String(JSON.parse(readFileSync(join(checkout, "package.json"), "utf8")).version);
  if (version.localeCompare(oldestVersions[flag], "en", { numeric: true }) < 0)
    throw new Stop(`${checkout} has version ${version}, but ${flag} needs ${oldestVersions[flag]} or newer`);
}

/** The newest rules that both this program and the other checkout know. */
export async function rulesKnownTo(checkout: string): Promise<number> {
  const other = await import(pathToFileURL(moduleFile("hopper/ir/rules", checkout)).href);
  return Math.min(newestRules, Number(other.newestRules));
}

/** The nodes' files spell out this checkout's defaults. Those would hide a changed default, and an older version refuses new keys. */
export function removeDefaults({ nodes }: Pick<ClusterLayout, "nodes">): void {
  for (const { config: file } of nodes) {
    const config = parse(readFileSync(file, "utf8"));
    for (const section of tunedSections) {
      const table = Object(config[section]);
      // A run has one engine, which its setup records.
      for (const [key, { fallback }] of Object.entries(nodeKeys[section].settings))
        if (key !== "engine" && isDeepStrictEqual(table[key], fallback)) delete table[key];
    }
    writeFileSync(file, stringify(config));
  }
}
