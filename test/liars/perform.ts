/** Runs a row on the simulator once, for one cluster size and seed. */
import type { Engine } from "../../pools/engine.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import type { ClientId, NodeId } from "../../wire/types.ts";
import type { Adversary, Tricks } from "../sim/adversary.ts";
import { realCrypto } from "../sim/crypto.ts";
import { calm, type Options } from "../sim/options.ts";
import { randomBy } from "../sim/random.ts";
import { type Report, type Run, simulate } from "../sim/simulation.ts";
import { seededTape, type Tape } from "../sim/tape.ts";
import type { World } from "../sim/world.ts";
import type { Behaviour, Stage } from "./behaviour.ts";
import { createStory } from "./story.ts";

export type Casting = {
  readonly nodes: number;
  readonly seed: number;
  /** For rows with real keys. */
  readonly engine?: Engine;
  /** Replaces parts of the row, for canaries. */
  readonly change?: Partial<Omit<Run, "seed">>;
  readonly lie?: Behaviour["lie"];
  readonly trace?: (line: string) => void;
};

export type Performance = { readonly report: Report; readonly told: ReadonlyMap<string, number> };

/** Short runs, long enough for several terms of liars and of honest leaders after them. */
const base: Options = { ...calm, clients: 3, commands: 10, faultMs: 2_500 };
const weather: Partial<Options> = { loss: 0.04, delayMs: 6, reorder: true, duplicate: 0.1, drift: 0.1 };

/** The liars of a row, for a cluster of this size. */
export function adversaryOf(row: Behaviour, nodes: number, tell: Stage["tell"] = () => undefined): Adversary {
  return {
    name: row.id,
    cast: (_, { faulty, clients }) => {
      const first = liarsOf(row.liars?.(faulty) ?? 1, nodes);
      const liars = [...first, ...Array.from({ length: row.laterLiars ?? 0 }, (_, at) => (nodes + at) as NodeId)];
      return {
        liars,
        ...(row.twins === true ? { twins: liars } : {}),
        ...(row.holdsClient === true ? { clients: [(clients - 1) as ClientId] } : {}),
        ...(row.holdsAdmin === true ? { clients: [changerIdOf(2)] } : {}),
      };
    },
    start: (lair) => {
      const { liars } = lair.cast;
      const stage: Stage = {
        lair,
        liars,
        liar: liars[0] ?? (1 as NodeId),
        honest: [...lair.members.validators.keys()].filter((id) => !liars.includes(id)),
        client: lair.cast.clients?.[0] ?? (0 as ClientId),
        tell,
      };
      return row.lie(stage);
    },
  };
}

export function perform(row: Behaviour, casting: Casting): Performance {
  const { run, told } = prepare(row, casting);
  return { report: simulate(run), told };
}

/** A run that can be simulated once. */
export function prepare(
  row: Behaviour,
  { nodes, seed, engine, change, lie, trace }: Casting,
): { readonly run: Run; readonly told: Performance["told"] } {
  const story = createStory();
  const told = new Map<string, number>();
  const tell = (what: string): void => void told.set(what, (told.get(what) ?? 0) + 1);
  const observed = (stage: Stage): Tricks => {
    story.clock = stage.lair.now;
    const tricks = (lie ?? row.lie)(stage);
    const atEnd = (world: World): void => {
      tricks.atEnd?.(world);
      row.observe({ world, story, stage, told });
    };
    return { ...tricks, atEnd };
  };
  const adversary = adversaryOf({ ...row, lie: observed }, nodes, tell);
  const rough = row.weather !== false && seed % 2 === 0 ? weather : {};
  const throughLeader = [1, 2].includes(seed % 4) ? "none" : row.needsDirectVotes ? "mixed" : "all";
  const run: Run = {
    seed,
    tape: startingTogether(seededTape(seed, false)),
    options: { ...base, ...rough, throughLeader, ...row.options, nodes },
    adversary,
    watch: [story.watch],
    ...(row.realKeys === true && engine !== undefined ? { crypto: realCrypto(engine) } : {}),
    ...(trace === undefined ? {} : { trace }),
    ...change,
  };
  return { run, told };
}

/** Node 1 is the first candidate of term 1, node 2 that of term 2: who lies leads at once, and one liar after the other. */
function liarsOf(count: number, nodes: number): NodeId[] {
  return Array.from({ length: count }, (_, at) => ((at + 1) % nodes) as NodeId);
}

/** All nodes start at once, so that the first candidate is the first leader. */
function startingTogether(tape: Tape): Tape {
  return { ...tape, stream: (name) => (name === "setup" ? randomBy(() => 0) : tape.stream(name)) };
}
