/** Decides which of the snapshots that nodes offer may be installed. Source: docs/internals/catching-up.md, Snapshot transfer. */
import type { InForce } from "../../wire/configuration.ts";
import type { Proven } from "../../wire/proven-changes.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { countSigners, readManifest, readSnapshotHead, rootOf } from "../../wire/snapshot.ts";
import { type Checked, type Digest, type NodeId, type SnapshotManifest, sameBytes } from "../../wire/types.ts";
import type { Need } from "./protocol.ts";
import { canChange, newestOf, type Session } from "./session.ts";

export type Offer = {
  readonly node: NodeId;
  readonly head: Uint8Array;
  readonly manifest: SnapshotManifest;
  readonly root: Digest;
  /** The number of trusted validators whose reports are in its head. */
  readonly signers: number;
  /** Whether the head has the reports of f+1 validators of some configuration, so that the state opens after a restart. */
  readonly opens: boolean;
};

/**
 * The configuration whose validators are trusted for snapshots. It is the newest one, since former validators' keys may be stolen. But
 * if n-f of the new validators lack their change, they cannot have taken over, and too few of them have a state to offer to the others.
 * This exception has two limits. One faulty new validator can keep the others waiting, by not reporting that it lacks the
 * change. And reports carry no time, so an attacker with the old keys who controls this node's connections can replay them.
 */
export function trustedOf({ config, learner, members }: Session): Proven {
  const { newest } = members.changes;
  const { configuration, origin } = newest.inForce;
  const lacksChange = (node: NodeId): boolean =>
    node === config.self
      ? learner.index < origin.index
      : members.answered.has(node) && (members.reports.get(node)?.commitIndex ?? origin.index) < origin.index;
  const lacking = configuration.validators.filter(({ id }) => lacksChange(id as NodeId));
  const isStuck = lacking.length >= configuration.validators.length - faultyIn(newest.inForce);
  return isStuck && lacking.some(({ id }) => id === config.self) ? (newest.before ?? newest) : newest;
}

export function readOffer(session: Session, node: NodeId, head: Uint8Array): Checked<Offer> {
  const { hash, checks, snapshotFormat, reportPayload } = session.config;
  const read = readSnapshotHead(head);
  if (!read.ok) return read;
  const manifest = readManifest(read.value.manifest);
  if (!manifest.ok) return manifest;
  const { format, index } = manifest.value;
  if (format !== snapshotFormat) return { ok: false, reason: `format ${format}, which this program does not read` };
  const root = rootOf(hash, read.value.manifest);
  const payload = reportPayload(index, root);
  const signersIn = ({ configuration: { validators } }: InForce): number =>
    countSigners(read.value.certificate, { ...checks, validators, payload });
  let proven = trustedOf(session);
  const signers = signersIn(proven.inForce);
  let opens = signers > faultyIn(proven.inForce);
  while (!opens && proven.before !== undefined && proven.inForce.origin.index > index) {
    proven = proven.before;
    opens = signersIn(proven.inForce) > faultyIn(proven.inForce);
  }
  return { ok: true, value: { node, head, manifest: manifest.value, root, signers, opens } };
}

export function faultyIn({ configuration }: InForce): number {
  return faultyMax(configuration.validators.length);
}

/** True if f+1 trusted validators offer this state, so that an honest one has it. */
export function isCommon(session: Session, offers: readonly Offer[], { root }: Offer): boolean {
  const trusted = trustedOf(session).inForce;
  const holders = trusted.configuration.validators.filter(({ id }) =>
    offers.some((other) => other.node === id && sameBytes(other.root, root)),
  );
  return holders.length > faultyIn(trusted);
}

/** Of the proven offers: one that honest nodes have, then the one whose download has `begun`, then the newest. */
export function bestOffer(
  session: Session,
  offers: readonly Offer[],
  need: Need,
  begun: number | undefined,
): Offer | undefined {
  const usable = offers.filter(
    (offer) => isOfUse(session, need, offer) && isProven(session, offers, offer) && knowsChangesUpTo(session, offer),
  );
  const common = new Set(usable.filter((offer) => isCommon(session, offers, offer)));
  return usable.sort(
    (a, b) =>
      Number(common.has(b)) - Number(common.has(a)) ||
      Number(b.manifest.index === begun) - Number(a.manifest.index === begun) ||
      b.manifest.index - a.manifest.index ||
      Number(b.opens) - Number(a.opens),
  )[0];
}

export function isOfUse({ learner }: Session, need: Need, { manifest: { index } }: Offer): boolean {
  if (need.why === "missed") return index === need.index;
  return index >= need.index && (need.why === "lost" || index > learner.index);
}

function isProven(session: Session, offers: readonly Offer[], offer: Offer): boolean {
  const { originRoot } = session.config;
  const trusted = trustedOf(session).inForce;
  if (originRoot !== undefined && sameBytes(offer.root, originRoot)) return true;
  return (
    offer.signers >= trusted.configuration.validators.length - faultyIn(trusted) || isCommon(session, offers, offer)
  );
}

/** A state does not contain its configuration. So an honest validator that has passed it must have shown all its changes. */
function knowsChangesUpTo(session: Session, { manifest: { index } }: Offer): boolean {
  const newest = newestOf(session);
  if (index <= Math.max(newest.origin.index, session.learner.index) || !canChange(session)) return true;
  const witnesses = newest.configuration.validators.filter(({ id }) => {
    const report = session.members.reports.get(id as NodeId);
    return report !== undefined && report.commitIndex >= index && report.configurationIndex <= newest.origin.index;
  });
  return witnesses.length > faultyIn(newest);
}
