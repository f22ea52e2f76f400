/**
 * Detects faults that only two messages together prove: a voter that elected two leaders in one term, and a leader
 * whose log contradicts a commit. They are stored as evidence and have no other effect.
 * Source: docs/internals/consensus.md, Append; elections.md, Votes.
 */
import { type Proof, statementBytes } from "../wire/certificate.ts";
import type { Evidence } from "../wire/durable.ts";
import { encodeEnvelope } from "../wire/envelope.ts";
import type { Certificate, Digest, ElectionProof, Endorsement, LogIndex } from "../wire/types.ts";
import type { Effect } from "./protocol.ts";
import type { Candidate, Follower, State } from "./state.ts";

/** Finds voters that granted their vote to this candidate and are also in the proof of another's election. */
export function doubleVotes(state: State, role: Candidate, proof: ElectionProof): Effect[] {
  const { self } = state.config;
  const own: ElectionProof = { term: state.term, leader: self, lock: role.lock, endorsements: [] };
  return proof.endorsements.flatMap((elsewhere): Effect[] => {
    const { node } = elsewhere;
    const signature = role.grants.get(node);
    if (signature === undefined || node === self) return [];
    const said = [...framesOf(state, own, [{ node, signature }]), ...framesOf(state, proof, [elsewhere])];
    const evidence: Evidence = { kind: "equivocation", accused: [node], frames: said };
    const text = `node ${node} voted for nodes ${self} and ${proof.leader} in term ${state.term}`;
    return [
      { kind: "note", level: "warn", text },
      { kind: "write", write: { evidence }, release: [] },
    ];
  });
}

/**
 * The evidence against a leader when a commit takes back, from `from` on, entries that were acknowledged in its term:
 * the leader signed a log without the committed entry. Its AE is only known if it arrived since this node started.
 */
export function contradictedLeader(
  { origin }: State,
  role: Follower,
  from: LogIndex,
  commit: Certificate,
): Evidence | undefined {
  const { leader, accepted } = role;
  const append = accepted.find((ae) => ae.prevIndex < from && from <= ae.endIndex);
  if (leader === undefined || append === undefined) return undefined;
  const votes = envelopesOf(origin.hash, { kind: "commit", certificate: commit });
  return { kind: "conflicting commit", accused: [leader], frames: [append.frame, ...votes] };
}

function framesOf({ origin }: State, proof: ElectionProof, endorsements: readonly Endorsement[]): Uint8Array[] {
  return envelopesOf(origin.hash, { kind: "election", certificate: { ...proof, endorsements } });
}

/** The original messages whose signatures a certificate holds. */
function envelopesOf(configuration: Digest, proof: Proof): Uint8Array[] {
  return proof.certificate.endorsements.map(({ node, signature }) =>
    encodeEnvelope(statementBytes(configuration, proof, node), signature),
  );
}
