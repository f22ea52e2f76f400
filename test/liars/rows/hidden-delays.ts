/** Leaders that try to keep commands from looking late: A24, A25. */
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import type { RequestId } from "../../../wire/types.ts";
import type { Tricks } from "../../sim/adversary.ts";
import { realTimers } from "../../sim/options.ts";
import { type Behaviour, must, mustTell, type Sight, type Stage } from "../behaviour.ts";
import { commandOf, entryOf } from "../craft.ts";
import { type End, ghostLeader } from "../ghost-leader.ts";

/** Followers store so many, but defer their vote on them. So the leader can still take them back. */
const publicationCount = 11;
/** The liar gives up after this time, so that a run ends even if nobody replaces it. */
const reignMsMax = 12_000;

function withdrawing(stage: Stage): Tricks {
  const { lair, client, tell } = stage;
  const publications = Array.from({ length: publicationCount }, (_, at) => {
    const payload = encodeContractCommand({ kind: "publish", path: `m${at}`, source: "" });
    return lair.sign(client, { $case: "command", value: { client, request: (1000 + at) as RequestId, payload } });
  });
  const [roundMs, keptMs] = [lair.choose.pick([40, 80]), lair.choose.pick([0, 2])];
  let request = 0;
  return ghostLeader(stage, ({ term, index, hash, commands, append, rules }) => {
    let end: End = { index, hash };
    const propose = (some: readonly Uint8Array[]): End =>
      append(
        end,
        some.map((command) => entryOf(term, command)),
      );
    const own = new Set<string>(publications.map(String));
    const round = (ms: number): void => {
      if (!rules() || ms > reignMsMax) return;
      // A commit of its own now and then restarts the election timers.
      if (ms % 800 === 0) {
        const command = commandOf(lair, client, ++request, `CreateAccount own${request}`);
        own.add(String(command));
        end = propose([command]);
      }
      propose([...publications, ...commands().filter((command) => !own.has(String(command)))]);
      lair.later(keptMs, () => propose([]));
      tell("withdrawn");
      lair.later(roundMs, () => round(ms + roundMs));
    };
    round(0);
  });
}

/** The delay rises so slowly that the gaps between answers stay short. */
function delaying({ lair, tell }: Stage): Tricks {
  const delayMsMax = lair.choose.pick([1800, 900, 600]);
  const delayed = new WeakSet<Uint8Array>();
  return {
    listen: (node, client, frame) => {
      if (delayed.has(frame) || lair.read(frame)?.$case !== "command") return true;
      delayed.add(frame);
      tell("delayed");
      lair.later(Math.min(0.45 * lair.now(), delayMsMax), () => lair.sendAsClient(client, node, frame));
      return false;
    },
  };
}

function waitsOf({ story }: Sight): number[] {
  return [...story.commands.values()].map(({ sentMs, committedMs = Number.POSITIVE_INFINITY }) => committedMs - sentMs);
}

export const hiddenDelays: readonly Behaviour[] = [
  {
    how: "simulator",
    family: "leaders",
    id: "A24",
    name: "a leader proposes the waiting commands behind expensive ones of its own, and takes them back, many times a second",
    mustObserve: "no command waits for more than 5 s",
    nodes: [4],
    holdsClient: true,
    weather: false,
    options: { ...realTimers, commands: 6 },
    lie: withdrawing,
    observe: (sight) => {
      mustTell(sight, "withdrawn", 10);
      const longestMs = Math.max(...waitsOf(sight));
      must(longestMs < 5000, `a command waited for ${Math.round(longestMs)} ms`);
    },
  },
  {
    how: "simulator",
    family: "leaders",
    id: "A25",
    name: "a leader delays the commands of a client that sends steadily, by more and more",
    mustObserve: "commands wait for less than half a second on average",
    nodes: [4],
    weather: false,
    options: { ...realTimers, commands: 0, steadyEveryMs: 100, detour: 0, faultMs: 10_000 },
    lie: delaying,
    observe: (sight) => {
      mustTell(sight, "delayed", 5);
      const waits = waitsOf(sight);
      const meanMs = waits.reduce((sum, ms) => sum + ms) / waits.length;
      must(meanMs < 500, `commands waited for ${Math.round(meanMs)} ms on average`);
    },
  },
];
