/**
 * Changes a running node's key. `juno keys rotate` writes the new key next to the old one; once it is in force, the node starts again with
 * it. Until then the node does not vote, since its old key signs nothing any more.
 */
import { existsSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { opensslEngine } from "../../pools/openssl.ts";
import { type KeyPair, publicKeyOf } from "../../pools/public-key.ts";
import type { InForce } from "../../wire/configuration.ts";
import { type Digest, sameBytes } from "../../wire/types.ts";
import { readKeyFile } from "../files/key-file.ts";
import { configurationIn, readKnownConfiguration, writeKnownConfiguration } from "../files/known-configuration.ts";
import type { Controls, NodeSetup, Note } from "../threads/boot.ts";

type Events = {
  readonly onNote: (note: Note) => void;
  /** The node's key in the configuration in force is that of this seed. */
  readonly onKey: (secretSeed: Uint8Array) => void;
};

const lookMs = 1_000;
const noteMs = 60_000;

/** Where the new key is until it is in force and replaces the old file. */
export function nextKeyFile(keyFile: string): string {
  return join(dirname(keyFile), "key.next.pem");
}

/** Puts the new key, which is in force, into the place of the old one. Several programs may do it at the same time. */
export function adoptNextKey(keyFile: string): void {
  try {
    renameSync(nextKeyFile(keyFile), keyFile);
  } catch {
    // Another program was first, or the folder is read-only: the new key is found where it is.
  }
}

/** The function returns undefined while there is no next key. */
export function nextKeySigner(keyFile: string): (message: Uint8Array) => Uint8Array | undefined {
  const file = nextKeyFile(keyFile);
  return (message) => {
    const pair = existsSync(file) ? readKeyFile(file) : undefined;
    return pair?.ok ? opensslEngine.sign(message, pair.value.secretSeed) : undefined;
  };
}

/** The next key, if it is this one. */
export function readNextKey(keyFile: string, publicKey: Uint8Array): KeyPair | undefined {
  const file = nextKeyFile(keyFile);
  const pair = existsSync(file) ? readKeyFile(file) : undefined;
  return pair?.ok && sameBytes(pair.value.publicKey, publicKey) ? pair.value : undefined;
}

/** Stores the configuration with which the next start compares the key, unless the stored one is as new. */
export function rememberConfiguration(keyFile: string, cluster: Digest, inForce: InForce): void {
  const file = configurationIn(dirname(keyFile));
  if ((readKnownConfiguration(file, cluster)?.origin.index ?? -1) < inForce.origin.index)
    writeKnownConfiguration(file, cluster, inForce);
}

/** Returns a function that stops it. */
export function watchOwnKey(
  { keyFile, secretSeed, cluster }: Pick<NodeSetup, "keyFile" | "secretSeed" | "cluster">,
  { applier, log }: { applier: Pick<Controls["applier"], "ownKey">; log: Pick<Controls["log"], "inForce"> },
  { onNote, onKey }: Events,
): () => void {
  const own = publicKeyOf(secretSeed);
  let notedAt = Number.NEGATIVE_INFINITY;
  async function look(): Promise<void> {
    const wanted = await applier.ownKey();
    if (wanted === undefined) return;
    const isOwn = sameBytes(wanted, own);
    if (isOwn && readNextKey(keyFile, own) === undefined) return;
    rememberConfiguration(keyFile, cluster, await log.inForce());
    // The node has started with its next key.
    if (isOwn) return adoptNextKey(keyFile);
    // While the log is behind, it may name the key before the one that runs.
    const files = readNextKey(keyFile, own) === undefined ? [keyFile, nextKeyFile(keyFile)] : [];
    for (const file of files) {
      const pair = readKeyFile(file);
      if (!pair.ok || !sameBytes(pair.value.publicKey, wanted)) continue;
      clearInterval(timer);
      if (file !== keyFile) adoptNextKey(keyFile);
      onKey(pair.value.secretSeed);
      return;
    }
    if (performance.now() - notedAt < noteMs) return;
    notedAt = performance.now();
    onNote({
      level: "warn",
      text: `this node has a new key and does not vote without it: put its file at ${keyFile}`,
      facts: {},
    });
  }
  // This fails only while the node is stopping.
  const timer = setInterval(() => void look().catch(() => undefined), lookMs).unref();
  return () => clearInterval(timer);
}
