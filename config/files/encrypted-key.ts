/** The passphrase of a key file, and the encrypted form of a key: PKCS #8 with PBES2 (RFC 5958, RFC 8018). */
import { createCipheriv, pbkdf2Sync, randomBytes } from "node:crypto";
import { dirname } from "node:path";
import type { Checked } from "../../wire/types.ts";
import { runCommand } from "./run-command.ts";

/** Node's own export makes 2,048, too few for a passphrase that a person has chosen. These take some tenths of a second. */
const iterations = 600_000;

/** Runs the command in the folder of the key. The passphrase is its output without the last line end. */
export function readPassphrase(keyFile: string, command: string): Checked<Buffer> {
  return passphraseIn(keyFile, runCommand(command, { cwd: dirname(keyFile) }));
}

export function passphraseIn(keyFile: string, printed: Checked<Buffer>): Checked<Buffer> {
  const passphrase = Buffer.from(printed.ok ? printed.value.toString("latin1").replace(/\r?\n$/, "") : "", "latin1");
  if (passphrase.length > 0) return { ok: true, value: passphrase };
  const what = printed.ok ? "printed no passphrase" : printed.reason;
  const refusal = {
    ok: false,
    reason: `${keyFile}: passphraseCommand ${what}; correct it, or try again`,
    isTemporary: true,
  } as const;
  return refusal;
}

/** Whether a later start may work with the same settings: the service that has the passphrase may be down. */
export function isTemporary(refusal: object): boolean {
  return "isTemporary" in refusal;
}

/** From the DER of a private key to that of an encrypted one, by PBKDF2 with HMAC-SHA-256, and AES-256-CBC. */
export function encryptKey(der: Uint8Array, passphrase: Uint8Array): Buffer {
  const [salt, iv] = [randomBytes(16), randomBytes(16)];
  const cipher = createCipheriv("aes-256-cbc", pbkdf2Sync(passphrase, salt, iterations, 32, "sha256"), iv);
  const count = element(0x02, Buffer.from(iterations.toString(16).padStart(6, "0"), "hex"));
  const hmac = sequence(identifier("2a864886f70d0209"), element(0x05));
  const pbkdf2 = sequence(identifier("2a864886f70d01050c"), sequence(octets(salt), count, hmac));
  const aes = sequence(identifier("60864801650304012a"), octets(iv));
  const pbes2 = sequence(identifier("2a864886f70d01050d"), sequence(pbkdf2, aes));
  return sequence(pbes2, octets(cipher.update(der), cipher.final()));
}

const sequence = (...parts: Uint8Array[]): Buffer => element(0x30, ...parts);
const octets = (...parts: Uint8Array[]): Buffer => element(0x04, ...parts);
const identifier = (hex: string): Buffer => element(0x06, Buffer.from(hex, "hex"));

/** For contents of less than 256 bytes. */
function element(tag: number, ...parts: Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.from([tag, ...(content.length < 0x80 ? [] : [0x81]), content.length, ...content]);
}
