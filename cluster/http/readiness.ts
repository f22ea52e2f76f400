/** The checks that decide whether a node is ready. */

import { disagreementText } from "../../actors/applier/disagreement.ts";
import { missingText } from "../../config/files/application-versions.ts";
import { quorumOf } from "../../wire/quorum.ts";
import { checksOf } from "../status/health.ts";
import type { NodeStatus, PeerStatus } from "../status/node-status.ts";
import { isCatchingUp } from "../status/position.ts";
import { stuckMs } from "./limits.ts";

export type ReadyCheck = { readonly name: string; readonly ok: boolean; readonly detail: string };

export function isValidator({ membership = "validator" }: NodeStatus): boolean {
  return membership === "validator";
}

/** Each direction between two nodes is a connection of its own, and a link needs both. */
export function isLinked({ connected, incoming = true }: PeerStatus): boolean {
  return connected && incoming;
}

/** How many validators there are, how many must agree, and how many this node reaches. To vote, it must be reached by them too. */
export function connectedValidators(
  status: NodeStatus,
): Readonly<Record<"validators" | "quorum" | "connected", number>> {
  const own = isValidator(status) ? 1 : 0;
  const validators = Math.max(1, own + status.peers.length);
  return {
    validators,
    quorum: quorumOf(validators),
    connected: own + status.peers.filter((peer) => (own === 0 ? peer.connected : isLinked(peer))).length,
  };
}

export const sickHelp = "1 while a thread is stuck, or the disk refuses what this process needs.";

export function stuckText(parts: readonly string[]): string {
  const commands = "look for commands or queries that take long";
  // In the layout `single`, either cause stops all actors.
  const advice = !parts.includes("applier")
    ? "check the disk"
    : parts.includes("log")
      ? `${commands}, or check the disk`
      : commands;
  return `no answer from ${parts.join(", ")} for more than ${stuckMs / 1000} s; ${advice}`;
}

/** The failed checks that only an operator can fix. `juno status` fails with them too. */
export function stateFaults({ disagreement, missingApplication: missing }: NodeStatus): ReadyCheck[] {
  return [
    ...(missing === undefined ? [] : [{ name: "application", ok: false, detail: missingText(missing) }]),
    ...(disagreement === undefined ? [] : [{ name: "agreement", ok: false, detail: disagreementText(disagreement) }]),
  ];
}

/** A standby knows no leader. With `allowsStandby`, it passes instead if it knows how far the validators have come. */
export function readyChecks(status: NodeStatus, allowsStandby = false): ReadyCheck[] {
  const { starting, leader, left, catchUp, stuck } = status;
  const { validators, quorum, connected } = connectedValidators(status);
  return [
    ...(stuck === undefined ? [] : [{ name: "actors", ok: false, detail: stuckText(stuck) }]),
    ...(left === undefined ? [] : [{ name: "state", ok: false, detail: `differed at index ${left.index}` }]),
    ...stateFaults(status),
    ...checksOf(status.health ?? []),
    {
      name: "log",
      ok: starting === undefined,
      detail: starting === undefined ? "replayed" : `${starting.applied} of ${starting.total} entries replayed`,
    },
    ...behindChecks(status),
    allowsStandby && status.membership === "standby"
      ? standbyCheck(catchUp?.knownIndex)
      : { name: "leader", ok: leader !== null, detail: leader === null ? "none is known" : `node ${leader}` },
    { name: "quorum", ok: connected >= quorum, detail: `${connected} of ${validators} connected, ${quorum} needed` },
  ];
}

/** One failed check while the node is behind, or its start has not ended. */
function behindChecks(status: NodeStatus): ReadyCheck[] {
  const { catchUp, commitIndex, appliedIndex } = status;
  if (catchUp === undefined) return [];
  // A standby follows no leader, so its start never ends.
  const isStarting = catchUp.isStarting === true && isValidator(status);
  if (!catchUp.isBehind && !isStarting) return [];
  const position = `at index ${appliedIndex} of ${catchUp.knownIndex ?? commitIndex}, fetched up to ${commitIndex} (${catchUp.stage})`;
  const detail = catchUp.isBehind ? position : `${activityAtStart(status)} after the start, ${position}`;
  return [{ name: "behind", ok: false, detail }];
}

/** A start ends only once the node hears a leader, so one without a link to the leader stays in it with all entries. */
function activityAtStart(status: NodeStatus): string {
  const waitsForLeader = status.leader === null && status.starting === undefined && !isCatchingUp(status);
  return waitsForLeader ? "waiting to hear a leader" : "catching up";
}

function standbyCheck(knownIndex: number | undefined): ReadyCheck {
  const ok = knownIndex !== undefined;
  return {
    name: "standby",
    ok,
    detail: ok ? `the validators are at index ${knownIndex}` : "too few validators answer",
  };
}

/** One line, or every check, in the format of Kubernetes' own servers. */
export function readyText(checks: readonly ReadyCheck[], verbose: boolean): string {
  const ready = checks.every(({ ok }) => ok);
  const last = ready ? "ready" : "not ready";
  if (!verbose) return `${last}\n`;
  return `${checks.map(({ name, ok, detail }) => `[${ok ? "+" : "-"}] ${name}: ${detail}`).join("\n")}\n${last}\n`;
}
