/**
 * Completes a receipt with what any node can prove: the changes of the members, and the command's entry. It asks all nodes and ends as soon
 * as the receipt checks, so no liar delays it. A gateway has both in its own copy of the ledger.
 */

import { setTimeout } from "node:timers/promises";
import { base64 } from "@scure/base";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Proof } from "../../sdk/check-proof.ts";
import { checkReceipt, type Receipt } from "../../sdk/check-receipt.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { leafHash } from "../../wire/chain.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { open } from "../../wire/envelope.ts";
import { acceptedEntriesMax } from "../../wire/limits.ts";
import { askFrom, createProvenChanges, type ProvenChanges, receiveProofs } from "../../wire/proven-changes.ts";
import type { Checked, Genesis, LogIndex, NodeId } from "../../wire/types.ts";
import type { Identity } from "../core/identity.ts";
import type { Session } from "../session.ts";
import { entryProof, type Stretch } from "./entry-proof.ts";

type Gathering = {
  readonly session: Session;
  readonly identity: Identity;
  /** The entry to prove; undefined for a query. */
  readonly index: LogIndex | undefined;
  readonly proven: ProvenChanges;
  readonly changes: string[];
  /** Each node's log from the entry on, as far as it has come. */
  readonly stretches: Map<NodeId, Stretch>;
  readonly proofs: Map<NodeId, Proof>;
  hasNews: boolean;
};

const lookMs = 10;
/** Requests may be lost, and long answers come in parts. */
const askMs = 300;
const patienceMs = 30_000;

/** The reason says why the receipt did not check by the time that `signal` or the patience ended. */
export async function completeReceipt(
  session: Session,
  identity: Identity,
  genesis: Genesis,
  draft: Receipt,
  { index, signal }: { readonly index?: number; readonly signal?: AbortSignal | undefined },
): Promise<Checked<Receipt>> {
  const checks = checksFor(session.core.config.cluster);
  const proven = createProvenChanges(sha256, checks, inForceAtFirst(genesis, checks.cluster));
  const gathering: Gathering = {
    session,
    identity,
    index: index as LogIndex | undefined,
    proven,
    changes: [],
    stretches: new Map(),
    proofs: new Map(),
    hasNews: true,
  };
  // An object of its own: the check remembers changes by their genesis, and must know only those in the receipt.
  const file: GenesisFile = JSON.parse(renderGenesis(genesis));
  const watch = (node: NodeId, frame: Uint8Array): void => {
    keepChanges(gathering, node, frame);
    keepEntries(gathering, node, frame);
  };
  session.watchers.add(watch);
  const { timeoutScale = 1 } = session.core.config.limits;
  let best: Checked<Receipt> = { ok: false, reason: "no node has sent the command's entry" };
  for (
    let waitedMs = 0;
    waitedMs < patienceMs * timeoutScale && !signal?.aborted && session.closing === undefined;
    waitedMs += lookMs
  ) {
    if (gathering.hasNews) best = bestReceipt(gathering, file, draft) ?? best;
    gathering.hasNews = false;
    if (best.ok) break;
    if (waitedMs % askMs === 0) for (const node of session.core.preference.connected) askNode(gathering, node);
    await setTimeout(lookMs);
  }
  session.watchers.delete(watch);
  return best;
}

function bestReceipt(
  { index, changes, proofs }: Gathering,
  genesis: GenesisFile,
  draft: Receipt,
): Checked<Receipt> | undefined {
  let refusal: Checked<Receipt> | undefined;
  for (const proof of index === undefined ? [undefined] : proofs.values()) {
    const receipt = { ...draft, ...(proof === undefined ? {} : { proof }), changes };
    const checked = checkReceipt(genesis, receipt);
    if (checked.ok) return { ok: true, value: receipt };
    refusal = checked;
  }
  return refusal;
}

function askNode({ session: { links }, identity, index, proven, stretches, proofs }: Gathering, node: NodeId): void {
  links.send(node, identity.askConfiguration(node, askFrom(proven)));
  if (index !== undefined && !proofs.has(node))
    links.send(node, identity.askLog(node, (index + (stretches.get(node)?.terms.length ?? 0)) as LogIndex));
}

/** Keeps an answer that proves or confirms something new. */
function keepChanges(gathering: Gathering, node: NodeId, frame: Uint8Array): void {
  const { proven, changes } = gathering;
  const knowledge = (): string => `${proven.all.size} ${proven.newest.confirmedBy.size}`;
  const before = knowledge();
  receiveProofs(proven, node, frame);
  if (knowledge() === before) return;
  changes.push(base64.encode(frame));
  gathering.hasNews = true;
}

/** Keeps entries of the log. Their certificate proves them, whichever node sent them. */
function keepEntries(gathering: Gathering, node: NodeId, frame: Uint8Array): void {
  const { index, proven, stretches, proofs } = gathering;
  const opened = open(frame, proven.checks.cluster);
  if (index === undefined || !opened.ok || opened.value.body.$case !== "logResponse") return;
  const { prevIndex, prevHash, entries, commit } = opened.value.body.value;
  const [first] = entries;
  if (first === undefined || commit === undefined || proofs.has(node)) return;
  const before = stretches.get(node) ?? { index, command: first.command, prevHash, terms: [], leaves: [] };
  if (prevIndex + 1 !== index + before.terms.length || before.terms.length > acceptedEntriesMax) return;
  const terms = [...before.terms, ...entries.map(({ term }) => term)];
  const stretch = {
    ...before,
    terms,
    leaves: [...before.leaves, ...entries.map(({ command }) => leafHash(sha256, command))],
  };
  stretches.set(node, stretch);
  if (prevIndex + entries.length < commit.index) return;
  proofs.set(node, entryProof(stretch, commit));
  gathering.hasNews = true;
}
