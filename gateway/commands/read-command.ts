/** Turns the commands of a request into payloads. A mistaken command is not sent: it would only be refused. */

import { createHash } from "node:crypto";
import { isTable } from "../../config/settings/layers.ts";
import type { CommandBody } from "../../sdk/types.ts";
import { contractsOffText } from "../../state-machine/application.ts";
import { parse } from "../../state-machine/demo/parse.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import { type Failure, notSent, stopping, tooLong } from "../http/command-answers.ts";
import { inSlices } from "../in-slices.ts";
import type { ContractBody } from "../replica/contract-call.ts";

export type GivenCommand = string | CommandBody;

/** The list ends with the first failure. */
export type EncodeContracts = (
  bodies: readonly ContractBody[],
  signal: AbortSignal,
) => Promise<readonly (Uint8Array | Failure)[]>;

export type Reading = {
  readonly replica: { readonly encodeContracts: EncodeContracts };
  /** Why the gateway does not act with its own authority; undefined if it does. */
  readonly refusal: string | undefined;
};

/** A failure has the position of its `command`. `forbids` says why the caller may not send a payload. */
export async function encodeCommands(
  { replica, refusal, hasApplication }: Reading & { readonly hasApplication: boolean },
  given: readonly GivenCommand[],
  signal: AbortSignal,
  forbids: (payload: Uint8Array) => string | undefined,
): Promise<readonly Uint8Array[] | Failure> {
  const read = given.map((one) => contractOrText(typeof one === "string" ? { command: one } : one, refusal));
  const bodies = read.filter((one) => typeof one !== "string" && "contract" in one).map((one) => one.contract);
  if (hasApplication && bodies.length > 0) return notSent("off", contractsOffText);
  // All in one message to the replica's thread.
  const ofContracts = (bodies.length === 0 ? [] : await replica.encodeContracts(bodies, signal)).values();
  const payloads: Uint8Array[] = [];
  for await (const one of inSlices(read)) {
    if (signal.aborted) return stopping;
    const payload =
      typeof one === "string" ? payloadOfText(one, hasApplication) : "code" in one ? one : ofContracts.next().value;
    if (payload === undefined) throw new Error("assert: each command before a failure has its payload");
    if ("code" in payload) return { ...payload, command: payloads.length };
    if (payload.length > payloadBytesMax) return { ...tooLong, command: payloads.length };
    const lack = forbids(payload);
    if (lack !== undefined) return { ...notSent("no-scope", lack), command: payloads.length };
    payloads.push(payload);
  }
  return payloads;
}

function contractOrText(
  { command = "", call, signed }: CommandBody,
  refusal: string | undefined,
): { readonly contract: ContractBody } | string | Failure {
  if (signed !== undefined) return { contract: { signed } };
  if (refusal !== undefined) return notSent("unsigned", refusal);
  return call === undefined ? command : { contract: { call } };
}

function payloadOfText(command: string, hasApplication: boolean): Uint8Array | Failure {
  if (command.length > payloadBytesMax) return tooLong;
  if (!command.isWellFormed()) return notSent("malformed", "the command has half of a surrogate pair");
  const parsed = hasApplication ? undefined : parse(command);
  if (parsed?.ok !== false) return new TextEncoder().encode(command);
  const detail = parsed.hint === "" ? parsed.text : `${parsed.text}; ${parsed.hint}`;
  return { ...notSent("malformed", detail), position: parsed.position };
}

/** Equal for bodies that differ only in their notation: blanks, escapes, the order of members, or members that are ignored. */
export async function hashOfCommands(given: readonly GivenCommand[], keepsBlanks = false): Promise<Uint8Array> {
  const hash = createHash("sha256");
  for await (const one of inSlices(given)) {
    const text = typeof one === "string" ? one : one.command;
    hash.update(`${JSON.stringify((keepsBlanks ? text : text?.trim()) ?? inOrder(one))}\n`);
  }
  return hash.digest();
}

function inOrder(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inOrder);
  if (!isTable(value)) return value;
  const names = Object.keys(value).sort();
  return { members: names.map((name) => [name, inOrder(value[name])]) };
}
