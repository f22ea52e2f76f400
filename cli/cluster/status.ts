/** `juno status`: shows the state of all nodes of a folder, from their control sockets. */

import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { oldStoreReason } from "../../cluster/files/old-store.ts";
import { stateFaults } from "../../cluster/http/readiness.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { bareQuorum, missingQuorum, toleranceLine } from "../../cluster/status/quorum-line.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { renderStatusTable, type StatusRow } from "../../cluster/status/status-table.ts";
import { contradictions } from "../../cluster/status/status-warnings.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { commandLine } from "../../config/juno-command.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { gapsFileIn } from "../../gateway/replica/history/gaps-text.ts";
import { type Context, fail, hasColors } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems } from "../print-data.ts";

export type StatusFlags = {
  readonly dir: string;
  readonly timeout: number;
  readonly hash?: boolean;
  readonly output: OutputForm;
};

type Answer = StatusRow & { readonly reason?: string; readonly busy?: true };

/** `spared` is the data folder of an application's node that was not asked for its hash yet. */
type FirstAnswer = Answer & { readonly spared?: string };

const oldStoreNote = "old store";

export async function status(this: Context, flags: StatusFlags): Promise<void> {
  const { stdout, stderr, env } = this.process;
  const layout = findCluster(flags.dir);
  if (!layout.ok) {
    fail(this, exitCodes.usage, layout.reason);
    return;
  }
  const first = await Promise.all(
    layout.value.nodes.map(async ({ name, config }): Promise<FirstAnswer> => {
      const read = readNodeConfig(config, env, {});
      if (!read.ok) return { name, note: "bad config", reason: read.reason };
      const { data, application } = read.value.node;
      const reason = oldStoreReason(data);
      if (reason !== undefined) return { name, note: oldStoreNote, reason };
      if (application !== undefined && flags.hash === undefined)
        return { ...(await ask(name, data, flags.timeout, false)), spared: data };
      return ask(name, data, flags.timeout, flags.hash ?? true);
    }),
  );
  const answers = await Promise.all(first.map((answer) => withHashIfNeeded(answer, first, flags)));
  const idsWith = (note: string): number[] =>
    layout.value.nodes.filter((_, i) => answers[i]?.note === note).map(({ id }) => id);
  const withOldStore = idsWith(oldStoreNote);
  const down = [...idsWith("down"), ...withOldStore];
  const headline = missingQuorum(
    answers.flatMap(({ status }) => status ?? []),
    down,
  );
  const colour = hasColors(stdout);
  const width = stdout.isTTY === true ? { width: stdout.columns } : {};
  const items = flags.output === "table" ? answers : answers.map(plain);
  const rows = answers.map((answer, i) => ({ ...answer, id: layout.value.nodes[i]?.id }));
  if (headline !== undefined) (flags.output === "table" ? stdout : stderr).write(`${headline}\n`);
  stdout.write(renderItems<object>(flags.output, items, () => renderStatusTable(rows, { colour, ...width })));
  for (const { name, reason } of answers) if (reason !== undefined) stderr.write(`${name}: ${reason}\n`);
  const known = answers.flatMap(({ status }) => status ?? []);
  const margin = flags.output === "table" ? bareQuorum(known, down) : undefined;
  if (margin !== undefined) stdout.write(`${margin}\n`);
  const tolerance = flags.output === "table" ? toleranceLine(known) : undefined;
  if (tolerance !== undefined) stdout.write(`${tolerance}\n`);
  (flags.output === "table" ? stdout : stderr).write(gatewayLines(layout.value.gateway, env));
  const differences = contradictions(answers);
  if (flags.output !== "table") for (const line of differences) stderr.write(`${line}\n`);
  if (known.length > 0) {
    // The folder of a node that has been replaced may remain.
    const lacksValidator = known.some(({ peers }) => peers.some(({ id }) => withOldStore.includes(id)));
    const hasFault = lacksValidator || known.some((node) => node.left !== undefined || stateFaults(node).length > 0);
    if (headline !== undefined || hasFault || differences.length > 0) this.process.exitCode = exitCodes.failed;
    return;
  }
  const next = answers.some(({ busy }) => busy)
    ? "no node answered in time. Next: try again with a longer --timeout"
    : `no node answers. Next: ${commandLine("up", "--dir", flags.dir)}`;
  fail(this, exitCodes.failed, next);
}

/** The gaps and the fork that the folder's gateway has recorded. */
function gatewayLines(config: string, env: Context["process"]["env"]): string {
  const read = readGatewayConfig(config, env, {});
  const files = read.ok ? [gapsFileIn(read.value.gateway.data), join(read.value.gateway.data, "forked")] : [];
  return files
    .filter(existsSync)
    .map((file) => `gateway: ${readFileSync(file, "utf8")}`)
    .join("");
}

/** The size that docs/clients/state-machine.md recommends for snapshots. */
const hashedBytesMax = 10_000_000;

/**
 * Commands wait while an application writes its snapshot. So a node is asked for its hash only if another one is at the same index, or if
 * a script may compare it and it is cheap. A large snapshot is taken only while hardly any commands come.
 */
async function withHashIfNeeded(
  { spared, ...brief }: FirstAnswer,
  all: readonly Answer[],
  { timeout, output }: StatusFlags,
): Promise<Answer> {
  if (spared === undefined || brief.status === undefined) return brief;
  const { appliedIndex, snapshotBytes = 0 } = brief.status;
  const isComparable = all.filter(({ status }) => status?.appliedIndex === appliedIndex).length > 1;
  const isSmall = snapshotBytes <= hashedBytesMax;
  if (isSmall ? isComparable || output !== "table" : isComparable && (await isIdle(spared, brief.status, timeout))) {
    const hashed = await ask(brief.name, spared, timeout, true);
    // The snapshot itself may keep a node with one thread from answering.
    return hashed.busy ? { ...brief, reason: slowHashText(timeout) } : hashed;
  }
  if (output === "table") return brief;
  return {
    ...brief,
    reason: "stateHash is unknown, since commands would wait for a large snapshot; to get it, add --hash",
  };
}

const idleMs = 1000;

/** True if the node applies no more entries in `idleMs` than the validators' reports explain. */
async function isIdle(folder: string, { appliedIndex, peers }: NodeStatus, seconds: number): Promise<boolean> {
  await sleep(idleMs);
  const later = await readStatus(folder, seconds * 1000, "brief");
  return later.ok && later.value.appliedIndex - appliedIndex <= peers.length + 1;
}

/** Asks for the full and for the brief status; the brief one is shown if the full one takes too long. */
async function ask(name: string, folder: string, seconds: number, wantsHash: boolean): Promise<Answer> {
  const ms = seconds * 1000;
  const asked = readStatus(folder, ms, "brief");
  const [everything, brief] = await Promise.all([wantsHash ? readStatus(folder, ms) : asked, asked]);
  if (everything.ok) return { name, status: everything.value };
  if (brief.ok) return { name, status: brief.value, reason: slowHashText(seconds) };
  const { silent, reason } = everything;
  return silent ? { name, note: "busy", busy: true, reason } : { name, note: "down", reason };
}

function slowHashText(seconds: number): string {
  return `hashing its state takes more than ${seconds} s; to see the hash, use a longer --timeout`;
}

/** A node that does not answer has only its name and the reason, and `busy` if it runs. */
function plain({ name, status, reason, busy }: Answer): object {
  // Scripts compare hashes, and any fixed value for a missing one would equal that of another node.
  if (status !== undefined)
    return { ...status, stateHash: status.stateHash || `unknown-${randomUUID()}`, name, up: true };
  return { name, up: false, ...(busy === true ? { busy } : {}), reason };
}
