/** Invariants of sizes. */
import { partRoomMax } from "../../../actors/receiver/command-parts.ts";
import { noCommands, rowCount } from "../../../actors/receiver/command-rows.ts";
import { wireBounds } from "../../../consensus/bounds.ts";
import { pointsPerNodeMax } from "../../../consensus/evidence-book.ts";
import { lastIndex } from "../../../consensus/tail.ts";
import type { SimNode } from "../sim-node.ts";
import { broken, type Invariant, lifeKey } from "../world.ts";

/** The receiver's own bounds. */
const queuedMax = 4096 + 1024;
const pointsMax = 4096;

/** I53: a node's memory stays within its limits, independent of what others send. */
export function bounded(): Invariant {
  const name = "Bounded";

  function check(node: SimNode): void {
    const { actors, id } = node;
    if (actors === undefined) return;
    const { core } = actors.consensus;
    const validators = core.validators.length;
    const atMost = (what: string, count: number, most: number): void => {
      if (count > most) broken(name, `node ${id} keeps ${count} ${what}, ${most} are the most`);
    };
    const { lanes } = actors.receiver;
    const { commandsWaitingMax } = actors.receiver.config;
    for (const { frames } of [lanes.votes, lanes.appends]) atMost("frames in a lane", frames, queuedMax * validators);
    const { waiting, commands, room } = lanes.commands;
    const queued = [...waiting.lines.values()].flatMap(({ items, head }) => items.slice(head));
    const counted = queued.reduce((sum, one) => sum + rowCount(one?.admitted.commands ?? noCommands), 0);
    if (counted !== commands) broken(name, `node ${id} counts ${commands} commands in their lane, of ${counted}`);
    if (queued.length !== waiting.size) broken(name, `node ${id} counts ${waiting.size} messages, of ${queued.length}`);
    const taken = [...room.taken.values()].reduce((sum, one) => sum + one, 0);
    if (taken + room.free !== commandsWaitingMax) broken(name, `node ${id} has lost room for commands`);
    atMost("spare votes", actors.receiver.spare.length, queuedMax);
    atMost("counts of votes", actors.receiver.votes.votesOn.size, pointsMax);
    // A part of a batch is admitted whole, so the last one may take more room than was left.
    const overdrawn = Math.min(Math.max(0, -room.free), partRoomMax);
    if (core.pool.waitingCount > commandsWaitingMax + overdrawn) {
      // Displaced commands gave their room back when they entered the log.
      const displaced = [...core.pool.turns.lines.values()]
        .flatMap(({ items, head }) => items.slice(head))
        .filter((one) => one?.gone === false && !one.takesRoom).length;
      atMost("displaced commands", displaced, (core.config.bounds ?? wireBounds).accepted.entries);
      atMost("commands that wait", core.pool.waitingCount - displaced, commandsWaitingMax + overdrawn);
    }
    atMost("timeouts", core.timeouts.size, validators);
    atMost("contacts", core.contacts.size, Math.max(0, validators - 1));
    atMost("votes held back", core.heldVotes.size, validators);
    for (const said of actors.tracker.book.said.values()) atMost("votes of one node", said.size, pointsPerNodeMax);
  }

  return {
    name,
    onSurvey: ({ nodes }) => nodes.forEach(check),
  };
}

/** No honest node signs a message too large for a frame: it would never arrive, and block the link. */
export function fitsAFrame(): Invariant {
  const name = "FitsAFrame";
  return {
    name,
    onSign: (_, node, body) => {
      if (body.$case !== "appendEntries" && body.$case !== "syncResponse") return;
      const { length } = body.value.entries;
      const most = (node.actors?.consensus.core.config.bounds ?? wireBounds).message.entries;
      if (length > most) broken(name, `node ${node.id} signs a message with ${length} entries, ${most} are the most`);
    },
  };
}

/**
 * I04, I07: applied index <= commit index <= last index, and none of them falls; on the disk not even after a crash.
 */
export function logBounds(): Invariant {
  const name = "CommitMonotone, AppliedMonotone, NoTruncateBelowCommit";
  const commits = new Map<number, number>();
  const applied = new Map<number, number>();
  const durable = new Map<number, number>();
  return {
    name,
    onStep: (_, node, actor, mail) => {
      const { actors, id } = node;
      if (actors === undefined) return;
      const { tail } = actors.consensus.core;
      const life = lifeKey(node);
      switch (actor) {
        case "consensus": {
          if (tail.base < (commits.get(life) ?? 0))
            broken(name, `the commit index of node ${id} goes back to ${tail.base}`);
          commits.set(life, tail.base);
          if (lastIndex(tail) < tail.base) broken(name, `the log of node ${id} ends below its commit index`);
          return;
        }
        case "applier": {
          const { appliedIndex } = actors.applier;
          if (appliedIndex < (applied.get(life) ?? 0)) broken(name, `the applied index of node ${id} goes back`);
          applied.set(life, appliedIndex);
          if (appliedIndex > tail.base) broken(name, `node ${id} has applied ${appliedIndex}, above its commit index`);
          return;
        }
        case "log": {
          if (mail.kind !== "drained") return;
          const written = node.disk.commitIndex();
          if (written < (durable.get(id) ?? 0))
            broken(name, `the commit on the disk of node ${id} goes back to ${written}`);
          durable.set(id, written);
          if (node.disk.lastIndex() < written) broken(name, `the disk of node ${id} holds less than it has committed`);
          return;
        }
        default:
          return;
      }
    },
    onBoot: (_, node) => {
      const written = node.disk.commitIndex();
      if (written < (durable.get(node.id) ?? 0)) broken(name, `node ${node.id} restarts below what it had committed`);
    },
  };
}
