/** The file of a member's next key, which `juno keys rotate` writes next to the one in force. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import type { KeyPair } from "../../pools/public-key.ts";
import type { InForce } from "../../wire/configuration.ts";
import { type Digest, sameBytes } from "../../wire/types.ts";
import { type KeyPlace, readKeyFile } from "./key-file.ts";
import { configurationIn, readKnownConfiguration, writeKnownConfiguration } from "./known-configuration.ts";
import { foreignOwnerOf } from "./private-file.ts";

/** Where the new key is until it is in force and replaces the old file. */
export function nextKeyFile(keyFile: string): string {
  return join(dirname(keyFile), "key.next.pem");
}

/** Names the owner if the member's key, or its next one, belongs to another user. */
export function unreadableKey(keyFile: string): string | undefined {
  return foreignOwnerOf(keyFile) ?? foreignOwnerOf(nextKeyFile(keyFile));
}

/** Puts the new key, which is in force, into the place of the old one. Several programs may do it at the same time. */
export function adoptNextKey(keyFile: string): void {
  try {
    renameFileSync(nextKeyFile(keyFile), keyFile);
  } catch {
    // Another program was first, or the folder is read-only: the new key is found where it is.
  }
}

/**
 * Signs with the newest key on the disk: the next one may have replaced the old file before the running member has learned of the change.
 * The function returns undefined if that file cannot be read, or its passphrase is still being fetched.
 */
export function nextKeySigner({ key, passphraseCommand }: KeyPlace): (message: Uint8Array) => Uint8Array | undefined {
  const next = nextKeyFile(key);
  return (message) => {
    const pair = readKeyFile(existsSync(next) ? next : key, passphraseCommand, false);
    return pair.ok ? opensslEngine.sign(message, pair.value.secretSeed) : undefined;
  };
}

/** The next key, if it is this one. */
export function readNextKey({ key, passphraseCommand }: KeyPlace, publicKey: Uint8Array): KeyPair | undefined {
  const file = nextKeyFile(key);
  const pair = existsSync(file) ? readKeyFile(file, passphraseCommand) : undefined;
  return pair?.ok && sameBytes(pair.value.publicKey, publicKey) ? pair.value : undefined;
}

/** Stores the configuration with which the next start compares the key, unless the stored one is as new. */
export function rememberConfiguration(keyFile: string, cluster: Digest, inForce: InForce): void {
  const file = configurationIn(dirname(keyFile));
  if ((readKnownConfiguration(file, cluster)?.origin.index ?? -1) < inForce.origin.index)
    writeKnownConfiguration(file, cluster, inForce);
}
