/** Follows a rotation of the gateway's key: notices the new key, and settles the commands that the old one has signed. */
import type { ClientConfig } from "../config/client-config.ts";
import { readKeyFile } from "../config/files/key-file.ts";
import { nextKeyFile, rememberConfiguration } from "../config/files/next-key.ts";
import { type Identity, readClientIdentity } from "../config/identity.ts";
import { loadEngine } from "../pools/engine.ts";
import { createCommandReader } from "../wire/command-reader.ts";
import type { InForce } from "../wire/configuration.ts";
import { type ClientId, sameBytes } from "../wire/types.ts";
import { commandsWithEnvelope, type KeyedCommand, type Keys, queueAbandoned, queueResult } from "./commands/keys.ts";
import type { ReplicaLink } from "./replica/replica-link.ts";

const lookMs = 500;

/** Calls `onKey` once, when another key of the client is in force and in its folder. Returns a function that stops it. */
export function watchClientKey(
  config: ClientConfig,
  own: Identity,
  newest: () => InForce,
  onKey: () => void,
): () => void {
  const { id, key, passphraseCommand } = config.client;
  const timer = setInterval(() => {
    const listed = newest().configuration.clients.find((one) => one.id === id)?.publicKey ?? own.publicKey;
    const isReplaced = !sameBytes(listed, own.publicKey);
    if (isReplaced) rememberConfiguration(key, own.clusterId, newest());
    const inFile = readKeyFile(key, passphraseCommand, false);
    const next = readKeyFile(nextKeyFile(key), passphraseCommand, false);
    // The identity is read only from keys that are decrypted already, so that no request waits for the command.
    if (!inFile.ok || (sameBytes(inFile.value.publicKey, own.publicKey) && !(isReplaced && next.ok))) return;
    const identity = readClientIdentity(config);
    if (!identity.ok || sameBytes(identity.value.publicKey, own.publicKey)) return;
    clearInterval(timer);
    onKey();
  }, lookMs).unref();
  return () => clearInterval(timer);
}

/** Warns each time that the failure changes. Returns a function that stops it. */
export function watchFailure(failure: () => string | undefined, warn: (text: string) => void): () => void {
  let last: string | undefined;
  const timer = setInterval(() => {
    const text = failure();
    if (text !== undefined && text !== last) warn(text);
    last = text;
  }, lookMs).unref();
  return () => clearInterval(timer);
}

/** Nodes refuse the commands of a former key, so the log alone shows whether they took effect. To be called before any is sent again. */
export async function settleOldCommands(
  keys: Keys,
  replica: ReplicaLink,
  own: Identity,
  client: ClientId,
): Promise<void> {
  const reader = createCommandReader(own.clusterId);
  const { verify } = await loadEngine("openssl");
  const isOwn = ({ envelope }: KeyedCommand): boolean => {
    if (!reader.read(envelope, 0, envelope.length)) return false;
    const signature = envelope.subarray(reader.signatureStart, reader.signatureStart + 64);
    return verify(signature, envelope.subarray(reader.signedStart, reader.signedEnd), own.publicKey);
  };
  const old = commandsWithEnvelope(keys).filter((one) => !isOwn(one));
  if (old.length === 0) return;
  const sought = old.map(({ request, envelope }) => ({ client, request, envelope }));
  const found = await replica.searchBeforeKey(own.publicKey, sought);
  for (const [i, row] of [...old.entries()].reverse()) {
    const { key, position, envelope } = row;
    const isOurs = reader.read(envelope, 0, envelope.length) && reader.client === client;
    const end = found[i] === "never" && !isOurs ? "unknown" : (found[i] ?? "unknown");
    if (typeof end === "object") queueResult(keys, key, position, end);
    else queueAbandoned(keys, row, end, "the gateway's key was replaced before it had a result");
  }
  keys.makeDurable();
}
