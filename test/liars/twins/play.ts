/** Plays one scenario of twins on the simulator, invariants and healing included. */
import { domainOf } from "../../../wire/domain.ts";
import type { Adversary, Lair, Place } from "../../sim/adversary.ts";
import { calm, type Options } from "../../sim/options.ts";
import { type SimNode, tickNow } from "../../sim/sim-node.ts";
import { type Report, simulate } from "../../sim/simulation.ts";
import type { Invariant } from "../../sim/world.ts";
import type { Scenario } from "./scenario.ts";

/** Slow ticks: few events; what has to come by a clock comes by a jump of it. */
const timing: Partial<Options> = {
  tickMs: 220,
  heartbeatTicks: 2,
  electionTicksMin: 4,
  electionTicksMax: 8,
  candidateDelayTicks: 1,
  clients: 1,
};
/** After so long in a term nothing is heard but timeouts, and clocks jump to them: the next term comes. */
const roundMs = 240;
const driveMs = 40;
const termMs = 480;

/** The first field of a frame's signed bytes (see wire/juno.proto), read without the rest. */
function isKind(frame: Uint8Array, tag: string): boolean {
  // Envelope.signed: its tag, a length of one or two bytes; Signed.domain: its tag and length.
  const start = (frame[1] ?? 0) >= 0x80 ? 3 : 2;
  if (frame[start] !== 0x0a || frame[start + 1] !== tag.length) return false;
  for (let at = 0; at < tag.length; at++) if (frame[start + 2 + at] !== tag.charCodeAt(at)) return false;
  return true;
}

/** The term that a node is in, and since when. */
type Stay = { readonly term: number; readonly sinceMs: number };

type State = {
  readonly scenario: Scenario;
  /** By node and copy. */
  readonly stays: Map<string, Stay>;
  readonly honest: Set<SimNode>;
  now: () => number;
  isHealed: boolean;
};

export function playTwins(scenario: Scenario): Report {
  const { nodes, twins, rounds, seed } = scenario;
  const play: State = { scenario, stays: new Map(), honest: new Set(), now: () => 0, isHealed: false };
  const watch: Invariant = {
    name: "Terms",
    onBoot: (_, node) => void play.honest.add(node),
    onStep: (_, node, actor) => {
      if (actor === "consensus") noteTerm(play, { node: node.id, copy: 0 }, node.actors?.consensus.core.term ?? 0);
    },
  };
  const adversary: Adversary = {
    name: "twins",
    cast: () => ({ liars: twins, twins }),
    start: (lair) => {
      play.now = lair.now;
      lair.later(2 * driveMs, () => driveOn(play, lair));
      return {
        passes: (from, to, frame) => passes(play, lair, from, to, frame),
        healed: () => {
          play.isHealed = true;
        },
      };
    },
  };
  const faultMs = rounds.length * termMs;
  const options: Options = { ...calm, ...timing, nodes, faultMs, commands: 2 + rounds.length };
  return simulate({ seed, options, adversary, watch: [watch] });
}

function noteTerm(play: State, place: Place, term: number): Stay {
  const key = keyOf(place);
  const known = play.stays.get(key);
  if (known?.term === term) return known;
  const entered = { term, sinceMs: play.now() };
  play.stays.set(key, entered);
  return entered;
}

function keyOf({ node, copy }: Place): string {
  return `${node}/${copy}`;
}

function driveOn(play: State, lair: Lair): void {
  const { rounds } = play.scenario;
  if (play.isHealed || [...play.stays.values()].some(({ term }) => term > rounds.length)) return;
  for (const node of play.honest) drive(play, node);
  lair.later(driveMs, () => driveOn(play, lair));
}

/** Clocks may go as they like: to the end of a round, or to the turn of its candidate, however long the timers are. */
function drive(play: State, node: SimNode): void {
  const core = node.actors?.consensus.core;
  if (core === undefined) return;
  const { sinceMs } = noteTerm(play, { node: node.id, copy: 0 }, core.term);
  const { deadlineTick } = core;
  const isOver = play.now() - sinceMs > roundMs;
  const isOpen = core.role.kind === "follower" && core.role.leader === undefined && core.stall !== undefined;
  const until = isOver ? deadlineTick : isOpen ? deadlineTick - 1 : core.tick;
  while (core.tick < until && node.actors?.consensus.core === core) tickNow(node);
}

/** Whether the round of the sender's term lets this frame through. */
function passes(play: State, lair: Lair, from: Place, to: Place, frame: Uint8Array): boolean {
  const { twins, rounds } = play.scenario;
  if (play.isHealed || isKind(frame, domainOf.timeout)) return true;
  const own = twins.includes(from.node)
    ? noteTerm(play, from, lair.actors(from.node, from.copy)?.consensus.core.term ?? 0)
    : play.stays.get(keyOf(from));
  const round = rounds[(own?.term ?? 0) - 1];
  if (round === undefined) return true;
  if (play.now() - (own?.sinceMs ?? 0) > roundMs) return false;
  if (isKind(frame, domainOf.requestVote) && round.leader !== from.node) return false;
  return round.groups[placeOf(play.scenario, from)] === round.groups[placeOf(play.scenario, to)];
}

function placeOf({ nodes, twins }: Scenario, { node, copy }: Place): number {
  return copy === 0 ? node : nodes + twins.indexOf(node);
}
