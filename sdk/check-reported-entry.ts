/**
 * Checks a past entry against validators' signed reports of the outcome tree's root and of their clocks. It is the core of a receipt
 * of version 2. Source: docs/clients/receipts.md, Receipts of past entries.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { base64 } from "@scure/base";
import { decodeContractCommand } from "../state-machine/contract-command.ts";
import { timeMax, timeOfReports } from "../state-machine/entry-times.ts";
import { leafHash } from "../wire/chain.ts";
import { createCommandReader } from "../wire/command-reader.ts";
import { validatorClientsFrom } from "../wire/commanders.ts";
import type { InForce } from "../wire/configuration.ts";
import { validatorsMax } from "../wire/limits.ts";
import { outcomeLeaf, rootOfPath } from "../wire/outcome-tree.ts";
import { faultyMax, quorumOf, receiptSignersOf } from "../wire/quorum.ts";
import { type Checked, textOfBytes } from "../wire/types.ts";
import { inForceAt, keysOf, type Members } from "./members.ts";
import { type Trust, trustOf, underText } from "./trust.ts";
import { isSigned } from "./verify.ts";

/** Bytes are in base64, and hashes in hex. */
export type ReportedEntry = {
  readonly index: number;
  /** The envelope that the entry's client signed. */
  readonly signed: string;
  /** Empty if the request was repeated or came too late. */
  readonly outcome: string;
  /** The index of the first entry in the outcome tree. */
  readonly first: number;
  /** Validators' signed commands. A `path` leads from the entry to the root in its report. */
  readonly reports: readonly { readonly signed: string; readonly path?: readonly string[] }[];
};

/** `nodes` have signed a root over the entry and its outcome. It was committed no later than `time`, in RFC 3339. */
export type Reported = { readonly nodes: readonly number[]; readonly trust: Trust; readonly time: string };

type Report = {
  readonly node: number;
  readonly time: number;
  readonly index: number;
  readonly root: string;
  readonly path: readonly string[] | undefined;
};

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

/** Throws if the entry is malformed. */
export function checkReportedEntry(members: Members, entry: ReportedEntry): Checked<Reported> {
  const { index, first } = entry;
  if (![index, first].every((one) => Number.isSafeInteger(one) && one >= 1))
    return refuse("an index is not a whole number");
  const read = readReports(members, entry);
  if (!read.ok) return read;
  const { inForce, reports } = read.value;
  const hash = outcomeLeaf(sha256, index, leafHash(sha256, base64.decode(entry.signed)), base64.decode(entry.outcome));
  const nodes: number[] = [];
  for (const { node, index: last, root, path } of reports) {
    if (path === undefined) continue;
    // A report below the entry's index fails here. Otherwise former validators could sign any result of a later command.
    const reached = rootOfPath(sha256, { hash, position: index - first }, last - first + 1, path.map(hexToBytes));
    if (reached === undefined || textOfBytes(reached) !== root)
      return refuse(`the entry and its result do not lead to the root that node ${node} has reported`);
    nodes.push(node);
  }
  const { length } = inForce.configuration.validators;
  if (nodes.length < receiptSignersOf(length))
    return refuse(`${nodes.length} of ${receiptSignersOf(length)} validators have signed the result`);
  // Among the clocks of a quorum, the faulty ones are too few to make the time earlier than the entry.
  const later = reports.filter((report) => report.index >= index).length;
  if (later < quorumOf(length)) return refuse(`${later} of ${quorumOf(length)} validators have signed the time`);
  const time = new Date(timeOfReports(reports, faultyMax(length))).toISOString();
  nodes.sort((a, b) => a - b);
  return { ok: true, value: { nodes, time, trust: trustOf(members, inForce, nodes) } };
}

/** All reports have to be of different validators of one configuration: the one in force after the index that they report. */
function readReports(members: Members, entry: ReportedEntry): Checked<{ inForce: InForce; reports: Report[] }> {
  if (entry.reports.length > validatorsMax) return refuse("more reports than a cluster has validators");
  const reader = createCommandReader(members.cluster);
  const reports: Report[] = [];
  let inForce: InForce | undefined;
  for (const { signed, path } of entry.reports) {
    const bytes = base64.decode(signed);
    if (!reader.read(bytes, 0, bytes.length)) return refuse("not reports of this cluster");
    const said = decodeContractCommand(bytes.subarray(reader.payloadStart, reader.payloadEnd));
    const node = reader.client - validatorClientsFrom;
    if (node < 0 || said?.kind !== "clock" || said.applied === undefined || said.time > timeMax)
      return refuse("a report is not a validator's report of its clock");
    // A faulty validator of a recovered cluster may report an index before its beginning.
    const own = inForceAt(members, said.applied.index + 1) ?? members.configurations[0];
    const key = keysOf(own).get(node);
    const signature = bytes.subarray(reader.signatureStart, reader.signatureStart + 64);
    if (key === undefined || !isSigned(signature, bytes.subarray(reader.signedStart, reader.signedEnd), key))
      return refuse(
        `the report of node ${node} is not signed by a validator of index ${said.applied.index}${underText(members, own)}`,
      );
    if (own !== (inForce ?? own)) return refuse("the reports are from different configurations");
    if (reports.some((other) => other.node === node)) return refuse(`node ${node} has two reports`);
    inForce = own;
    reports.push({ node, time: said.time, ...said.applied, path });
  }
  return inForce === undefined ? refuse("it has no reports") : { ok: true, value: { inForce, reports } };
}
