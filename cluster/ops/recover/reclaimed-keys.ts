/**
 * A successor may have newer keys than the log that it continues. That log lacks the policies by which a new key signs for a former one,
 * and may have a thief's policies that the admins have replaced since. So a recovery sets these policies again. Its genesis marks each
 * such key, so that an audit computes the same state.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { commandLine } from "../../../config/juno-command.ts";
import { type Bytes, type Data, principal } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { KeyChange } from "../../../state-machine/change-members.ts";
import { compareRetired } from "../../../wire/configuration.ts";
import type { Configuration, Member, Retired } from "../../../wire/types.ts";
import { hashOf } from "../../replica/changed-members.ts";

type Successor = Pick<Configuration, "clients" | "admins" | "retired">;

export type OldState = {
  /** The configuration at the end of the log. */
  readonly inLog: Configuration;
  /** `key` is the hash of a public key. */
  readonly policyOf: (key: string) => Data | undefined;
  /** False if the log is known to have every committed command. */
  readonly mayLackCommands: boolean;
};

/** The successor's retired keys with their marks, and a line for each policy by which someone else signs for one of them. */
export function markReclaimed(
  successor: Successor,
  old: OldState,
): { readonly retired: readonly Retired[]; readonly warnings: readonly string[] } {
  const warnings: string[] = [];
  const retired = successor.retired.map((key): Retired => {
    const policy = key.role === "node" ? "own" : policyKindOf(successor, old, key);
    const isReclaimed = policy !== "own" && needsReclaim(successor, old, key, policy);
    if (policy === "foreign" && isReclaimed) warnings.push(replacedText(successor, key));
    else if (policy === "foreign" && old.mayLackCommands) warnings.push(keptText(successor, key));
    return { ...key, isReclaimed: isReclaimed || undefined };
  });
  return { retired, warnings };
}

/** A key's own policy is another key of its member. */
type PolicyKind = "none" | "own" | "foreign";

function policyKindOf(successor: Successor, { policyOf }: OldState, key: Retired): PolicyKind {
  const policy = policyOf(hashOf(key));
  if (policy === undefined) return "none";
  const member = memberOf(successor, key);
  const own = [...formerKeysOf(successor, key), ...(member === undefined ? [] : [member])].map(hashOf);
  return policy[0] === principal.key && own.includes((policy[1] as Bytes).bytes) ? "own" : "foreign";
}

function needsReclaim(successor: Successor, old: OldState, key: Retired, policy: PolicyKind): boolean {
  if (memberOf(successor, key) === undefined) return policy === "foreign" && memberOf(old.inLog, key) !== undefined;
  // An ordinary rotation keeps the owner's policy, such as a quorum. Keys from before the member's principal may have been stolen.
  const lasting = formerKeysOf(successor, key).find(({ isPrincipal }) => isPrincipal);
  const mayBeStolen = lasting === undefined || compareRetired(key, lasting) < 0;
  return old.mayLackCommands && (policy === "none" || mayBeStolen);
}

function formerKeysOf({ retired }: Successor, key: Retired): readonly Retired[] {
  return retired.filter(({ role, id }) => role === key.role && id === key.id);
}

function keptText(successor: Successor, key: Retired): string {
  const hash = bytesToHex(sha256(key.publicKey));
  const member = memberOf(successor, key);
  const next = member === undefined ? commandLine("keys", "revoke", hash) : commandLine("keys", "reclaim", member.name);
  const whose = member === undefined ? `a removed ${key.role}` : member.name;
  return `key("${hash}") of ${whose} keeps a policy. If the admins have ended that after the log's end, end it again: ${next}`;
}

function replacedText(successor: Successor, key: Retired): string {
  const shown = `key("${bytesToHex(sha256(key.publicKey))}")`;
  const member = memberOf(successor, key);
  return member === undefined
    ? `${shown} of a removed ${key.role} had a policy, which a thief may have set: it is ended, and the admins can set it again`
    : `${shown}, a former key of ${member.name}, had a policy, which a thief may have set: the present key signs for it instead`;
}

/** What the marks of a successor's genesis do to the state. */
export function reclaimedKeys(successor: Successor): readonly KeyChange[] {
  return successor.retired
    .filter(({ isReclaimed }) => isReclaimed)
    .map((key) => ({ from: hashOf(key), to: hashOf(memberOf(successor, key) ?? key), isReclaimed: true }));
}

function memberOf({ clients, admins }: Successor, { role, id }: Retired): Member | undefined {
  return (role === "client" ? clients : admins).find((member) => member.id === id);
}
