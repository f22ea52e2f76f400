/**
 * Who may act in the state machine, and what a change of them does to the state.
 *
 * Rule   docs/internals/catching-up.md, Changes of the configuration
 */

import { textOfBytes } from "../hopper/run/codec/canonical.ts";
import { consortium } from "../hopper/run/consortium.ts";
import type { Machine } from "../hopper/run/machine.ts";
import { policyOf } from "../hopper/run/policies.ts";
import { setPolicy } from "../hopper/run/set-policy.ts";
import type { OwnTables } from "../hopper/run/tables/own-tables.ts";
import type { Table } from "../hopper/run/tables/table.ts";
import { type Bytes, type Data, principal } from "../hopper/run/value.ts";
import { keepReachedTime } from "./agreed-time.ts";
import { replacePublisher } from "./module-publishers.ts";

export type Members = {
  /** Public keys of clients by client id. */
  readonly clients: ReadonlyMap<number, Uint8Array>;
  /** Validators by the client ids that they report under, and how many of them may be faulty. */
  readonly validators: ReadonlyMap<number, number>;
  readonly faulty: number;
  /** How many validators' reports give an entry its time. Default: all but the faulty ones. */
  readonly quorum?: number;
  /** The log index of the change that put these members into force. Default: 0. */
  readonly since?: number;
  /** Public keys that sign nothing any more, each as a string of 32 characters below 256. Default: none. */
  readonly retired?: ReadonlySet<string>;
  /** The public keys that approve changes, and how many of them must. Default: nobody. */
  readonly approvers?: { readonly keys: readonly Uint8Array[]; readonly threshold: number };
};

/** SHA-256 of a member's old and new public key, each as a string of 32 characters below 256. */
export type KeyChange = {
  readonly from: string;
  readonly to: string;
  /** Only in a recovery: `to` replaces any policy of `from`. If both are equal, `from` has none any more. */
  readonly isReclaimed?: boolean;
};

const policyGas = 1_000_000;

/**
 * The new key signs for the principal of the old one from now on. If the old key no longer signs for itself, because its owner gave
 * it another policy, that policy stays. From rules 4 on, the `retired` keys that led to the old key lead straight to the new one, so the
 * gas of a signature does not grow with the rotations.
 */
export function replaceKey(machine: Machine, { from, to }: KeyChange, now: number, retired: ReadonlySet<string>): void {
  replacePublisher(machine, from, to);
  const circumstances = { signers: new Set([from]), now, gasLimit: policyGas };
  const { failure } = setPolicy(machine, keyPrincipal(from), keyPrincipal(to), circumstances);
  if (failure !== undefined || machine.rules.number < 4) return;
  const { policies } = machine.own;
  const bySuccessor = Map.groupBy(retired, (key) => {
    const policy = policyOf(policies, keyPrincipal(key));
    return policy?.[0] === principal.key ? (policy[1] as Bytes).bytes : undefined;
  });
  const former = new Set([from]);
  for (const key of former) for (const earlier of bySuccessor.get(key) ?? []) former.add(earlier);
  for (const key of former) policies.set(keyPrincipal(key), keyPrincipal(to));
}

export function reclaimKey({ own: { policies } }: Machine, { from, to }: KeyChange): void {
  if (from === to) removeRow(policies, keyPrincipal(from));
  else policies.set(keyPrincipal(from), keyPrincipal(to));
}

/** From rules 3 on, those who approve changes sign for `key("consortium")`. */
export function appointConsortium({ rules, own, sha256 }: Machine, { approvers }: Members): void {
  if (rules.number < 3 || approvers === undefined) return;
  const items = approvers.keys.map((key) => keyPrincipal(textOfBytes(sha256(key))));
  own.policies.set(consortium(sha256), [principal.atLeast, approvers.threshold, { items }]);
}

export function keyPrincipal(hash: string): Data {
  return [principal.key, { bytes: hash }];
}

/** Removes what former validators have reported, and the states that were reported under a key that has been replaced. */
export function forgetValidators(own: OwnTables, before: Members, after: Members, now: number): void {
  for (const [client, validator] of before.validators) {
    const isPresent = after.validators.has(client);
    if (!isPresent) {
      keepReachedTime(own.clocks, now);
      removeRow(own.clocks, validator);
    }
    const [old, key] = [before.clients.get(client), after.clients.get(client)];
    if (!isPresent || old?.join() !== key?.join()) removeRow(own.states, validator);
  }
}

/** After any change, validators report again how far they have applied the log. The times of entries must not go back meanwhile. */
export function forgetApplied({ rules, own, applied }: Machine, now: number): void {
  if (rules.number < 4) return;
  keepReachedTime(own.clocks, now);
  for (const { key } of applied.unsortedRows()) removeRow(applied, key as number);
}

function removeRow(table: Table, key: number | Data): void {
  const row = table.row(key);
  if (row !== undefined) table.remove(row);
}
