/** The accounts of std/money in a benchmark: the commands that open them, and random transfers and questions. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ContractCall, encodeCall } from "../../client/contracts/encode-call.ts";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { withImports } from "../../client/contracts/written-call.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { textOfBytes } from "../../hopper/run/codec/canonical.ts";
import type { Engine } from "../../pools/engine.ts";
import type { KeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeContractCommand, signingBytes } from "../../state-machine/contract-command.ts";
import type { CallCommand } from "../../state-machine/typed-call.ts";
import { ownRoot } from "../data/installation.ts";
import type { Random } from "./random.ts";

export const moneyPath = "std/money";
export const openerPath = "bench/accounts";
/** The code of the unit. Its issuer is the first owner, so it is nobody else's money. */
export const unitCode = "BENCH";

/** Account i belongs to owner i modulo their number. */
export type Accounts = {
  /** Hashes of the owners' keys in hex. */
  readonly owners: readonly string[];
  /** At least one for each owner, and at least two. */
  readonly count: number;
};

type Account = { readonly owner: string; readonly name: string };

/** Enough for days of transfers of 1. */
const balance = 1_000_000_000;
/** About a millisecond of the applier. Larger commands count as long ones, after which a node changes its layout at its next start. */
export const openedAtOnce = 20;
/** No benchmark reaches this log index. */
const farIndex = 1_000_000_000;
const openerFile = join(ownRoot, "bench", "load", "accounts.hop");

export function ownerOf(publicKey: Uint8Array): string {
  return Buffer.from(sha256(publicKey)).toString("hex");
}

/** Publishes std/money, or the module that opens accounts. */
export function publication(path: typeof moneyPath | typeof openerPath): Uint8Array {
  const file = path === moneyPath ? join(ownRoot, "hopper", `${path}.hop`) : openerFile;
  return encodeContractCommand({ kind: "publish", path, source: readFileSync(file, "utf8") });
}

/** The commands with which the first owner issues coins and fills all accounts, in their order. */
export function openingCommands(accounts: Accounts): Uint8Array[] {
  const u = unitOf(accounts);
  const from = { owner: u.issuer, name: "bank" };
  const n = String(BigInt(balance) * BigInt(accounts.count));
  const calls: ContractCall[] = [{ module: moneyPath, command: "issue", args: { u, to: from, n } }];
  for (let first = 0; first < accounts.count; first += openedAtOnce) {
    const length = Math.min(openedAtOnce, accounts.count - first);
    const all = Array.from({ length }, (_, i) => typed(accountAt(accounts, first + i)));
    calls.push({ module: openerPath, command: "open", args: { u, from, all, n: balance } });
  }
  return calls.map(payloadOf);
}

/** A transfer of 1 from a random account of this owner to any other, with JSON values as arguments. */
export function transferCall(accounts: Accounts, owner: number, random: Random): ContractCall {
  const [from, to] = pairOf(accounts, owner, random);
  const args = { u: unitOf(accounts), from: typed(from), to: typed(to), n: "1" };
  return { module: moneyPath, command: "transfer", args };
}

/** The same in Hopper's notation. */
export function writtenTransferCall(accounts: Accounts, owner: number, random: Random): ContractCall {
  const [from, to] = pairOf(accounts, owner, random);
  return { module: moneyPath, command: `transfer(${writtenUnit(accounts)}, ${written(from)}, ${written(to)}, 1)` };
}

/** The first owner issues 1 to this account. */
export function issueCall(accounts: Accounts, number: number): ContractCall {
  return {
    module: moneyPath,
    command: "issue",
    args: { u: unitOf(accounts), to: typed(accountAt(accounts, number)), n: "1" },
  };
}

/** An expression of std/money for the balance of an account. */
export function balanceExpression(accounts: Accounts, number: number): string {
  return `get purse[${writtenUnit(accounts)}, ${written(accountAt(accounts, number))}].amount`;
}

let modules: ReadonlyMap<string, CheckedModule> | undefined;

function commandOf(call: ContractCall): CallCommand {
  modules ??= checkModules();
  const encoded = encodeCall(call, (path) => modules?.get(path));
  if (!encoded.ok) throw new Error(encoded.reason);
  return encoded.value;
}

export function payloadOf(call: ContractCall): Uint8Array {
  return encodeContractCommand(commandOf(call));
}

type Signing = {
  readonly engine: Pick<Engine, "sign">;
  readonly clusterId: Uint8Array;
  readonly key: KeyPair;
  /** Another one for each call, since equal signed commands run once. */
  readonly number: number;
};

/** A call that an end user has signed, for any client to relay. */
export function signedPayloadOf(call: ContractCall, { engine, clusterId, key, number }: Signing): Uint8Array {
  const keys = [textOfBytes(key.publicKey)];
  const unsigned = { kind: "signed", inner: commandOf(call), until: farIndex + number, keys } as const;
  const signature = engine.sign(signingBytes(clusterId, unsigned), key.secretSeed);
  return encodeContractCommand({ ...unsigned, signatures: [textOfBytes(signature)] });
}

function checkModules(): Map<string, CheckedModule> {
  const opener = checkSource({ file: openerFile, text: readFileSync(openerFile, "utf8") });
  if (!opener.ok) throw new Error(opener.reason);
  return new Map([...withImports(opener.value)].map((module) => [module.path, module]));
}

function pairOf(accounts: Accounts, owner: number, random: Random): [from: Account, to: Account] {
  const { owners, count } = accounts;
  const from = owner + owners.length * random.below(Math.ceil((count - owner) / owners.length));
  const to = (from + 1 + random.below(count - 1)) % count;
  return [accountAt(accounts, from), accountAt(accounts, to)];
}

function accountAt({ owners }: Accounts, number: number): Account {
  return { owner: owners[number % owners.length] ?? "", name: `a${Math.floor(number / owners.length)}` };
}

function typed({ owner, name }: Account): { owner: string; name: string } {
  return { owner: `key:${owner}`, name };
}

function written({ owner, name }: Account): string {
  return `Account(key("${owner}"), "${name}")`;
}

function unitOf({ owners }: Accounts): { issuer: string; code: string } {
  return { issuer: `key:${owners[0]}`, code: unitCode };
}

function writtenUnit({ owners }: Accounts): string {
  return `Unit(key("${owners[0]}"), "${unitCode}")`;
}
