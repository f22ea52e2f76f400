/** Builds the command that sets or removes a policy. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { type NamedMember, ownSignerOf } from "../../hopper/json/member-names.ts";
import { bytesOfHex, bytesOfText } from "../../hopper/run/codec/canonical.ts";
import { equal } from "../../hopper/run/compare.ts";
import { type Bytes, type Data, principal } from "../../hopper/run/value.ts";
import { keyPrincipal } from "../../state-machine/change-members.ts";
import type { PlainCommand } from "../../state-machine/contract-command.ts";

/** `key` is written `key:HASH`. */
export function principalOfText(key: string): Data {
  return keyPrincipal(bytesOfHex(key.slice("key:".length)));
}

/** A key that is its own policy signs for itself again. A replaced key signs nothing, so that would lock its member out. */
export function policyCommand(members: readonly NamedMember[], who: Data, policy: Data): PlainCommand {
  if (who[0] !== principal.key || !equal(who, policy)) return { kind: "policy", who, policy };
  const signer = ownSignerOf(members, `key:${bytesToHex(bytesOfText((who[1] as Bytes).bytes))}`);
  return { kind: "policy", who, policy: principalOfText(signer) };
}
