/** Formats an audit's report as text. */
import { changersFrom, standbyClientsFrom, validatorClientsFrom } from "../../wire/commanders.ts";
import { plural } from "../../wire/plural.ts";
import type { Range } from "../backup/copy-log.ts";
import type { AuditReport } from "./audit.ts";
import type { FilesReport } from "./audit-files.ts";
import type { AuditedChange, KeyRange } from "./audited-changes.ts";

/** Nodes and admins put commands into the log too, under client ids of their own. */
function nameOf(client: number): string {
  if (client >= validatorClientsFrom) return `validator ${client - validatorClientsFrom} (time and checkpoints)`;
  if (client >= standbyClientsFrom) return `standby ${client - standbyClientsFrom} (ready to join)`;
  if (client >= changersFrom) return `member ${client - changersFrom} (changes of the configuration)`;
  return `client ${client}`;
}

/** One line if the audit failed; otherwise a summary, and then a line for each client, each change, and each member's key. */
export function auditText(report: AuditReport | FilesReport): string {
  if (!report.ok) {
    const file = "file" in report ? `${report.file}: ` : "";
    return report.index === 0 ? `bad: ${report.reason}` : `bad at index ${report.index}: ${file}${report.reason}`;
  }
  const open = report.entries - report.committed;
  return [
    `ok: ${plural(report.entries, "entry", "entries")}, every hash and every client's signature is right`,
    `committed: up to index ${report.commitIndex}, by ${plural(report.certificates, "kept certificate")}`,
    ...("missing" in report ? report.missing : []).map((range) => `missing: ${rangeText(range)}`),
    ...(open === 0 ? [] : [`not yet committed: ${plural(open, "entry", "entries")} above it`]),
    `head: ${report.head}`,
    ...[...report.clients].map(([client, count]) => `${nameOf(client)}: ${plural(count, "entry", "entries")}`),
    ...(report.changes.length === 0 ? [] : [...report.changes.map(changeText), ...report.keys.map(keyText)]),
  ].join("\n");
}

function rangeText({ first, last }: Range): string {
  return `entries ${first} to ${last}; to check them too, add the archives or another node's ledger`;
}

function changeText({ index, approvedBy, steps }: AuditedChange): string {
  return `change at index ${index}, approved by ${approvedBy.join(", ")}: ${steps.join("; ")}`;
}

function keyText({ role, id, name, publicKey, first, last }: KeyRange): string {
  return `key of ${role} ${id} (${name}) ${publicKey}: from index ${first}${last === undefined ? "" : ` to ${last}`}`;
}
