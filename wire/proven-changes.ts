/**
 * The changes of the configuration that a reader has seen proofs of, beginning with a configuration that it trusts.
 *
 * Usually they are one sequence. If more than f keys of removed validators were stolen, there can be proofs of two successors of one
 * configuration. The reader asks several nodes and chooses:
 *
 *   - the successor that f+1 of its own validators confirm: they sign answers that have its proof
 *   - while none is confirmed, the one from which more changes follow
 *   - neither if both are confirmed: more than f validators lie, and a person has to look at both
 *
 * Source: docs/internals/catching-up.md, Changes of the configuration.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Hash } from "./chain.ts";
import type { ChangeChecks } from "./change-members.ts";
import type { InForce } from "./configuration.ts";
import { followProof } from "./configuration-proof.ts";
import { open } from "./envelope.ts";
import { faultyMax } from "./quorum.ts";
import { signatureInput } from "./signature-input.ts";
import {
  type ConfigurationProof,
  type ConfigurationResponse,
  type LogIndex,
  type NodeId,
  textOfBytes,
} from "./types.ts";

/** A proven configuration. */
export type Proven = {
  readonly inForce: InForce;
  /** The change that led to it, and the configuration before; undefined for the trusted one. */
  readonly proof: ConfigurationProof | undefined;
  readonly before: Proven | undefined;
  /** Its own validators that have the change in their log. */
  readonly confirmedBy: Set<NodeId>;
};

export type ProvenChanges = {
  /** SHA-256. */
  readonly hash: Hash;
  readonly checks: ChangeChecks;
  readonly trusted: Proven;
  /** By chain hash; each one comes after the one before it. */
  readonly all: Map<string, Proven>;
  newest: Proven;
  /** Two confirmed successors of one configuration. The reader must stop. */
  conflict: readonly [InForce, InForce] | undefined;
};

/** If there are more successors of one configuration, unconfirmed ones are dropped. */
const successorsMax = 4;

export function createProvenChanges(hash: Hash, checks: ChangeChecks, known: InForce): ProvenChanges {
  const trusted: Proven = { inForce: known, proof: undefined, before: undefined, confirmedBy: new Set() };
  const all = new Map([[textOfBytes(known.origin.hash), trusted]]);
  return { hash, checks, trusted, all, newest: trusted, conflict: undefined };
}

export type Answered = {
  /** The answer, if a member signed it. */
  readonly report: ConfigurationResponse | undefined;
  /** Why a proof was refused; undefined if none was. */
  readonly flaw: string | undefined;
  /** The index from which to ask this node again, since it may have more changes, or others than the reader follows. */
  readonly askAgainFrom: LogIndex | undefined;
};

/**
 * Follows the proofs in a node's answer to a request for the configuration (CFG!); undefined for any other frame. `from` is the node at
 * the other end of the connection, or undefined if somebody else has passed the answer on.
 */
export function receiveProofs(
  changes: ProvenChanges,
  from: NodeId | undefined,
  frame: Uint8Array,
): Answered | undefined {
  const opened = openAnswer(changes, from, frame);
  if (opened === undefined) return undefined;
  const { answer, isSignedWith } = opened;
  const { node } = answer;
  const known = changes.all.size;
  const flaw = followProofs(changes, answer, isSignedWith);
  const isNew = changes.all.size > known;
  choose(changes);
  const { validators, standbys } = changes.newest.inForce.configuration;
  // The node may have joined by one of these changes.
  const key = [...validators, ...standbys].find(({ id }) => id === node)?.publicKey;
  const report = key !== undefined && isSignedWith(key) ? answer : undefined;
  const isElsewhere = answer.fromIndex > indexOf(changes.trusted) && (flaw !== undefined || !isOnWay(changes, answer));
  const last = isNew ? answer.proofs.at(-1)?.commit?.index : undefined;
  return { report, flaw, askAgainFrom: isElsewhere ? indexOf(changes.trusted) : last };
}

/**
 * Follows the proofs in an answer that somebody else has passed on. Unlike `receiveProofs`, it needs no report, so it checks the
 * answer's signature only where that adds a confirmation. The SDK reads the same answers for each result that it checks.
 */
export function followPassedProofs(changes: ProvenChanges, frame: Uint8Array): void {
  const opened = openAnswer(changes, undefined, frame);
  if (opened === undefined) return;
  followProofs(changes, opened.answer, opened.isSignedWith);
  choose(changes);
}

type OpenedAnswer = { readonly answer: ConfigurationResponse; readonly isSignedWith: (key: Uint8Array) => boolean };

function openAnswer(
  { hash, checks }: ProvenChanges,
  from: NodeId | undefined,
  frame: Uint8Array,
): OpenedAnswer | undefined {
  const opened = open(frame, checks.cluster);
  if (!opened.ok || opened.value.body.$case !== "configurationResponse") return undefined;
  const { body, signed, signature } = opened.value;
  const answer = body.value;
  if (answer.node !== (from ?? answer.node)) return undefined;
  const verdicts = new Map<string, boolean>();
  const isSignedWith = (key: Uint8Array): boolean => {
    const text = textOfBytes(key);
    const verdict = verdicts.get(text) ?? checks.verify(signature, signatureInput(hash, body.$case, signed), key);
    verdicts.set(text, verdict);
    return verdict;
  };
  return { answer, isSignedWith };
}

function indexOf({ inForce }: Proven): LogIndex {
  return inForce.origin.index;
}

/** Goes from one proof to the next, up to the first false one. */
function followProofs(
  changes: ProvenChanges,
  { node, fromIndex, proofs }: ConfigurationResponse,
  isSignedWith: (key: Uint8Array) => boolean,
): string | undefined {
  let before: readonly Proven[] = [...changes.all.values()].filter((one) => indexOf(one) === fromIndex);
  for (const proof of proofs) {
    const next = addProof(changes, before, proof);
    if (typeof next === "string") return next;
    const key = next.inForce.configuration.validators.find(({ id }) => id === node)?.publicKey;
    if (key !== undefined && !next.confirmedBy.has(node) && isSignedWith(key)) next.confirmedBy.add(node);
    before = [next];
  }
  return undefined;
}

/** Adds a change that the reader has found in the log itself, where it followed this configuration. */
export function addCommitted(changes: ProvenChanges, before: InForce, proof: ConfigurationProof): void {
  const known = changes.all.get(textOfBytes(before.origin.hash));
  if (known === undefined) return;
  addProof(changes, [known], proof);
  choose(changes);
}

/** Returns why the proof is refused, if it is. */
function addProof(changes: ProvenChanges, before: readonly Proven[], proof: ConfigurationProof): Proven | string {
  const known = changes.all.get(textOfBytes(proof.commit?.hash ?? new Uint8Array(0)));
  if (known !== undefined) return known;
  let flaw = "a change of an unknown configuration";
  for (const one of before) {
    const next = followProof(changes.hash, changes.checks, one.inForce, proof);
    if (next.ok) return addSuccessor(changes, one, next.value, proof);
    flaw = next.reason;
  }
  return flaw;
}

function addSuccessor(changes: ProvenChanges, before: Proven, inForce: InForce, proof: ConfigurationProof): Proven {
  const { all } = changes;
  const next: Proven = { inForce, proof, before, confirmedBy: new Set() };
  const others = [...all.values()].filter((one) => one.before === before);
  // Stolen keys can make any number of them.
  const dropped = others.length < successorsMax ? undefined : others.find((one) => !isConfirmed(one));
  if (dropped !== undefined) drop(all, dropped);
  all.set(textOfBytes(inForce.origin.hash), next);
  return next;
}

function drop(all: ProvenChanges["all"], dropped: Proven): void {
  const gone = new Set([dropped]);
  for (const [hash, one] of all) {
    if (one.before !== undefined && gone.has(one.before)) gone.add(one);
    if (gone.has(one)) all.delete(hash);
  }
}

/** Whether f+1 of its own validators have it, so at least one honest one. */
function isConfirmed({ inForce, confirmedBy }: Proven): boolean {
  return confirmedBy.size > faultyMax(inForce.configuration.validators.length);
}

/** What follows a configuration. */
type Rest = { readonly changes: number; readonly isConfirmed: boolean };

/** Goes from the trusted configuration to the newest one. */
function choose(own: ProvenChanges): void {
  const all = [...own.all.values()];
  const successors = Map.groupBy(all, ({ before }) => before);
  const rests = new Map<Proven, Rest>();
  const restOf = (one: Proven): Rest => rests.get(one) ?? { changes: 0, isConfirmed: false };
  for (const one of all.reverse()) {
    const after = (successors.get(one) ?? []).map(restOf);
    const count = after.reduce((most, { changes }) => Math.max(most, changes), 0);
    rests.set(one, { changes: count + 1, isConfirmed: isConfirmed(one) || after.some((rest) => rest.isConfirmed) });
  }
  let newest = own.trusted;
  for (let next = successors.get(newest); next !== undefined; next = successors.get(newest)) {
    const [first, second] = next.filter((one) => restOf(one).isConfirmed);
    if (first !== undefined && second !== undefined) {
      own.conflict ??= [first.inForce, second.inForce];
      return;
    }
    newest = first ?? next.reduce((best, one) => (restOf(one).changes > restOf(best).changes ? one : best));
  }
  own.newest = newest;
}

/** Whether the node is in a configuration on the way to the newest one, or in one that is not known yet. */
function isOnWay({ trusted, newest }: ProvenChanges, { configurationIndex }: ConfigurationResponse): boolean {
  if (configurationIndex <= indexOf(trusted) || configurationIndex > indexOf(newest)) return true;
  return wayTo(newest).some((one) => indexOf(one) === configurationIndex);
}

/** The changes that led to a configuration, ascending; with `after`, only those that did not lead to that one too. */
export function wayTo(newest: Proven, after?: Proven): readonly Proven[] {
  const known = new Set(after === undefined ? [] : [after, ...wayTo(after)]);
  const way: Proven[] = [];
  for (let one = newest; one.before !== undefined && !known.has(one); one = one.before) way.push(one);
  return way.reverse();
}

/** The newest configuration that f+1 of its own validators have confirmed, or the trusted one: only this one may be stored. */
export function newestConfirmed({ newest }: ProvenChanges): Proven {
  let one = newest;
  while (one.before !== undefined && !isConfirmed(one)) one = one.before;
  return one;
}

/**
 * The confirmed configuration that follows a given one; undefined if there is none yet. "other" if a confirmed one contradicts the given
 * one: then the log that led there is not the cluster's.
 */
export function successorOf(changes: ProvenChanges, { origin }: InForce): InForce | "other" | undefined {
  const own = changes.all.get(textOfBytes(origin.hash));
  const confirmed = newestConfirmed(changes);
  if (own === undefined || own === confirmed) return undefined;
  const [next] = wayTo(confirmed, own);
  if (next === undefined) return undefined;
  return next.before === own ? next.inForce : "other";
}

/** The index to ask from: that of the configuration before the newest one, so that answers confirm the newest one or contradict it. */
export function askFrom({ newest }: ProvenChanges): LogIndex {
  return indexOf(newest.before ?? newest);
}

/** Says what a person has to look at. */
export function conflictText([one, other]: NonNullable<ProvenChanges["conflict"]>): string {
  const [first, second] = [one, other].map(({ origin, configuration: { validators } }) => {
    return `entry ${origin.index} with hash ${bytesToHex(origin.hash)} (validators ${validators.map(({ id }) => id).join(", ")})`;
  });
  return `validators confirm two different changes of one configuration, so more than f of them lie: ${first}, and ${second}`;
}
