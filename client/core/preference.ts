/**
 * Chooses the validator that a client sends its commands to. Any validator will do, since all of them pass commands on to the leader,
 * but the leader saves a hop and a signature check: a validator that claims to lead is chosen. Otherwise the choice stays as long as it
 * works. The first choice is the lowest id; after silence or a broken connection it is the validator that has recently answered first
 * most often.
 *
 * A validator that was silent when chosen is avoided for some agreements, for more of them each time, or until all have been silent. So a
 * leader that was only busy soon gets commands directly again, and one that ignores them costs few timeouts.
 */
import type { NodeId } from "../../wire/types.ts";

export type Preference = {
  /** Number of validators that are dialed, and of connections that an agreement needs. */
  validators: number;
  needed: number;
  readonly connected: Set<NodeId>;
  /** How often each validator was the first to send an agreed answer; older ones count less. */
  readonly firsts: Map<NodeId, number>;
  chosen: NodeId | undefined;
  /** All are connected, or had time to connect: answers sent before a connection's hello would be lost. */
  begun: boolean;
  readonly silent: Map<NodeId, Silence>;
};

/** A validator that was silent when chosen. */
type Silence = {
  /** How many agreements it is avoided for, since its last silence. */
  readonly avoidedFor: number;
  /** Agreements since then. */
  agreements: number;
};

const avoidedForFirst = 100;
const avoidedForGrowth = 4;
const avoidedForMax = 1_000_000;

/** The share of its weight that a first answer keeps at each later one: about the last 50 count. */
const decay = 0.98;

export function createPreference(validators: number, needed: number): Preference {
  const nobody = {
    connected: new Set<NodeId>(),
    silent: new Map<NodeId, Silence>(),
    firsts: new Map<NodeId, number>(),
  };
  return { validators, needed, ...nobody, chosen: undefined, begun: false };
}

export function addConnected(preference: Preference, node: NodeId): void {
  preference.connected.add(node);
  if (preference.connected.size === preference.validators) preference.begun = true;
}

/** To be called some time after the first connection: validators that are still missing may be away for long. */
export function endGrace(preference: Preference): void {
  preference.begun = true;
}

export function removeConnected(preference: Preference, node: NodeId): void {
  preference.connected.delete(node);
  if (preference.chosen === node) preference.chosen = undefined;
}

/** `node` was the first to send the agreed answer. */
export function countFirst(preference: Preference, node: NodeId): void {
  for (const [known, weight] of preference.firsts) preference.firsts.set(known, weight * decay);
  preference.firsts.set(node, (preference.firsts.get(node) ?? 0) + 1);
}

/** More commands were agreed on. A validator is forgotten once it was not silent for as long again as it was avoided. */
export function countAgreements({ silent }: Preference, count: number): void {
  for (const [node, silence] of silent) {
    silence.agreements += count;
    if (silence.agreements >= 2 * silence.avoidedFor) silent.delete(node);
  }
}

/** `node` claims to lead. */
export function preferLeader(preference: Preference, node: NodeId): void {
  if (preference.connected.has(node) && !isAvoided(preference, node)) preference.chosen = node;
}

function isAvoided({ silent }: Preference, node: NodeId): boolean {
  const silence = silent.get(node);
  return silence !== undefined && silence.agreements < silence.avoidedFor;
}

/** The chosen validator did not get commands through: chooses another one, if there is one. */
export function chooseAnother(preference: Preference): void {
  const { chosen, connected, silent } = preference;
  if (chosen !== undefined) {
    const before = silent.get(chosen)?.avoidedFor;
    const avoidedFor = before === undefined ? avoidedForFirst : Math.min(before * avoidedForGrowth, avoidedForMax);
    silent.set(chosen, { avoidedFor, agreements: 0 });
  }
  if ([...connected].every((node) => isAvoided(preference, node)))
    for (const silence of silent.values()) silence.agreements = silence.avoidedFor;
  preference.chosen = best(preference, preference.chosen) ?? preference.chosen;
}

/** The validator to send to; undefined while too few are connected for an agreement. */
export function chosenNode(preference: Preference): NodeId | undefined {
  if (!preference.begun || preference.connected.size < preference.needed) return undefined;
  preference.chosen ??= best(preference, undefined);
  return preference.chosen;
}

function best(preference: Preference, except: NodeId | undefined): NodeId | undefined {
  const { connected, firsts } = preference;
  const avoided = (node: NodeId) => Number(isAvoided(preference, node));
  const weight = (node: NodeId) => firsts.get(node) ?? 0;
  const order = (a: NodeId, b: NodeId) => avoided(a) - avoided(b) || weight(b) - weight(a) || a - b;
  return [...connected].filter((node) => node !== except).sort(order)[0];
}
