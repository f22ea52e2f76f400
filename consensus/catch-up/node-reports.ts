/**
 * What validators say about themselves in answers to requests for the configuration: how far they have come, and in which configuration
 * they act. Each one can lie, so only what enough of them say counts.
 */
import type { InForce } from "../../wire/configuration.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { ConfigurationResponse, LogIndex, NodeId } from "../../wire/types.ts";

export type NodeReports = ReadonlyMap<NodeId, Pick<ConfigurationResponse, "commitIndex" | "configurationIndex">>;

/** The highest commit index that f+1 validators report, so at least one honest one has it; undefined before so many have answered. */
export function reportedCommitIndex(reports: NodeReports, { configuration }: InForce): LogIndex | undefined {
  const { validators } = configuration;
  const claims = validators.flatMap(({ id }) => reports.get(id as NodeId)?.commitIndex ?? []).sort((a, b) => b - a);
  return claims[faultyMax(validators.length)];
}

/** True if so many validators act in their configuration that it goes on without the nodes of the one before. */
export function hasBegun(reports: NodeReports, { configuration, origin }: InForce): boolean {
  const { validators } = configuration;
  const present = validators.filter(({ id }) => (reports.get(id as NodeId)?.configurationIndex ?? -1) >= origin.index);
  return present.length >= validators.length - faultyMax(validators.length);
}
