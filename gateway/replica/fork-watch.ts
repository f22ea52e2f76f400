/**
 * Compares a validator's log with the gateway's on each new connection, since its disk may have been put back to an earlier state.
 *
 * Rule  no single node's word stops the gateway: that takes a certificate of the present validators, or the dissent of all of them
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Trust } from "../../cluster/replica/known-log.ts";
import type { Probe, Probed } from "../../cluster/replica/log-probes.ts";
import type { OpenApplier } from "../../cluster/replica/open-applier.ts";
import { createRequestWindow, requestWindowWidth, standingOf } from "../../consensus/request-window.ts";
import { sha256 } from "../../pools/sha256.ts";
import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import { chained } from "../../wire/chain.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import type { InForce } from "../../wire/configuration.ts";
import { digestAt, lastOf, type Segment } from "../../wire/entries.ts";
import { type ClientId, type Digest, type LogIndex, type NodeId, type RequestId, sameBytes } from "../../wire/types.ts";
import type { Results } from "./results.ts";

/** The validators have certified another log than the gateway's. */
export class Forked extends Error {}

export type ForkWatch = Pick<Trust, "verify"> & {
  readonly results: Pick<Results, "first" | "last" | "hashAt">;
  readonly probe: Probe;
  readonly newest: () => InForce;
  readonly warn: (text: string) => void;
  readonly isOver: () => boolean;
  readonly comparing: Set<NodeId>;
  /** The nodes whose present connection has shown no difference. */
  readonly compared: Set<NodeId>;
  /** The nodes whose logs do not have the gateway's last entry, with the last index up to which they may agree. */
  readonly dissent: Map<NodeId, number>;
};

const againMs = 500;
const advice = "The gateway keeps its copy, and refuses commands; see docs/operating/recovery.md, A forked ledger";

export function createForkWatch(parts: Omit<ForkWatch, "comparing" | "compared" | "dissent">): ForkWatch {
  return { ...parts, comparing: new Set(), compared: new Set(), dissent: new Map() };
}

/** Says so if every validator lacks entries that they had certified. That ends when one of them has these entries again. */
export function rollbackOf({ dissent, newest, results }: ForkWatch): string | undefined {
  if (dissent.size === 0) return undefined;
  const ends = newest().configuration.validators.map(({ id }) => dissent.get(id as NodeId) ?? results.last);
  const end = Math.max(...ends);
  if (end >= results.last) return undefined;
  return `the validators have lost the certified entries from index ${end + 1} to ${results.last}. ${advice}`;
}

/** Resolves when the node has the gateway's last entry, or has pruned it. Rejects with `Forked`. */
export async function compareWith(watch: ForkWatch, node: NodeId): Promise<void> {
  const { comparing, compared, dissent, results, newest, isOver } = watch;
  const { last } = results;
  if (comparing.has(node)) return;
  comparing.add(node);
  const isWanted = (): boolean =>
    last > 0 && !isOver() && newest().configuration.validators.some(({ id }) => id === node);
  while (isWanted() && !(await agrees(watch, node, last))) await sleep(againMs, undefined, { ref: false });
  comparing.delete(node);
  dissent.delete(node);
  compared.add(node);
}

/** True while the next validator that connects could still show a fork. */
export function isUncompared({ compared, results, newest, isOver }: ForkWatch): boolean {
  return (
    !isOver() && results.last > 0 && !newest().configuration.validators.some(({ id }) => compared.has(id as NodeId))
  );
}

/**
 * Says so if a later certified state lacks one of the last stored commands. Validators that have pruned past the gateway have no entry
 * to compare, but their state knows which recent requests of each client have taken effect.
 */
export function forkInState(results: Results, { state, from }: OpenApplier, cluster: Digest): string | undefined {
  const reader = createCommandReader(cluster);
  const isLost = (command: Uint8Array, index: number): boolean => {
    if (!reader.read(command, 0, command.length)) return false;
    const window = state.clients.get(reader.client as ClientId)?.window ?? createRequestWindow();
    // A client's numbers may begin again with a new key.
    return (
      standingOf(window, reader.request as RequestId) === "fresh" &&
      hasKeptKey(from?.configurations ?? [], reader.client, index)
    );
  };
  let lost = Number.POSITIVE_INFINITY;
  let chunk = results.chunkAt(results.last);
  while (chunk !== undefined && chunk.first > results.last - requestWindowWidth) {
    const { first, commands, outcomes } = chunk;
    const row = commands.findIndex((command, i) => outcomes[i] !== undefined && isLost(command, first + i));
    if (row >= 0) lost = first + row;
    chunk = results.chunkAt((first - 1) as LogIndex);
  }
  if (lost > results.last) return undefined;
  return `the ledger has forked at index ${lost} or before: the validators have certified a state without that entry's command. ${advice}`;
}

function hasKeptKey(configurations: readonly InForce[], client: number, since: number): boolean {
  const keys = configurations
    .slice(configurations.findLastIndex(({ origin }) => origin.index < since))
    .map(({ configuration }) => configuration.clients.find(({ id }) => id === client)?.publicKey);
  const [first] = keys;
  return first !== undefined && keys.every((key) => key !== undefined && sameBytes(key, first));
}

async function agrees(watch: ForkWatch, node: NodeId, last: number): Promise<boolean> {
  const { probe } = watch;
  let answer = await probe(node, last);
  if (answer === undefined) return false;
  const index = Math.min(last, answer.header.commitIndex);
  if (index < last) {
    addDissent(watch, node, index);
    answer = index === 0 ? undefined : await probe(node, index);
  }
  const other = otherEntries(watch, answer);
  if (other === undefined || answer === undefined) return index === last;
  addDissent(watch, node, index - 1);
  if (!isCertified(watch, answer, other) && watch.newest().configuration.validators.length > 1) return false;
  const first = await firstDifference(watch, node, index);
  throw new Forked(`the ledger has forked: the validators have certified another entry at index ${first}. ${advice}`);
}

function addDissent(watch: ForkWatch, node: NodeId, index: number): void {
  const before = rollbackOf(watch);
  watch.dissent.set(node, index);
  const now = rollbackOf(watch);
  if (before === undefined && now !== undefined) watch.warn(now);
}

/** The answer's entries, if the first one is not the gateway's. */
function otherEntries({ results, isOver }: ForkWatch, answer: Probed | undefined): Segment | undefined {
  if (answer?.header.prevHash.length !== 32 || answer.entries.count === 0 || isOver()) return undefined;
  const { prevHash, prevIndex } = answer.header;
  const segment = chained(sha256, prevHash, (prevIndex + 1) as LogIndex, answer.entries);
  const own = results.hashAt(segment.first);
  return own === undefined || sameBytes(own, digestAt(segment.hashes, 0)) ? undefined : segment;
}

function isCertified({ newest, verify }: ForkWatch, { header: { commit } }: Probed, segment: Segment): boolean {
  if (commit?.index !== lastOf(segment)) return false;
  const { configuration, origin } = newest();
  const flaw = flawOfCertificate(
    configuration.validators,
    origin.hash,
    { kind: "commit", certificate: commit },
    verify,
  );
  return flaw === undefined && sameBytes(commit.hash, digestAt(segment.hashes, segment.entries.count - 1));
}

async function firstDifference(watch: ForkWatch, node: NodeId, known: number): Promise<number> {
  let [low, high] = [Math.max(1, watch.results.first), known];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (otherEntries(watch, await watch.probe(node, middle)) === undefined) low = middle + 1;
    else high = middle;
  }
  return high;
}
