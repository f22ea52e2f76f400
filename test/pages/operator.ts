/** Follows the pages of docs/operating, whose commands run on several machines and are partly in the text. */
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { readStatus } from "../../cluster/status/read-status.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { blocksOf, follow, type Reader, stopAll } from "../package/follow-page.ts";
import type { CheckoutReader } from "./reader.ts";

const needsOutsideService = /^\$ (ssh|scp|docker|kubectl) /;

export function pathOf(page: string): string {
  return join(import.meta.dirname, "../../docs/operating", page);
}

/** Runs the commands under a heading, calls `after` after each of them, and returns its results. */
export async function followSection<T>(
  t: ExecutionContext,
  reader: Reader,
  [page, heading]: readonly [string, string],
  after?: (step: string) => T | Promise<T>,
): Promise<(T | undefined)[]> {
  const blocks = blocksOf(pathOf(page), "console", heading);
  const results = [];
  for (const step of blocks.join("").split(/^(?=\$ )/m)) {
    if (!needsOutsideService.test(step)) await follow(t, reader, [step]);
    results.push(await after?.(step));
  }
  return results;
}

/** The first command in the page's sentences and tables that begins like this. */
export function inText(page: string, start: string): string {
  const text = readFileSync(pathOf(page), "utf8").replaceAll(/^```.*?^```/gms, "");
  const commands = [...text.matchAll(/`([^`]+)`/g)].map(([, code = ""]) => code);
  return commands.find((code) => code.startsWith(start)) ?? assert.fail(`${page} has no command ${start}`);
}

/** The same reader in a new folder, which has copies of these files of `juno-data`. */
export function otherMachine(reader: CheckoutReader, ...files: readonly string[]): CheckoutReader {
  const other = { ...reader, folder: mkdtempSync(join(reader.root, "m")) };
  for (const file of files) bring(reader, other, `juno-data/${file}`);
  return other;
}

export function bring(from: Reader, to: Reader, file: string, target: string = file): void {
  cpSync(join(from.folder, file), join(to.folder, target), { recursive: true });
}

export function read({ folder }: Reader, file: string): string {
  return readFileSync(join(folder, file), "utf8");
}

export function edit(reader: Reader, file: string, old: string | RegExp, text: string): void {
  writeFileSync(join(reader.folder, file), read(reader, file).replace(old, text));
}

/** Looks at a command's effect without the cost of a process. Returns all output, whatever the exit code is. */
export async function ask({ folder }: Reader, ...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await runJunoHere([...args, "--dir", join(folder, "juno-data")]);
  return stdout + stderr;
}

export async function namesOf(reader: Reader, role: string): Promise<string> {
  const listed = await ask(reader, "member", "list", "-o", "json");
  const members: { role: string; name: string }[] = listed.startsWith("[") ? JSON.parse(listed) : assert.fail(listed);
  return members
    .flatMap((one) => (one.role === role ? one.name : []))
    .sort()
    .join(" ");
}

/** Starts a node or the gateway, and returns a function that stops it. */
export async function start(t: ExecutionContext, reader: Reader, name: string): Promise<() => Promise<unknown>> {
  await follow(t, reader, [`$ juno ${name === "gateway" ? name : "start"} --config juno-data/${name}/config.toml &`]);
  const running = reader.running.slice(-1);
  return () => stopAll({ ...reader, running });
}

export async function untilVoting({ folder }: Reader, ...names: readonly string[]): Promise<void> {
  for (const name of names) {
    const votes = async () => {
      const status = await readStatus(join(folder, "juno-data", name, "data"), 2_000, "brief");
      return (status.ok && status.value.membership === "validator" && status.value.leader !== null) || undefined;
    };
    await eventually(`${name} to vote`, votes);
  }
}
