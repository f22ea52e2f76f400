/** The lines of `juno status` that say whether the cluster commits, and how much more it may lose. */

import { quorumOf, validatorsText } from "../../wire/quorum.ts";
import { isLinked } from "../http/readiness.ts";
import { type Attendance, attendanceOf } from "./attendance.ts";
import type { NodeStatus } from "./node-status.ts";
import { showDuration } from "./show-duration.ts";

function validatorsIn(all: readonly NodeStatus[]): readonly NodeStatus[] {
  return all.filter(({ membership = "validator" }) => membership === "validator");
}

function countOf(answers: readonly NodeStatus[]): number {
  return Math.max(0, ...answers.map(({ peers }) => peers.length + 1));
}

/** A starting node lists the peers of its settings, which may be out of date, so it counts only if no other answers. */
function sizeOf(answers: readonly NodeStatus[]): number {
  return countOf(answers.filter(({ starting }) => starting === undefined)) || countOf(answers);
}

/** How many validators there are, and how many of them may crash or lie; undefined if none has started. */
export function toleranceLine(all: readonly NodeStatus[]): string | undefined {
  const validators = countOf(validatorsIn(all).filter(({ starting }) => starting === undefined));
  return validators === 0 ? undefined : validatorsText(validators);
}

/** The attendance as the nodes of one machine see it. `down`: ids of nodes that do not run. */
export function attendanceAt(all: readonly NodeStatus[], down: readonly number[]): Attendance {
  const statuses = validatorsIn(all);
  return attendanceOf({ validators: Math.max(1, sizeOf(statuses)), statuses, down });
}

/** A warning if missing validators or broken links leave none to spare; like the alert JunoNoMoreFaults. */
export function bareQuorum(all: readonly NodeStatus[], down: readonly number[]): string | undefined {
  const validators = countOf(validatorsIn(all).filter(({ starting }) => starting === undefined));
  const { running, cutOff, faultsLeft } = attendanceAt(all, down);
  if (validators === 0 || faultsLeft !== 0 || validators === quorumOf(validators)) return undefined;
  const voting = running.length - cutOff.length;
  if (voting > quorumOf(validators))
    return "WARNING: with these links, the next failure can stop the cluster; repair them before you stop a node";
  const effect = validatorsIn(all).some(({ isAbstaining }) => isAbstaining === true)
    ? "can stop the cluster until the next term"
    : "stops the cluster; start or reconnect the others";
  return `WARNING: only ${voting} of ${validators} validators take part, so the next failure ${effect}`;
}

/** Until something commits, the leaf of a star sees the same as a node whose other peers are down. */
function unlessHub(answers: readonly NodeStatus[], down: readonly number[]): string {
  const validators = sizeOf(answers);
  const isUnasked = (id: number): boolean => !down.includes(id) && answers.every((status) => status.id !== id);
  const leader = answers
    .filter(({ stalledMs }) => stalledMs === undefined)
    .flatMap((status) => status.peers.filter((peer) => peer.id === status.leader && isLinked(peer)))
    .find(({ id }) => isUnasked(id));
  if (leader === undefined || validators - down.length < quorumOf(validators)) return "";
  return `, unless the leader, node ${leader.id}, reaches validators that this machine does not; ask there, or send a command`;
}

/** A warning unless the cluster is known to commit; undefined also if no node answered. `down`: ids of nodes that do not run. */
export function missingQuorum(all: readonly NodeStatus[], down: readonly number[]): string | undefined {
  const answers = validatorsIn(all);
  const validators = sizeOf(answers);
  const { running, cutOff, stop } = attendanceAt(all, down);
  if (validators === 0 || stop === undefined) return undefined;
  const starting = answers.filter((one) => one.starting !== undefined).map(({ id }) => id);
  const quorum = quorumOf(validators);
  const voting = running.length - cutOff.length;
  if (stop === "stalled") {
    const waitedMs = Math.max(...answers.map(({ stalledMs = 0 }) => stalledMs));
    return `STALLED: commands have waited for ${showDuration(waitedMs)}, and nothing commits, although a quorum is connected`;
  }
  if (stop === "no hub")
    return `NO QUORUM: no validator has links to ${quorum - 1} others, which a leader needs: no command is answered`;
  if (running.length >= quorum)
    return `NO QUORUM: ${voting} of ${validators} validators reach each other, and ${quorum} are needed: no command is answered`;
  const needed = `of ${validators} validators run, and ${quorum} are needed: no command is answered`;
  if (starting.length < answers.length) return `NO QUORUM: ${running.length} ${needed}${unlessHub(answers, down)}`;
  // A starting node has no connections yet, so those on other machines may all run.
  const peers = answers.flatMap(({ peers }) => peers.map(({ id }) => id));
  const unknown = new Set(peers.filter((id) => !down.includes(id) && !starting.includes(id))).size;
  if (unknown < quorum) return `NO QUORUM: ${unknown === 0 ? 0 : `at most ${unknown}`} ${needed}`;
  const names = answers.map(({ name }) => name).join(", ");
  return `STARTING: ${names} ${answers.length === 1 ? "knows" : "know"} nothing of the other validators yet; they may be answering commands`;
}
