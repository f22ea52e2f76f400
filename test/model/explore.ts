/** Explores worlds depth first in a random order, each once, until none is left or the requested number is reached. */

import type { NodeId } from "../../wire/types.ts";
import type { Random } from "../sim/random.ts";
import { seededTape } from "../sim/tape.ts";
import { Fingerprint } from "./fingerprint.ts";
import { type Bounds, type Move, movesOf, play } from "./moves.ts";
import { OutcomeCache } from "./outcome-cache.ts";
import { flawOf, goalsOf } from "./properties.ts";
import { StateSet } from "./state-set.ts";
import { walkTerms } from "./walk-terms.ts";
import { firstWorld, type Known, type World } from "./world.ts";

export type Exploration = {
  readonly distinct: number;
  readonly moves: number;
  readonly depth: number;
  /** How often each goal was seen. */
  readonly goals: ReadonlyMap<string, number>;
  /** True where every world within the bounds was seen. */
  readonly complete: boolean;
  readonly counterexample: { readonly flaw: string; readonly path: readonly string[] } | undefined;
};

export type Plan = {
  readonly bounds: Bounds;
  readonly statesMax: number;
  readonly depthMax: number;
  readonly seed: number;
  /** Milliseconds on the clock of `performance.now`. */
  readonly until?: number;
  /** The search outlasts `until` while it lacks one of these goals, so that a slow machine covers them too. */
  readonly goals?: readonly string[];
  /** Number of distinct worlds after which the search restarts in another order. */
  readonly restartEvery: number;
  readonly onProgress?: (distinct: number) => void;
};

/** Random moves before the search restarts. */
const wanderMax = 45;

type Frame = { readonly world: World; readonly moves: Move[]; readonly text: string };

type Search = {
  readonly plan: Plan;
  readonly random: Random;
  readonly first: World;
  readonly seen: StateSet;
  readonly goals: Map<string, number>;
  readonly known: Known;
  readonly outcomes: OutcomeCache;
  moves: number;
  depth: number;
};

type Counterexample = Exploration["counterexample"];

export function explore(plan: Plan): Exploration {
  const first = firstWorld();
  const search: Search = {
    plan,
    random: seededTape(plan.seed, false).stream("model"),
    first,
    seen: new StateSet(plan.statesMax),
    goals: new Map(),
    known: new Map(),
    outcomes: new OutcomeCache(),
    moves: 0,
    depth: 0,
  };
  search.seen.add(wholeKey(first));
  const exploreMore = plan.bounds.recovers ? walk : exploreElsewhere;
  const fromFirst = plan.bounds.recovers
    ? { complete: false, counterexample: walk(search) }
    : descend(search, [frameOf(search, first, "start")]);
  const { complete } = fromFirst;
  let { counterexample } = fromFirst;
  while (!complete && counterexample === undefined && !isOver(search)) counterexample = exploreMore(search);
  const { seen, moves, depth, goals } = search;
  return { distinct: seen.size, moves, depth, goals, complete, counterexample };
}

function isOver({ plan, seen, goals }: Search): boolean {
  const isLate = performance.now() > (plan.until ?? Number.POSITIVE_INFINITY);
  return seen.size >= plan.statesMax || (isLate && (plan.goals ?? []).every((goal) => goals.has(goal)));
}

function frameOf({ plan, random, known }: Search, world: World, text: string): Frame {
  return { world, moves: shuffled(movesOf(world, known, plan.bounds), random), text };
}

/** Explores from a world some random moves away from the first: most worlds there are new. */
function exploreElsewhere(search: Search): Counterexample {
  const { plan, known } = search;
  const steps = search.random.between(1, wanderMax);
  const path = [frameOf(search, search.first, "start")];
  for (let i = 0; i < steps; i++) {
    const top = path.at(-1);
    const move = top?.moves.pop();
    if (top === undefined || move === undefined) break;
    const { world, flaw: ofMove } = play(top.world, move, known, search.outcomes);
    path.push(frameOf(search, world, textOf(move)));
    const flaw = ofMove ?? flawOf(world, plan.bounds, known);
    if (flaw !== undefined) return { flaw, path: path.map(({ text }) => text) };
  }
  // Only worlds behind the last one are explored.
  for (const frame of path.slice(0, -1)) frame.moves.length = 0;
  return descend(search, path).counterexample;
}

/** Goes from the first world through all terms, and checks each new world on the way. */
function walk(search: Search): Counterexample {
  const { plan, known, seen } = search;
  const path: string[] = [];
  const listed = new Map<NodeId, readonly Move[]>();
  let world = search.first;
  const movesAt = (node: NodeId): readonly Move[] => {
    const moves = listed.get(node) ?? movesOf(world, known, plan.bounds, [node]);
    listed.set(node, moves);
    return moves;
  };
  for (const move of walkTerms(movesAt, search.random, plan.bounds.termMax)) {
    if (isOver(search)) break;
    search.moves++;
    path.push(textOf(move));
    const next = play(world, move, known);
    const isNew = seen.add(wholeKey(next.world));
    const flaw = next.flaw ?? (isNew ? flawOf(next.world, plan.bounds, known) : undefined);
    if (flaw !== undefined) return { flaw, path };
    if (isNew) for (const goal of goalsOf(world, next.world, plan.bounds)) count(search, goal);
    world = next.world;
    listed.clear();
  }
  search.depth = Math.max(search.depth, path.length);
  plan.onProgress?.(seen.size);
  return undefined;
}

/** Explores depth first from the end of a path. It is complete where every world within the bounds was seen. */
function descend(search: Search, path: Frame[]): Pick<Exploration, "complete" | "counterexample"> {
  const { plan, seen } = search;
  const seenBefore = seen.size;
  let complete = true;
  while (path.length > 0) {
    if (isOver(search) || seen.size - seenBefore >= plan.restartEvery) {
      return { complete: false, counterexample: undefined };
    }
    const top = path.at(-1);
    const move = top?.moves.pop();
    if (top === undefined || move === undefined) {
      path.pop();
      continue;
    }
    const next = playNew(search, top.world, move);
    if (next === undefined) continue;
    const text = textOf(move);
    const { world, flaw } = next;
    if (flaw !== undefined) {
      return { complete: false, counterexample: { flaw, path: [...path.map((frame) => frame.text), text] } };
    }
    for (const goal of goalsOf(top.world, world, plan.bounds)) count(search, goal);
    if (move.tornAfter !== undefined) count(search, "a node crashes in the midst of its writes");
    if (seen.size % 1000 === 0) plan.onProgress?.(seen.size);
    search.depth = Math.max(search.depth, path.length);
    if (path.length < plan.depthMax) path.push(frameOf(search, world, text));
    else complete = false;
  }
  return { complete, counterexample: undefined };
}

type Next = { readonly world: World; readonly flaw: string | undefined };

/** Plays a move; undefined if it leads to a world that was seen before. */
function playNew(search: Search, from: World, move: Move): Next | undefined {
  const { plan, seen, known } = search;
  search.moves++;
  const { world, flaw, accused } = play(from, move, known, search.outcomes);
  if (accused.length > 0) count(search, "evidence of a lie is kept");
  if (flaw !== undefined) return { world, flaw };
  // Most moves change nothing: the message was heard before, or comes too early or too late.
  const key = wholeKey(world);
  if (key.equals(wholeKey(from)) || !seen.add(key)) return undefined;
  return { world, flaw: flawOf(world, plan.bounds, known) };
}

function count({ goals }: Search, goal: string): void {
  goals.set(goal, (goals.get(goal) ?? 0) + 1);
}

/** A move as a line of a path; tells it apart from every other move of its world. */
export function textOf({ node, text }: Move): string {
  return `node ${node}: ${text}`;
}

function wholeKey({ nodes, said, crashes }: World): Fingerprint {
  const whole = new Fingerprint();
  for (const { key } of nodes) whole.addPrint(key);
  return whole.addPrint(said.key).add(crashes);
}

function shuffled(moves: Move[], random: Random): Move[] {
  for (let i = moves.length - 1; i > 0; i--) {
    const j = random.between(0, i);
    const [a, b] = [moves[i], moves[j]];
    if (a !== undefined && b !== undefined) {
      moves[i] = b;
      moves[j] = a;
    }
  }
  return moves;
}
