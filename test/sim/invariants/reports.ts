/** Invariants of validators' reports: the roots of the outcome tree, and the agreed time. */
import { type ClockCommand, decodeContractCommand } from "../../../state-machine/contract-command.ts";
import { stampIn } from "../../../state-machine/entry-times.ts";
import { decodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import { validatorClientsFrom } from "../../../wire/commanders.ts";
import { faultyMax } from "../../../wire/quorum.ts";
import { yearMs } from "../clocks.ts";
import { broken, type Invariant, keyOf, lifeKey } from "../world.ts";

function clockIn(payload: Uint8Array): ClockCommand | undefined {
  const command = decodeContractCommand(payload);
  return command?.kind === "clock" ? command : undefined;
}

/** Honest validators report the same root for an index. */
export function rootsAgree(): Invariant {
  const name = "RootsAgree";
  const roots = new Map<number, string>();
  return {
    name,
    onReport: (_, node, payload) => {
      const applied = clockIn(payload)?.applied;
      if (applied === undefined) return;
      const { index, root } = applied;
      if ((roots.get(index) ?? root) !== root) broken(name, `node ${node.id} reports another root at ${index}`);
      roots.set(index, root);
    },
  };
}

/** Neither the time of contracts nor that of entries decreases along the log. */
export function timeNeverFalls(): Invariant {
  const name = "TimeNeverFalls";
  const reached = new Map<number, { now: number; stamped: number }>();
  return {
    name,
    onApplied: (_, node, { client, index, outcome }) => {
      const before = reached.get(lifeKey(node)) ?? { now: 0, stamped: 0 };
      const read = client >= validatorClientsFrom ? decodeOutcome(outcome) : undefined;
      const stamped = (read?.ok ? stampIn(read.outcome.text)?.time : undefined) ?? before.stamped;
      const now = node.actors?.machine.now() ?? 0;
      if (now < before.now || stamped < before.stamped) broken(name, `the time goes back at ${index}`);
      reached.set(lifeKey(node), { now, stamped });
    },
  };
}

/** The agreed time gets ahead of the right one only if more than f validators made their newest reports while their clocks were ahead. */
export function timeIsRight(): Invariant {
  const name = "TimeIsRight";
  const madeWhileAhead = new Set<string>();
  const [ahead, reportedUpTo] = [new Set<number>(), new Map<number, number>()];
  let [checkedUpTo, isExcused] = [0, false];
  return {
    name,
    onReport: ({ clocks }, node, payload) => {
      if (clocks.read(node).time > clocks.time()) madeWhileAhead.add(keyOf(payload));
    },
    onApplied: ({ clocks, options, membership, liars }, node, { payload, client, index }) => {
      const report = client >= validatorClientsFrom && index > checkedUpTo ? clockIn(payload) : undefined;
      if (report === undefined) return;
      checkedUpTo = index;
      const upTo = report.applied?.index ?? -1;
      if (upTo >= (reportedUpTo.get(client) ?? 0)) {
        reportedUpTo.set(client, upTo);
        ahead.delete(client);
      }
      if (madeWhileAhead.has(keyOf(payload))) ahead.add(client);
      isExcused ||= ahead.size + liars.size > faultyMax(options.nodes) || membership.count() > 1;
      const aheadMs = (node.actors?.machine.now() ?? 0) - clocks.time();
      if (aheadMs > 1000 && !isExcused) broken(name, `the agreed time is ${aheadMs} ms ahead at ${index}`);
    },
  };
}

/** A running validator does not report a clock that has jumped by a year, unless the log has such a time already. */
export function jumpsHeldBack(): Invariant {
  const name = "JumpsHeldBack";
  return {
    name,
    onReport: ({ clocks: { slip, time, startedAhead } }, node, payload) => {
      const machine = node.actors?.machine;
      if (slip?.node !== node || slip.life !== node.life || machine === undefined) return;
      // A node measures jumps from the clock of its start, so a return to that clock is no jump to it.
      if (startedAhead.get(node) === node.life) return;
      const known = Math.max(time(), machine.now(), machine.reported(node.id).time);
      if ((clockIn(payload)?.time ?? 0) > known + yearMs / 2)
        broken(name, `node ${node.id} reports a clock that has jumped`);
    },
  };
}
