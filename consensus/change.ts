/**
 * Changes of the configuration. A change is the last entry of its batch, and nothing follows it in the log before it is
 * committed. Its commit closes this core. A new one continues behind the change with the next validators, and without
 * votes or locks. So quorums of the two configurations need not overlap.
 * Source: docs/internals/catching-up.md, Changes of the configuration.
 */
import { mayBeLogged } from "../wire/configuration.ts";
import type { Segment } from "../wire/entries.ts";
import type { ClientId, Configuration, LogIndex } from "../wire/types.ts";
import { isChange } from "./committed-change.ts";
import { commitIndexOf, type State } from "./state.ts";
import { slice } from "./tail.ts";

/** False for a client whose commands may not enter the log. */
export function mayCommand({ configuration }: { readonly configuration: Configuration }, client: ClientId): boolean {
  return mayBeLogged(configuration, client);
}

/** True if the log ends in a change that is not committed: nothing may follow it. */
export function endsInChange(state: State): boolean {
  const last = state.tail.segments.at(-1);
  return last !== undefined && isChange(state.configuration, last.entries, last.entries.count - 1);
}

/**
 * The index of an uncommitted change that one of these entries would follow; undefined if there is none. The log must hold
 * their predecessor.
 */
export function changeBefore(state: State, { first, entries }: Segment): LogIndex | undefined {
  // Heartbeats go on.
  if (entries.count === 0) return undefined;
  for (let row = 0; row < entries.count - 1; row++)
    if (isChange(state.configuration, entries, row)) return (first + row) as LogIndex;
  const previous = (first - 1) as LogIndex;
  if (previous <= commitIndexOf(state)) return undefined;
  return slice(state.tail, previous, previous).some((one) => isChange(state.configuration, one.entries, 0))
    ? previous
    : undefined;
}

/** True if this node votes in its configuration, and no later one exists. */
export function isActive({ successor, isValidator }: State): boolean {
  return successor === undefined && isValidator;
}
