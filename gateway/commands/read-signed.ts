/** Reads `{"signed","greetings"}`: a command that its sender has signed, and its greetings to the validators, all in base64. */
import type { MatchingConfig } from "../../client/core/matching.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { open } from "../../wire/envelope.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { Checked, ClientId, Digest, NodeId, RequestId } from "../../wire/types.ts";

export type SignedCommand = {
  readonly client: ClientId;
  readonly request: RequestId;
  readonly envelope: Uint8Array;
  readonly payload: Uint8Array;
  /** The first frame of a connection to each validator. */
  readonly greetings: ReadonlyMap<NodeId, Uint8Array>;
};

export type Members = Omit<MatchingConfig, "client"> & { readonly clients: ReadonlyMap<ClientId, Uint8Array> };

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

type Envelope = Omit<SignedCommand, "greetings"> & { readonly message: Uint8Array; readonly signature: Uint8Array };

/** Undefined if it is not a command of this cluster. Checks no signature. */
export function readEnvelope(cluster: Digest, signed: string): Envelope | undefined {
  const envelope = Buffer.from(signed, "base64");
  const reader = createCommandReader(cluster);
  if (!reader.read(envelope, 0, envelope.length)) return undefined;
  return {
    client: reader.client as ClientId,
    request: reader.request as RequestId,
    envelope,
    payload: envelope.subarray(reader.payloadStart, reader.payloadEnd),
    message: envelope.subarray(reader.signedStart, reader.signedEnd),
    signature: envelope.subarray(reader.signatureStart, reader.signatureStart + 64),
  };
}

/** Checks every signature, so that a stranger cannot connect in a client's name. */
export function readSigned(
  members: Members,
  { signed, greetings }: { readonly signed: string; readonly greetings: readonly string[] },
): Checked<SignedCommand> {
  const command = readEnvelope(members.cluster, signed);
  if (command === undefined) return refuse("signed is not a command of this cluster");
  const { client, message, signature } = command;
  const key = members.clients.get(client);
  if (key === undefined) return refuse(`the cluster has no client ${client}`);
  if (!members.verify(signature, message, key)) {
    return refuse(`the command is not signed with the key of client ${client}`);
  }
  const frames = new Map<NodeId, Uint8Array>();
  for (const greeting of greetings) {
    const frame = Buffer.from(greeting, "base64");
    const opened = open(frame, members.cluster);
    if (!opened.ok || opened.value.body.$case !== "hello" || opened.value.signer !== client) {
      return refuse("a greeting is not a HELLO of this client");
    }
    if (!members.verify(opened.value.signature, opened.value.signed, key)) {
      return refuse("a greeting has a wrong signature");
    }
    const { node } = opened.value.body.value;
    if (members.validators.has(node)) frames.set(node, frame);
  }
  const needed = faultyMax(members.validators.size) + 1;
  if (frames.size < needed)
    return refuse(`greetings to at least ${needed} current validators are needed, preferably to all`);
  return { ok: true, value: { ...command, greetings: frames } };
}
