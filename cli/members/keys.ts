/** `juno keys`: makes and encrypts key files, and shows the public half of one. */
import { existsSync, realpathSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { because } from "../../config/files/because.ts";
import { generateKeyFile, readKeyFile, writeKeyFile } from "../../config/files/key-file.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { syncFolder } from "../../ledger/sync-folder.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { configuredCommandOf, openKeyFile, passphraseCommandOf } from "../open-key.ts";

export type KeysNewFlags = { readonly owner: string };

export async function keysNew(this: Context, flags: KeysNewFlags, file: string): Promise<void> {
  const pair = generateKeyFile(file, flags.owner, this.process.env.JUNO_PASSPHRASE_COMMAND || undefined);
  if (pair.ok) this.process.stdout.write(`${Buffer.from(pair.value.publicKey).toString("hex")}\n`);
  else fail(this, exitCodes.failed, pair.reason);
}

export async function keysShow(this: Context, _flags: object, file: string): Promise<void> {
  const pair = openKeyFile(file, this.process.env);
  if (pair.ok) this.process.stdout.write(`${Buffer.from(pair.value.publicKey).toString("hex")}\n`);
  else fail(this, exitCodes.failed, pair.reason);
}

export type KeysEncryptFlags = { readonly passphraseCommand?: string };

export async function keysEncrypt(this: Context, flags: KeysEncryptFlags, ...files: readonly string[]): Promise<void> {
  for (const file of files) {
    const present = passphraseCommandOf(file, this.process.env);
    const command = flags.passphraseCommand ?? present;
    if (command === undefined)
      return fail(
        this,
        exitCodes.usage,
        `${file}: set passphraseCommand in its config.toml, or give --passphrase-command`,
      );
    const done = encryptFile(file, present ?? command, command);
    if (!done.ok) return fail(this, exitCodes.failed, done.reason);
    this.process.stdout.write(`${file} is encrypted\n`);
    const config = join(dirname(file), "config.toml");
    if (existsSync(config) && configuredCommandOf(file) !== command)
      this.process.stderr.write(`Next, below key in ${config}: passphraseCommand = ${JSON.stringify(command)}\n`);
  }
}

/** The file is replaced only by one that opens again: a command may print another passphrase each time. */
function encryptFile(given: string, present: string, command: string): Checked<void> {
  const pair = readKeyFile(given, present);
  if (!pair.ok) return pair;
  // Through a link, the clear key would stay where it is.
  const file = realpathSync(given);
  const next = `${file}.encrypted`;
  try {
    const owner = /^Juno private key of (.*): keep/.exec(readTextFile(file))?.[1] ?? "its owner";
    rmSync(next, { force: true });
    const written = writeKeyFile(next, pair.value.secretSeed, owner, command);
    const opened = written.ok ? readKeyFile(next, command) : written;
    if (!opened.ok) return { ok: false, reason: `${opened.reason}\n${given} is unchanged` };
    renameFileSync(next, file);
    syncFolder(dirname(file));
    return { ok: true, value: undefined };
  } catch (error) {
    return { ok: false, reason: because(error, file) };
  } finally {
    rmSync(next, { force: true });
  }
}
