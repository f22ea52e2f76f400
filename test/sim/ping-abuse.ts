/** Liars that forge pings, replay those of honest nodes, and flood a peer with valid ones. */
import { endorsementsOf } from "../../wire/certificate.ts";
import type { Endorsement, NodeId, Ping, Signature, Term, TermProof } from "../../wire/types.ts";
import { signatureOf } from "../liars/craft.ts";
import type { PeerLair } from "./adversary.ts";
import type { Random } from "./random.ts";

export type PingAbuse = {
  readonly forges: boolean;
  readonly floods: boolean;
  /** After each ping between honest nodes, its receiver gets one of that sender again: any, or one that says "I do not hear you". */
  readonly replays: "none" | "any" | "denials";
};

export const noAbuse: PingAbuse = { forges: false, floods: false, replays: "none" };

export function drawAbuse(choose: Random): PingAbuse {
  return {
    forges: choose.chance(0.3),
    floods: choose.chance(0.3),
    replays: choose.pick(["none", "none", "any", "denials"] as const),
  };
}

const everyMs = 100;
/** Three times as many as a receiver passes on in a row. */
const floodCount = 12;
/** For each pair of nodes. */
const rememberedMax = 16;
/** A replayed ping arrives just after the true one. */
const replayMs = 3;

/** Starts the abuse. Returns the function that takes each ping between honest nodes. */
export function abusePings(
  lair: PeerLair,
  abuse: PingAbuse,
  honest: readonly NodeId[],
  newestProof: () => TermProof | undefined,
): (ping: Ping, frame: Uint8Array) => void {
  const { choose, cast } = lair;
  const attack = (): void => {
    lair.later(everyMs, attack);
    const liar = choose.pick(cast.liars);
    const peer = choose.pick(honest);
    const proof = newestProof();
    if (abuse.floods) flood(lair, liar, peer, proof);
    if (abuse.forges && proof !== undefined) lair.sendAside(liar, peer, liar, forgery(lair, liar, peer, proof));
  };
  if (abuse.floods || abuse.forges) lair.later(everyMs, attack);

  const overheard = new Map<string, Uint8Array[]>();
  return ({ node, to, hears }, frame) => {
    if (abuse.replays === "none") return;
    const pair = `${node} to ${to}`;
    const frames = overheard.get(pair) ?? [];
    const isUseful = abuse.replays === "any" || !hears;
    if (isUseful) overheard.set(pair, [...frames, frame.slice()].slice(abuse.replays === "any" ? -rememberedMax : -1));
    if (frames.length === 0) return;
    const old = choose.pick(frames);
    lair.later(replayMs, () => lair.sendAside(choose.pick(cast.liars), to, node, old));
  };
}

/** Valid pings with changing claims. Those from an earlier term ask for the peer's proof, and others bring one to verify. */
function flood(lair: PeerLair, liar: NodeId, to: NodeId, proof: TermProof | undefined): void {
  const newest = proof?.value.term ?? 0;
  for (let count = 0; count < floodCount; count++) {
    const bits = lair.choose.between(0, 31);
    const claims = { seeking: (bits & 1) > 0, hears: (bits & 2) > 0, hub: (bits & 4) > 0 };
    const term = Math.max(0, newest + ([0, 0, -1, 1][bits >> 3] ?? 0)) as Term;
    const value = { term, node: liar, to, ...claims, proof: bits >> 3 === 1 ? proof : undefined };
    lair.send(liar, to, lair.sign(liar, { $case: "ping", value }));
  }
}

/** A ping that its receiver has to refuse. Most of them would bring it into a term that nobody has asked for. */
function forgery(lair: PeerLair, liar: NodeId, to: NodeId, real: TermProof): Uint8Array {
  const { choose, members } = lair;
  const { endorsements } = real.value;
  const term = (real.value.term + choose.between(2, 4)) as Term;
  const point = { term, index: members.origin.index, hash: members.origin.hash };
  const ping = { term, node: liar, to, seeking: true, hears: true, hub: true, proof: undefined };
  const other = choose.pick([...members.validators.keys()].filter((node) => node !== liar && node !== to));
  const certificate = { ...point, index: (point.index + 1) as typeof point.index, endorsements };
  const value = choose.pick<Ping>([
    { ...ping, to: other },
    { ...ping, node: other },
    { ...ping, proof: real },
    { ...ping, proof: { $case: "timeout", value: { term, endorsements } } },
    { ...ping, proof: { $case: "timeout", value: { term, endorsements: ownTimeouts(lair, term) } } },
    {
      ...ping,
      proof: { $case: "election", value: { term, leader: liar, lock: { ...point, term: 0 as Term }, endorsements } },
    },
    { ...ping, proof: { $case: "replication", value: certificate } },
    { ...ping, proof: { $case: "commit", value: certificate } },
  ]);
  return lair.sign(liar, { $case: "ping", value });
}

/** Valid signatures, but too few. */
function ownTimeouts(lair: PeerLair, term: Term): Endorsement[] {
  const signatures = new Map<NodeId, Signature>();
  for (const node of lair.cast.liars) {
    const signature = signatureOf(lair, lair.sign(node, { $case: "timeout", value: { term, node } }));
    if (signature !== undefined) signatures.set(node, signature);
  }
  return [...endorsementsOf(signatures, signatures.size)];
}
