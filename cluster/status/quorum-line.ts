/** Finds out from nodes' statuses whether a quorum runs. */

import { quorumOf, validatorsText } from "../../wire/quorum.ts";
import { isTooStuckToVote } from "./commit-rate.ts";
import { cutOffAmong } from "./cut-off.ts";
import type { NodeStatus } from "./node-status.ts";

function validatorsIn(all: readonly NodeStatus[]): readonly NodeStatus[] {
  return all.filter(({ membership = "validator" }) => membership === "validator");
}

function countOf(answers: readonly NodeStatus[]): number {
  return Math.max(0, ...answers.map(({ peers }) => peers.length + 1));
}

/** How many validators there are, and how many of them may crash or lie; undefined if none has started. */
export function toleranceLine(all: readonly NodeStatus[]): string | undefined {
  const validators = countOf(validatorsIn(all).filter(({ starting }) => starting === undefined));
  return validators === 0 ? undefined : validatorsText(validators);
}

/** The ids of the validators that run, and of those among them that are cut off. `down`: ids of nodes that do not run. */
export function attendanceOf(
  all: readonly NodeStatus[],
  down: readonly number[],
): Readonly<Record<"running" | "cutOff", readonly number[]>> {
  const answers = validatorsIn(all);
  const running = new Set<number>();
  for (const { id, starting, peers } of answers) {
    if (starting !== undefined) continue;
    running.add(id);
    // Nodes on other machines cannot be asked, but their peers know whether they are connected.
    for (const peer of peers) if (peer.connected) running.add(peer.id);
  }
  for (const status of answers)
    if (status.starting !== undefined || isTooStuckToVote(status)) running.delete(status.id);
  for (const id of down) running.delete(id);
  return { running: [...running], cutOff: cutOffAmong([...running], answers) };
}

/** A warning if some validators are missing, and the others are exactly a quorum; like the alert JunoNoMoreFaults. */
export function bareQuorum(all: readonly NodeStatus[], down: readonly number[]): string | undefined {
  const validators = countOf(validatorsIn(all).filter(({ starting }) => starting === undefined));
  const { running, cutOff } = attendanceOf(all, down);
  const voting = running.length - cutOff.length;
  if (voting === validators || voting !== quorumOf(validators)) return undefined;
  return `WARNING: only ${voting} of ${validators} validators take part, so the next failure stops the cluster; start or reconnect the others`;
}

/** A warning unless a quorum is known to run; undefined also if no node answered. `down`: ids of nodes that do not run. */
export function missingQuorum(all: readonly NodeStatus[], down: readonly number[]): string | undefined {
  const answers = validatorsIn(all);
  const validators = countOf(answers);
  if (validators === 0) return undefined;
  const { running, cutOff } = attendanceOf(all, down);
  const starting = answers.filter((one) => one.starting !== undefined).map(({ id }) => id);
  const quorum = quorumOf(validators);
  const voting = running.length - cutOff.length;
  if (voting >= quorum) return undefined;
  if (running.length >= quorum)
    return `NO QUORUM: ${voting} of ${validators} validators reach each other, and ${quorum} are needed: no command is answered`;
  const needed = `of ${validators} validators run, and ${quorum} are needed: no command is answered`;
  if (starting.length < answers.length) return `NO QUORUM: ${running.length} ${needed}`;
  // A starting node has no connections yet, so those on other machines may all run.
  const peers = answers.flatMap(({ peers }) => peers.map(({ id }) => id));
  const unknown = new Set(peers.filter((id) => !down.includes(id) && !starting.includes(id))).size;
  if (unknown < quorum) return `NO QUORUM: ${unknown === 0 ? 0 : `at most ${unknown}`} ${needed}`;
  const names = answers.map(({ name }) => name).join(", ");
  return `STARTING: ${names} ${answers.length === 1 ? "knows" : "know"} nothing of the other validators yet; they may be answering commands`;
}
