/**
 * How scenarios speak of what nodes say and keep: `b@1` is an entry with the payload b, first appended in term 1; `#2 b@1` is the
 * chain up to index 2, which ends in it; `t3 #2 b@1` is a point, voted for in term 3.
 */
import { hash } from "node:crypto";
import { chainer, leafHash } from "../../../wire/chain.ts";
import type { Evidence, Write } from "../../../wire/durable.ts";
import { digestAt, payloadAt, type Segment } from "../../../wire/entries.ts";
import { open } from "../../../wire/envelope.ts";
import {
  type Body,
  type BodyCase,
  type Digest,
  type Entry,
  type LogIndex,
  type Ping,
  type Point,
  sameBytes,
} from "../../../wire/types.ts";

/** The protocol's short names of messages between nodes. */
export const shortNames: Readonly<Partial<Record<BodyCase, string>>> = {
  appendEntries: "AE",
  appendEntriesResponse: "AER",
  nack: "NACK",
  commitVote: "CV",
  timeout: "TO",
  ping: "PING",
  requestVote: "RV",
  requestVoteResponse: "RVR",
  relay: "RELAY",
  syncRequest: "SYNC?",
  syncResponse: "SYNC",
};

/** The short names of the certificates by which a node enters a term. */
const proofNames = { timeout: "TC", election: "EP", replication: "RC", commit: "CC" } as const;

export type Words = {
  /** Learns the chain hashes of entries behind a known hash, so that they can be named. */
  readonly learn: (prevIndex: number, prevHash: Uint8Array, entries: readonly Entry[]) => void;
  readonly segments: (segments: readonly Segment[]) => string;
  readonly chain: (index: number, hash: Uint8Array) => string;
  readonly point: (point: Point | undefined) => string;
  readonly body: (body: Body) => string;
  readonly write: (write: Write) => string[];
  /** The hash of a chain, by the name it was shown with; for a name never shown, a hash of nothing. */
  readonly hashOf: (index: number, name: string) => Digest;
};

const sha256 = (bytes: Uint8Array): Uint8Array => hash("sha256", bytes, "buffer");

type State = {
  readonly cluster: Digest;
  /** The last entry of each chain, by the chain's hash. */
  readonly names: Map<string, string>;
  /** The hash of each chain, by how it is shown. */
  readonly hashes: Map<string, Digest>;
  readonly chainOn: ReturnType<typeof chainer>;
};

export function createWords(cluster: Digest): Words {
  const words: State = {
    cluster,
    names: new Map([[keyOf(cluster), ""]]),
    hashes: new Map([["#0", cluster]]),
    chainOn: chainer(sha256),
  };
  return {
    learn: (prevIndex, prevHash, entries) => learn(words, prevIndex, prevHash, entries),
    segments: (segments) => segmentsText(words, segments),
    chain: (index, digest) => chainText(words, index, digest),
    point: (point) => pointText(words, point),
    body: (body) => bodyText(words, body),
    write: (write) => writeTexts(words, write),
    hashOf: (index, entry) => hashOf(words, index, entry),
  };
}

function name(words: State, index: number, digest: Uint8Array, entry: string): void {
  words.names.set(keyOf(digest), entry);
  words.hashes.set(`#${index} ${entry}`, digest as Digest);
}

function hashOf(words: State, index: number, entry: string): Digest {
  const known = words.hashes.get(`#${index} ${entry}`.trim());
  if (known !== undefined) return known;
  const digest = sha256(Buffer.from(`#${index} ${entry}`));
  name(words, index, digest, entry);
  return digest as Digest;
}

function learn(words: State, prevIndex: number, prevHash: Uint8Array, entries: readonly Entry[]): void {
  let digest = prevHash;
  for (const [row, entry] of entries.entries()) {
    const index = (prevIndex + 1 + row) as LogIndex;
    digest = words.chainOn(digest, index, entry.term, leafHash(sha256, entry.command));
    name(words, index, digest, entryText(words, entry));
  }
}

function payloadOf({ cluster }: State, command: Uint8Array): string {
  const opened = open(command, cluster);
  if (!opened.ok || opened.value.body.$case !== "command") return "?";
  return Buffer.from(opened.value.body.value.payload).toString();
}

function entryText(words: State, entry: Entry): string {
  return `${payloadOf(words, entry.command)}@${entry.term}`;
}

function segmentsText(words: State, segments: readonly Segment[]): string {
  const texts = segments.flatMap(({ first, entries, hashes }) =>
    Array.from({ length: entries.count }, (_, row) => {
      const text = `${Buffer.from(payloadAt(entries, row)).toString()}@${entries.terms[row]}`;
      name(words, first + row, digestAt(hashes, row).slice(), text);
      return text;
    }),
  );
  return texts.join(" ");
}

function chainText({ names }: State, index: number, digest: Uint8Array): string {
  return `#${index} ${names.get(keyOf(digest)) ?? "?"}`.trim();
}

function pointText(words: State, at: Point | undefined): string {
  if (at === undefined || sameBytes(at.hash, words.cluster)) return "none";
  return `t${at.term} ${chainText(words, at.index, at.hash)}`;
}

function bodyText(words: State, { $case, value }: Body): string {
  const chain = (index: number, digest: Uint8Array): string => chainText(words, index, digest);
  const point = (at: Point | undefined): string => pointText(words, at);
  const listed = (entries: readonly Entry[]): string => entries.map((entry) => entryText(words, entry)).join(" ");
  switch ($case) {
    case "appendEntries": {
      const { term, prevIndex, prevHash, entries, proof } = value;
      const shown = proof === undefined ? "" : `, EP lock ${point(proof.lock)}`;
      return `AE t${term} ${chain(prevIndex, prevHash)} + ${listed(entries) || "nothing"}${shown}`;
    }
    case "appendEntriesResponse":
      return `AER t${value.term} ${chain(value.index, value.hash)}`;
    case "commitVote":
      return `CV t${value.term} ${chain(value.index, value.hash)}`;
    case "nack":
      return `NACK t${value.term} last ${chain(value.lastIndex, value.lastHash)} commit #${value.commitIndex}`;
    case "timeout":
      return `TO t${value.term}`;
    case "ping":
      return pingText(value);
    case "requestVote":
      return `RV t${value.term} lock ${point(value.lock)}`;
    case "requestVoteResponse": {
      const { term, candidate, lock, granted, voterLock } = value;
      if (granted) return `RVR t${term} grants n${candidate} at lock ${point(lock)}`;
      return `RVR t${term} refuses n${candidate} at lock ${point(lock)}, own lock ${point(voterLock)}`;
    }
    case "relay":
      return `RELAY ${value.commands.map((command) => payloadOf(words, command)).join(" ")}`;
    case "syncRequest":
      return `SYNC? from #${value.fromIndex}${value.want === undefined ? "" : ` want ${point(value.want)}`}`;
    case "syncResponse": {
      const { prevIndex, prevHash, entries, end } = value;
      const certificate = end?.$case === "commit" ? "CC" : "RC";
      return `SYNC ${chain(prevIndex, prevHash)} + ${listed(entries)}, ${certificate} ${point(end?.value)}`;
    }
    case "commandResponse":
      // The last row is the trailer.
      return value.results
        .slice(0, -1)
        .map(({ request, index }) => `request ${request} took effect at #${index}`)
        .join(", ");
    default:
      return $case;
  }
}

function pingText(ping: Ping): string {
  const claims = (["seeking", "hears", "hub"] as const).filter((claim) => ping[claim]);
  const shown = ping.proof === undefined ? "" : `, ${proofNames[ping.proof.$case]}`;
  return `${[`PING t${ping.term}`, ...claims].join(" ")}${shown}`;
}

function evidenceText(words: State, { kind, accused, frames }: Evidence): string {
  const said = frames.map((frame) => {
    const opened = open(frame, words.cluster);
    return opened.ok ? bodyText(words, opened.value.body) : "?";
  });
  return `evidence of ${kind} by ${accused.map((node) => `n${node}`).join(" ")}: ${said.join(" | ")}`;
}

function writeTexts(words: State, change: Write): string[] {
  const { term, termProof, vote, lock, displaced, truncateAfter, append, acknowledged, commit } = change;
  const parts: string[] = [];
  if (term !== undefined)
    parts.push(`term ${term}${termProof === undefined ? "" : ` by ${proofNames[termProof.$case]}`}`);
  if (vote !== undefined)
    parts.push(`vote t${vote.term} for n${vote.candidate} at lock ${pointText(words, vote.lock)}`);
  if (lock !== undefined) parts.push(`lock ${pointText(words, lock)}`);
  if (displaced !== undefined)
    parts.push(displaced.length > 0 ? `aside ${segmentsText(words, displaced)}` : "none aside");
  if (truncateAfter !== undefined) parts.push(`cut after #${truncateAfter}`);
  if (append !== undefined) parts.push(`#${append.first - 1} + ${segmentsText(words, [append])}`);
  if (acknowledged !== undefined) parts.push(`acknowledged t${acknowledged.term} #${acknowledged.index}`);
  if (commit !== undefined) parts.push(`commit ${pointText(words, commit)}`);
  if (change.evidence !== undefined) parts.push(evidenceText(words, change.evidence));
  return parts;
}

function keyOf(digest: Uint8Array): string {
  return Buffer.from(digest).toString("latin1");
}
