/** Reads a node's status, and checks its shape: the node may run another version. */

import { matchesSchema, type Schema } from "../../config/settings/matches-schema.ts";
import type { Checked } from "../../wire/types.ts";
import { controlPath } from "./control-path.ts";
import { memberships, type NodeStatus, type Wanted } from "./node-status.ts";
import { type NoAnswer, readControl } from "./read-control.ts";

const count = { type: "number", minimum: 0 } as const;
const text = { type: "string" } as const;
const record = (schema: Schema): Schema => ({ type: "object", additionalProperties: schema });
const object = (properties: Readonly<Record<string, Schema>>, optional: readonly string[] = []): Schema => ({
  type: "object",
  properties,
  required: Object.keys(properties).filter((key) => !optional.includes(key)),
});

/** Other keys are allowed: a newer node may report more. */
const statusSchema = object(
  {
    name: text,
    id: count,
    pid: count,
    processNodes: count,
    role: { enum: ["follower", "candidate", "leader"] },
    term: count,
    leader: { anyOf: [count, { type: "null" }] },
    commitIndex: count,
    appliedIndex: count,
    lastIndex: count,
    logHash: text,
    stateHash: text,
    checkpointIndex: count,
    uptimeMs: count,
    sinceReplayMs: count,
    sinceCommitMs: count,
    stalledMs: count,
    cpuMs: count,
    rssBytes: count,
    mailboxes: record(object({ depth: count, bytes: count, max: count }, ["bytes"])),
    counters: record(record({ type: "number" })),
    rejects: record(count),
    peers: {
      type: "array",
      items: object(
        { id: count, connected: { type: "boolean" }, queuedBytes: count, dropped: count, silentMs: count },
        ["silentMs"],
      ),
    },
    busy: { type: "array", items: text },
    stuck: { type: "array", items: text },
    health: { type: "array", items: object({ name: text, state: text, detail: text }) },
    accused: { type: "array", items: count },
    missingApplication: text,
    isAbstaining: { type: "boolean" },
    clockAheadMs: count,
    tlsExpiresMs: count,
    layout: text,
    layoutReason: text,
    throughLeaderFrom: count,
    batchDelayMs: count,
    membership: { enum: memberships },
    configurationIndex: count,
    readOnly: text,
    rules: count,
    catchUp: object({ stage: text, knownIndex: count, isBehind: { type: "boolean" } }, ["knownIndex"]),
    version: text,
    threads: record(count),
    threadsCpuMs: record(count),
    load: object({
      seconds: count,
      threads: record(count),
      actors: record(object({ busy: count, thread: text })),
      mailboxes: record(count),
    }),
    durable: object({ term: count, commitIndex: count }),
    starting: object({ applied: count, total: count }),
    disagreement: object({ about: text, index: count }),
    left: object({ index: count, ownHash: text, agreedHash: text, dump: text }),
    durations: record(
      object({ bounds: { type: "array", items: count }, counts: { type: "array", items: count }, sum: count }),
    ),
  },
  [
    "processNodes",
    "sinceReplayMs",
    "sinceCommitMs",
    "stalledMs",
    "busy",
    "stuck",
    "health",
    "accused",
    "missingApplication",
    "isAbstaining",
    "clockAheadMs",
    "tlsExpiresMs",
    "layout",
    "layoutReason",
    "throughLeaderFrom",
    "batchDelayMs",
    "membership",
    "configurationIndex",
    "readOnly",
    "rules",
    "catchUp",
    "version",
    "threads",
    "threadsCpuMs",
    "load",
    "durable",
    "starting",
    "disagreement",
    "left",
    "durations",
  ],
);

/** Checks a document's shape. */
export function checkStatus(document: unknown): Checked<NodeStatus> {
  if (!matchesSchema(statusSchema, document))
    return { ok: false, reason: "is not a node's status; use the same version of Juno everywhere" };
  // The schema describes the same keys as the type.
  return { ok: true, value: document as unknown as NodeStatus };
}

/** The status of the node with this data folder, read from its control socket. */
export async function readStatus(
  dataFolder: string,
  timeoutMs: number,
  wanted: Wanted = "everything",
): Promise<{ readonly ok: true; readonly value: NodeStatus } | NoAnswer> {
  const path = controlPath(dataFolder);
  const document = await readControl(path, timeoutMs, wanted);
  if (!document.ok) return document;
  const status = checkStatus(document.value);
  return status.ok ? status : { ok: false, reason: `${path}: the answer ${status.reason}`, silent: false };
}
