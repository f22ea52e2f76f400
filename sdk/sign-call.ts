/**
 * End users are keys, not clients. A user signs a call with a key of WebCrypto, and any client relays it without lending its own authority.
 * This needs rules 3.
 *
 *     const signed = await signCall({ genesis, interface: invoice, call, keys: [keyPair], after: index });   // in the browser
 *     await ledger.send({ signed });                                                                         // in the service
 */

import { hexToBytes } from "@noble/hashes/utils.js";
import type { ModuleInterface } from "../hopper/json/interface.ts";
import {
  isAskedOf,
  messageOf,
  type Proposal,
  readSignedFile,
  type SignedFile,
  signedFileOf,
  withSignature,
} from "../state-machine/proposal.ts";
import { encodeTypedCall, type ShownCall, showTypedCall, type TypedCall } from "../state-machine/typed-call.ts";
import type { Checked } from "../wire/types.ts";
import { checkCommand, checkOptions, commandGuards, kinds, type Warned } from "./check-options.ts";
import { copyOf } from "./copy-of.ts";
import { type GenesisFile, readGenesis } from "./genesis.ts";
import { membersAfter, principalOfKey } from "./named-members.ts";
import { toJson } from "./native-values.ts";
import type { WebKey } from "./sign.ts";

/** An Ed25519 public key: one of WebCrypto, its 32 bytes, or these in hex. */
export type PublicKey = WebKey | Uint8Array | string;
export type KeyPair = { readonly publicKey: WebKey; readonly privateKey: WebKey };

export type SignCallOptions = {
  /** It also gives the keys for names such as `@north`. After the members have changed, use `withConfiguration`. */
  readonly genesis: GenesisFile;
  /** Of the called module, and of others whose tables `expect` names. Use your own copy: a false one could swap two parameters. */
  readonly interface: ModuleInterface | readonly ModuleInterface[];
  readonly call: TypedCall;
  /** All who sign. A pair signs now; the owner of a public key signs later, by `addSignature` or `juno contract sign`. */
  readonly keys: readonly (KeyPair | PublicKey)[];
  /** A recent log index. The call expires one to two million entries after it. */
  readonly after: number;
};

const { object, number } = kinds;
const signNames = {
  known: { genesis: object, interface: object, call: object, keys: object, after: number },
  guarded: commandGuards,
  elsewhere: { until: "the expiry is computed from after" },
};

/** Two equal payments need different bytes, so the end is drawn at random. */
const validEntries = 1_000_000;

/** The principal that a key is in contracts: `"key:HASH"`. */
export function principalOf(publicKey: Uint8Array | string): string;
export function principalOf(publicKey: WebKey): Promise<string>;
export function principalOf(publicKey: PublicKey): string | Promise<string> {
  return isRaw(publicKey) ? principalOfKey(rawBytes(publicKey)) : bytesOf(publicKey).then(principalOfKey);
}

/** The result runs once, however often it is sent. Rejects with a `TypeError` that names a mistake in the call. */
export async function signCall(options: SignCallOptions): Promise<SignedFile & Warned> {
  // The signed file has a fixed form, so the warnings are a property that JSON leaves out.
  const warnings = [...checkOptions(options, signNames), ...checkCommand(options.call ?? {}).warnings];
  const { interface: given, call, after } = options;
  const genesis = copyOf(options.genesis);
  const keys = copyOf(options.keys);
  if (!Number.isSafeInteger(after) || after < 0) throw new TypeError("after: expected a recent log index");
  if (keys.length === 0) throw new TypeError("keys: expected at least one key");
  const find = (path: string): ModuleInterface | undefined => [given].flat().find((one) => one.path === path);
  const command = must(encodeTypedCall(toJson(call), find, membersAfter(genesis, [])));
  const [random = 0] = crypto.getRandomValues(new Uint32Array(1));
  let proposal: Proposal = {
    command,
    until: after + validEntries + (random % validEntries),
    keys: await Promise.all(keys.map((key) => bytesOf(isPair(key) ? key.publicKey : key))),
    signatures: keys.map(() => undefined),
  };
  for (const pair of keys.filter(isPair)) proposal = await signWith(genesis, proposal, pair);
  const file = signedFileOf(proposal);
  return warnings.length === 0 ? file : Object.defineProperty(file, "warnings", { value: warnings });
}

/** Adds a further party's signature. Show that party the call first: `readSignedCall`. */
export async function addSignature(genesis: GenesisFile, signed: SignedFile, key: KeyPair): Promise<SignedFile> {
  return signedFileOf(await signWith(copyOf(genesis), must(readSignedFile(signed)), key));
}

/** The call in a signed file, and the principals that it lists. It checks no signature. Throws a `TypeError` for anything else. */
export function readSignedCall(
  signed: unknown,
  called?: ModuleInterface,
): ShownCall & { readonly gas: number; readonly signers: readonly string[] } {
  const { command, keys } = must(readSignedFile(signed));
  if (command.kind !== "call") throw new TypeError("the signed command is not a call");
  return { ...showTypedCall(command, called), gas: command.gasLimit, signers: keys.map((key) => principalOf(key)) };
}

async function signWith(
  genesis: GenesisFile,
  proposal: Proposal,
  { publicKey, privateKey }: KeyPair,
): Promise<Proposal> {
  const key = await bytesOf(publicKey);
  if (!isAskedOf(proposal, key)) throw new TypeError("the command does not list this key");
  const message = Uint8Array.from(messageOf(must(readGenesis(genesis)).cluster, proposal));
  return withSignature(proposal, key, new Uint8Array(await crypto.subtle.sign("Ed25519", privateKey, message)));
}

function must<T>(checked: Checked<T>): T {
  if (!checked.ok) throw new TypeError(checked.reason);
  return checked.value;
}

function isPair(key: KeyPair | PublicKey): key is KeyPair {
  return typeof key === "object" && "privateKey" in key;
}

function isRaw(key: PublicKey): key is Uint8Array | string {
  return typeof key === "string" || key instanceof Uint8Array;
}

function rawBytes(key: Uint8Array | string): Uint8Array {
  const bytes = typeof key === "string" ? hexToBytes(key) : key;
  if (bytes.length !== 32) throw new TypeError("an Ed25519 public key has 32 bytes");
  return bytes;
}

async function bytesOf(key: PublicKey): Promise<Uint8Array> {
  return rawBytes(isRaw(key) ? key : new Uint8Array(await crypto.subtle.exportKey("raw", key)));
}
