/**
 * The messages of faulty clients. Each fault returns a function that sends one batch to every node. Any number of clients can run a fault,
 * and a stopped one can start again.
 *
 *     const send = wrongSignatures(await dialRawClient(configFile));
 *     using sending = setInterval(send, noiseEveryMs);
 */
import type { JunoClient } from "../../client/client.ts";
import type { RawClient } from "./raw-client.ts";

export const noiseEveryMs = 20;
export const noiseBatchCount = 200;
const wrongEvery = 8;
/** With so many accounts, `ObserveAccounts` fills its list, and has a result of some 10 KB. */
const listedAccounts = 1500;

export const smallCommand: Uint8Array = Buffer.from("ObserveAccount a");

/** Changes the lowest bit of the signature's scalar. The signature stays well-formed, so only a full check refuses it. */
export function withWrongSignature(command: Uint8Array): Uint8Array {
  const changed = Buffer.from(command);
  const offset = changed.length - 32;
  changed.writeUInt8(changed.readUInt8(offset) ^ 1, offset);
  return changed;
}

/** Every eighth command has a wrong signature. Only one command of a batch is new, so the sender has little work, yet no frame repeats. */
export function wrongSignatures(raw: RawClient): () => void {
  const commandAt = (place: number): Uint8Array =>
    place % wrongEvery === 0 ? withWrongSignature(raw.command(smallCommand)) : raw.command(smallCommand);
  const commands = Array.from({ length: noiseBatchCount }, (_, place) => commandAt(place));
  return () => raw.sendToAll(raw.identity.batch(commands.with(0, commandAt(0))));
}

/** Creates the accounts that make the result of `largeRepeats` large. Once is enough for a cluster. */
export async function prepareLargeResult(client: JunoClient): Promise<void> {
  const commands = Array.from({ length: listedAccounts }, (_, i) => `CreateAccount ${"a".repeat(28)}${i}`);
  await Promise.all(client.sendBatch(commands));
}

/** The batch holds copies of one command, and each copy asks for its large result again. */
export function largeRepeats(raw: RawClient): () => void {
  const batch = raw.identity.batch(Array(noiseBatchCount).fill(raw.command(Buffer.from("ObserveAccounts"))));
  return () => raw.sendToAll(batch);
}
