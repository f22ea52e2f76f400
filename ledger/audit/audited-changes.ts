/** The part of an audit's report about changes of the configuration: who approved each, and when each key was valid. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { decodeChange } from "../../wire/change.ts";
import { stepText } from "../../wire/change-text.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { changersFrom, standbyClientsFrom } from "../../wire/commanders.ts";
import { approversOf, type InForce } from "../../wire/configuration.ts";
import type { Configuration, ConfigurationProof, Digest } from "../../wire/types.ts";

export type AuditedChange = {
  readonly index: number;
  /** Chain hash there, in hex: the id of the new configuration. */
  readonly hash: string;
  /** Names of the members that signed it. */
  readonly approvedBy: readonly string[];
  readonly steps: readonly string[];
};

export type KeyRange = {
  readonly role: "node" | "client" | "admin";
  readonly id: number;
  readonly name: string;
  /** In hex. */
  readonly publicKey: string;
  /** The log entries for which it was valid; without `last`, it still is. */
  readonly first: number;
  readonly last?: number;
};

/** `configurations` are those before and after each proof, the genesis first. */
export function auditedChanges(
  cluster: Digest,
  configurations: readonly InForce[],
  proofs: readonly ConfigurationProof[],
): AuditedChange[] {
  const reader = createCommandReader(cluster);
  return proofs.flatMap(({ entry }, i) => {
    const [before, after] = [configurations[i], configurations[i + 1]];
    const { command } = entry ?? {};
    if (before === undefined || after === undefined || command === undefined) return [];
    if (!reader.read(command, 0, command.length)) return [];
    const at = { index: after.origin.index, hash: bytesToHex(after.origin.hash) };
    if (reader.client >= standbyClientsFrom) {
      const name = nameOf(before.configuration.standbys, reader.client - standbyClientsFrom);
      return { ...at, approvedBy: [name], steps: [`${name} is ready`] };
    }
    const change = decodeChange(command.subarray(reader.payloadStart, reader.payloadEnd));
    if (!change.ok) return [];
    const ids = [reader.client - changersFrom, ...change.value.approvals.map(({ node }) => node)];
    const approvedBy = ids.sort((a, b) => a - b).map((id) => nameOf(approversOf(before.configuration), id));
    const steps = change.value.steps.flatMap(({ step }) => (step === undefined ? [] : stepText(step)));
    return { ...at, approvedBy, steps };
  });
}

/** The first change of `configurations`, from the genesis on, that differs from that of another file; undefined if none does. */
export function differentChange(
  known: readonly AuditedChange[],
  configurations: readonly InForce[],
): { readonly index: number; readonly reason: string } | undefined {
  for (const [i, other] of known.entries()) {
    const origin = configurations[i + 1]?.origin;
    if (origin === undefined) return undefined;
    const hash = bytesToHex(origin.hash);
    if (hash === other.hash) continue;
    const reason =
      `validators signed two different changes of one configuration: entry ${origin.index} with hash ${hash} here, and entry ` +
      `${other.index} with hash ${other.hash} in the previous file. More than f of them lied, or their old keys were stolen`;
    return { index: origin.index, reason };
  }
  return undefined;
}

function nameOf(members: readonly { readonly id: number; readonly name: string }[], id: number): string {
  return members.find((member) => member.id === id)?.name ?? String(id);
}

/** The keys of all members that the ledger ever had, in the order in which they became valid. */
export function keyRanges(configurations: readonly InForce[]): KeyRange[] {
  const ranges = new Map<string, KeyRange>();
  for (const { configuration, origin } of configurations) {
    for (const [role, members] of groupsOf(configuration)) {
      for (const { id, name, publicKey } of members) {
        const key = bytesToHex(publicKey);
        if (!ranges.has(key)) ranges.set(key, { role, id, name, publicKey: key, first: origin.index + 1 });
      }
    }
  }
  for (const { publicKey, lastIndex } of configurations.at(-1)?.configuration.retired ?? []) {
    const key = bytesToHex(publicKey);
    const range = ranges.get(key);
    if (range !== undefined) ranges.set(key, { ...range, last: lastIndex });
  }
  return [...ranges.values()];
}

type Group = readonly [
  KeyRange["role"],
  readonly Pick<Configuration["clients"][number], "id" | "name" | "publicKey">[],
];

function groupsOf({ validators, standbys, clients, admins }: Configuration): readonly Group[] {
  return [
    ["node", [...validators, ...standbys]],
    ["client", clients],
    ["admin", admins],
  ];
}
