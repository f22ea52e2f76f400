/**
 * Two-faced liars: each one decides for each peer, and for each kind of message, whether it helps. Next to broken links they make nodes
 * stand that cannot lead. They may also forge, replay and flood pings (ping-abuse.ts) and parts (part-abuse.ts).
 */
import { endorsementsOf } from "../../wire/certificate.ts";
import type { Body, NodeId, Signature, Term, TermProof } from "../../wire/types.ts";
import { grantOf, signatureOf } from "../liars/craft.ts";
import type { Adversary, Envelope, PeerLair, PeerTricks } from "./adversary.ts";
import { idsOf } from "./link-sets.ts";
import { abuseParts, drawPartAbuse, type PartAbuse } from "./part-abuse.ts";
import { abusePings, drawAbuse, type PingAbuse } from "./ping-abuse.ts";
import { type Random, shuffled } from "./random.ts";

/** How one liar treats one honest peer. */
export type Face = {
  /** Says that it hears the peer. */
  readonly claimsLink: boolean;
  readonly claimsHub: boolean;
  /** Joins each request for a term at once, and shows the timeout certificate as soon as the liars can make it. */
  readonly givesTimeouts: boolean;
  /** Grants each request for a vote, whatever it has granted to others. */
  readonly votes: boolean;
  /** Asks for the peer's vote, and sends it heartbeats. */
  readonly stands: boolean;
  /** Acknowledges entries, and sends all other messages about the log. */
  readonly acknowledges: boolean;
};

export type Plot = {
  readonly faceOf: (liar: NodeId, peer: NodeId) => Face;
  readonly abuse: PingAbuse;
  readonly partAbuse?: PartAbuse;
};

export const silentFace: Face = {
  claimsLink: false,
  claimsHub: false,
  givesTimeouts: false,
  votes: false,
  stands: false,
  acknowledges: false,
};

/** f liars at random places, which lie from the start of a run to its end. */
export const twoFaced: Adversary = {
  name: "two-faced",
  cast: (choose, { nodes, faulty }) => ({ liars: shuffled(choose, idsOf(nodes) as NodeId[]).slice(0, faulty) }),
  start: (lair) => (lair.cast.liars.length === 0 ? {} : startTwoFaced(lair, drawPlot(lair))),
};

/** Each kind of help is refused to a share of the peers, which is the same for all liars. */
export function drawPlot({ choose, cast, members }: PeerLair): Plot {
  const drawHelp = (shares: readonly number[]): (() => boolean) => drawerOf(choose, choose.pick(shares));
  const claimsLink = drawHelp([0, 0.5]);
  const claimsHub = drawHelp([0, 0.5, 1]);
  const givesTimeouts = drawHelp([0, 0.5, 0.5, 1]);
  const votes = drawHelp([0, 0.5, 1]);
  const stands = drawHelp([0, 0.5, 1]);
  const acknowledges = drawHelp([0.5, 1, 1, 1]);
  const drawFace = (): Face => ({
    claimsLink: claimsLink(),
    claimsHub: claimsHub(),
    givesTimeouts: givesTimeouts(),
    votes: votes(),
    stands: stands(),
    acknowledges: acknowledges(),
  });
  const faces = new Map(cast.liars.map((liar) => [liar, idsOf(members.validators.size).map(drawFace)]));
  return {
    faceOf: (liar, peer) => faces.get(liar)?.[peer] ?? silentFace,
    abuse: drawAbuse(choose),
    partAbuse: drawPartAbuse(choose),
  };
}

function drawerOf(choose: Random, refusedShare: number): () => boolean {
  return () => !choose.chance(refusedShare);
}

type State = Plot & {
  readonly lair: PeerLair;
  readonly honest: readonly NodeId[];
  /** The highest term that an honest node has asked for, and the signatures of its TOs. */
  asked: { readonly term: Term; readonly signatures: Map<NodeId, Signature> };
  /** Of the highest term for which the liars have one. */
  proof: TermProof | undefined;
};

export function startTwoFaced(lair: PeerLair, plot: Plot): PeerTricks {
  const { liars } = lair.cast;
  const honest = [...lair.members.validators.keys()].filter((node) => !liars.includes(node));
  const state: State = { ...plot, lair, honest, asked: { term: 0 as Term, signatures: new Map() }, proof: undefined };
  const overhearPing = abusePings(lair, plot.abuse, honest, () => state.proof);
  const rewritePart = abuseParts(lair, plot.partAbuse ?? { asFollower: "none", asLeader: "none" });
  return {
    rewrite: (envelope) => {
      const { to, body } = envelope;
      if (!liars.includes(to) && !isSent(state, envelope)) return [];
      return body.$case === "part" ? rewritePart(envelope, body.value) : [envelope];
    },
    overhear: (envelope) => {
      const { from, to, body } = envelope;
      if (liars.includes(from)) return;
      if (body.$case === "timeout") collectTimeout(state, envelope, body.value.term);
      if (liars.includes(to)) answer(state, to, from, body);
      else if (body.$case === "ping") overhearPing(body.value, envelope.frame);
    },
  };
}

/** Whether a message of a liar's honest actors reaches an honest peer. `answer` sends pings and votes in their place. */
function isSent({ lair, faceOf }: State, { from, to, body }: Envelope): boolean {
  const face = faceOf(from, to);
  switch (body.$case) {
    case "ping":
    case "requestVoteResponse":
      return false;
    case "timeout":
      return body.value.term > termOf(lair, from) ? face.givesTimeouts : face.claimsLink;
    case "requestVote":
      return face.stands;
    // The abuse of parts decides about these.
    case "part":
      return true;
    case "appendEntries":
      return face.stands && (face.acknowledges || body.value.entries.length === 0);
    default:
      return face.acknowledges;
  }
}

function termOf(lair: PeerLair, liar: NodeId): number {
  return lair.actors(liar)?.consensus.core.term ?? 0;
}

function answer({ lair, faceOf }: State, liar: NodeId, peer: NodeId, { $case, value }: Body): void {
  const face = faceOf(liar, peer);
  const send = (body: Body): void => lair.send(liar, peer, lair.sign(liar, body));
  if ($case === "requestVote" && face.votes) {
    const { term, index, hash } = value.lock ?? lair.members.origin;
    send(grantOf(liar, peer, value.term, { term, index, hash }));
  }
  if ($case === "ping" && value.proof === undefined && (face.claimsLink || face.claimsHub)) {
    const claims = { seeking: false, hears: face.claimsLink, hub: face.claimsHub };
    send({ $case: "ping", value: { term: value.term, node: liar, to: peer, ...claims, proof: undefined } });
  }
}

/** The liars join an honest node's request at once, but only before some peers. So a term begins at the nodes of their choice. */
function collectTimeout(state: State, { from, frame }: Envelope, term: Term): void {
  const { lair } = state;
  if (term < state.asked.term) return;
  if (term > state.asked.term) state.asked = { term, signatures: new Map() };
  const { signatures } = state.asked;
  if (signatures.has(from)) return;
  const keep = (node: NodeId, timeout: Uint8Array): void => {
    const signature = signatureOf(lair, timeout);
    if (signature !== undefined) signatures.set(node, signature);
  };
  keep(from, frame);
  for (const liar of lair.cast.liars) {
    const timeout = lair.sign(liar, { $case: "timeout", value: { term, node: liar } });
    keep(liar, timeout);
    for (const peer of favouredBy(state, liar)) lair.send(liar, peer, timeout);
  }
  const { quorum } = lair.members;
  if (signatures.size < quorum || state.proof?.value.term === term) return;
  state.proof = { $case: "timeout", value: { term, endorsements: endorsementsOf(signatures, quorum) } };
  showProof(state, state.proof);
}

function showProof(state: State, proof: TermProof): void {
  const { lair, faceOf } = state;
  for (const liar of lair.cast.liars) {
    for (const to of favouredBy(state, liar)) {
      const { claimsLink: hears, claimsHub: hub } = faceOf(liar, to);
      const value = { term: proof.value.term, node: liar, to, seeking: false, hears, hub, proof };
      lair.send(liar, to, lair.sign(liar, { $case: "ping", value }));
    }
  }
}

function favouredBy({ honest, faceOf }: State, liar: NodeId): NodeId[] {
  return honest.filter((peer) => faceOf(liar, peer).givesTimeouts);
}
