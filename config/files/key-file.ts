/**
 * Files of private keys: PEM, PKCS #8 for Ed25519 (RFC 8410), with the public key above it for people to read.
 *
 * With this common format `openssl genpkey -algorithm ed25519` makes a key, `openssl pkey -text` shows one, and tools that look for
 * secrets recognise the file.
 */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { dirname } from "node:path";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { generateKeyPair, type KeyPair, publicKeyOf } from "../../pools/public-key.ts";
import type { Checked } from "../../wire/types.ts";
import { encryptKey, passphraseIn, readPassphrase } from "./encrypted-key.ts";
import { readPrivateFile, writePrivateFile } from "./private-file.ts";
import { runInBackground } from "./run-command.ts";

/** The DER bytes before the 32 bytes of the seed: version 0, the algorithm Ed25519, an octet string in another. */
const derHead = Buffer.from("302e020100300506032b657004220420", "hex");

/** A member's settings for its key. */
export type KeyPlace = { readonly key: string; readonly passphraseCommand?: string | undefined };

/** It has `passphraseCommand` if its file is encrypted: copies and successors of the key are encrypted with that too. */
export type StoredKey = KeyPair & { readonly passphraseCommand?: string };

/** Makes a key pair and writes its file, whose comment names the `owner`. */
export function generateKeyFile(path: string, owner: string, passphraseCommand?: string): Checked<KeyPair> {
  const pair = generateKeyPair();
  const written = writeKeyFile(path, pair.secretSeed, owner, passphraseCommand);
  return written.ok ? { ok: true, value: pair } : written;
}

/** Writes a new key file, mode 600, encrypted if there is a command; refuses to overwrite a file. */
export function writeKeyFile(
  path: string,
  secretSeed: Uint8Array,
  owner: string,
  passphraseCommand?: string,
): Checked<void> {
  const passphrase = passphraseCommand === undefined ? undefined : readPassphrase(path, passphraseCommand);
  if (passphrase?.ok === false) return passphrase;
  return writePrivateFile(path, renderKey(secretSeed, owner, passphrase?.value));
}

type Decrypted = Map<string, { readonly from: string; readonly read: Checked<StoredKey>; readonly until: number }>;

/** Nodes and gateways look at their key files every second. The command runs again only for another text, or after a failure's pause. */
const decrypted = (getEnvironmentData("juno/keys") ?? new Map()) as Decrypted;
// A new thread gets a copy, so that a gateway's own restart does not wait for the command.
setEnvironmentData("juno/keys", decrypted);
/** The files whose command runs in the background. */
const running = new Set<string>();
const failurePauseMs = 10_000;

/**
 * Reads a key file; refuses a file that others can read, or that holds anything but one Ed25519 key. Without `mayBlock`, the command runs
 * in the background, and reads fail until it has ended.
 */
export function readKeyFile(path: string, passphraseCommand?: string, mayBlock = true): Checked<StoredKey> {
  const text = readPrivateFile(path);
  if (!text.ok) return text;
  if (!/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text.value)) return parseKey(path, text.value);
  if (passphraseCommand === undefined)
    return {
      ok: false,
      reason: `${path}: the key is encrypted; set passphraseCommand in its config.toml, or JUNO_PASSPHRASE_COMMAND for a key without one`,
    };
  const from = `${passphraseCommand}\n${text.value}`;
  const known = decrypted.get(path);
  if (known?.from === from && performance.now() < known.until) return known.read;
  const decrypt = (passphrase: Checked<Buffer>): Checked<StoredKey> => {
    const pair = passphrase.ok ? parseKey(path, text.value, passphrase.value) : passphrase;
    const read: Checked<StoredKey> = pair.ok ? { ok: true, value: { ...pair.value, passphraseCommand } } : pair;
    decrypted.set(path, { from, read, until: read.ok ? Number.POSITIVE_INFINITY : performance.now() + failurePauseMs });
    return read;
  };
  if (mayBlock) return decrypt(readPassphrase(path, passphraseCommand));
  if (!running.has(path)) {
    running.add(path);
    void runInBackground(passphraseCommand, dirname(path))
      .then((printed) => decrypt(passphraseIn(path, printed)))
      .finally(() => running.delete(path));
  }
  return { ok: false, reason: `${path}: passphraseCommand has not ended yet` };
}

function renderKey(secretSeed: Uint8Array, owner: string, passphrase: Uint8Array | undefined): string {
  const publicKey = Buffer.from(publicKeyOf(secretSeed)).toString("hex");
  const clear = Buffer.concat([derHead, secretSeed]);
  const [label, der] =
    passphrase === undefined ? ["PRIVATE KEY", clear] : ["ENCRYPTED PRIVATE KEY", encryptKey(clear, passphrase)];
  return [
    `Juno private key of ${owner}: keep it secret, keep a copy, use it in one place only.`,
    `Public key (Ed25519): ${publicKey}`,
    `-----BEGIN ${label}-----`,
    ...(der.toString("base64").match(/.{1,64}/g) ?? []),
    `-----END ${label}-----`,
    "",
  ].join("\n");
}

const correction = "give the PKCS #8 file of one Ed25519 key, as openssl genpkey -algorithm ed25519 makes it";

function parseKey(path: string, text: string, passphrase?: Buffer): Checked<KeyPair> {
  const refuse = (reason: string): Checked<never> => ({ ok: false, reason: `${path}: ${reason}` });
  const blocks = text.match(/-----BEGIN [A-Z ]*PRIVATE KEY-----/g) ?? [];
  if (blocks.length !== 1) return refuse(`holds ${blocks.length} private keys; ${correction}`);
  const key = decodePem(text, passphrase);
  if (key === undefined && passphrase !== undefined)
    return refuse("the passphrase is wrong, or the key is damaged; correct passphraseCommand");
  if (key?.asymmetricKeyType !== "ed25519")
    return refuse(
      `${key === undefined ? "the private key is damaged" : `the key is ${key.asymmetricKeyType}`}; ${correction}`,
    );
  const secretSeed = Uint8Array.from(Buffer.from(key.export({ format: "jwk" }).d ?? "", "base64url"));
  return { ok: true, value: { publicKey: publicKeyOf(secretSeed), secretSeed } };
}

function decodePem(text: string, passphrase: Buffer | undefined): KeyObject | undefined {
  try {
    return createPrivateKey({ key: text, format: "pem", passphrase });
  } catch {
    return undefined;
  }
}
