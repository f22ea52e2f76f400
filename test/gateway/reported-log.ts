/** A log under rules 4 that a test writes entry by entry, with real keys. A real applier runs it, and a gateway's results store it. */
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { decodeEdge, encodeEdge, recentRoot } from "../../actors/applier/recent-tree.ts";
import { receive, type State, start } from "../../actors/applier.ts";
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { entriesOf } from "../../consensus/catch-up/read-answer.ts";
import { reportedEntryOf } from "../../gateway/replica/entry-receipt.ts";
import { openResults, type Results } from "../../gateway/replica/results.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { ReportedEntry } from "../../sdk/check-reported-entry.ts";
import { checkReceipt, type EntryReceipt } from "../../sdk/index.ts";
import { type ClockCommand, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { type Genesis, type LogIndex, type NodeId, type Term, textOfBytes } from "../../wire/types.ts";
import { idleIo } from "../actors/echo-machine.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { commandOf, digest, genesis as golden, seedOfNode } from "../wire/cluster.ts";

export const genesis: Genesis = { ...golden, rules: 4 };
const cluster = clusterIdOf(sha256, genesis);
const reader = createCommandReader(cluster);

export type ReportedLog = {
  readonly applier: State;
  results: Results;
  /** The outcome of the last entry. */
  outcome: Uint8Array | undefined;
  /** Changes each outcome, as a broken node would. */
  distort: (outcome: Uint8Array) => Uint8Array;
};

export function newResults(t: ExecutionContext): Results {
  const folder = temporaryFolder();
  const results = openResults(join(folder.path, "results.sqlite"), cluster);
  t.teardown(() => {
    results.close();
    folder.remove();
  });
  return results;
}

export function reportedLog(t: ExecutionContext): ReportedLog {
  const own = createNodeStateMachine(cluster, configurationOf(genesis));
  const apply: typeof own.apply = (...command) => {
    log.outcome = log.distort(own.apply(...command).slice());
    return log.outcome;
  };
  const applier = start({ checkpointEvery: 1e9 }, { ...idleIo, machine: { ...own, apply } });
  const log: ReportedLog = { applier, results: newResults(t), outcome: undefined, distort: (outcome) => outcome };
  return log;
}

/** Returns the entry's index. */
export function append(log: ReportedLog, command: Uint8Array): number {
  const { applier, results } = log;
  const first = (applier.appliedIndex + 1) as LogIndex;
  const carried = {
    count: 1,
    starts: Uint32Array.of(0),
    ends: Uint32Array.of(command.length),
    terms: Float64Array.of(1),
  };
  const entries = entriesOf(sha256, command, carried, reader);
  if (entries === undefined) throw new Error("not a command");
  log.outcome = undefined;
  receive(applier, { kind: "replay", segments: [{ first, entries, hashes: digest(0) }] });
  if (applier.tree !== undefined) results.addTree(applier.tree);
  const hashes = { prevHash: digest(0), hash: digest(0), certificate: undefined };
  results.write({ first, ...hashes, terms: [1 as Term], commands: [command], outcomes: [log.outcome] });
  return first;
}

/** Replaces the results by those of a new gateway that begins with a snapshot of the present state. */
export function beginFromSnapshot(t: ExecutionContext, log: ReportedLog): void {
  const { appliedIndex: index, tree } = log.applier;
  log.results = newResults(t);
  log.results.begin({ index, hash: digest(0), configurations: [] });
  if (tree !== undefined) log.results.addTree(decodeEdge(encodeEdge(tree), index), true);
}

export function clientCommand(request: number, text: string): Uint8Array {
  return commandOf(7, request, Buffer.from(text), { cluster });
}

/** `key` is the node whose key signs. */
export function clockCommand(
  node: number,
  request: number,
  said: Omit<ClockCommand, "kind">,
  key: number = node,
): Uint8Array {
  const payload = encodeContractCommand({ kind: "clock", ...said });
  return commandOf(clientIdOf(node as NodeId), request, payload, { cluster, seed: seedOfNode(key) });
}

/** The true root at an index; by default at the end of the log. */
export function appliedAt(
  { applier: { tree, appliedIndex } }: ReportedLog,
  index: number = appliedIndex,
): { index: number; root: string } {
  return { index, root: textOfBytes((tree && recentRoot(tree, index)) ?? digest(0)) };
}

export function report(
  log: ReportedLog,
  node: number,
  time: number,
  applied: ClockCommand["applied"] = appliedAt(log),
): number {
  return append(log, clockCommand(node, log.applier.appliedIndex + 1, { time, ...(applied && { applied }) }));
}

export function receiptOf({ results }: ReportedLog, index: number): EntryReceipt & ReportedEntry {
  const entry = reportedEntryOf(results, genesis, index);
  if (entry === undefined) throw new Error(`no receipt of entry ${index}`);
  return { version: 2, changes: [], ...entry };
}

export function check(receipt: unknown, of: Genesis = genesis): ReturnType<typeof checkReceipt> {
  return checkReceipt(JSON.parse(renderGenesis(of)), receipt as EntryReceipt);
}
