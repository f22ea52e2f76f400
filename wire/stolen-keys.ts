/**
 * Request numbers after a theft. A thief can use the highest number, after which no other is valid. So the numbers of a
 * member begin again when its key is replaced without the old key's consent. No command can take effect twice by that,
 * since a retired key never becomes valid again. Source: docs/internals/requests.md, Request ids.
 */
import { decodeChange, type Put, type Step } from "./change.ts";
import { clientIdOf, standbyClientsFrom } from "./commanders.ts";
import { changerIdOf, standbyClientOf } from "./configuration.ts";
import type { ClientId, Configuration, LogIndex, NodeId } from "./types.ts";

/** Earlier rules keep the numbers, and their logs must replay to the same state. */
const renumberingRules = 3;

export type CommittedChange = {
  readonly client: ClientId;
  readonly payload: Uint8Array;
  readonly index: LogIndex;
  /** The rules in force before it. */
  readonly rules: number;
};

/** The client ids whose numbers begin again. `later` is the configuration after the change, or any that follows. */
export function renumberedBy(change: CommittedChange, later: Configuration): readonly ClientId[] {
  if (change.rules < renumberingRules) return [];
  const retired = later.retired.filter(({ lastIndex }) => lastIndex === change.index);
  return stepsOf(change).flatMap((step) => {
    if (step.$case !== "put" || step.value.consent.length > 0) return [];
    const replaced = retired.find(({ role, id }) => role === retiredRoleOf(step.value) && id === step.value.member?.id);
    if (replaced === undefined) return [];
    const { role, id } = replaced;
    // A validator signs changes where there are no admins. Their base, not their number, keeps them from a replay.
    if (role === "node") return [clientIdOf(id as NodeId), standbyClientOf(id as NodeId), changerIdOf(id)];
    return [role === "admin" ? changerIdOf(id) : (id as ClientId)];
  });
}

export function rulesAfter(change: CommittedChange): number {
  return stepsOf(change).reduce((rules, step) => (step.$case === "rules" ? step.value : rules), change.rules);
}

function retiredRoleOf({ role }: Put): string {
  return role === "validator" || role === "standby" ? "node" : role;
}

function stepsOf({ client, payload }: CommittedChange): readonly Step[] {
  const change = decodeChange(payload);
  return client < standbyClientsFrom && change.ok ? change.value.steps.flatMap(({ step }) => step ?? []) : [];
}
