/**
 * Changes of the configuration. A change is the last entry of its batch, and nothing follows it in the log before it is
 * committed. Its commit closes this core. A new one continues behind the change with the next validators, and without
 * votes or locks. So quorums of the two configurations need not overlap.
 * Source: docs/internals/reconfiguration.md.
 */
import { type InForce, isConfigurationCommand } from "../wire/configuration.ts";
import { digestAt, type Entries, lastOf, payloadAt, type Segment } from "../wire/entries.ts";
import { nextConfiguration } from "../wire/next-configuration.ts";
import type { ClientId, Configuration, Digest, LogIndex, Term } from "../wire/types.ts";
import { commitIndexOf, type State } from "./state.ts";
import { slice } from "./tail.ts";

/** True for an entry that changes the configuration. */
function isChange({ configuration }: State, { clients }: Entries, row: number): boolean {
  return isConfigurationCommand(configuration, (clients[row] ?? 0) as ClientId);
}

/** False for a client whose commands may not enter the log: in read-only mode only the configuration can change. */
export function mayCommand({ configuration }: { readonly configuration: Configuration }, client: ClientId): boolean {
  return configuration.readOnly === "" || isConfigurationCommand(configuration, client);
}

/** True if the log ends in a change that is not committed: nothing may follow it. */
export function endsInChange(state: State): boolean {
  const last = state.tail.segments.at(-1);
  return last !== undefined && isChange(state, last.entries, last.entries.count - 1);
}

/**
 * The index of an uncommitted change that one of these entries would follow; undefined if there is none. The log must hold
 * their predecessor.
 */
export function changeBefore(state: State, { first, entries }: Segment): LogIndex | undefined {
  // Heartbeats go on.
  if (entries.count === 0) return undefined;
  for (let row = 0; row < entries.count - 1; row++) if (isChange(state, entries, row)) return (first + row) as LogIndex;
  const previous = (first - 1) as LogIndex;
  if (previous <= commitIndexOf(state)) return undefined;
  return slice(state.tail, previous, previous).some((one) => isChange(state, one.entries, 0)) ? previous : undefined;
}

/** All who vote have checked its signatures, so this needs no keys. */
const checked = { cluster: new Uint8Array(32) as Digest, verify: () => true, flawOfKey: () => undefined };

/** The configuration that the last of these committed entries creates; undefined if it is no change. */
export function configuredBy(state: State, committed: readonly Segment[]): InForce | undefined {
  const last = committed.at(-1);
  if (last === undefined) return undefined;
  const { entries, hashes } = last;
  const row = entries.count - 1;
  if (!isChange(state, entries, row)) return undefined;
  const index = lastOf(last);
  // The configuration must not keep the memory of the whole batch.
  const command = { client: (entries.clients[row] ?? 0) as ClientId, payload: payloadAt(entries, row).slice() };
  const next = nextConfiguration(checked, state.configuration, command, index);
  if (!next.ok) throw new Error(`a quorum committed an invalid change at index ${index}: ${next.reason}`);
  const hash = digestAt(hashes, row).slice() as Digest;
  return { configuration: next.value, origin: { term: (entries.terms[row] ?? 0) as Term, index, hash } };
}

/** True if this node votes in its configuration, and no later one exists. */
export function isActive({ successor, isValidator }: State): boolean {
  return successor === undefined && isValidator;
}
