/**
 * A command that several keys sign, as a file that goes from one signer to the next: JSON, with bytes in hex. Signers see a description
 * that is computed from these bytes, never text from the file.
 */
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import type { Encoded } from "../hopper/json/encode-json.ts";
import { textOfBytes } from "../hopper/run/codec/canonical.ts";
import {
  decodeContractCommand,
  encodeContractCommand,
  isValidatorCommand,
  type PlainCommand,
  type SignedCommand,
  signingBytes,
} from "./contract-command.ts";

export type Proposal = {
  readonly command: PlainCommand;
  readonly until: number;
  readonly keys: readonly Uint8Array[];
  /** In the order of the keys; undefined for a key that has not signed yet. */
  readonly signatures: readonly (Uint8Array | undefined)[];
};

export type SignedFile = {
  readonly command: string;
  readonly until: number;
  readonly keys: readonly string[];
  readonly signatures: readonly (string | null)[];
};

export function signedFileOf({ command, until, keys, signatures }: Proposal): SignedFile {
  return {
    command: bytesToHex(encodeContractCommand(command)),
    until,
    keys: keys.map((key) => bytesToHex(key)),
    signatures: signatures.map((one) => (one === undefined ? null : bytesToHex(one))),
  };
}

/** Checks the form, not the signatures. A reason begins with the name of a member. */
export function readSignedFile(file: unknown): Encoded<Proposal> {
  const refuse = (reason: string): Encoded<never> => ({ ok: false, reason });
  const { command, until, keys, signatures }: Partial<Record<keyof SignedFile, unknown>> = Object(file);
  const decoded = isHex(command) ? decodeContractCommand(hexToBytes(command)) : undefined;
  if (decoded === undefined || decoded.kind === "signed" || isValidatorCommand(decoded))
    return refuse("command: expected a call, a policy or a publication in hex");
  if (typeof until !== "number" || !Number.isSafeInteger(until) || until < 0)
    return refuse("until: expected a log index");
  if (!Array.isArray(keys) || !keys.every((key) => isHex(key) && key.length === 64))
    return refuse("keys: expected public keys of 64 hex digits");
  if (
    !Array.isArray(signatures) ||
    signatures.length !== keys.length ||
    !signatures.every((one) => one === null || isHex(one))
  )
    return refuse("signatures: expected one in hex, or null, for each key");
  const given = signatures.map((one) => (one === null ? undefined : hexToBytes(one)));
  return { ok: true, value: { command: decoded, until, keys: keys.map((key) => hexToBytes(key)), signatures: given } };
}

function isHex(text: unknown): text is string {
  return typeof text === "string" && Number.isInteger(text.length / 2) && /^[\da-f]*$/i.test(text);
}

function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  return textOfBytes(a) === textOfBytes(b);
}

/** The bytes that each of its keys signs. */
export function messageOf(cluster: Uint8Array, { command, until, keys }: Proposal): Uint8Array {
  return signingBytes(cluster, { kind: "signed", inner: command, until, keys: keys.map(textOfBytes) });
}

export function isAskedOf({ keys }: Proposal, key: Uint8Array): boolean {
  return keys.some((one) => isSameKey(one, key));
}

/** The proposal with the signature of one of its keys added. */
export function withSignature(proposal: Proposal, key: Uint8Array, signature: Uint8Array): Proposal {
  const { keys, signatures } = proposal;
  return { ...proposal, signatures: keys.map((one, i) => (isSameKey(one, key) ? signature : signatures[i])) };
}

/** Undefined as long as a signature is missing. */
export function signedCommandOf({ command, until, keys, signatures }: Proposal): SignedCommand | undefined {
  const given = signatures.filter((one) => one !== undefined);
  if (given.length < keys.length) return undefined;
  return {
    kind: "signed",
    inner: command,
    until,
    keys: keys.map(textOfBytes),
    signatures: given.map(textOfBytes),
  };
}
