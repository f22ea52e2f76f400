/** Decides which of the snapshots that nodes offer may be installed. Source: docs/internals/catching-up.md, Snapshot transfer. */
import type { InForce } from "../../wire/configuration.ts";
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
  /** The number of present validators whose reports are in its head. */
  readonly signers: number;
  /** Whether the head has the reports of f+1 validators of some configuration, so that the state opens after a restart. */
  readonly opens: boolean;
};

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
  const signers = signersIn(newestOf(session));
  let proven = session.members.changes.newest;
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

/** True if f+1 present validators offer this state, so that an honest one has it. */
export function isCommon(session: Session, offers: readonly Offer[], { root }: Offer): boolean {
  const newest = newestOf(session);
  const holders = newest.configuration.validators.filter(({ id }) =>
    offers.some((other) => other.node === id && sameBytes(other.root, root)),
  );
  return holders.length > faultyIn(newest);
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

/** Signatures of former validators do not count here: their old keys may be stolen. */
function isProven(session: Session, offers: readonly Offer[], offer: Offer): boolean {
  const { originRoot } = session.config;
  const newest = newestOf(session);
  if (originRoot !== undefined && sameBytes(offer.root, originRoot)) return true;
  return offer.signers >= newest.configuration.validators.length - faultyIn(newest) || isCommon(session, offers, offer);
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
