/** Validators report their results some entries later, so a replay that ends at an index has not met the reports of its last ones. */
import { compareRoot } from "../../actors/applier/disagreement.ts";
import type { ClockReport } from "../../actors/applier/reports.ts";
import { receive, type State } from "../../actors/applier.ts";
import { MissingApplication } from "../../config/files/application-file.ts";
import { inForceAt } from "../../ledger/store/configuration-rows.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { payloadAt } from "../../wire/entries.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { ClientId } from "../../wire/types.ts";
import { type KnownLog, segmentsOf } from "./known-log.ts";
import { differenceOf } from "./open-applier.ts";
import { reportCodec } from "./report-codec.ts";

/** The entry at `position` reports the results up to `index`. */
type Reported = {
  readonly client: ClientId;
  readonly report: ClockReport;
  readonly index: number;
  readonly position: number;
};

/** May apply further entries. Throws if the results differ; returns a warning if they cannot be compared. */
export function compareLaterReports(state: State, log: KnownLog): string | undefined {
  const end = state.appliedIndex;
  const faulty = faultyMax(inForceAt(log.configurations, end).configuration.validators.length);
  const reports = reportsFrom(log, Math.min(state.lastToReport, end), 2 * faulty + 1);
  const unchecked = `the last results up to index ${end} were not compared with the validators' reports`;
  const later = reports.filter(({ position }) => position > end).sort((a, b) => a.index - b.index);
  try {
    for (const { client, report, index } of later) {
      for (const segment of segmentsOf(log, state.appliedIndex, index))
        receive(state, { kind: "replay", segments: [segment] });
      compareRoot(state, client, report);
    }
  } catch (error) {
    if (!(error instanceof MissingApplication)) throw error;
    return `${unchecked}, which also cover the version with SHA-256 ${error.hash}`;
  }
  const difference = differenceOf(state);
  if (difference !== undefined) throw new Error(difference);
  return reports.length > faulty ? undefined : `${unchecked}, since this ledger ends before them`;
}

/** The first report of each validator that covers the entry at `least`, until there are `count`. */
function reportsFrom(log: KnownLog, least: number, count: number): Reported[] {
  const found = new Map<ClientId, Reported>();
  for (const { first, entries } of segmentsOf(log, Math.max(least, log.base), log.last)) {
    for (let row = 0; row < entries.count; row++) {
      const client = (entries.clients[row] ?? 0) as ClientId;
      if (client < validatorClientsFrom || found.has(client)) continue;
      const report = reportCodec.decode(payloadAt(entries, row));
      if (report?.kind !== "clock" || report.applied === undefined) continue;
      const { index } = report.applied;
      const position = first + row;
      if (least <= index && index < position) found.set(client, { client, report, index, position });
      if (found.size === count) return [...found.values()];
    }
  }
  return [...found.values()];
}
