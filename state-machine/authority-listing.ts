/**
 * The questions for policies and quotas. Like that for modules (module-listing.ts), they have no line feed, and their answers are JSON.
 *
 *   juno/policies SKIP [FROM]    the policies in the order of the principals' bytes: from these bytes in hex on, without the first SKIP
 *   juno/quotas CLIENT...        what these clients use, and may use
 */
import { bytesOfHex, encodePrincipal } from "../hopper/run/codec/canonical.ts";
import { decodeUtf8 } from "../hopper/run/codec/utf8.ts";
import type { Machine } from "../hopper/run/machine.ts";
import { hexOf } from "../hopper/run/print/show.ts";
import { type ClientUse, quotaOf, useOf } from "../hopper/run/quota.ts";
import type { Data } from "../hopper/run/value.ts";
import type { Outcome } from "./outcome.ts";

/** Principals are their canonical bytes in hex. `next` is "SKIP FROM" for the next page, or null after the last. */
export type PolicyListing = {
  readonly policies: readonly { readonly who: string; readonly policy: string }[];
  readonly next: string | null;
};

/** `defaultBytes` is the quota of clients without one of their own. */
export type QuotaListing = { readonly defaultBytes: number; readonly clients: readonly ClientUse[] };

/** A page ends with the policy that exceeds this. */
const pageLettersMax = 200_000;
/** A question has no room for the name of a long role, so FROM is only its start. */
const fromBytesMax = 1024;

/** Undefined for any other question. */
export function answerAuthority(machine: Machine, question: Uint8Array): Outcome | undefined {
  const decoded = decodeUtf8(question);
  const [name, ...words] = decoded.ok ? decoded.text.split(" ") : [];
  const answer = (listing: object): Outcome => ({ ok: true, text: JSON.stringify(listing), diff: [] });
  const [, skip, from = ""] = /^(\d{1,9})(?: ((?:[\da-f]{2}){1,1024}))?$/.exec(words.join(" ")) ?? [];
  if (name === "juno/policies" && skip !== undefined)
    return answer(listPolicies(machine, Number(skip), bytesOfHex(from)));
  if (name !== "juno/quotas" || !words.every((word) => /^\d{1,10}$/.test(word))) return undefined;
  return answer({ defaultBytes: quotaOf(machine), clients: words.map((word) => useOf(machine, Number(word))) });
}

function listPolicies({ own }: Machine, skip: number, from: string): PolicyListing {
  const policies: PolicyListing["policies"][number][] = [];
  let letters = 0;
  let start = from;
  /** The rows so far that begin with `start`. */
  let alike = 0;
  for (const { bytes, value } of own.policies.rowsFrom(from)) {
    if (bytes.slice(0, fromBytesMax) !== start) [start, alike] = [bytes.slice(0, fromBytesMax), 0];
    if (letters > pageLettersMax) return { policies, next: `${alike} ${hexOf({ bytes: start })}` };
    if (alike++ < skip && start === from) continue;
    const listed = { who: hexOf({ bytes }), policy: hexOf({ bytes: encodePrincipal(value as Data) }) };
    policies.push(listed);
    letters += listed.who.length + listed.policy.length;
  }
  return { policies, next: null };
}
