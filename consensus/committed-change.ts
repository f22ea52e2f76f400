/** The configuration that a committed change creates. Source: docs/internals/catching-up.md, Changes of the configuration. */
import { type InForce, isConfigurationCommand } from "../wire/configuration.ts";
import { digestAt, type Entries, lastOf, payloadAt, type Segment } from "../wire/entries.ts";
import { nextConfiguration } from "../wire/next-configuration.ts";
import type { ClientId, Configuration, Digest, LogIndex, Term } from "../wire/types.ts";

/** True for an entry that changes the configuration. */
export function isChange(configuration: Configuration, { clients }: Entries, row: number): boolean {
  return isConfigurationCommand(configuration, (clients[row] ?? 0) as ClientId);
}

/** Those who voted for the change have checked the signatures in it, so this needs no keys. */
const checked = { cluster: new Uint8Array(32) as Digest, verify: () => true, flawOfKey: () => undefined };

type ChangeCommand = { readonly client: ClientId; readonly payload: Uint8Array };

/** The configuration after a committed change. Throws if the change is invalid: more than f validators lie. */
export function afterCommitted(before: Configuration, command: ChangeCommand, index: LogIndex): Configuration {
  // The configuration must not keep the memory of the whole segment.
  const own = { client: command.client, payload: command.payload.slice() };
  const next = nextConfiguration(checked, before, own, index);
  if (!next.ok) throw new Error(`a quorum committed an invalid change at index ${index}: ${next.reason}`);
  return next.value;
}

/** The configuration that the last of these committed entries creates; undefined if it is no change. */
export function configuredBy(configuration: Configuration, committed: readonly Segment[]): InForce | undefined {
  const last = committed.at(-1);
  if (last === undefined) return undefined;
  const { entries, hashes } = last;
  const row = entries.count - 1;
  if (!isChange(configuration, entries, row)) return undefined;
  const index = lastOf(last);
  const command = { client: (entries.clients[row] ?? 0) as ClientId, payload: payloadAt(entries, row) };
  const origin = { term: (entries.terms[row] ?? 0) as Term, index, hash: digestAt(hashes, row).slice() as Digest };
  return { configuration: afterCommitted(configuration, command, index), origin };
}
