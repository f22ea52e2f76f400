/** `juno contract sign`, `submit` and `who`: commands that go as a file from one signer to the next. */

import { join } from "node:path";
import { hexToBytes } from "@noble/hashes/utils.js";
import { sourceFinder } from "../../client/find-source.ts";
import { readIdentity, type WhichClient } from "../../client/open-client.ts";
import { because } from "../../config/files/because.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { commandLine, juno } from "../../config/juno-command.ts";
import { principalNotation } from "../../hopper/json/readable.ts";
import { type SigningKey, signWith } from "../../pools/signing-key.ts";
import { principalOfKey, principalOfMember } from "../../sdk/named-members.ts";
import { encodeContractCommand, type PlainCommand } from "../../state-machine/contract-command.ts";
import { demoPath } from "../../state-machine/demo/front.ts";
import { isAskedOf, messageOf, signedCommandOf, withSignature } from "../../state-machine/proposal.ts";
import type { Checked } from "../../wire/types.ts";
import { confirm } from "../confirm.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { knownMembers } from "../known-members.ts";
import { openKeyFile, openSigner } from "../open-key.ts";
import { askModules } from "./ask-modules.ts";
import { askCurrency } from "./book-currency.ts";
import { readProposal, writeProposal } from "./proposal.ts";
import { type ReceiptFlag, type SendFlags, sendPayloads } from "./send.ts";
import { showForSigning } from "./show-command.ts";

/** With `keys`, a command is not sent, but written to a file that these keys sign. */
export type ForSigning = {
  readonly keys?: readonly string[];
  readonly until?: number;
  readonly out?: string;
};

/** A client, or with `key` the file of any private key, such as an admin's or an end user's, or the program that signs with one. */
export type WhichKey = WhichClient & { readonly key?: string; readonly signer?: string };
export type SignFlags = WhichKey & { readonly yes: boolean };
export type SubmitFlags = SendFlags & ReceiptFlag & { readonly yes: boolean };

export async function sendOrPropose(
  context: Context,
  flags: SendFlags & ReceiptFlag & ForSigning,
  command: PlainCommand,
): Promise<void> {
  const { keys = [], until, out } = flags;
  if (keys.length === 0) {
    if (out !== undefined || until !== undefined)
      return fail(
        context,
        exitCodes.usage,
        "--out and --until need --keys, the public keys that sign; nothing was sent",
      );
    await sendPayloads(context, flags, [encodeContractCommand(command)]);
    return;
  }
  if (until === undefined || out === undefined) {
    fail(
      context,
      exitCodes.usage,
      "--keys also needs --until INDEX, the last log index at which the command may run, and --out FILE",
    );
    return;
  }
  if (flags.receipt !== undefined)
    context.process.stderr.write(
      "warning: --receipt was ignored, since nothing is sent yet; give it to contract submit\n",
    );
  const wrong = keys.find((key) => !/^[0-9a-f]{64}$/i.test(key));
  if (wrong !== undefined) {
    fail(
      context,
      exitCodes.usage,
      `${wrong} is not a public key; give 64 hex digits, as ${juno} keys show prints them`,
    );
    return;
  }
  const proposal = { command, until, keys: keys.map(hexToBytes), signatures: keys.map(() => undefined) };
  const written = writeProposal(out, proposal, "wx");
  if (!written.ok) {
    fail(context, exitCodes.failed, written.reason);
    return;
  }
  const needed =
    keys.length === 1
      ? "the signature of 1 key. Next, as that key"
      : `the signatures of ${keys.length} keys. Next, as each of them`;
  context.process.stdout.write(`${out} needs ${needed}: ${commandLine("contract", "sign", out)}\n`);
}

/** Shows a command and signs it with one key, after a confirmation if there is a terminal. */
export async function contractSign(this: Context, flags: SignFlags, file: string): Promise<void> {
  const read = readProposal(this, file);
  const identity = readSigner(this, flags);
  if (!read.ok || !identity.ok) {
    fail(this, exitCodes.usage, read.ok ? (identity.ok ? "" : identity.reason) : read.reason);
    return;
  }
  const { publicKey: key, clusterId } = identity.value;
  const proposal = read.value;
  if (!isAskedOf(proposal, key)) {
    fail(
      this,
      exitCodes.usage,
      `${file} does not ask for this client's key; choose another client with --client ID, or a key with --key FILE`,
    );
    return;
  }
  const { stdin, stdout } = this.process;
  stdout.write(`${await describe(this, flags, proposal.command)}\nvalid up to log index ${proposal.until}\n`);
  if (stdin.isTTY === true && !flags.yes && !(await confirm("Sign it?", this.process))) {
    fail(this, exitCodes.failed, "not signed, because you declined");
    return;
  }
  let signed: typeof proposal;
  try {
    signed = withSignature(proposal, key, signWith(identity.value, messageOf(clusterId, proposal)));
  } catch (error) {
    return fail(this, exitCodes.failed, because(error));
  }
  const written = writeProposal(file, signed, "w");
  if (!written.ok) {
    fail(this, exitCodes.failed, written.reason);
    return;
  }
  const missing = signed.signatures.filter((one) => one === undefined).length;
  stdout.write(
    `Signed; ${missing === 0 ? `next: ${commandLine("contract", "submit", file)}` : `signatures missing: ${missing}`}\n`,
  );
}

function describe(context: Context, which: WhichClient, command: PlainCommand): Promise<string> {
  const members = knownMembers(context, which);
  return showForSigning(command, sourceFinder(), members, (book) => askCurrency(context, which, book));
}

/** Undefined if the flags name none, and so a client's. */
function namedKey({ process: { env } }: Context, { key, signer }: WhichKey): Checked<SigningKey> | undefined {
  if (signer === undefined) return key === undefined ? undefined : openKeyFile(key, env);
  return key === undefined ? openSigner(signer) : { ok: false, reason: "give either --key or --signer" };
}

function readSigner(context: Context, flags: WhichKey): Checked<SigningKey & { clusterId: Uint8Array }> {
  const pair = namedKey(context, flags);
  if (pair === undefined) return readIdentity(flags, context.process.env);
  if (!pair.ok) return pair;
  const founding =
    flags.config === undefined
      ? readGenesisFile(join(flags.dir, "genesis.json"))
      : readIdentity(flags, context.process.env);
  return founding.ok ? { ok: true, value: { ...pair.value, clusterId: founding.value.clusterId } } : founding;
}

/** Sends a command that all its keys have signed. */
export async function contractSubmit(this: Context, flags: SubmitFlags, file: string): Promise<void> {
  const read = readProposal(this, file);
  const command = read.ok ? signedCommandOf(read.value) : undefined;
  if (command === undefined) {
    fail(
      this,
      exitCodes.usage,
      read.ok ? `${file}: some of its keys have not signed yet; each signs with ${juno} contract sign` : read.reason,
    );
    return;
  }
  const listed = await askModules(this, flags, { path: demoPath });
  if (!listed.ok) return fail(this, listed.code, listed.reason);
  if (listed.value.rules >= 3 || (await maySubmit(this, flags, command.inner)))
    await sendPayloads(this, flags, [encodeContractCommand(command)]);
  else fail(this, exitCodes.failed, "not sent, because you declined");
}

/** Before rules 3 the submitting client counts as a signer, so it sees the command first, and is asked on a terminal. */
async function maySubmit(context: Context, flags: SubmitFlags, command: PlainCommand): Promise<boolean> {
  const { stdin, stderr } = context.process;
  stderr.write(`${await describe(context, flags, command)}\n`);
  stderr.write(
    "Until rules 3 are in force, your client signs what it submits: the command can use everything that your client owns.\n",
  );
  return stdin.isTTY !== true || flags.yes || confirm("Submit it?", context.process);
}

/** Prints the principal of a client or key. That of a member stays the same through rotations. */
export function contractWho(this: Context, flags: WhichKey): void {
  const identity = namedKey(this, flags) ?? readIdentity(flags, this.process.env);
  if (!identity.ok) {
    fail(this, exitCodes.usage, identity.reason);
    return;
  }
  const { publicKey } = identity.value;
  const principal = principalOfMember(knownMembers(this, flags), publicKey) ?? principalOfKey(publicKey);
  this.process.stdout.write(`${principalNotation(principal)}\n`);
}
