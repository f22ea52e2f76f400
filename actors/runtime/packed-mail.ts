/**
 * Packs mail between threads into one piece of memory. Cloning one object, name or array takes as long as copying
 * hundreds of bytes, and the mail for one command has dozens of them. Only the small and frequent kinds of mail are
 * packed.
 *
 * Gain: the write of one transfer is posted and received 2.7 times as fast. Test: test/actors/packed-mail.test.ts
 */
import type { Outgoing } from "../../consensus/protocol.ts";
import type { Write } from "../../wire/durable.ts";
import { bytesOfColumns, columnsIn, type Segment } from "../../wire/entries.ts";
import type { Certificate, ClientId, Digest, LogIndex, NodeId, PointVote, Signature, Term } from "../../wire/types.ts";
import { isPointVote, type PointVoteBody } from "../../wire/vote-codec.ts";
import type { ActorName, Mailbox } from "../mailbox.ts";
import { Packer, Unpacker } from "./packer.ts";

export type Mail = Mailbox[ActorName];

/** Larger entries and results are in memory that threads share. */
const dataBytesMax = 4096;

const kinds = {
  write: 1,
  vote: 2,
  apply: 3,
  results: 4,
  applyAndTell: 5,
  reply: 6,
  credit: 7,
  applied: 8,
  signedVote: 9,
  replicated: 10,
  committed: 11,
} as const;
/** Bits for the parts that a write has. */
const parts = { append: 1, acknowledged: 2, lock: 4, commit: 8 } as const;

/** Returns undefined if some of the mail is of another kind, or too large. */
export function packMails(mails: readonly Mail[]): Uint8Array<ArrayBuffer> | undefined {
  const packer = new Packer();
  for (const mail of mails) if (!packMail(packer, mail)) return undefined;
  return packer.pack();
}

/** Returns the packed mail; its byte arrays are views. */
export function unpackMails(packed: Uint8Array): readonly Mail[] {
  const unpacker = new Unpacker(packed);
  const mails: Mail[] = [];
  while (!unpacker.isEmpty) mails.push(unpackMail(unpacker));
  return mails;
}

function packMail(to: Packer, mail: Mail): boolean {
  switch (mail.kind) {
    case "write":
      return packWrite(to, mail.write) && packList(to, mail.release, packVote);
    case "send":
      to.number(kinds.vote);
      return packVote(to, mail.message);
    case "apply":
      if (mail.isSlice) return false;
      to.number(mail.tell ? kinds.applyAndTell : kinds.apply);
      return packList(to, mail.segments, packSegment);
    case "results":
      to.number(kinds.results);
      if (mail.results.length > dataBytesMax) return false;
      for (const numbers of [mail.clients, mail.ends]) packList(to, numbers, packNumber);
      to.bytes(mail.results);
      return packList(to, mail.tags, (_, tags) => packList(to, tags, packNumber));
    case "credit":
      to.number(kinds.credit);
      return packList(to, mail.room, packAmount);
    case "applied":
      to.number(kinds.applied);
      to.number(mail.index);
      return packList(to, mail.spent, packAmount);
    case "vote":
      to.number(kinds.signedVote);
      to.number(mail.of === "commit" ? 1 : 0);
      packPointVote(to, mail.vote);
      to.bytes(mail.signature);
      return true;
    case "replicated":
    case "committed":
      to.number(kinds[mail.kind]);
      packCertificate(to, mail.certificate);
      return true;
    case "reply":
      to.number(kinds.reply);
      to.number(mail.client);
      to.number(mail.hasPath ? 1 : 0);
      to.bytes(mail.frame);
      return true;
    default:
      return false;
  }
}

function unpackMail(from: Unpacker): Mail {
  switch (from.number()) {
    case kinds.write:
      return { kind: "write", write: unpackWrite(from), release: unpackList(from, unpackVote) };
    case kinds.vote:
      return { kind: "send", message: unpackVote(from) };
    case kinds.apply:
      return { kind: "apply", segments: unpackList(from, unpackSegment) };
    case kinds.applyAndTell:
      return { kind: "apply", segments: unpackList(from, unpackSegment), tell: true };
    case kinds.credit:
      return { kind: "credit", room: unpackList(from, unpackAmount) };
    case kinds.applied:
      return { kind: "applied", index: from.number() as LogIndex, spent: unpackList(from, unpackAmount) };
    case kinds.signedVote: {
      const of = from.number() === 1 ? "commit" : "replication";
      return { kind: "vote", of, vote: unpackPointVote(from), signature: from.bytes() as Signature };
    }
    case kinds.replicated:
      return { kind: "replicated", certificate: unpackCertificate(from) };
    case kinds.committed:
      return { kind: "committed", certificate: unpackCertificate(from) };
    case kinds.reply:
      return { kind: "reply", client: from.number() as ClientId, hasPath: from.number() === 1, frame: from.bytes() };
    default:
      return {
        kind: "results",
        clients: unpackList(from, () => from.number() as ClientId),
        ends: unpackList(from, () => from.number()),
        results: from.bytes(),
        tags: unpackList(from, () => unpackList(from, () => from.number())),
      };
  }
}

function packNumber(to: Packer, value: number): boolean {
  to.number(value);
  return true;
}

type Amount = readonly [ClientId, number];

function packAmount(to: Packer, [client, amount]: Amount): boolean {
  to.number(client);
  to.number(amount);
  return true;
}

function unpackAmount(from: Unpacker): Amount {
  return [from.number() as ClientId, from.number()];
}

function packList<T>(to: Packer, list: readonly T[], write: (to: Packer, one: T) => boolean): boolean {
  to.number(list.length);
  return list.every((one) => write(to, one));
}

function unpackList<T>(from: Unpacker, read: (from: Unpacker) => T): T[] {
  const list: T[] = [];
  for (let left = from.number(); left > 0; left--) list.push(read(from));
  return list;
}

function packWrite(to: Packer, write: Write): boolean {
  const { append, acknowledged, lock, commit, ...rest } = write;
  for (const _ in rest) return false;
  to.number(kinds.write);
  to.number(
    (append ? parts.append : 0) |
      (acknowledged ? parts.acknowledged : 0) |
      (lock ? parts.lock : 0) |
      (commit ? parts.commit : 0),
  );
  if (acknowledged !== undefined) {
    to.number(acknowledged.term);
    to.number(acknowledged.index);
  }
  if (lock !== undefined) packCertificate(to, lock);
  if (commit !== undefined) packCertificate(to, commit);
  return append === undefined || packSegment(to, append);
}

function unpackWrite(from: Unpacker): Write {
  const has = from.number();
  const write: { -readonly [Part in keyof Write]: Write[Part] } = {};
  if (has & parts.acknowledged) write.acknowledged = { term: from.number() as Term, index: from.number() as LogIndex };
  if (has & parts.lock) write.lock = unpackCertificate(from);
  if (has & parts.commit) write.commit = unpackCertificate(from);
  if (has & parts.append) write.append = unpackSegment(from);
  return write;
}

function packSegment(to: Packer, { first, entries, hashes }: Segment): boolean {
  if (entries.data.length > dataBytesMax) return false;
  to.number(first);
  to.number(entries.count);
  to.bytes(entries.data);
  to.bytes(bytesOfColumns(entries));
  to.bytes(hashes);
  return true;
}

function unpackSegment(from: Unpacker): Segment {
  const first = from.number() as LogIndex;
  const count = from.number();
  const data = from.bytes();
  return { first, entries: { count, data, ...columnsIn(from.bytes(), count) }, hashes: from.bytes() };
}

function packCertificate(to: Packer, { term, index, hash, endorsements }: Certificate): void {
  to.number(term);
  to.number(index);
  to.bytes(hash);
  packList(to, endorsements, (_, { node, signature }) => {
    to.number(node);
    to.bytes(signature);
    return true;
  });
}

function unpackCertificate(from: Unpacker): Certificate {
  return {
    term: from.number() as Term,
    index: from.number() as LogIndex,
    hash: from.bytes() as Digest,
    endorsements: unpackList(from, () => ({ node: from.number() as NodeId, signature: from.bytes() as Signature })),
  };
}

/** Packs a vote to everyone; returns false for any other message. */
function packVote(to: Packer, message: Outgoing): boolean {
  if (message.kind !== "body" || message.to !== "everyone" || !isPointVote(message.body)) return false;
  const { $case, value } = message.body;
  to.number($case === "commitVote" ? 1 : 0);
  packPointVote(to, value);
  return true;
}

function unpackVote(from: Unpacker): Outgoing {
  const $case: PointVoteBody["$case"] = from.number() === 1 ? "commitVote" : "appendEntriesResponse";
  return { kind: "body", to: "everyone", body: { $case, value: unpackPointVote(from) } };
}

function packPointVote(to: Packer, { term, node, index, hash }: PointVote): void {
  to.number(term);
  to.number(node);
  to.number(index);
  to.bytes(hash);
}

function unpackPointVote(from: Unpacker): PointVote {
  const term = from.number() as Term;
  return { term, node: from.number() as NodeId, index: from.number() as LogIndex, hash: from.bytes() as Digest };
}
