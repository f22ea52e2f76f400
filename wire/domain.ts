/**
 * Domain tags: the first field of everything that is signed, and the prefix of everything that is hashed, so that bytes
 * made for one purpose are never valid for another.
 */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { BodyCase } from "./types.ts";

/** The tag of each signed body. */
export const domainOf: { readonly [Case in BodyCase]: string } = {
  command: "juno/cmd",
  commandBatch: "juno/cmdb",
  hello: "juno/hello",
  commandResponse: "juno/cmdr",
  relay: "juno/relay",
  query: "juno/query",
  queryResponse: "juno/qryr",
  configurationRequest: "juno/cfg?",
  configurationResponse: "juno/cfg!",
  appendEntries: "juno/ae",
  appendEntriesResponse: "juno/aer",
  nack: "juno/nack",
  commitVote: "juno/cv",
  timeout: "juno/to",
  ping: "juno/ping",
  part: "juno/part",
  requestVote: "juno/rv",
  requestVoteResponse: "juno/rvr",
  syncRequest: "juno/sync?",
  syncResponse: "juno/sync!",
  snapshotRequest: "juno/snap?",
  snapshotResponse: "juno/snap!",
  logRequest: "juno/log?",
  logResponse: "juno/log!",
};

/** Prefix of what is hashed for one signed command. */
export const leafTag: Uint8Array = utf8ToBytes("juno/cmd");
/** Prefix of what is hashed to chain an entry to its predecessors. */
export const entryTag: Uint8Array = utf8ToBytes("juno/entry");

/**
 * True for messages of one configuration. They are signed under its id instead of the cluster's, so that a vote counts only
 * among the validators for whom it was meant.
 */
export function isOfConfiguration(kind: BodyCase): boolean {
  switch (kind) {
    case "appendEntries":
    case "appendEntriesResponse":
    case "nack":
    case "commitVote":
    case "timeout":
    case "ping":
    case "part":
    case "requestVote":
    case "requestVoteResponse":
      return true;
    default:
      return false;
  }
}

/** True for messages that clients sign; nodes sign all others. */
export function signedByClient(kind: BodyCase): boolean {
  switch (kind) {
    case "command":
    case "commandBatch":
    case "hello":
    case "query":
    case "logRequest":
    case "configurationRequest":
    case "snapshotRequest":
      return true;
    default:
      return false;
  }
}
