/** Opens the keys that flags name: a file, or the program of `--signer`. */
import { createPublicKey } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { readKeyFile, type StoredKey } from "../config/files/key-file.ts";
import { runCommand } from "../config/files/run-command.ts";
import { readTextFile } from "../config/files/text-file.ts";
import { type Environment, isTable } from "../config/settings/layers.ts";
import { parseToml } from "../config/settings/read-settings.ts";
import { opensslEngine } from "../pools/openssl.ts";
import { checkPublicKey } from "../pools/public-key.ts";
import type { OutsideKey } from "../pools/signing-key.ts";
import type { Checked } from "../wire/types.ts";

/** The setting of the member whose config.toml is next to the file. */
export function configuredCommandOf(keyFile: string): string | undefined {
  const file = join(dirname(keyFile), "config.toml");
  const parsed = existsSync(file) ? parseToml({ file, text: readTextFile(file) }) : undefined;
  const commands = Object.values(parsed?.ok ? parsed.value : {}).map((one) => isTable(one) && one.passphraseCommand);
  return commands.find((command) => typeof command === "string");
}

export function passphraseCommandOf(keyFile: string, env: Environment): string | undefined {
  return env.JUNO_PASSPHRASE_COMMAND || configuredCommandOf(keyFile);
}

export function openKeyFile(file: string, env: Environment): Checked<StoredKey> {
  return readKeyFile(file, passphraseCommandOf(file, env));
}

/**
 * `PROGRAM public-key` prints the key in PEM or hex. `PROGRAM sign` reads a message, and prints its Ed25519 signature as 64 bytes or in hex.
 * Each signature is checked, and no message is signed twice.
 */
export function openSigner(program: string): Checked<OutsideKey> {
  const printed = runCommand(`${program} public-key`);
  const publicKey = printed.ok ? publicKeyIn(printed.value.toString()) : undefined;
  if (publicKey === undefined || !checkPublicKey(publicKey).ok) {
    const what = printed.ok ? "printed no Ed25519 public key in PEM or hex" : printed.reason;
    return { ok: false, reason: `--signer: ${program} public-key ${what}` };
  }
  const signatures = new Map<string, Uint8Array>();
  const sign = (message: Uint8Array): Uint8Array => {
    const name = Buffer.from(message).toString("latin1");
    const signature = signatures.get(name) ?? signatureBy(program, message);
    if (!opensslEngine.accepts(signature, message, publicKey))
      throw new Error(`--signer: ${program} sign printed no Ed25519 signature of its public key`);
    signatures.set(name, signature);
    return signature;
  };
  return { ok: true, value: { publicKey, sign } };
}

function signatureBy(program: string, input: Uint8Array): Uint8Array {
  const printed = runCommand(`${program} sign`, { input });
  if (!printed.ok) throw new Error(`--signer: ${program} sign ${printed.reason}`);
  const signature = printed.value.length === 64 ? printed.value : Buffer.from(printed.value.toString().trim(), "hex");
  if (signature.length !== 64) throw new Error(`--signer: ${program} sign printed neither 64 bytes nor 128 hex digits`);
  return Uint8Array.from(signature);
}

function publicKeyIn(text: string): Uint8Array | undefined {
  if (/^[0-9a-f]{64}$/i.test(text.trim())) return Uint8Array.from(Buffer.from(text.trim(), "hex"));
  try {
    const { crv, x = "" } = createPublicKey(text).export({ format: "jwk" });
    return crv === "Ed25519" ? Uint8Array.from(Buffer.from(x, "base64url")) : undefined;
  } catch {
    return undefined;
  }
}
