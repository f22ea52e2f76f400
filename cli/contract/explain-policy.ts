/** Says in plain words what a policy does. The words come from the signed command alone, never from a file that somebody else wrote. */

import { type JsonValue, memberOf } from "../../hopper/json/interface.ts";
import { nameOfPrincipal } from "../../hopper/json/member-names.ts";
import { readValue } from "../../hopper/json/read-value.ts";
import { principalNotation } from "../../hopper/json/readable.ts";
import { equal } from "../../hopper/run/compare.ts";
import { consortium } from "../../hopper/run/consortium.ts";
import { showUpTo } from "../../hopper/run/print/show.ts";
import { bytesOfQuota } from "../../hopper/run/quota.ts";
import { type Data, principal } from "../../hopper/run/value.ts";
import { sha256 } from "../../pools/sha256.ts";
import { listOf } from "../../sdk/list-of.ts";
import type { ListedMember } from "../../sdk/named-members.ts";
import { visibleNotation } from "../print-data.ts";

type Members = readonly ListedMember[];

export function explainPolicy(members: Members, who: Data, policy: Data): string {
  return `${visibleNotation(sentenceOf(members, who, policy))}.`;
}

function sentenceOf(members: Members, who: Data, policy: Data): string {
  const [subject, signers] = [who, policy].map((one) => describe(members, jsonOf(one)));
  const isReset = equal(who, policy);
  if (who[0] !== principal.role) {
    if (isReset) return `End the policy of ${subject}, so that this key signs for itself again`;
    if (signers === "nobody") return `Lock ${subject}: nobody can sign for it any more, or use what it owns`;
    return `Let only ${signers} sign for ${subject}, and use everything that it owns`;
  }
  const role = equal(who[1] as Data, consortium(sha256)) ? String(who[2]) : "";
  if (role === "demo") {
    if (isReset) return "Turn the demo on for everyone";
    return signers === "nobody" ? "Turn the demo off for everyone" : `Let only ${signers} use the demo`;
  }
  if (role === "publisher") {
    if (isReset) return "Let every client publish new modules";
    return signers === "nobody" ? "Let no client publish new modules" : `Let only ${signers} publish new modules`;
  }
  const [isQuota, id] = /^quota(?: (0|[1-9]\d*))?$/.exec(role) ?? [];
  if (isQuota !== undefined) return quotaSentence(members, id, bytesOfQuota(policy));
  if (isReset || signers === "nobody") return `Take ${subject} away from everyone who has it`;
  return `Give ${subject} to ${signers}, and to nobody else`;
}

function quotaSentence(members: Members, id: string | undefined, bytes: number | undefined): string {
  const client = members.find((one) => one.role === "client" && String(one.id) === id)?.name ?? `client ${id}`;
  const whose = id === undefined ? "each client without a quota of its own" : client;
  if (bytes === undefined) return `Give ${whose} the default quota`;
  return `Let ${whose} keep up to ${bytes.toLocaleString("en")} bytes in the state`;
}

function jsonOf(who: Data): JsonValue | undefined {
  return readValue(showUpTo(Number.MAX_SAFE_INTEGER, who, { of: "Principal" }, []).text);
}

function describe(members: Members, who: JsonValue | undefined, isNested = false): string {
  if (who === undefined) return "the principal below";
  if (who === jsonOf(consortium(sha256))) return "the admins";
  const naming = nameOfPrincipal(members, who);
  if (naming !== undefined)
    return naming.other === "former key" ? `a former key of @${naming.name}` : `@${naming.name}`;
  const [form, first, second] = ["$", "0", "1"].map((name) => memberOf(who, name));
  if (form === "role") return `the role ${JSON.stringify(second)} of ${describe(members, first, true)}`;
  if (form !== "atLeast" || !Array.isArray(second)) return principalNotation(who);
  const needed = Number(first);
  // A quorum counts each member once, and one of 0 is never reached.
  const distinct = new Map<string, JsonValue>(second.map((one) => [JSON.stringify(one), one]));
  if (needed === 0 || needed > distinct.size) return "nobody";
  const parts = [...distinct.values()].map((one) => describe(members, one, true));
  const text = needed === 1 ? parts.join(" or ") : `${needed} of ${listOf(parts)} together`;
  return isNested && parts.length > 1 ? `(${text})` : text;
}
