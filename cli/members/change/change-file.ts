/**
 * A change that several members approve, as a file that goes from one to the next. It holds the bytes that they sign; what the
 * change does is computed from these, so nobody signs words that somebody else wrote.
 */

import { writeFileSync } from "node:fs";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { unreadable } from "../../../config/files/because.ts";
import { readTextFile } from "../../../config/files/text-file.ts";
import { juno } from "../../../config/juno-command.ts";
import { isTable } from "../../../config/settings/layers.ts";
import { parseExactJson } from "../../../hopper/json/exact-json.ts";
import { type SigningKey, signWith } from "../../../pools/signing-key.ts";
import { approvalInput, type Change, decodeChange, encodeChange } from "../../../wire/change.ts";
import { approversOf } from "../../../wire/configuration.ts";
import { type Checked, type Configuration, type Digest, sameBytes } from "../../../wire/types.ts";

/** A member's key that may approve changes. */
export type Approver = { readonly id: number; readonly name: string; readonly key: SigningKey };

/** With the flag "wx" it refuses to overwrite a file. */
export function writeChange(file: string, cluster: Digest, change: Change, flag: "w" | "wx"): Checked<void> {
  const written = { change: bytesToHex(encodeChange(change)), clusterId: bytesToHex(cluster) };
  try {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`, { flag });
    return { ok: true, value: undefined };
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, "submit or remove it first") };
  }
}

/** A reason is one line that names the file. Approvals are checked with the change. */
export function readChange(file: string, cluster: Digest): Checked<Change> {
  const refuse = (reason: string): Checked<never> => ({ ok: false, reason: `${file}: ${reason}` });
  let read: unknown;
  try {
    read = parseExactJson(readTextFile(file));
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, "correct the path") };
  }
  const { change, clusterId } = isTable(read) ? read : {};
  const [bytes, of] = [change, clusterId].map((hex) =>
    typeof hex === "string" && /^([0-9a-f]{2})+$/.test(hex) ? hexToBytes(hex) : undefined,
  );
  const decoded = bytes === undefined ? undefined : decodeChange(bytes);
  if (of === undefined || decoded?.ok !== true)
    return refuse(`is not a change; ${juno} member, client and admin write such files`);
  return sameBytes(of, cluster) ? decoded : refuse("is for another cluster; correct --dir");
}

/** The change with the approvals of these members added. */
export function approve(cluster: Digest, change: Change, approvers: readonly Approver[]): Change {
  const input = approvalInput(cluster, change);
  const added = approvers.map(({ id, key }) => ({ node: id, signature: signWith(key, input) }));
  const kept = change.approvals.filter(({ node }) => !approvers.some(({ id }) => id === node));
  return { ...change, approvals: [...kept, ...added].sort((a, b) => a.node - b.node) };
}

/** The names of the members that have approved the change. */
export function approvedBy(current: Configuration, { approvals }: Change): string[] {
  const approvers = approversOf(current);
  return approvals.map(({ node }) => approvers.find(({ id }) => id === node)?.name ?? `${node} (unknown)`);
}
