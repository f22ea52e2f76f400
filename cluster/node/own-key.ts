/**
 * Changes a running node's key. `juno keys rotate` writes the new key next to the old one; once it is in force, the node starts again with
 * it. Until then the node does not vote, since its old key signs nothing any more.
 */

import { readKeyFile } from "../../config/files/key-file.ts";
import {
  adoptNextKey,
  nextKeyFile,
  readNextKey,
  rememberConfiguration,
  unreadableKey,
} from "../../config/files/next-key.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sameBytes } from "../../wire/types.ts";
import { healthReporter } from "../status/node-parts.ts";
import type { Controls, NodeSetup, Note } from "../threads/boot.ts";

type Events = {
  readonly onNote: (note: Note) => void;
  /** The node's key in the configuration in force is that of this seed. */
  readonly onKey: (secretSeed: Uint8Array) => void;
};

const lookMs = 1_000;
const noteMs = 60_000;

/** Returns a function that stops it. */
export function watchOwnKey(
  {
    keyFile,
    passphraseCommand,
    secretSeed,
    cluster,
  }: Pick<NodeSetup, "keyFile" | "passphraseCommand" | "secretSeed" | "cluster">,
  { applier, log }: { applier: Pick<Controls["applier"], "ownKey">; log: Pick<Controls["log"], "inForce"> },
  { onNote, onKey }: Events,
): () => void {
  const own = publicKeyOf(secretSeed);
  const place = { key: keyFile, passphraseCommand };
  const report = healthReporter("key", onNote);
  let noted: { readonly warning: string; readonly at: number } | undefined;
  async function look(): Promise<void> {
    const wanted = await applier.ownKey();
    if (wanted === undefined) return report(undefined);
    const isOwn = sameBytes(wanted, own);
    if (isOwn) report(undefined);
    if (isOwn && readNextKey(place, own) === undefined) return;
    rememberConfiguration(keyFile, cluster, await log.inForce());
    // The node has started with its next key.
    if (isOwn) return adoptNextKey(keyFile);
    // While the log is behind, it may name the key before the one that runs.
    const files = readNextKey(place, own) === undefined ? [keyFile, nextKeyFile(keyFile)] : [];
    for (const file of files) {
      const pair = readKeyFile(file, passphraseCommand);
      if (!pair.ok || !sameBytes(pair.value.publicKey, wanted)) continue;
      clearInterval(timer);
      if (file !== keyFile) adoptNextKey(keyFile);
      onKey(pair.value.secretSeed);
      return;
    }
    const warning = `this node has a new key and does not vote without it: ${unreadableKey(keyFile) ?? `put its file at ${keyFile}`}`;
    if (warning === noted?.warning && performance.now() - noted.at < noteMs) return;
    noted = { warning, at: performance.now() };
    report(warning);
  }
  // This fails only while the node is stopping.
  const timer = setInterval(() => void look().catch(() => undefined), lookMs).unref();
  return () => clearInterval(timer);
}
