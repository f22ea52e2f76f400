/**
 * Log: makes writes durable, and only then releases the messages that depend on them.
 *
 * In    `write`, `serve`, `applyStored` from consensus; `write` of evidence from commit tracker; `drained` from its shell
 * Out   `send` to sender: votes once they are durable, and committed entries for nodes that catch up; `configured` to
 *       sender; `apply` to applier, with entries that it had no room for at their commit; at the start of the node its host sends `replay` to applier and `replayed` to consensus
 * Owns  the SQLite file
 * Rule  docs/internals/consensus.md, Rules: written and synced before any message that depends on it leaves
 *
 * Writes that arrive together share one sync: load makes these batches larger, and an idle node adds no delay.
 */
import type { Outgoing } from "../consensus/protocol.ts";
import type { Write } from "../wire/durable.ts";
import { payloadAt, type Segment, sliceSegment } from "../wire/entries.ts";
import type { Certificate, Digest, LogIndex, NodeId } from "../wire/types.ts";
import { type Counters, type Post, tally, unreachable } from "./mailbox.ts";

export type Config = { readonly chunkCommandsMax: number };

type Serve = { readonly kind: "serve"; readonly to: NodeId; readonly fromIndex: LogIndex; readonly bytesMax: number };

export type Mail =
  | { readonly kind: "write"; readonly write: Write; readonly release: readonly Outgoing[] }
  | Serve
  | { readonly kind: "applyStored"; readonly first: LogIndex; readonly last: LogIndex }
  /** No more mail waits: writes are synced now. */
  | { readonly kind: "drained" };

/** The part of ledger/store/store.ts that this actor uses. `write` returns when everything is durable. */
export type Store = {
  readonly write: (writes: readonly Write[]) => void;
  readonly read: (from: LogIndex, to: LogIndex) => readonly Segment[];
  readonly committedChunk: (
    from: LogIndex,
    commandsMax: number,
    bytesMax: number,
  ) => { readonly prevHash: Digest; readonly segments: readonly Segment[]; readonly commit: Certificate } | undefined;
};

export type Io = {
  readonly store: Store;
  /** The price of a command in microseconds. Without it, only their number limits a slice. */
  readonly priceOf?: (payload: Uint8Array) => number;
};

export type State = {
  readonly config: Config;
  readonly io: Io;
  readonly counters: Counters;
  writes: Write[];
  release: Outgoing[];
  /** The nodes that wait for committed entries; a new request replaces an older one. */
  readonly asked: Map<NodeId, Serve>;
};

/** The most writes in one sync; then they are synced even if more mail waits. */
const writesPerSyncMax = 64;

/** A piece of mail to the applier ends at this number of entries, or when their prices reach this sum. */
const sliceEntriesMax = 64;
const sliceWorkMax = 200_000;

export function start(config: Config, io: Io): State {
  return { config, io, counters: {}, writes: [], release: [], asked: new Map() };
}

export function receive(state: State, mail: Mail): readonly Post[] {
  switch (mail.kind) {
    case "write":
      // An empty write only orders its messages after earlier writes.
      if (Object.keys(mail.write).length > 0) state.writes.push(mail.write);
      state.release.push(...mail.release);
      return state.writes.length >= writesPerSyncMax ? sync(state) : [];
    case "serve":
      state.asked.set(mail.to, mail);
      return [];
    case "applyStored": {
      const synced = sync(state);
      tally(state.counters, "reads for the applier");
      const slices = state.io.store.read(mail.first, mail.last).flatMap((segment) => slicesOf(segment, state.io));
      return [
        ...synced,
        ...slices.map((slice): Post => ({ to: "applier", mail: { kind: "apply", segments: [slice], isSlice: true } })),
        { to: "applier", mail: { kind: "apply", segments: [], tell: true } },
      ];
    }
    case "drained":
      return [...sync(state), ...serveAll(state)];
    default:
      return unreachable(mail);
  }
}

function slicesOf(segment: Segment, { priceOf }: Io): Segment[] {
  const { first, entries } = segment;
  const slices: Segment[] = [];
  for (let row = 0; row < entries.count;) {
    const from = row;
    const end = Math.min(from + sliceEntriesMax, entries.count);
    for (let work = 0; row < end && work < sliceWorkMax; row++) work += priceOf?.(payloadAt(entries, row)) ?? 0;
    slices.push(sliceSegment(segment, (first + from) as LogIndex, (first + row - 1) as LogIndex));
  }
  return slices;
}

function sync(state: State): Post[] {
  const { writes } = state;
  if (writes.length > 0) {
    state.writes = [];
    state.io.store.write(writes);
    tally(state.counters, "syncs");
    tally(state.counters, "writes", writes.length);
  }
  const { release } = state;
  state.release = [];
  const posts = release.map((message): Post => ({ to: "sender", mail: { kind: "send", message } }));
  // Messages of the next configuration wait until this mail has gone round.
  for (const { configured } of writes)
    if (configured !== undefined) posts.push({ to: "sender", mail: { kind: "configured", ...configured } });
  return posts;
}

/** Runs after the sync, so that votes do not wait for nodes that catch up. */
function serveAll(state: State): Post[] {
  const asked = [...state.asked.values()];
  state.asked.clear();
  return asked.flatMap((request) => serve(state, request));
}

function serve(state: State, { to, fromIndex, bytesMax }: Serve): Post[] {
  const chunk = state.io.store.committedChunk(fromIndex, state.config.chunkCommandsMax, bytesMax);
  if (chunk === undefined) return [];
  tally(state.counters, "chunks served");
  const prevIndex = (fromIndex - 1) as LogIndex;
  const { prevHash, segments, commit } = chunk;
  const end = { $case: "commit", value: commit } as const;
  return [
    { to: "sender", mail: { kind: "send", message: { kind: "sync", to: [to], prevIndex, prevHash, segments, end } } },
  ];
}
