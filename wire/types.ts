/** The types of messages: branded scalars, and the generated messages with these brands in place. */
import type * as proto from "./gen/juno.ts";

declare const brand: unique symbol;
type Brand<T, Name> = T & { readonly [brand]: Name };

/** A validator's id in the genesis; 0 to 2^32-1. */
export type NodeId = Brand<number, "NodeId">;
/** A client's id in the genesis; 0 to 2^32-1. Node 1 and client 1 are different members. */
export type ClientId = Brand<number, "ClientId">;
/** A term of leadership; 0 before the first election. */
export type Term = Brand<number, "Term">;
/** A position in the log, from 1; 0 is the position before the first entry. */
export type LogIndex = Brand<number, "LogIndex">;
/** The number that a client gives a request, from 1. */
export type RequestId = Brand<number, "RequestId">;
/** 32 bytes of SHA-256. */
export type Digest = Brand<Uint8Array, "Digest">;
/** 64 bytes of Ed25519. */
export type Signature = Brand<Uint8Array, "Signature">;

/** The brand of each field by its name. A name means the same in every message. */
type BrandOfField = {
  term: Term;
  index: LogIndex;
  prevIndex: LogIndex;
  lastIndex: LogIndex;
  commitIndex: LogIndex;
  fromIndex: LogIndex;
  node: NodeId;
  leader: NodeId;
  candidate: NodeId;
  voter: NodeId;
  to: NodeId;
  client: ClientId;
  request: RequestId;
  hash: Digest;
  prevHash: Digest;
  endHash: Digest;
  lastHash: Digest;
  signature: Signature;
};

type Branded<T> = T extends Uint8Array
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Branded<Item>[]
    : T extends object
      ? { readonly [K in keyof T]: K extends keyof BrandOfField ? BrandOfField[K] : Branded<T[K]> }
      : T;

export type Command = Branded<proto.Command>;
export type CommandResponse = Branded<proto.CommandResponse>;
export type Query = Branded<proto.Query>;
export type QueryResponse = Branded<proto.QueryResponse>;
export type Result = Branded<proto.Result>;
export type Entry = Branded<proto.Entry>;
export type AppendEntries = Branded<proto.AppendEntries>;
/** A vote for a point of the log. An AER says that the log up to there is durable, a CV that the point is locked. */
export type PointVote = Branded<proto.AppendEntriesResponse | proto.CommitVote>;
export type Nack = Branded<proto.Nack>;
export type Timeout = Branded<proto.Timeout>;
export type Part = Branded<proto.Part>;
export type Ping = Branded<proto.Ping>;
/** A certificate of any kind. It proves that its term has begun. */
export type TermProof = NonNullable<Ping["proof"]>;
export type RequestVote = Branded<proto.RequestVote>;
export type RequestVoteResponse = Branded<proto.RequestVoteResponse>;
export type SyncRequest = Branded<proto.SyncRequest>;
export type SyncResponse = Branded<proto.SyncResponse>;
export type LogRequest = Branded<proto.LogRequest>;
export type LogResponse = Branded<proto.LogResponse>;
export type Point = Branded<proto.Point>;
export type Certificate = Branded<proto.Certificate>;
export type TimeoutCertificate = Branded<proto.TimeoutCertificate>;
export type ElectionProof = Branded<proto.ElectionProof>;
export type Endorsement = Branded<proto.Endorsement>;
export type Genesis = proto.Genesis;
export type Origin = proto.Origin;
export type Retired = proto.Retired;
export type Member = proto.Member;
export type Configuration = proto.Configuration;
export type ConfigurationProof = Branded<proto.ConfigurationProof>;
export type ConfigurationRequest = Branded<proto.ConfigurationRequest>;
export type ConfigurationResponse = Branded<proto.ConfigurationResponse>;
export type SnapshotHead = proto.SnapshotHead;
export type SnapshotManifest = Branded<proto.Manifest>;
export type SnapshotRequest = Branded<proto.SnapshotRequest>;
export type SnapshotResponse = Branded<proto.SnapshotResponse>;
/** True if the key's owner signed the message; must not throw. */
export type VerifySignature = (signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array) => boolean;

/** A message's body; `$case` names its kind. */
export type Body = NonNullable<Branded<proto.Signed>["body"]>;
export type BodyCase = Body["$case"];

/** A checked input: its value, or the reason why it was refused. */
export type Checked<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reason: string };

/** True if both hold the same bytes. */
export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Orders byte strings of one length. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return at < 0 ? 0 : (a[at] ?? 0) - (b[at] ?? 0);
}

/** Bytes as a string of one character each, to use as a key of a Map. For short ones only, such as a digest. */
export function textOfBytes(bytes: Uint8Array): string {
  let text = "";
  let at = 0;
  // Passing the array itself would take twice as long.
  for (; at + 8 <= bytes.length; at += 8) {
    const [a, b, c, d] = [bytes[at] ?? 0, bytes[at + 1] ?? 0, bytes[at + 2] ?? 0, bytes[at + 3] ?? 0];
    const [e, f, g, h] = [bytes[at + 4] ?? 0, bytes[at + 5] ?? 0, bytes[at + 6] ?? 0, bytes[at + 7] ?? 0];
    text += String.fromCharCode(a, b, c, d, e, f, g, h);
  }
  for (; at < bytes.length; at++) text += String.fromCharCode(bytes[at] ?? 0);
  return text;
}
