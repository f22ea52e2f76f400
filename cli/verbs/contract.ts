/** `juno contract`: publishes modules of Hopper to the cluster, and calls their commands. */

import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { readSource, sourceFinder } from "../../client/find-source.ts";
import { readIdentity, type WhichClient } from "../../client/open-client.ts";
import { readCall } from "../../client/read-call.ts";
import { readExpectation } from "../../client/read-expectation.ts";
import { commandLine, juno } from "../../cluster/juno-command.ts";
import type { Data } from "../../hopper/run/value.ts";
import { createLibrary, loadModule, pathOf, type Source } from "../../hopper/tools/load-modules.ts";
import { neededRules } from "../../hopper/tools/needed-rules.ts";
import { runLine } from "../../hopper/tools/run-line.ts";
import { emptySource, startSession } from "../../hopper/tools/session.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import {
  type ContractExpectation,
  encodeContractCommand,
  type PlainCommand,
} from "../../state-machine/contract-command.ts";
import { confirm } from "../confirm.ts";
import { type Context, fail } from "../context.ts";
import {
  isAskedOf,
  messageOf,
  readProposal,
  signedCommandOf,
  withSignature,
  writeProposal,
} from "../contract/proposal.ts";
import { showCommand } from "../contract/show-command.ts";
import { exitCodes } from "../exit-codes.ts";
import { principalOf } from "../hopper/signers.ts";
import { type SendFlags, sendPayloads } from "./send.ts";

export type CallFlags = SendFlags & {
  /** Files of modules that the called module uses. */
  readonly with?: readonly string[];
  readonly gas: number;
  /** As in `std/coin.purse[usd, alice] >= -30`. */
  readonly expect?: readonly string[];
} & ForSigning;

/** With `keys`, a command is not sent, but written to a file that these keys sign. */
export type ForSigning = {
  readonly keys?: readonly string[];
  readonly until?: number;
  readonly out?: string;
};

export type SignFlags = WhichClient & { readonly yes: boolean };

export async function contractPublish(this: Context, flags: SendFlags, ...files: readonly string[]): Promise<void> {
  const payloads: Uint8Array[] = [];
  const sources: Source[] = [];
  for (const file of files) {
    const source = readSource(file);
    const path = source.ok ? pathOf(source.value.text) : undefined;
    if (!source.ok || path === undefined) {
      fail(
        this,
        exitCodes.usage,
        source.ok ? `${file} does not start with its name; write on the first line: module NAME` : source.reason,
      );
      return;
    }
    sources.push(source.value);
    payloads.push(encodeContractCommand({ kind: "publish", path, source: source.value.text }));
  }
  await sendPayloads(this, flags, payloads);
  const rules = this.process.exitCode === exitCodes.failed ? rulesFor(sources) : 1;
  const subject = rules === 2 ? "types that name values" : "these sources";
  if (rules > 1) this.process.stderr.write(`${subject} need rules ${rules}. See: ${commandLine("rules")}\n`);
}

function rulesFor(sources: readonly Source[]): number {
  const library = createLibrary(sourceFinder(sources));
  const needed = sources.map((source) => {
    const loaded = loadModule(library, source);
    return loaded.ok ? neededRules(loaded.module) : 1;
  });
  return Math.max(1, ...needed);
}

export async function contractCall(this: Context, flags: CallFlags, file: string, call: string): Promise<void> {
  const sources: Source[] = [];
  for (const one of [file, ...(flags.with ?? [])]) {
    const source = readSource(one);
    if (!source.ok) {
      fail(this, exitCodes.usage, source.reason);
      return;
    }
    sources.push(source.value);
  }
  const [module, ...others] = sources;
  if (module === undefined) throw new Error("assert: the first of them was read");
  const read = readCall(module, others, call, flags.gas);
  if (!read.ok) {
    fail(this, exitCodes.usage, read.reason);
    return;
  }
  const expect: ContractExpectation[] = [];
  for (const written of flags.expect ?? []) {
    const expected = readExpectation(written, module, sourceFinder([module, ...others]));
    if (!expected.ok) {
      fail(this, exitCodes.usage, expected.reason);
      return;
    }
    expect.push(expected.value);
  }
  await sendOrPropose(this, flags, { ...read.value, expect });
}

/** Changes the policy of a key or role: who signs for it. */
export async function contractPolicy(
  this: Context,
  flags: SendFlags & ForSigning,
  who: string,
  policy: string,
): Promise<void> {
  const session = startSession({ sha256, find: () => undefined }, emptySource);
  if ("refused" in session) throw new Error("assert: an empty module checks");
  const ran = runLine(session, `(${principalOf(who)}, ${principalOf(policy)})`);
  const value = "called" in ran ? ran.called.outcome.value : undefined;
  if (value === undefined || !("type" in ran) || ran.type !== "(Principal, Principal)") {
    const why = "refused" in ran ? ran.refused : "two principals are needed";
    fail(this, exitCodes.usage, `${why}\na principal is key("..."), atLeast(2, [...]) or role(key("..."), "name")`);
    return;
  }
  const [, of, by] = value as Data;
  await sendOrPropose(this, flags, { kind: "policy", who: of as Data, policy: by as Data });
}

async function sendOrPropose(context: Context, flags: SendFlags & ForSigning, command: PlainCommand): Promise<void> {
  const { keys = [], until, out } = flags;
  if (keys.length === 0) {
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
  context.process.stdout.write(
    `${out} needs the signatures of ${keys.length} keys. Next, as each of them: ${commandLine("contract", "sign", out)}\n`,
  );
}

/** Shows a command and signs it with this client's key, after a confirmation if there is a terminal. */
export async function contractSign(this: Context, flags: SignFlags, file: string): Promise<void> {
  const read = readProposal(file);
  const identity = readIdentity(flags, this.process.env);
  if (!read.ok || !identity.ok) {
    fail(this, exitCodes.usage, read.ok ? (identity.ok ? "" : identity.reason) : read.reason);
    return;
  }
  const { secretSeed, clusterId } = identity.value;
  const proposal = read.value;
  const key = publicKeyOf(secretSeed);
  if (!isAskedOf(proposal, key)) {
    fail(this, exitCodes.usage, `${file} does not ask for this client's key; choose another client with --client ID`);
    return;
  }
  const { stdin, stdout } = this.process;
  stdout.write(`${showCommand(proposal.command, sourceFinder())}\nvalid up to log index ${proposal.until}\n`);
  if (stdin.isTTY === true && !flags.yes && !(await confirm("Sign it?", this.process))) {
    fail(this, exitCodes.failed, "not signed, as you answered");
    return;
  }
  const signed = withSignature(proposal, key, opensslEngine.sign(messageOf(clusterId, proposal), secretSeed));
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

/** Sends a command that all its keys have signed. */
export async function contractSubmit(this: Context, flags: SendFlags, file: string): Promise<void> {
  const read = readProposal(file);
  const command = read.ok ? signedCommandOf(read.value) : undefined;
  if (command === undefined) {
    fail(
      this,
      exitCodes.usage,
      read.ok ? `${file}: some of its keys have not signed yet; each signs with ${juno} contract sign` : read.reason,
    );
    return;
  }
  await sendPayloads(this, flags, [encodeContractCommand(command)]);
}

/** Prints this client's principal. */
export function contractWho(this: Context, flags: WhichClient): void {
  const identity = readIdentity(flags, this.process.env);
  if (!identity.ok) {
    fail(this, exitCodes.usage, identity.reason);
    return;
  }
  const hash = sha256(publicKeyOf(identity.value.secretSeed));
  this.process.stdout.write(`key("${bytesToHex(hash)}")\n`);
}
