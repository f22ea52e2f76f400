/** The public part of a step: the commands of std/deal, and the heads that it computes. No compiler runs, so browsers can use it too. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { NamedShape, Shape } from "../hopper/ir/ir.ts";
import type { JsonValue } from "../hopper/json/interface.ts";
import { bytesOfHex, bytesOfText, encode, encodeFree } from "../hopper/run/codec/canonical.ts";
import { decode } from "../hopper/run/codec/decode.ts";
import { hexOf } from "../hopper/run/print/show.ts";
import { type Bytes, type Data, type List, principal, type Value } from "../hopper/run/value.ts";
import { type CallCommand, jsonOfBytes } from "../state-machine/typed-call.ts";
import type { Sha256 } from "./items.ts";

/** Of hopper/std/deal.hop. Gateways call only versions of this lineage, so other code under its path gets none of their signatures. */
export const dealModuleHash = "88aa76a4acfab203d9d2f0bbe23bf73dfb198bc2c11786ec816574a2709b54e0";

/** Hashes are in hex, and parties are principals such as `key:HASH`. */
export type PublicStep = {
  /** The head that the step follows; undefined for an opening. */
  readonly before: string | undefined;
  readonly by: string;
  /** Milliseconds since 1970. */
  readonly time: number;
  readonly root: string;
  /** The canonical bytes of a list of std/deal's `Payment`, in hex. */
  readonly payments: string;
};

export const principalForm: RegExp = /^key:[\da-f]{64}$/;
export const noPayments = "80";

const forms = {
  text: { of: "Text" },
  bytes: { of: "Bytes" },
  number: { of: "Nat" },
  time: { of: "Time" },
  principal: { of: "Principal" },
} as const;

export const unitShape: Shape = { of: "named", index: 0 };
export const accountShape: Shape = { of: "named", index: 1 };
const paymentsShape: Shape = { of: "list", item: { of: "named", index: 2 } };

function record(name: string, fields: Readonly<Record<string, Shape>>): NamedShape {
  return { name, constructors: [{ name, fields: Object.values(fields), labels: Object.keys(fields) }], amount: null };
}

/** The types of std/deal's arguments. */
export const dealShapes: readonly NamedShape[] = [
  record("Unit", { issuer: forms.principal, code: forms.text }),
  record("Account", { owner: forms.principal, name: forms.text }),
  record("Payment", { u: unitShape, from: forms.text, to: accountShape, n: forms.number }),
];

/** Sixteen parties with rotated keys and sixteen payments use a small part of it. */
const gasLimit = 1_000_000;

export function bytesValue(hex: string): Bytes {
  return { bytes: bytesOfHex(hex) };
}

export function principalValue(party: string): Data {
  return [principal.key, bytesValue(party.slice("key:".length))];
}

/** A principal of another kind is no gateway's, and gets a text that equals no party's. */
export function principalText([tag, hash]: Data): string {
  return tag === principal.key ? `key:${hexOf(hash as Bytes)}` : "other";
}

export function encodePayments(payments: readonly Data[]): string {
  return hexOf({ bytes: encode({ items: payments }, paymentsShape, dealShapes) });
}

/** Throws unless these are the bytes of payments. */
export function decodePayments(hex: string): readonly Data[] {
  const decoded = decode(bytesOfHex(hex), paymentsShape, dealShapes);
  if (!decoded.ok) throw new RangeError("the payments are malformed");
  return (decoded.value as List).items as readonly Data[];
}

/** Each has `u`, `from`, `to` and `n`. `from` is the name of an account of the party that took the step. */
export function jsonOfPayments(hex: string): readonly JsonValue[] {
  const types = { path: "", hash: "", shapes: dealShapes, commands: [], events: [], tables: [] };
  const json = jsonOfBytes(bytesOfHex(hex), paymentsShape, types);
  return Array.isArray(json) ? json : [];
}

type Argument = readonly [Value, Shape];

/** Those that the head covers, in their order. */
function argumentsOf(parties: readonly string[], { before, by, time, root, payments }: PublicStep): Argument[] {
  const common: Argument[] = [
    [principalValue(by), forms.principal],
    [time, forms.time],
    [bytesValue(root), forms.bytes],
  ];
  return before === undefined
    ? [[{ items: parties.map(principalValue) }, { of: "list", item: forms.principal }], ...common]
    : [[bytesValue(before), forms.bytes], ...common, [{ items: decodePayments(payments) }, paymentsShape]];
}

/** The deal's head after this step. That of an opening is the deal's id too. Throws if the payments are malformed. */
export function headOf(sha256: Sha256, parties: readonly string[], step: PublicStep): string {
  const values = argumentsOf(parties, step).map(([value]) => value);
  return bytesToHex(sha256(bytesOfText(encodeFree([0, ...values]))));
}

function callOf(command: string, given: readonly Argument[], module = dealModuleHash): CallCommand {
  const args = given.map(([value, shape]) => encode(value, shape, dealShapes));
  return { kind: "call", module, command, args, gasLimit, expect: [] };
}

/** The command that all parties sign. */
export function stepCommand(deal: string, parties: readonly string[], step: PublicStep, module?: string): CallCommand {
  const args = argumentsOf(parties, step);
  if (step.before === undefined) return callOf("open", args, module);
  return callOf("step", [[bytesValue(deal), forms.bytes], ...args], module);
}

export function eraseCommand(deal: string, party: string, seal: string, module?: string): CallCommand {
  const args: Argument[] = [
    [bytesValue(deal), forms.bytes],
    [principalValue(party), forms.principal],
    [bytesValue(seal), forms.bytes],
  ];
  return callOf("erase", args, module);
}

/** The query whose receipt a disclosure has. `self` shows which code keeps the row. */
export function rowQuestion(deal: string): { readonly module: string; readonly expression: string } {
  return { module: "std/deal", expression: `(self, get deals[0x"${deal}"] else NoDeal)` };
}
