/** Turns the commands of a request into payloads. A mistaken command is not sent: it would only be refused. */
import { createHash } from "node:crypto";
import { isTable } from "../../cluster/settings/layers.ts";
import type { CommandBody } from "../../sdk/types.ts";
import { parse } from "../../state-machine/demo/parse.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import { inSlices } from "../in-slices.ts";
import { type Failure, notSent } from "./command-answers.ts";
import { type ContractSource, payloadOfCall, payloadOfSigned } from "./contract-call.ts";

export type GivenCommand = string | CommandBody;

export type Reading = ContractSource & {
  /** Why the gateway does not act with its own authority; undefined if it does. */
  readonly refusal: string | undefined;
};

/** A failure has the position of its `command`. */
export async function encodeCommands(
  reading: Reading,
  given: readonly GivenCommand[],
  signal: AbortSignal,
): Promise<readonly Uint8Array[] | Failure> {
  const payloads: Uint8Array[] = [];
  for await (const one of inSlices(given)) {
    if (signal.aborted) return notSent("no-quorum", "the gateway stops");
    const payload = await encodeCommand(reading, typeof one === "string" ? { command: one } : one, signal);
    if ("code" in payload) return { ...payload, command: payloads.length };
    if (payload.length > payloadBytesMax) return { ...tooLong, command: payloads.length };
    payloads.push(payload);
  }
  return payloads;
}

const tooLong: Failure = notSent("too-large", `a command has at most ${payloadBytesMax} bytes`);

async function encodeCommand(
  reading: Reading,
  { command = "", call, signed }: CommandBody,
  signal: AbortSignal,
): Promise<Uint8Array | Failure> {
  if (signed !== undefined) return payloadOfSigned(reading, signed, signal);
  if (reading.refusal !== undefined) return notSent("unsigned", reading.refusal);
  if (call !== undefined) return payloadOfCall(reading, call, signal);
  if (command.length > payloadBytesMax) return tooLong;
  if (!command.isWellFormed()) return notSent("malformed", "the command has half of a surrogate pair");
  const parsed = parse(command);
  if (parsed.ok) return new TextEncoder().encode(command);
  const detail = parsed.hint === "" ? parsed.text : `${parsed.text}; ${parsed.hint}`;
  return { ...notSent("malformed", detail), position: parsed.position };
}

/** Equal for bodies that differ only in their notation: blanks, escapes, the order of members, or members that are ignored. */
export async function hashOfCommands(given: readonly GivenCommand[]): Promise<Uint8Array> {
  const hash = createHash("sha256");
  for await (const one of inSlices(given)) {
    const text = typeof one === "string" ? one : one.command;
    hash.update(`${JSON.stringify(text?.trim() ?? inOrder(one))}\n`);
  }
  return hash.digest();
}

function inOrder(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inOrder);
  if (!isTable(value)) return value;
  const names = Object.keys(value).sort();
  return { members: names.map((name) => [name, inOrder(value[name])]) };
}
