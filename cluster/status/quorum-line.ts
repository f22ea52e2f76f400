/** Finds out from nodes' statuses whether a quorum runs. */
import { quorumOf, validatorsText } from "../../wire/quorum.ts";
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

/** A warning if no quorum runs; undefined if one does, or if no node answered. `down`: ids of nodes that do not run. */
export function missingQuorum(all: readonly NodeStatus[], down: readonly number[]): string | undefined {
  const answers = validatorsIn(all);
  const validators = countOf(answers);
  if (validators === 0) return undefined;
  const running = new Set<number>();
  for (const { id, starting, peers } of answers) {
    if (starting !== undefined) continue;
    running.add(id);
    // Nodes on other machines cannot be asked, but their peers know whether they are connected.
    for (const peer of peers) if (peer.connected) running.add(peer.id);
  }
  const starting = answers.filter((one) => one.starting !== undefined).map(({ id }) => id);
  for (const id of [...down, ...starting]) running.delete(id);
  const quorum = quorumOf(validators);
  if (running.size >= quorum) return undefined;
  return `NO QUORUM: ${running.size} of ${validators} validators run, and ${quorum} are needed: no command is answered`;
}
