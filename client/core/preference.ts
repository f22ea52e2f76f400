/**
 * Chooses the validator that a client sends its commands to. Any validator will do, since all of them pass commands on to the leader,
 * but the leader saves a hop and a signature check. So the choice is the leader that f+1 validators name. Without one that the client
 * can use, the validators take turns: a single node can neither attract commands nor keep them.
 *
 * A client never leaves a connected leader: a busy one would only get the same commands as relays, and followers replace a faulty one.
 * Any other validator that was silent when chosen is avoided for some agreements, for more of them each time, or until all have been silent.
 */
import type { NodeId } from "../../wire/types.ts";

export type Preference = {
  /** Number of nodes that are dialed at first. */
  readonly dialed: number;
  /** f+1: the connections that an agreement needs, and the validators that have to name a leader. */
  needed: number;
  readonly connected: Set<NodeId>;
  /** The leader that each validator has named last. */
  readonly named: Map<NodeId, NodeId | undefined>;
  /** The turns begin at this id. It differs among clients, which would otherwise all fill one validator's link at their start. */
  readonly first: number;
  leader: NodeId | undefined;
  chosen: NodeId | undefined;
  /** When the chosen validator's turn ends, unless it leads. */
  turnEnd: number | undefined;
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

/** Long next to a command, and short next to the time after which a slow validator would count as silent. */
export const turnMs = 1000;

export function createPreference(dialed: number, needed: number, client = 0): Preference {
  const nobody = { leader: undefined, chosen: undefined, turnEnd: undefined, begun: false };
  return {
    dialed,
    needed,
    first: client % dialed,
    connected: new Set(),
    named: new Map(),
    silent: new Map(),
    ...nobody,
  };
}

export function addConnected(preference: Preference, node: NodeId): void {
  preference.connected.add(node);
  if (preference.connected.size === preference.dialed) preference.begun = true;
}

/** To be called some time after the first connection: validators that are still missing may be away for long. */
export function endGrace(preference: Preference): void {
  preference.begun = true;
}

export function removeConnected(preference: Preference, node: NodeId): void {
  preference.connected.delete(node);
  preference.named.delete(node);
  if (preference.chosen === node) preference.chosen = undefined;
}

/** More commands were agreed on. A validator is forgotten once it was not silent for as long again as it was avoided. */
export function countAgreements({ silent }: Preference, count: number): void {
  for (const [node, silence] of silent) {
    silence.agreements += count;
    if (silence.agreements >= 2 * silence.avoidedFor) silent.delete(node);
  }
}

/** To be called when one more validator has named this leader. */
export function considerLeader(preference: Preference, leader: NodeId): void {
  const { named, needed } = preference;
  if ([...named.values()].filter((one) => one === leader).length < needed) return;
  preference.leader = leader;
  // Otherwise a former leader could add its own word to an outdated one.
  for (const [node, other] of named) if (other !== leader) named.delete(node);
  chosenNode(preference);
}

function isAvoided({ silent }: Preference, node: NodeId): boolean {
  const silence = silent.get(node);
  return silence !== undefined && silence.agreements < silence.avoidedFor;
}

/** The chosen validator did not get commands through: chooses another one, unless it leads. */
export function chooseAnother(preference: Preference): void {
  const { chosen, connected, silent } = preference;
  if (chosen !== undefined) {
    if (chosen === preference.leader) return;
    const before = silent.get(chosen)?.avoidedFor;
    const avoidedFor = before === undefined ? avoidedForFirst : Math.min(before * avoidedForGrowth, avoidedForMax);
    silent.set(chosen, { avoidedFor, agreements: 0 });
  }
  if ([...connected].every((node) => isAvoided(preference, node)))
    for (const silence of silent.values()) silence.agreements = silence.avoidedFor;
  chooseNext(preference);
}

/** To be called at agreements, between jobs: the next validator has to get all commands under way again. */
export function rotate(preference: Preference, now: number): void {
  if (preference.chosen === undefined || preference.chosen === preference.leader) return;
  preference.turnEnd ??= now + turnMs;
  if (now >= preference.turnEnd) chooseNext(preference);
}

/** The validator to send to; undefined while too few are connected for an agreement. */
export function chosenNode(preference: Preference): NodeId | undefined {
  const { begun, connected, needed, leader } = preference;
  if (!begun || connected.size < needed) return undefined;
  if (leader !== undefined && connected.has(leader)) preference.chosen = leader;
  if (preference.chosen === undefined) chooseNext(preference);
  return preference.chosen;
}

/** The next id after the chosen one, in a circle. Avoided validators come last. */
function chooseNext(preference: Preference): void {
  const { connected, first, chosen = first - 1 } = preference;
  const rank = (node: NodeId): number => 2 * Number(isAvoided(preference, node)) + Number(node <= chosen);
  [preference.chosen] = [...connected].sort((a, b) => rank(a) - rank(b) || a - b);
  preference.turnEnd = undefined;
}
