/**
 * Finds out from the gateway's copy of the log whether a command took effect, after the validators have answered that it is too old to tell.
 *
 * Rule  docs/internals/requests.md, Request ids: no request takes effect after one that is a whole window above it
 */
import type { AgreedResult } from "../../client/job.ts";
import { requestWindowWidth } from "../../consensus/request-window.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import { type ClientId, type Digest, type LogIndex, type RequestId, sameBytes } from "../../wire/types.ts";
import { inSlices } from "../in-slices.ts";
import { atLeastMs } from "../limits.ts";
import type { Chunk } from "./chunk.ts";
import { type Freshness, waitForReplica } from "./fresh-reads.ts";
import type { Replica } from "./replica.ts";

export type Found = AgreedResult | "never" | "unknown";

export type Sought = { readonly client: ClientId; readonly request: RequestId; readonly envelope: Uint8Array };
type Search = Sought & { readonly resolve: (found: Found) => void };

/** Never rejects. */
export type SearchLog = (command: Sought) => Promise<Found>;

/** One pass over the log serves all commands of a client that are sought at the same time, such as those of a batch. */
export function logSearcher(replica: Freshness & Pick<Replica, "state">, cluster: Digest): SearchLog {
  const reader = createCommandReader(cluster);
  const waiting: Search[] = [];
  let last: Promise<unknown> = Promise.resolve();
  const searchAll = async (): Promise<void> => {
    for (const [client, searches] of Map.groupBy(waiting.splice(0), (one) => one.client)) {
      const highest = Math.max(...searches.map(({ request }) => request));
      let staleAt = Number.POSITIVE_INFINITY;
      const hasEnough = (): boolean => {
        if (replica.state.highestRequest(client) >= highest + requestWindowWidth)
          staleAt = Math.min(staleAt, replica.state.appliedIndex());
        return replica.results.last >= staleAt;
      };
      const isStale = await waitForReplica(replica, hasEnough, atLeastMs);
      // A request inside the window is too old if its result has expired. It can be found, but not ruled out.
      const isComplete = (await searchBackwards(replica, reader, client, searches).catch(() => false)) && isStale;
      for (const { resolve } of searches) resolve(isComplete ? "never" : "unknown");
    }
  };
  return (command) =>
    new Promise((resolve) => {
      if (waiting.push({ ...command, resolve }) === 1) last = last.then(searchAll);
    });
}

/** For commands of one client that a key before `publicKey` has signed. None takes effect after the entry that replaces that key. */
export async function searchBeforeKey(
  replica: Freshness & Pick<Replica, "state">,
  publicKey: Uint8Array,
  commands: readonly Sought[],
): Promise<readonly Found[]> {
  const { results, state } = replica;
  const [first] = commands;
  if (first === undefined) return [];
  const hasRotation = (): boolean =>
    results
      .configurationAfter(results.last)
      ?.configuration.clients.some((one) => sameBytes(one.publicKey, publicKey)) === true;
  const isFinal = await waitForReplica(replica, hasRotation, atLeastMs);
  const found = new Map<Sought, Found>();
  const searches = commands.map((one) => ({ ...one, resolve: (end: Found) => found.set(one, end) }));
  const reader = createCommandReader(clusterIdOf(sha256, state.genesis));
  const isComplete = await searchBackwards(replica, reader, first.client, searches).catch(() => false);
  return commands.map((one) => found.get(one) ?? (isFinal && isComplete ? "never" : "unknown"));
}

/** Resolves the searches that it finds. False if the others may be in a part of the log that is gone. */
async function searchBackwards(
  replica: Freshness & Pick<Replica, "state">,
  reader: CommandReader,
  client: ClientId,
  searches: readonly Search[],
): Promise<boolean> {
  await waitForReplica(replica, () => replica.progress().history === undefined, atLeastMs);
  const open = Map.groupBy(searches, ({ request }): number => request);
  const tooEarly = Math.min(...open.keys()) - requestWindowWidth;
  for await (const { first, commands, outcomes } of inSlices(chunksBackwards(replica))) {
    for (const [row, command] of [...commands.entries()].reverse()) {
      // The entries before a recovery are another cluster's.
      if (first + row <= originIndexOf(replica.state.genesis)) return true;
      const outcome = outcomes[row];
      if (!reader.read(command, 0, command.length)) return false;
      if (outcome === undefined || reader.client !== client) continue;
      for (const { request, envelope, resolve } of open.get(reader.request) ?? []) {
        const index = (first + row) as LogIndex;
        if (sameBytes(envelope, command))
          resolve({ request, index, outcome: Uint8Array.from(outcome), nodes: [], latencyMs: 0 });
      }
      open.delete(reader.request);
      if (open.size === 0 || reader.request <= tooEarly) return true;
    }
    if (first === originIndexOf(replica.state.genesis) + 1) return true;
  }
  return false;
}

function* chunksBackwards({ results }: Freshness): Generator<Chunk, void, undefined> {
  for (
    let chunk = results.chunkAt(results.last);
    chunk !== undefined;
    chunk = results.chunkAt((chunk.first - 1) as LogIndex)
  )
    yield chunk;
}
