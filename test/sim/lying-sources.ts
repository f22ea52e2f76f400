/** Lies of a node from which a replica catches up. Each one replaces an honest answer, and leaves other kinds as they are. */
import type { Session } from "../../consensus/catch-up/session.ts";
import { sha256 } from "../../pools/sha256.ts";
import { endorsementsOf, statementBytes } from "../../wire/certificate.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import type { InForce } from "../../wire/configuration.ts";
import { successorOf } from "../../wire/proven-changes.ts";
import { quorumOf } from "../../wire/quorum.ts";
import { encodeSnapshotHead } from "../../wire/snapshot.ts";
import type {
  Body,
  Certificate,
  ClientId,
  Digest,
  Entry,
  LogIndex,
  NodeId,
  Point,
  RequestId,
  Signature,
  Term,
} from "../../wire/types.ts";
import { clientName, nodeName } from "./cluster.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";
import { type Disk, simBounds } from "./disk.ts";
import { chunkOf, manifestOf } from "./snapshots.ts";

/** A liar has its own disk, and knows all that its victim knows. */
export type Liar = { readonly crypto: SimCrypto; readonly disk: Disk; readonly victim: Session };

/** Undefined for no answer. */
export type Lie = (honest: Body, liar: Liar) => Body | undefined;

const none = 0 as LogIndex;
const noBytes = new Uint8Array() as Digest;

export const lies: Readonly<Record<string, Lie>> = {
  silence: (): undefined => undefined,
  "an empty log": emptyLog,
  "a pruned log": prunedLog,
  "false proofs": falseProof,
  "withheld changes": withheldChanges,
  "made-up parts": madeUpPart,
  "false chunks": falseChunk,
  "a made-up snapshot": madeUpSnapshot,
  "a log of old keys": logOfOldKeys,
};

function emptyLog(honest: Body): Body {
  if (honest.$case === "configurationResponse") return { ...honest, value: { ...honest.value, commitIndex: none } };
  if (honest.$case === "snapshotResponse") return { ...honest, value: { ...honest.value, content: noBytes } };
  return withoutEntries(honest, none);
}

function prunedLog(honest: Body): Body {
  return withoutEntries(honest, (2 ** 40) as LogIndex);
}

function withoutEntries(honest: Body, commitIndex: LogIndex): Body {
  if (honest.$case !== "logResponse") return honest;
  return { ...honest, value: { ...honest.value, prevHash: noBytes, entries: [], commit: undefined, commitIndex } };
}

function falseProof(honest: Body, liar: Liar): Body {
  const { commit } = liar.disk.durable();
  if (honest.$case !== "configurationResponse" || commit === undefined) return honest;
  const proof = { prevHash: commit.hash, entry: madeUpEntries(liar, 1)[0], commit };
  return {
    ...honest,
    value: { ...honest.value, fromIndex: (honest.value.fromIndex + 1) as LogIndex, proofs: [proof] },
  };
}

function withheldChanges(honest: Body): Body {
  if (honest.$case !== "configurationResponse") return honest;
  return { ...honest, value: { ...honest.value, proofs: [], configurationIndex: honest.value.fromIndex } };
}

function madeUpEntries({ crypto, victim }: Liar, count: number): Entry[] {
  const sign = (input: Uint8Array): Uint8Array => crypto.engine.sign(input, seedFor(clientName(0)));
  const write = commandWriter(victim.config.checks.cluster, 0 as ClientId, sign);
  const command = write(1 as RequestId, Buffer.from("CreateAccount thief"));
  return Array.from({ length: count }, () => ({ term: 1 as Term, command }));
}

/** Continues its own earlier parts, with a true certificate that is far ahead. */
function madeUpPart(honest: Body, liar: Liar): Body {
  const { commit } = liar.disk.durable();
  if (honest.$case !== "logResponse" || commit === undefined) return honest;
  const { learner } = liar.victim;
  const held = learner.sources.get(honest.value.node)?.parts.at(-1);
  const prevHash = (held?.hashes.slice(-32) ?? learner.hash) as Digest;
  return {
    ...honest,
    value: { ...honest.value, prevHash, entries: madeUpEntries(liar, simBounds.part.entries), commit },
  };
}

function falseChunk(honest: Body): Body {
  if (honest.$case !== "snapshotResponse" || honest.value.chunk === 0) return honest;
  const content = honest.value.content.map((byte, at) => (at === 20 ? byte ^ 1 : byte));
  return { ...honest, value: { ...honest.value, content } };
}

/** All liars offer the same state, at an index that honest nodes have passed. */
function madeUpSnapshot(honest: Body, { disk }: Liar): Body {
  const [newest] = disk.snapshots;
  if (honest.$case !== "snapshotResponse" || newest === undefined) return honest;
  const index = (newest.index + 1) as LogIndex;
  const state = newest.state.slice();
  new DataView(state.buffer).setBigUint64(0, BigInt(index));
  const { chunk } = honest.value;
  const content =
    chunk === 0 ? encodeSnapshotHead({ manifest: manifestOf(state), certificate: [] }) : chunkOf(state, chunk - 1);
  return { ...honest, value: { ...honest.value, index, content } };
}

/** With the keys of a past configuration: a log that goes on without its change. The victim has seen that change confirmed. */
function logOfOldKeys(honest: Body, liar: Liar): Body {
  const { learner, members } = liar.victim;
  const next = successorOf(members.changes, learner.inForce);
  if (honest.$case !== "logResponse" || typeof next !== "object" || honest.value.prevIndex !== learner.index)
    return honest;
  const entries = madeUpEntries(liar, next.origin.index - learner.index);
  const chain = chainer(sha256);
  let { index, hash } = learner;
  for (const { term, command } of entries) hash = chain(hash, ++index as LogIndex, term, leafHash(sha256, command));
  const commit = signedByAll(liar.crypto, learner.inForce, { term: 1 as Term, index, hash });
  return { ...honest, value: { ...honest.value, prevHash: learner.hash, entries, commit, commitIndex: index } };
}

/** A commit certificate with the keys of a configuration's validators. */
export function signedByAll({ engine }: SimCrypto, { configuration, origin }: InForce, point: Point): Certificate {
  const certificate = { ...point, endorsements: [] };
  const signatures = configuration.validators.map(({ id }): [NodeId, Signature] => {
    const bytes = statementBytes(origin.hash, { kind: "commit", certificate }, id as NodeId);
    return [id as NodeId, engine.sign(bytes, seedFor(nodeName(id))) as Signature];
  });
  return { ...point, endorsements: endorsementsOf(new Map(signatures), quorumOf(signatures.length)) };
}
