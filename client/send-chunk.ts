/** Signs the next commands of a job and sends them, or holds them until the caller's record of them is durable. */
import { batchBytesMax } from "../wire/limits.ts";
import type { NodeId } from "../wire/types.ts";
import { type Job, nextPayload, type SignedCommand } from "./job.ts";
import { clockMicros } from "./next-number.ts";
import { addRequest, numberFor, roomFor } from "./pending.ts";
import type { Owner, Pump } from "./pump.ts";
import { startSilence } from "./retry.ts";

/** Commands of one batch; each batch also costs a signature. */
export const batchCommandsMax = 1000;
/** Single commands signed in one turn: some 6 ms. */
export const singlesPerTurn = 256;
/** Upper bound of what the envelope adds to a payload. */
export const envelopeBytes = 256;

/** Signed commands that are sent once the caller's record of them is durable. */
export type Held = { readonly job: Job; readonly signed: readonly SignedCommand[]; readonly makeDurable: () => void };

/** Signs the job's next commands, and sends them unless they have to wait for `makeDurable`. */
export function sendChunk(pump: Pump, job: Job, node: NodeId): Omit<Held, "job" | "makeDurable"> & Partial<Held> {
  const { pending } = pump;
  const now = performance.now();
  const signed: SignedCommand[] = [];
  // Recording commands takes as long again as signing them, and the caller has other work too.
  const countMax = job.batched && job.onSigned === undefined ? batchCommandsMax : singlesPerTurn;
  const isSentAlone = !job.batched && job.onSigned === undefined;
  let bytes = 0;
  while (job.next !== undefined && signed.length < countMax) {
    const reserve = job.next.length + envelopeBytes;
    if (roomFor(pending, reserve) < 1 || (signed.length > 0 && bytes + reserve > batchBytesMax)) break;
    const { payload, position } = nextPayload(job);
    const command = sign(pump, { job, position, refusals: 0 }, payload, now);
    job.openRequests++;
    signed.push(command);
    bytes += command.envelope.length;
    // A frame that is not accepted counts as lost: the retry sends it again.
    if (isSentAlone) pump.send(node, command.envelope);
  }
  if (signed.length === 0 || isSentAlone) return { signed };
  const makeDurable = job.onSigned?.(signed);
  if (makeDurable !== undefined) return { signed, makeDurable };
  sendSigned(pump, job, signed, node);
  return { signed };
}

export function sendSigned(
  { identity, send }: Pump,
  { batched }: Job,
  signed: readonly SignedCommand[],
  node: NodeId,
): void {
  if (batched) send(node, identity.batch(signed.map(({ envelope }) => envelope)));
  else for (const { envelope } of signed) send(node, envelope);
}

/** Gives a command its number, and counts it as under way. */
export function sign(pump: Pump, owner: Owner, payload: Uint8Array, now: number): SignedCommand {
  const { pending, retry, numbering, identity, owners } = pump;
  if (pending.requests.size === 0) startSilence(retry, now);
  const request = numberFor(pending, numbering.usedByCommands, clockMicros());
  const envelope = identity.command(request, payload);
  addRequest(pending, request, envelope, now);
  owners.set(request, owner);
  return { position: owner.position, request, envelope };
}
