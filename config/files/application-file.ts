/**
 * Reads and loads an application's module. Only a flag or a setting names such a file. A genesis has just its hash, so opening a
 * stranger's ledger runs no code.
 */
import { isUtf8 } from "node:buffer";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { sha256 } from "../../pools/sha256.ts";
import { type ApplicationModule, startApplication } from "../../state-machine/application.ts";
import { type Checked, type Genesis, sameBytes } from "../../wire/types.ts";
import { unreadable } from "./because.ts";

export type ApplicationFile = { readonly path: string; readonly bytes: Uint8Array; readonly hash: Uint8Array };
export type LoadedApplication = ApplicationFile & ApplicationModule;

/** The name of a cluster's copy, next to its genesis. */
export const applicationName = "application.mjs";

/** The modules that this thread has loaded, by their SHA-256 in hex. */
const loaded = new Map<string, ApplicationModule>();

/** A corrected module for a version of the cluster whose first version is `first`. `isNamed`: the operator gave that version's hash. */
type Replacement = {
  readonly first: string;
  readonly module: LoadedApplication;
  readonly isNamed: boolean;
  isUsed: boolean;
};

/** By the SHA-256 of the version that each replaces. */
const replacements = new Map<string, Replacement>();

/** The operator has not named the version with this hash. */
export class MissingApplication extends Error {
  readonly hash: string;

  constructor(hash: string) {
    super(
      `replaying this ledger runs its application, with SHA-256 ${hash}; if you trust that file, name it with --application`,
    );
    this.hash = hash;
  }
}

/** A longer command makes its node count as stuck. */
const commandMsMax = 10_000;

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

/** Does not run it. */
export function readApplication(path: string): Checked<ApplicationFile> {
  try {
    const bytes = new Uint8Array(readFileSync(path));
    if (!isUtf8(bytes)) return refuse(`${path}: is not JavaScript in UTF-8; save it in that encoding`);
    return { ok: true, value: { path, bytes, hash: sha256(bytes) } };
  } catch (error) {
    return refuse(unreadable(error, path, "copy the application's module there, or correct the path"));
  }
}

/** Runs the module, and checks its shape. */
export async function loadApplication(source: string | ApplicationFile): Promise<Checked<LoadedApplication>> {
  const file = typeof source === "string" ? readApplication(source) : ({ ok: true, value: source } as const);
  if (!file.ok) return file;
  const { path, bytes, hash } = file.value;
  // From memory: exactly the hashed bytes run, and they cannot import files that the hash does not cover.
  const named = Buffer.concat([bytes, Buffer.from(`\n// ${++loads}\n//# sourceURL=${applicationName}`)]);
  const url = `data:text/javascript;base64,${named.toString("base64")}`;
  try {
    const { create, commandMs = 0 } = await import(url);
    if (typeof create !== "function") return refuse(`${path}: must export the function create`);
    if (typeof commandMs !== "number" || !(commandMs >= 0 && commandMs <= commandMsMax))
      return refuse(`${path}: commandMs must be a number from 0 to ${commandMsMax}`);
    startApplication(create, startApplication(create).snapshot());
    loaded.set(bytesToHex(hash), { create, commandMs });
    return { ok: true, value: { ...file.value, create, commandMs } };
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

/** The loads in progress, by hash. */
const loading = new Map<string, Promise<void>>();

/** For a version that a change names. If it does not load, it counts as one whose `create` throws, so that the log can go on. */
export function loadVersion(file: ApplicationFile): Promise<void> {
  const hash = bytesToHex(file.hash);
  const load = async (): Promise<void> => {
    const module = await loadApplication(file);
    loading.delete(hash);
    if (module.ok) return;
    const create = (): never => {
      throw new Error(module.reason);
    };
    loaded.set(hash, { create, commandMs: 0 });
  };
  const promise = loading.get(hash) ?? load();
  loading.set(hash, promise);
  return promise;
}

export function isLoaded(hash: string): boolean {
  return loaded.has(hash);
}

/**
 * Loads the versions with which a verb replays a log, and forgets all others. With `correcting`, `HASH=FILE` replaces that version of that
 * cluster. A single plain file replaces the first version, until the ledger turns out to have another.
 */
export async function loadForReplay(paths: readonly string[], correcting?: Genesis): Promise<Checked<undefined>> {
  loaded.clear();
  replacements.clear();
  const first = correcting?.application && bytesToHex(correcting.application);
  for (const text of paths) {
    const [, named, path = text] = (first === undefined ? null : /^([0-9a-f]{64})=(.+)$/s.exec(text)) ?? [];
    const file = readApplication(path);
    if (!file.ok) return file;
    const isCorrection = named !== undefined || (paths.length === 1 && bytesToHex(file.value.hash) !== first);
    if (first === undefined || !isCorrection) {
      await loadVersion(file.value);
      continue;
    }
    const version = named ?? first;
    if (replacements.has(version)) return refuse(`two files replace the version ${version}; leave one out`);
    const module = await loadApplication(file.value);
    if (!module.ok) return module;
    replacements.set(version, { first, module: module.value, isNamed: named !== undefined, isUsed: false });
  }
  return { ok: true, value: undefined };
}

/** For a ledger with several versions, where a plain file could mean any of them. Throws `MissingApplication` if it has run already. */
export function requireNamedVersions(first: string): void {
  const replacement = replacements.get(first);
  if (replacement === undefined || replacement.isNamed || replacement.first !== first) return;
  replacements.delete(first);
  if (replacement.isUsed) throw new MissingApplication(first);
}

/** True once a corrected module has run in the place of a version. */
export function isCorrecting(): boolean {
  return replacements.values().some(({ isUsed }) => isUsed);
}

/** A line for each corrected module, to be shown after the replay. */
export function replacementLines(): string[] {
  return [...replacements].map(
    ([version, { module, isUsed }]) =>
      `${module.path} ${isUsed ? "replaced" : "was NOT USED: the replay did not run"} the version with SHA-256 ${version}`,
  );
}

/** `loadForReplay` for the flag `--application`, which a cluster needs if and only if it runs an application. */
export async function loadNamedVersions(genesis: Genesis, paths: readonly string[]): Promise<Checked<unknown>> {
  if (genesis.application !== undefined && paths.length > 0) return loadForReplay(paths);
  return readBoundApplication(genesis, paths[0], "--application");
}

/** A version of the application whose first one is `first`. Throws `MissingApplication`. */
export function moduleOf(first: string, hash: string): ApplicationModule {
  if (hash !== first) requireNamedVersions(first);
  const replacement = replacements.get(hash);
  if (replacement?.first === first) {
    replacement.isUsed = true;
    return replacement.module;
  }
  const module = loaded.get(hash);
  if (module === undefined) throw new MissingApplication(hash);
  return module;
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
