/**
 * Chooses moves in the order of the protocol's phases, term after term. Moves in any order seldom get beyond one commit;
 * these reach worlds in which each term has left other locks and commits behind. Each phase reaches some nodes only, and
 * any other move may come in between.
 */
import type { NodeId } from "../../wire/types.ts";
import type { Random } from "../sim/random.ts";
import type { Move } from "./moves.ts";
import { honest } from "./world.ts";

/** Lists the moves of a node in the present world: the caller plays each move before it asks for the next. */
type MovesAt = (node: NodeId) => readonly Move[];

const chances = {
  wholeCluster: 0.2,
  loneLock: 0.7,
  isolation: 0.7,
  anyMove: 0.1,
  crash: 0.15,
  secondBatch: 0.2,
  noHub: 0.7,
};

export function* walkTerms(movesAt: MovesAt, random: Random, termMax: number): Generator<Move, void> {
  // The last node that alone saw a certificate; the others often go on without it.
  let loner: NodeId | undefined;
  for (let term = 1; term <= termMax; term++) {
    const anyOrNone = random.chance(chances.wholeCluster) ? undefined : random.pick(honest);
    const left = loner !== undefined && random.chance(chances.isolation) ? loner : anyOrNone;
    const group = honest.filter((node) => node !== left);
    const anyNodes = (): readonly NodeId[] => honest.filter(() => random.chance(0.5));
    const one = (nodes: readonly NodeId[], pattern: string) => oneOf(movesAt, random, nodes, new RegExp(pattern));
    const all = (nodes: readonly NodeId[], pattern: string) => allOf(movesAt, nodes, new RegExp(pattern));

    // A node that has missed the last term asks for this one only after a ping has shown it that term.
    yield* one(group, `^PING t${term - 1}`);
    yield* all(honest, "^timer");
    // A hub of rank 0 would stand as soon as the liar's request shows it the term.
    if (random.chance(chances.noHub)) yield* one(group, `^as no hub: RV t${term}`);
    if (random.chance(0.7)) yield* one(group, `^RV t${term}`);
    else if (random.chance(0.3)) yield* one(group, `^PING t${term}`);
    else yield* all(group, `^TO t${term}`);
    yield* all(group, `^RV t${term} of [012]`);
    yield* all(group, "^ranks");
    yield* all(group, "^RVR|^the liar grants");
    yield* all(group, `^AE t${term} of [012]`);
    do {
      yield* one(group, "^command");
      if (random.chance(0.5)) yield* all(group, "^command");
      yield* all(group, `^AE t${term} of [012]`);
      yield* one(group, `^AE t${term} of the liar${random.chance(0.5) ? ", command" : ""}`);
      const isLone = random.chance(chances.loneLock / term);
      if (isLone) loner = random.pick(group);
      yield* one(isLone ? group.filter((node) => node === loner) : group, `^RC \\(${term}`);
      yield* one(anyNodes(), random.chance(0.3) ? "^CC" : "^SYNC to");
    } while (random.chance(chances.secondBatch));
    if (random.chance(chances.crash)) yield* one(anyNodes(), "^crash");
  }
}

/** One matching message reaches these nodes. */
function* oneOf(movesAt: MovesAt, random: Random, nodes: readonly NodeId[], pattern: RegExp): Generator<Move, void> {
  while (random.chance(chances.anyMove)) yield random.pick(movesAt(random.pick(honest)));
  let chosen: Move | undefined;
  for (const node of nodes) {
    const fitting = movesAt(node).filter(({ text }) =>
      chosen === undefined ? pattern.test(text) : text === chosen.text,
    );
    if (fitting.length === 0) continue;
    chosen = random.pick(fitting);
    yield chosen;
  }
}

/** Each matching message reaches these nodes once. */
function* allOf(movesAt: MovesAt, nodes: readonly NodeId[], pattern: RegExp): Generator<Move, void> {
  for (const node of nodes) {
    const played = new Set<string>();
    const next = (): Move | undefined => movesAt(node).find(({ text }) => pattern.test(text) && !played.has(text));
    for (let move = next(); move !== undefined; move = next()) {
      played.add(move.text);
      yield move;
    }
  }
}
