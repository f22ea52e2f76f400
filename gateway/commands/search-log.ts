/**
 * Finds out from the gateway's copy of the log whether a command took effect, after the validators have answered that it is too old to tell.
 *
 * Rule  docs/internals/requests.md, Clients: no request takes effect after one that is a whole window above it
 */
import type { Receipt } from "../../client/job.ts";
import { requestWindowWidth } from "../../consensus/request-window.ts";
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { originIndexOf } from "../../wire/genesis.ts";
import { type ClientId, type Digest, type LogIndex, type RequestId, sameBytes } from "../../wire/types.ts";
import { inSlices } from "../in-slices.ts";
import { atLeastMs } from "../limits.ts";
import type { Chunk } from "../replica/chunk.ts";
import { type Freshness, waitForReplica } from "../replica/fresh-reads.ts";
import type { Replica } from "../replica/replica.ts";

export type Found = Receipt | "never" | "unknown";

type Sought = { readonly client: ClientId; readonly request: RequestId; readonly envelope: Uint8Array };
type Search = Sought & { readonly resolve: (found: Found) => void };

/** Never rejects. */
export type SearchLog = (command: Sought) => Promise<Found>;

/** One pass over the log serves all commands of a client that are sought at the same time, such as those of a batch. */
export function logSearcher(
  replica: Freshness & Pick<Replica, "state">,
  cluster: Digest,
  stopped: AbortSignal,
): SearchLog {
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
      const isStale = await waitForReplica(replica, hasEnough, atLeastMs, stopped);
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

/** Resolves the searches that it finds. False if the others may be in a part of the log that is gone. */
export async function searchBackwards(
  replica: Freshness & Pick<Replica, "state">,
  reader: CommandReader,
  client: ClientId,
  searches: readonly Search[],
): Promise<boolean> {
  const open = Map.groupBy(searches, ({ request }): number => request);
  const tooEarly = Math.min(...open.keys()) - requestWindowWidth;
  for await (const { first, commands, outcomes } of inSlices(chunksBackwards(replica))) {
    for (const [row, command] of [...commands.entries()].reverse()) {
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
