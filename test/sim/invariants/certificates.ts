/** Invariants of certificates, signatures and evidence. */
import type { Members } from "../../../actors/receiver/members.ts";
import { isActive } from "../../../consensus/change.ts";
import { type Proof, proofOf, statementBytes } from "../../../wire/certificate.ts";
import type { Body, Certificate, NodeId } from "../../../wire/types.ts";
import type { SimNode } from "../sim-node.ts";
import { broken, type Invariant, keyOf, type World } from "../world.ts";

/** I09, I10, I23: every certificate that a node holds, stores, or has in a ping has Q distinct validators' valid signatures. */
export function certificateSound(): Invariant {
  const name = "CertificateSound";
  const seen = new WeakSet<object>();

  function check({ crypto }: World, { origin, quorum, validators }: Members, proof: Proof): void {
    if (seen.has(proof.certificate)) return;
    seen.add(proof.certificate);
    const signers = new Set(proof.certificate.endorsements.map((one) => one.node));
    if (signers.size < quorum) broken(name, `a ${proof.kind} certificate has ${signers.size} signers`);
    for (const { node, signature } of proof.certificate.endorsements) {
      const publicKey = validators.get(node);
      const statement = statementBytes(origin.hash, proof, node);
      if (publicKey === undefined || !crypto.engine.verify(signature, statement, publicKey)) {
        broken(name, `a ${proof.kind} certificate carries a signature of node ${node} that is not its`);
      }
    }
  }

  return {
    name,
    onSign: (world, node, { $case, value }, id) => {
      if ($case !== "ping" || value.proof === undefined) return;
      if (value.proof.value.term !== value.term) broken(name, `node ${node.id} shows a proof of another term`);
      check(world, world.membership.of(id) ?? world.members, proofOf(value.proof));
    },
    onStep: (world, node, actor, mail) => {
      if (actor !== "consensus") return;
      const core = node.actors?.consensus.core;
      if (core === undefined) return;
      const { lock, commit, timeoutCertificate, termProof, role, origin } = core;
      const own = world.membership.of(origin.hash) ?? world.members;
      // After a restart, this is the stored one.
      if (termProof !== undefined) check(world, own, proofOf(termProof));
      if (mail.kind === "ping" && mail.value.proof !== undefined && isActive(core))
        check(world, own, proofOf(mail.value.proof));
      if (lock !== undefined) check(world, own, { kind: "replication", certificate: lock });
      if (commit !== undefined)
        check(world, world.membership.at(commit.index), { kind: "commit", certificate: commit });
      if (timeoutCertificate !== undefined) check(world, own, { kind: "timeout", certificate: timeoutCertificate });
      if (role.kind === "leader") check(world, own, { kind: "election", certificate: role.proof });
    },
  };
}

/** A validator that has entered a term can prove it, also after a restart. */
export function termProofKept(): Invariant {
  const name = "TermProofKept";
  return {
    name,
    onStep: (_, { id, actors }, actor) => {
      if (actor !== "consensus" || actors === undefined || !isActive(actors.consensus.core)) return;
      const { term, termProof, origin } = actors.consensus.core;
      const needsProof = term > origin.term || termProof !== undefined;
      if (needsProof && termProof?.value.term !== term) broken(name, `node ${id} has no proof of its term ${term}`);
    },
  };
}

/**
 * I11, I12: all replication certificates of one term and index have one hash, and all commit certificates of one index.
 */
export function certificateUnique(): Invariant {
  const name = "CommitCertUnique, PrepareCertUnique";
  const replicated = new Map<string, string>();
  const committed = new Map<number, string>();

  function one<Place>(known: Map<Place, string>, place: Place, { hash, term, index }: Certificate): void {
    const digest = keyOf(hash);
    const other = known.get(place);
    if (other === undefined) known.set(place, digest);
    else if (other !== digest) broken(name, `two hashes are certified at index ${index}, one of them in term ${term}`);
  }

  return {
    name,
    onStep: (_, __, actor, mail) => {
      if (actor !== "consensus") return;
      if (mail.kind === "replicated") {
        one(replicated, `${mail.certificate.term}/${mail.certificate.index}`, mail.certificate);
      }
      if (mail.kind === "committed") one(committed, mail.certificate.index, mail.certificate);
      if (mail.kind === "syncResponse" && mail.header.end !== undefined) {
        const { $case, value } = mail.header.end;
        if ($case === "commit") one(committed, value.index, value);
        else one(replicated, `${value.term}/${value.index}`, value);
      }
    },
  };
}

/** Messages checked here; other invariants check a leader's entries. */
type Spoken = Extract<
  Body,
  {
    $case: "appendEntriesResponse" | "commitVote" | "timeout" | "ping" | "requestVote" | "requestVoteResponse" | "nack";
  }
>;

/** I10, I28: an honest node has signed every message that consensus accepts in its name. */
export function authentic(): Invariant {
  const name = "Authentic";
  const signed = new Map<NodeId, Set<string>>();
  return {
    name,
    onSign: (_, node, body, id) => {
      const words = wordsOf(body as Spoken, id);
      if (words === undefined) return;
      const known = signed.get(node.id) ?? new Set<string>();
      signed.set(node.id, known);
      known.add(words);
    },
    onStep: ({ liars }, node, actor, mail) => {
      const body = bodyOf(actor, mail);
      if (body === undefined) return;
      const id = idAt(node, actor);
      const words = id === undefined ? undefined : wordsOf(body, id);
      if (words === undefined) return;
      const sender = senderOf(body);
      if (body.$case === "ping" && body.value.to !== node.id)
        broken(name, `node ${node.id} takes a ping for node ${body.value.to}`);
      if (liars.has(sender) || signed.get(sender)?.has(words) === true) return;
      broken(name, `node ${node.id} takes a ${body.$case} for node ${sender}'s, which never said so`);
    },
  };
}

/** The id of the configuration whose votes this actor takes; undefined between two configurations. */
function idAt({ actors }: SimNode, actor: string): Uint8Array | undefined {
  if (actors === undefined) return undefined;
  if (actor === "commit-tracker") return actors.tracker.barrier.count === 0 ? actors.tracker.id : undefined;
  const { core } = actors.consensus;
  return isActive(core) ? core.origin.hash : undefined;
}

function bodyOf(actor: string, mail: { readonly kind: string }): Spoken | undefined {
  const { kind } = mail;
  if (actor === "commit-tracker" && kind === "vote" && "vote" in mail && "of" in mail) {
    return { $case: mail.of === "commit" ? "commitVote" : "appendEntriesResponse", value: mail.vote } as Spoken;
  }
  const named = ["timeout", "ping", "requestVote", "requestVoteResponse", "nack"].includes(kind);
  return actor === "consensus" && named && "value" in mail ? ({ $case: kind, value: mail.value } as Spoken) : undefined;
}

function senderOf({ $case, value }: Spoken): NodeId {
  if ($case === "requestVote") return value.candidate;
  return $case === "requestVoteResponse" ? value.voter : value.node;
}

function wordsOf(body: Spoken, id: Uint8Array): string | undefined {
  const words = plainWordsOf(body);
  return words === undefined ? undefined : `${keyOf(id)} ${words}`;
}

function plainWordsOf(body: Spoken): string | undefined {
  switch (body.$case) {
    case "appendEntriesResponse":
    case "commitVote": {
      const { term, index, hash } = body.value;
      return `${body.$case} ${term} ${index} ${keyOf(hash)}`;
    }
    case "timeout":
      return `timeout ${body.value.term}`;
    case "ping": {
      const { term, to, seeking, hears, hub } = body.value;
      return `ping ${term} ${to} ${seeking} ${hears} ${hub}`;
    }
    case "requestVote":
      return `requestVote ${body.value.term} ${body.value.lock?.term} ${body.value.lock?.index}`;
    case "requestVoteResponse": {
      const { term, candidate, granted, lock } = body.value;
      return `requestVoteResponse ${term} ${candidate} ${granted} ${lock?.term} ${lock?.index}`;
    }
    case "nack":
      return `nack ${body.value.term} ${body.value.lastIndex} ${body.value.commitIndex}`;
    default:
      return undefined;
  }
}

/** I49: honest nodes keep evidence against liars only. */
export function noFraming(): Invariant {
  const name = "NoFraming";
  return {
    name,
    onStep: ({ liars }, node, actor, mail) => {
      if (actor !== "log" || mail.kind !== "write" || mail.write.evidence === undefined) return;
      const { accused, kind } = mail.write.evidence;
      const framed = accused.find((id) => !liars.has(id));
      if (framed !== undefined)
        broken(name, `node ${node.id} keeps evidence of ${kind} against node ${framed}, which is honest`);
    },
  };
}
