/** All limits of messages, with assertions about how they relate. */

/** The payload of one command. */
export const payloadBytesMax: number = 64 * 1024;
/** A signed command in its envelope: the payload and some 150 bytes of ids, tags and signature. */
export const commandBytesMax: number = payloadBytesMax + 256;
/** The question of one query. */
export const questionBytesMax: number = 8 * 1024;
/** Commands in one message of any kind. */
export const commandsPerMessageMax: number = 8192;
/** Any frame. A full batch of small commands takes some 1.3 MB. */
export const frameBytesMax: number = 4 * 1024 * 1024;
/** A message that carries no commands. The largest holds two certificates of `validatorsMax` signatures. */
export const controlBytesMax: number = 32 * 1024;
/** A certificate inside a message that carries commands. */
export const certificateBytesMax: number = 8 * 1024;
/** An entry's term, tags and lengths in a message. */
const entryOverheadBytesMax = 20;
/** Bytes of commands that fit into one frame as entries, whatever their number. */
export const entriesBytesMax: number =
  frameBytesMax - commandsPerMessageMax * entryOverheadBytesMax - certificateBytesMax - 1024;
export const validatorsMax = 64;
export const standbysMax = 64;
export const adminsMax = 64;
/** Proofs of configurations in one answer. */
export const proofsPerMessageMax = 1024;

/** Commands in one batch of a leader: few enough to verify within one election timeout on one slow core. */
export const batchCommandsMax = 2000;
/** Bytes of one batch of a leader. */
export const batchBytesMax: number = 1024 * 1024;

/**
 * Bound of a leader's uncommitted log. A single certificate may commit all of it, and a single answer then holds
 * all of it.
 */
export const uncommittedEntriesMax: number = commandsPerMessageMax;
export const uncommittedBytesMax: number = entriesBytesMax;
/**
 * Bound of the uncommitted log that a follower accepts from a leader, since it takes memory. It is higher than what
 * leaders propose: a new leader starts its term with the log that it has inherited, whatever its length.
 */
export const acceptedEntriesMax: number = 4 * uncommittedEntriesMax;
export const acceptedBytesMax: number = 4 * uncommittedBytesMax;

/** One part of an answer that is too long for one frame. */
export const partEntriesMax: number = commandsPerMessageMax;
export const partBytesMax: number = 2 * 1024 * 1024;
/** Parts that a node keeps in memory until they reach their certificate. Until then they may be made up. */
export const gatheredBytesMax: number = 128 * 1024 * 1024;

/** A chunk of a snapshot; only the last one is shorter. */
export const chunkBytesMax: number = 1024 * 1024;
/** Their hashes fit into one frame. */
export const snapshotChunksMax = 120_000;

function requireThat(condition: boolean, what: string): void {
  if (!condition) throw new Error(`limits contradict each other: ${what}`);
}
requireThat(batchCommandsMax <= commandsPerMessageMax, "a leader's batch fits into one message");
requireThat(batchBytesMax + commandBytesMax + controlBytesMax < frameBytesMax, "a full batch fits into one frame");
requireThat(validatorsMax * 72 + 128 <= certificateBytesMax, "a certificate of all validators fits its limit");
requireThat(2 * certificateBytesMax <= controlBytesMax, "two certificates fit into one control message");
requireThat(batchCommandsMax <= uncommittedEntriesMax, "a leader may have one full batch uncommitted");
requireThat(batchBytesMax + commandBytesMax <= uncommittedBytesMax, "a leader may have one full batch uncommitted");
requireThat(partBytesMax + commandBytesMax <= entriesBytesMax, "a part of an answer fits into one frame");
requireThat(chunkBytesMax + controlBytesMax <= frameBytesMax, "a chunk fits into one frame");
requireThat(
  snapshotChunksMax * 32 + validatorsMax * 512 <= frameBytesMax - 1024,
  "a snapshot's head fits into one frame",
);

/** The queries of one client that a node lets wait. */
export const queryWindow = 8;
