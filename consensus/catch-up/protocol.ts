/** The interface of catching up: the events that catch-up.ts handles, and the effects that it returns. Times are in milliseconds. */
import type { Hash } from "../../wire/chain.ts";
import type { ChangeChecks } from "../../wire/change-members.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { ChainPoint } from "../../wire/durable.ts";
import type { Allocate } from "../../wire/entries.ts";
import type {
  Body,
  ClientId,
  Configuration,
  ConfigurationProof,
  LogIndex,
  NodeId,
  SnapshotManifest,
} from "../../wire/types.ts";
import type { Bounds } from "../bounds.ts";
import type { LearnerEffect } from "./learner.ts";

export const stages = ["current", "syncing", "learning", "fetchingSnapshot", "installing"] as const;
export type StageName = (typeof stages)[number];

export type Config = {
  /** SHA-256. */
  readonly hash: Hash;
  readonly checks: ChangeChecks;
  /** The id under which requests are signed. */
  readonly client: ClientId;
  /** For a node: it does not ask itself. */
  readonly self?: NodeId;
  /** Nodes whose addresses are in the settings. They help if all known members are gone. */
  readonly peers: readonly NodeId[];
  /** Time between two requests to one node for the members and its commit index. */
  readonly reportMs: number;
  /** Multiplies the deadlines for sources. Default: 1. */
  readonly timeoutScale?: number | undefined;
  /** The format of states that this program reads, and the payload in which validators report the root of one. */
  readonly snapshotFormat: number;
  readonly reportPayload: (index: number, root: Uint8Array) => Uint8Array;
  /** The root of the state with which a recovered cluster begins: its genesis proves it. */
  readonly originRoot?: Uint8Array | undefined;
  /** The index of a snapshot of which an earlier process has stored some chunks. */
  readonly begun?: number | undefined;
  /** A new replica that lacks more entries than this gets a snapshot. Without it, the log is always preferred. */
  readonly replayedMax?: number;
  /** Memory for entries; without it, they stay where they were received. */
  readonly allocate?: Allocate;
  /** The default is `wireBounds`; tests use smaller ones. */
  readonly bounds?: Bounds | undefined;
};

/** A reason to fetch a snapshot, and the lowest index that is of use. */
export type Need = {
  /**
   * - pruned: f+1 validators no longer have the next entry
   * - stalled: fewer say so, but no node sends it
   * - new: the replica is empty, and the log is long
   * - far: a gateway starts far behind, and fetches the entries before the snapshot later
   * - lost: the replica has no state from which its log continues
   * - missed: the replica has passed this very index without a checkpoint, and only stores the snapshot
   */
  readonly why: "pruned" | "stalled" | "new" | "far" | "lost" | "missed";
  readonly index: LogIndex;
};

/** Where the replica stands. */
export type Position = {
  /** A committed entry that it has, and the configuration after it. The learner may have delivered later ones. */
  readonly committed: ChainPoint;
  readonly inForce: InForce;
  readonly appliedIndex: LogIndex;
  /** For a node, which fetches ahead of its state machine: the last committed entry that it has. Default: `appliedIndex`. */
  readonly fetchedIndex?: LogIndex;
  /** False stops further requests for entries. */
  readonly hasRoom: boolean;
  /** True if it gets no entries as a validator. */
  readonly needsLearner: boolean;
  /** True while a node asks for a manifest: it needs connections for that, but no entries. */
  readonly needsManifest?: boolean;
  /** For a validator: the index up to which SYNC is fetching entries. */
  readonly syncIndex?: number;
  /** For a validator: about the size of the entries that it lacks. */
  readonly lackingBytes?: number;
  /** For a validator: the leader that it follows or is. */
  readonly leader?: NodeId | undefined;
  /** For a removed node: it gets no more entries, and asks for none. */
  readonly isRetired?: boolean;
  readonly need?: Need | undefined;
};

/** Ticks come at least ten times a second. */
export type Event = { readonly kind: "tick"; readonly position: Position } | SessionEvent;

export type SessionEvent =
  | { readonly kind: "room"; readonly hasRoom: boolean }
  /** Somebody waits for the next entries. */
  | { readonly kind: "hurry" }
  | { readonly kind: "opened" | "closed"; readonly node: NodeId }
  /** Any bytes from the connection to a node. */
  | { readonly kind: "frame"; readonly node: NodeId; readonly frame: Uint8Array }
  /** The answer to `openDownload`, with the chunks that are not on the disk; they count from 0. */
  | { readonly kind: "downloadOpened"; readonly index: LogIndex; readonly missing: readonly number[] }
  | { readonly kind: "chunkStored" }
  | { readonly kind: "installed" }
  /** An effect on the download has failed, and the later ones were dropped. */
  | { readonly kind: "diskFailed"; readonly reason: string };

export type Install = {
  readonly kind: "install";
  readonly why: Need["why"];
  readonly manifest: SnapshotManifest;
  readonly head: Uint8Array;
  /** All proven changes after the configuration of `fromIndex`, which the replica has. */
  readonly fromIndex: LogIndex;
  readonly proofs: readonly ConfigurationProof[];
};

/** Effects on the download are carried out one after the other. */
export type DownloadEffect =
  | { readonly kind: "openDownload"; readonly manifest: SnapshotManifest }
  | { readonly kind: "storeChunk"; readonly chunk: number; readonly content: Uint8Array }
  /** Make the download the replica's checkpoint. Unless it was `missed`, the replica then starts again. */
  | Install
  /** The transfer has ended without a snapshot; its chunks stay for the next one. */
  | { readonly kind: "closeDownload" };

export type Effect =
  /** Keep connections to just these nodes. The first configuration that has a node's address counts. */
  | { readonly kind: "connect"; readonly nodes: readonly NodeId[]; readonly configurations: readonly Configuration[] }
  /** Sign and send a request. */
  | { readonly kind: "ask"; readonly node: NodeId; readonly body: Body }
  | Extract<LearnerEffect, { kind: "committed" | "configured" }>
  | DownloadEffect
  | { readonly kind: "note"; readonly level: "info" | "warn"; readonly text: string }
  /** More than f validators lie, or their old keys were stolen: stop the replica. */
  | { readonly kind: "halt"; readonly reason: string };
