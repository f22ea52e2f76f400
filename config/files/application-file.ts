/**
 * Reads and loads an application's module. Only a flag or a setting names such a file. A genesis has just its hash, so opening a
 * stranger's ledger runs no code.
 */
import { isUtf8 } from "node:buffer";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { sha256 } from "../../pools/sha256.ts";
import { type CreateApplication, startApplication } from "../../state-machine/application.ts";
import { type Checked, type Genesis, sameBytes } from "../../wire/types.ts";
import { unreadable } from "./because.ts";

export type ApplicationFile = { readonly path: string; readonly bytes: Uint8Array; readonly hash: Uint8Array };
export type LoadedApplication = ApplicationFile & { readonly create: CreateApplication };

/** The name of a cluster's copy, next to its genesis. */
export const applicationName = "application.mjs";

/** The modules that this thread has loaded, by the hash under which a genesis names them. */
const loaded = new Map<string, CreateApplication>();

/** Part of each URL, so that every load is a fresh copy of the module. */
let loads = 0;

/** The setting of a node or gateway whose folder is next to the cluster's copy. */
export function applicationSetting({ application }: { readonly application?: unknown }): { application?: string } {
  return application === undefined ? {} : { application: `../${applicationName}` };
}

/** Throws if the folder has a different file of that name, which may be the user's only copy. */
export function copyApplication({ bytes }: ApplicationFile, dir: string): void {
  const copy = join(dir, applicationName);
  if (!existsSync(copy)) writeFileSync(copy, bytes, { flag: "wx" });
  else if (!sameBytes(readFileSync(copy), bytes)) throw new Error(`${copy}: is another module, and must be moved away`);
}

/** Reads the file that `setting` names, without running it. Refuses any file but the one that the cluster is bound to. */
export function readBoundApplication(
  { application: hash }: Genesis,
  path: string | undefined,
  setting: string,
): Checked<ApplicationFile | undefined> {
  if (hash === undefined)
    return path === undefined
      ? { ok: true, value: undefined }
      : refuse(`${setting}: this cluster runs contracts, not an application; leave this out`);
  const wanted = `this cluster runs the application with SHA-256 ${bytesToHex(hash)}`;
  if (path === undefined) return refuse(`${setting}: is missing; ${wanted}, so name that file`);
  const file = readApplication(path);
  if (!file.ok) return refuse(`${setting}: ${file.reason}`);
  if (sameBytes(file.value.hash, hash)) return file;
  return refuse(
    `${setting}: ${wanted}, but ${path} has ${bytesToHex(file.value.hash)}; use the original file, or see docs/clients/state-machine.md, A new version`,
  );
}

function readApplication(path: string): Checked<ApplicationFile> {
  try {
    const bytes = new Uint8Array(readFileSync(path));
    if (!isUtf8(bytes)) return refuse(`${path}: is not JavaScript in UTF-8; save it in that encoding`);
    return { ok: true, value: { path, bytes, hash: sha256(bytes) } };
  } catch (error) {
    return refuse(unreadable(error, path, "copy the application's module there, or correct the path"));
  }
}

/** Runs the module, and checks its shape. With `standsFor`, it replays that cluster's log, whatever its own hash is. */
export async function loadApplication(
  source: string | ApplicationFile,
  standsFor?: Genesis,
): Promise<Checked<LoadedApplication>> {
  const file = typeof source === "string" ? readApplication(source) : ({ ok: true, value: source } as const);
  if (!file.ok) return file;
  const { path, bytes, hash } = file.value;
  // From memory: exactly the hashed bytes run, and they cannot import files that the hash does not cover.
  const named = Buffer.concat([bytes, Buffer.from(`\n// ${++loads}\n//# sourceURL=${applicationName}`)]);
  const url = `data:text/javascript;base64,${named.toString("base64")}`;
  try {
    const { create } = await import(url);
    if (typeof create !== "function") return refuse(`${path}: must export the function create`);
    startApplication(create, startApplication(create).snapshot());
    loaded.set(bytesToHex(standsFor?.application ?? hash), create);
    return { ok: true, value: { ...file.value, create } };
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    const [, imported] = /^Failed to resolve module specifier (".*?") from /.exec(text) ?? [];
    if (imported !== undefined) return refuse(`${path}: imports ${imported}; bundle the application into one file`);
    const advice =
      error instanceof SyntaxError || error instanceof ReferenceError
        ? "; is it an ES module in plain JavaScript?"
        : "";
    return refuse(`${path}: ${text.replaceAll(url, applicationName).split("\n")[0]}${advice}`);
  }
}

/** `readBoundApplication`, and then `loadApplication`. */
export async function loadBoundApplication(
  genesis: Genesis,
  path: string | undefined,
  setting: string,
): Promise<Checked<LoadedApplication | undefined>> {
  const file = readBoundApplication(genesis, path, setting);
  if (!file.ok) return file;
  return file.value === undefined ? { ok: true, value: undefined } : loadApplication(file.value);
}

/** Undefined for a cluster that runs contracts. Throws if the operator has not named its module. */
export function applicationOf({ application: hash }: Genesis): CreateApplication | undefined {
  if (hash === undefined) return undefined;
  const create = loaded.get(bytesToHex(hash));
  if (create !== undefined) return create;
  throw new Error(
    `replaying this ledger runs its application, with SHA-256 ${bytesToHex(hash)}; if you trust that file, name it with --application`,
  );
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
