/**
 * A successor may have newer keys than the log that it continues. That log lacks the policies by which a new key signs for a former one,
 * and may have a thief's policies that the admins have replaced since. So a recovery sets these policies again. Its genesis marks each
 * such key, so that an audit computes the same state.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import { type Bytes, type Data, principal } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { KeyChange } from "../../../state-machine/change-members.ts";
import type { Configuration, Member } from "../../../wire/types.ts";

type Retired = Configuration["retired"][number];
type Successor = Pick<Configuration, "clients" | "admins" | "retired">;

export type OldState = {
  /** The configuration at the end of the log. */
  readonly inLog: Configuration;
  /** `key` is the hash of a public key. */
  readonly policyOf: (key: string) => Data | undefined;
  /** False if the log is known to have every committed command. */
  readonly mayLackCommands: boolean;
};

/** The successor's retired keys with their marks, and a line for each policy that is replaced. */
export function markReclaimed(
  successor: Successor,
  old: OldState,
): { readonly retired: readonly Retired[]; readonly warnings: readonly string[] } {
  const warnings: string[] = [];
  const retired = successor.retired.map((key): Retired => {
    if (key.role === "node" || !needsReclaim(successor, old, key)) return { ...key, isReclaimed: undefined };
    if (old.policyOf(hashOf(key)) !== undefined) warnings.push(replacedText(successor, key));
    return { ...key, isReclaimed: true };
  });
  return { retired, warnings };
}

function needsReclaim(successor: Successor, { inLog, policyOf, mayLackCommands }: OldState, key: Retired): boolean {
  const member = memberOf(successor, key);
  const former = successor.retired.filter(({ role, id }) => role === key.role && id === key.id);
  const policy = policyOf(hashOf(key));
  if (policy === undefined) return member !== undefined && mayLackCommands;
  const own = [...former, ...(member === undefined ? [] : [member])].map(hashOf);
  if (policy[0] === principal.key && own.includes((policy[1] as Bytes).bytes)) return false;
  if (member === undefined) return memberOf(inLog, key) !== undefined;
  // An ordinary rotation keeps the owner's policy, such as a quorum. Keys from before the member's principal may have been stolen.
  const lasting = former.find(({ isPrincipal }) => isPrincipal);
  return mayLackCommands && key !== lasting && key.lastIndex <= (lasting?.lastIndex ?? Number.POSITIVE_INFINITY);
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

function hashOf({ publicKey }: Pick<Member, "publicKey">): string {
  return textOfBytes(sha256(publicKey));
}
