/** Leaders that deliver little, and liars who want a good one replaced: B06d, B06p, A16. */
import type { NodeId, Term } from "../../../wire/types.ts";
import type { Tricks } from "../../sim/adversary.ts";
import { allOfThem, type Behaviour, must, mustTell, type Sight, type Stage } from "../behaviour.ts";
import { tellAll } from "../craft.ts";

/** So much of each span a paused leader stands still. */
const pauseMs = { stopped: 160, every: 200 };
/** Between two commands of a slow drip: shorter than the shortest election timeout of these runs. */
const dripMs = 360;
/** Leaders have to be measured at work. */
const busy = {
  faultMs: 6_000,
  tickMs: 10,
  heartbeatTicks: 10,
  electionTicksMin: 40,
  electionTicksMax: 80,
  fairnessTicks: 400,
} as const;

/** Messages that a liar sends while it leads are held back for `waitMs`. */
function slowly(stage: Stage, waitMs: (hasEntries: boolean) => number): Tricks {
  const { lair, tell } = stage;
  let leads = false;
  return {
    rewrite: ({ from, to, frame, body }) => {
      if (body.$case === "appendEntries") leads = body.value.leader === from;
      const wait = leads ? waitMs(body.$case === "appendEntries" && body.value.entries.length > 0) : 0;
      if (wait <= 0) return [{ to, frame }];
      tell("kept waiting");
      lair.later(wait, () => lair.send(from, to, frame));
      return [];
    },
  };
}

/** How long a single command may wait under the next leader. */
const waitMsMax = 400;

/** The liar is replaced once, by a leader that then delivers. */
function replacedWithin(reignMsMax: number, sight: Sight): void {
  mustTell(sight, "kept waiting");
  const { reigns, commands } = sight.story;
  const [first, second] = reigns;
  must(reigns.length === 2, `${reigns.length} leaders in place of two`);
  const reignMs = (second?.atMs ?? 0) - (first?.atMs ?? 0);
  must(reignMs <= reignMsMax, `it was replaced after ${Math.round(reignMs)} ms`);
  for (const [payload, { sentMs, committedMs = Number.POSITIVE_INFINITY }] of commands) {
    if (sentMs < reignMsMax) continue;
    must(
      committedMs - sentMs <= waitMsMax,
      `${payload} waited for ${Math.round(committedMs - sentMs)} ms under a good leader`,
    );
  }
}

/** How long the liars of A16 go on after an honest node has become leader. */
const lieMs = 2_400;
/** A little longer than the longest election timeout of that run, and how often it comes. */
const deafMs = 900;
const deafEveryMs = 1_200;
/** The isolated node asks after 600 ms at the earliest, and the allowance of that run is one second. */
const reignMsMin = 1_500;

export const slowLeaders: readonly Behaviour[] = [
  {
    how: "simulator",
    family: "leaders",
    id: "B06d",
    name: "a leader that orders one command at a time, each just before the timeout",
    mustObserve: "it is replaced within 3 s, and then no command waits for more than 400 ms",
    nodes: [4, 7],
    weather: false,
    options: { ...busy, commands: 120, batchCommandsMax: 1, windowBatches: 1 },
    lie: (stage) => slowly(stage, (hasEntries) => (hasEntries ? dripMs : 0)),
    observe: (sight) => replacedWithin(3_000, sight),
  },
  {
    how: "simulator",
    family: "leaders",
    id: "B06p",
    name: "a leader that is stopped four fifths of the time",
    mustObserve: "it is replaced within 5 s, and then no command waits for more than 400 ms",
    nodes: [4, 7],
    weather: false,
    options: { ...busy, commands: 330, faultMs: 6_000 },
    lie: (stage) => slowly(stage, () => pauseMs.stopped - (stage.lair.now() % pauseMs.every)),
    observe: (sight) => replacedWithin(5_000, sight),
  },
  {
    how: "simulator",
    family: "leaders",
    id: "A16",
    name: "validators ask for the next term all the time, while one honest node is isolated at times",
    mustObserve: "the others do not join liars and one honest node until their allowance for late commands is used up",
    nodes: [4, 7],
    liars: allOfThem,
    weather: false,
    options: { faultMs: 4_000 },
    lie: (stage) => {
      const { lair, liars, honest, tell } = stage;
      let leading: { readonly node: NodeId; readonly term: Term; readonly sinceMs: number } | undefined;
      const isDeaf = (node: NodeId): boolean => {
        if (leading === undefined || node !== honest.find((one) => one !== leading?.node)) return false;
        const ms = lair.now() - leading.sinceMs;
        return ms < lieMs && ms % deafEveryMs >= deafEveryMs - deafMs;
      };
      const ask = (next: Term): void => {
        for (const node of liars) tellAll(stage, node, { $case: "timeout", value: { term: next, node } }, honest);
        if (leading !== undefined && lair.now() < leading.sinceMs + lieMs) lair.later(50, () => ask(next));
      };
      return {
        // They let another be elected first.
        rewrite: ({ to, frame, body }) => (body.$case === "requestVote" ? [] : [{ to, frame }]),
        overhear: ({ from, body }) => {
          if (body.$case === "appendEntries" && leading === undefined) {
            const { term } = body.value;
            leading = { node: from, term, sinceMs: lair.now() };
            lair.later(100, () => ask((term + 1) as Term));
          }
          if (body.$case !== "timeout" || leading === undefined || body.value.term <= leading.term) return;
          if (isDeaf(from)) tell("asked with an honest node");
        },
        passes: (_, { node }) => !isDeaf(node),
      };
    },
    observe: (sight) => {
      mustTell(sight, "asked with an honest node");
      const [first, second, third] = sight.story.reigns;
      const reignMs = (second?.atMs ?? Number.POSITIVE_INFINITY) - (first?.atMs ?? 0);
      must(reignMs >= reignMsMin && third === undefined, `the leader was replaced after ${reignMs} ms`);
    },
  },
];
