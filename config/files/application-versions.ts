/**
 * The later versions of an application on this machine. Its operator adds each next to the first one, under a name with its hash:
 * `application-HASH.mjs` for `application.mjs`. Hashes are SHA-256 in hex.
 */
import { closeSync, fchmodSync, fsyncSync, openSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, parse } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { bytesToHex } from "@noble/hashes/utils.js";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { commandLine } from "../juno-command.ts";
import {
  type ApplicationFile,
  isLoaded,
  loadVersion,
  MissingApplication,
  readApplication,
} from "./application-file.ts";

export function versionPath(first: string, hash: string): string {
  const { dir, name, ext } = parse(first);
  return join(dir, `${name}-${hash}${ext}`);
}

/** Undefined if the file is missing, or has other bytes than its name says. */
export function readVersion(first: string, hash: string): ApplicationFile | undefined {
  const file = readApplication(versionPath(first, hash));
  return file.ok && bytesToHex(file.value.hash) === hash ? file.value : undefined;
}

export function addedVersions(first: string | undefined): ApplicationFile[] {
  if (first === undefined) return [];
  try {
    const hashes = new Set(
      readdirSync(dirname(first))
        .join("/")
        .match(/[0-9a-f]{64}/g),
    );
    return [...hashes].map((hash) => readVersion(first, hash)).filter((file) => file !== undefined);
  } catch {
    // A service may be allowed to read its files, but not to list their folder.
    return [];
  }
}

/** Returns the path of the copy. */
export function addVersion(first: string, file: ApplicationFile): string {
  const hash = bytesToHex(file.hash);
  const path = versionPath(first, hash);
  if (readVersion(first, hash) !== undefined) return path;
  rmSync(`${path}.new`, { force: true });
  const copy = openSync(`${path}.new`, "wx");
  try {
    // Nodes and gateways of several users may read the first version, so the writer's umask must not shut them out.
    const mode = statSync(first, { throwIfNoEntry: false })?.mode;
    if (mode !== undefined) fchmodSync(copy, mode & 0o666);
    writeFileSync(copy, file.bytes);
    fsyncSync(copy);
  } finally {
    closeSync(copy);
  }
  renameFileSync(`${path}.new`, path);
  return path;
}

/** Loads versions for a node or a gateway, and waits for those that are not here. */
export type VersionLoader = {
  readonly first: string;
  /** `missing` is the version that it begins to wait for. */
  readonly warn: (text: string, missing?: string) => void;
  readonly missing: Set<string>;
  isClosed: boolean;
};

const pollMs = 250;

export function createVersionLoader(first: string, warn: VersionLoader["warn"]): VersionLoader {
  return { first, warn, missing: new Set(), isClosed: false };
}

export function missingText(hash: string): string {
  return `waiting for the application with SHA-256 ${hash}. Next, on this machine: ${commandLine("application", "add", "FILE")}`;
}

/** Resolves once the version is loaded, or the loader is closed. `needer` names an entry or a checkpoint. */
export async function untilLoaded(loader: VersionLoader, hash: string, needer: string): Promise<void> {
  const { first, warn, missing } = loader;
  while (!isLoaded(hash) && !loader.isClosed) {
    const file = readVersion(first, hash);
    if (file !== undefined) await loadVersion(file);
    else {
      if (!missing.has(hash)) warn(`${needer} needs ${versionPath(first, hash)}: ${missingText(hash)}`, hash);
      missing.add(hash);
      await sleep(pollMs);
    }
  }
  missing.delete(hash);
}

/** Calls `open` again when it has the version that a checkpoint needs. */
export async function openWithVersions<T>(loader: VersionLoader | undefined, open: () => T): Promise<T> {
  for (;;) {
    try {
      return open();
    } catch (error) {
      if (loader === undefined || loader.isClosed || !(error instanceof MissingApplication)) throw error;
      await untilLoaded(loader, error.hash, "the checkpoint");
    }
  }
}
