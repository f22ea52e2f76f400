/**
 * The validators' last commands that report their state. Equal ones from n-f validators certify a snapshot: anyone who
 * knows the validators can check their signatures.
 */
import { commandAt, type Entries } from "../../wire/entries.ts";
import type { ClientId } from "../../wire/types.ts";
import type { Checkpoint } from "./checkpoints.ts";
import { reportFormat } from "./snapshot.ts";

/** By the client id of the validator. */
export type ReportedStates = Map<ClientId, { readonly said: Checkpoint; readonly command: Uint8Array }>;

/** Keeps the command in which a validator reports this state. */
export function keepReport(reports: ReportedStates, said: Checkpoint, entries: Entries, row: number): void {
  reports.set((entries.clients[row] ?? 0) as ClientId, { said, command: commandAt(entries, row).slice() });
}

/** The signed commands that report this state, by ascending validator. */
export function reportsOf(reports: ReportedStates, { index, format, hash }: Checkpoint): readonly Uint8Array[] {
  return [...reports]
    .filter(([, { said }]) => said.index === index && said.format === format && said.hash === hash)
    .sort(([a], [b]) => a - b)
    .map(([, { command }]) => command);
}

/** Agreed checkpoints that this node holds and has not compared yet, by ascending index. */
export type Certified = Map<number, { readonly agreed: Checkpoint; readonly reports: readonly Uint8Array[] }>;

/** Saves the reports of an agreed checkpoint, since those of the next one may replace them before this node has its own hash. */
export function keepCertificate(certified: Certified, all: ReportedStates, agreed: Checkpoint): void {
  if (agreed.format !== reportFormat) return;
  const reports = reportsOf(all, agreed);
  if (reports.length > (certified.get(agreed.index)?.reports.length ?? 0))
    certified.set(agreed.index, { agreed, reports });
}
