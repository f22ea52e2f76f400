/**
 * Sends signed commands so that they keep their order: no connection carries a command before it has carried all earlier ones that are
 * still under way. Nodes keep that order in their pools and relays.
 *
 * Rule  docs/internals/requests.md, Order
 */
import { batchBytesMax } from "../../wire/limits.ts";
import type { NodeId, RequestId } from "../../wire/types.ts";
import type { Job, SignedCommand } from "./command.ts";
import { chosenNode } from "./preference.ts";
import type { Pump } from "./pump.ts";

/** Commands that were signed together. They are ready once their record is durable, or at once if their job keeps none. */
export type Chunk = { readonly job: Job; readonly commands: readonly SignedCommand[]; isReady: boolean };

/** Commands of one batch; each batch also costs a signature. */
export const batchCommandsMax = 1000;

export function markRecorded({ chunks }: Pump, commands: readonly SignedCommand[]): void {
  const chunk = chunks.find((one) => one.commands === commands);
  if (chunk !== undefined) chunk.isReady = true;
}

/** Sends the first chunks, as far as they are ready. Without a node they count as lost, and the retry sends them. */
export function sendSigned(pump: Pump): void {
  const { chunks, numbered, preference } = pump;
  const node = chosenNode(preference);
  for (let chunk = chunks[0]; chunk?.isReady; chunk = chunks[0]) {
    chunks.shift();
    const { job, commands } = chunk;
    const open = commands.filter(({ request }) => numbered.get(request)?.job === job);
    sendFirst(pump, open, node === undefined ? [] : [node], job.batched);
  }
}

/** Sends commands, whose numbers ascend, for the first time. */
export function sendFirst(
  pump: Pump,
  commands: readonly SignedCommand[],
  nodes: Iterable<NodeId>,
  batched: boolean,
): void {
  const { numbered, sentUpTo, emit } = pump;
  const newest = commands.at(-1)?.request;
  if (newest === undefined) return;
  const envelopes = commands.map(({ envelope }) => envelope);
  const frames = batched ? framesOf(pump, envelopes) : envelopes;
  for (const node of nodes) {
    sendUpTo(pump, [node], newest);
    for (const frame of frames) emit({ kind: "send", node, frame, isRepeat: false });
    sentUpTo.set(node, Math.max(newest, sentUpTo.get(node) ?? 0));
  }
  pump.newestSent = Math.max(newest, pump.newestSent);
  for (const { request, envelope } of commands) {
    const command = numbered.get(request);
    if (command !== undefined) command.state = { kind: "sent", request, envelope };
  }
}

/** Sends each node those commands up to this number that only other connections have carried. */
export function sendUpTo(pump: Pump, nodes: Iterable<NodeId>, request: number): void {
  const { pending, sentUpTo, newestSent } = pump;
  const last = Math.min(request, newestSent);
  const lacking = [...nodes].filter((node) => (sentUpTo.get(node) ?? 0) < last);
  if (lacking.length === 0) return;
  const open = [...pending.requests.keys().filter((id) => id <= last)];
  sendChosen(pump, lacking, (carried) => open.filter((id) => id > carried), false);
  for (const node of lacking) sentUpTo.set(node, last);
}

/** Sends these requests again; their numbers ascend. */
export function repeatRequests(pump: Pump, requests: readonly RequestId[], nodes: Iterable<NodeId>): void {
  const newest = requests.at(-1);
  if (newest === undefined) return;
  sendChosen(pump, nodes, (carried) => requests.filter((id) => id <= carried), true);
  sendUpTo(pump, nodes, newest);
}

/** Nodes whose connections have carried the same commands share their batches, since each batch costs a signature. */
function sendChosen(
  pump: Pump,
  nodes: Iterable<NodeId>,
  choose: (carried: number) => RequestId[],
  isRepeat: boolean,
): void {
  for (const [carried, alike] of Map.groupBy(nodes, (node) => pump.sentUpTo.get(node) ?? 0)) {
    for (const frame of framesOf(pump, sentEnvelopes(pump, choose(carried))))
      for (const node of alike) pump.emit({ kind: "send", node, frame, isRepeat });
  }
}

/** A command whose record is not durable must not leave. */
function sentEnvelopes({ numbered }: Pump, requests: readonly RequestId[]): Uint8Array[] {
  return requests.flatMap((request) => {
    const state = numbered.get(request)?.state;
    return state?.kind === "sent" ? [state.envelope] : [];
  });
}

/** Packs commands into batches, if the client has the key to sign them. */
function framesOf({ signing }: Pump, envelopes: readonly Uint8Array[]): readonly Uint8Array[] {
  if (signing === undefined || envelopes.length <= 1) return envelopes;
  const frames: Uint8Array[] = [];
  let [from, bytes] = [0, 0];
  for (const [at, { length }] of envelopes.entries()) {
    if (at - from === batchCommandsMax || (at > from && bytes + length > batchBytesMax)) {
      frames.push(signing.identity.batch(envelopes.slice(from, at)));
      [from, bytes] = [at, 0];
    }
    bytes += length;
  }
  return [...frames, signing.identity.batch(envelopes.slice(from))];
}
