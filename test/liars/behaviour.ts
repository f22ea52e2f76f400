/** Types of the liars' table. A row says who lies, how, and what has to be observed besides all invariants. */
import type { ClientId, NodeId } from "../../wire/types.ts";
import type { Lair, Tricks } from "../sim/adversary.ts";
import type { Options } from "../sim/options.ts";
import { broken, type World } from "../sim/world.ts";
import type { Story } from "./story.ts";

export type Family = "leaders" | "voters" | "forgers" | "clients" | "memory" | "noise" | "entrances";

/** Shared by the liars of a run. */
export type Stage = {
  readonly lair: Lair;
  readonly liars: readonly NodeId[];
  /** The liar that leads the first term. */
  readonly liar: NodeId;
  readonly honest: readonly NodeId[];
  /** The client whose key the liars hold, in rows with `holdsClient`. */
  readonly client: ClientId;
  /** Counts the lies that were told: a row without any fails. */
  readonly tell: (what: string) => void;
};

/** Passed to the check of a row at the end of a run. */
export type Sight = {
  readonly world: World;
  readonly story: Story;
  readonly stage: Stage;
  readonly told: ReadonlyMap<string, number>;
};

/** A row that runs on the simulator, for each size of cluster under several seeds. */
export type Behaviour = {
  readonly how: "simulator";
  readonly id: string;
  readonly family: Family;
  readonly name: string;
  readonly mustObserve: string;
  readonly nodes: readonly number[];
  /** Number of liars, given f; 1 by default. */
  readonly liars?: (faulty: number) => number;
  readonly holdsClient?: boolean;
  /** The liars hold the key of an admin, of whom two must approve a change. */
  readonly holdsAdmin?: boolean;
  /** Further liars are nodes that join later: there are at most f at any time. */
  readonly laterLiars?: number;
  /** Liars that run twice with one key. */
  readonly twins?: boolean;
  readonly options?: Partial<Options>;
  /** Some seeds have a lossy, slow network; false where times are measured. */
  readonly weather?: boolean;
  /** The lie needs votes that reach followers, so some nodes keep voting to all where the others vote through the leader. */
  readonly needsDirectVotes?: boolean;
  /** Lies that have to be told in at least one run, not in each. */
  readonly somewhere?: readonly string[];
  /** Ed25519 in place of ideal signatures. */
  readonly realKeys?: boolean;
  readonly lie: (stage: Stage) => Tricks;
  /** Throws if the expected behaviour was not observed. */
  readonly observe: (sight: Sight) => void;
};

/** A row that tests sockets or single actors without the simulator. */
export type Encounter = {
  readonly how: "loopback" | "actors";
  readonly id: string;
  readonly family: Family;
  readonly name: string;
  readonly mustObserve: string;
  /** Throws if the expected behaviour was not observed; returns the number of attempts. */
  readonly run: (limits: Partial<Limits>) => Promise<number>;
};

/** Limits that a canary may lift. */
export type Limits = {
  readonly handshakeMs: number;
  readonly frameBytesMax: number;
  readonly connectionsMax: number;
  readonly unknownMs: number;
};

/** A row for something that the protocol does not have yet. */
export type Waiting = {
  readonly how: "waits";
  readonly id: string;
  readonly family: Family;
  readonly name: string;
  readonly mustObserve: string;
  readonly why: string;
};

export type Row = Behaviour | Encounter | Waiting;

/** Fails the run if a condition does not hold. */
export function must(condition: boolean, what: string): void {
  if (!condition) broken("MustObserve", what);
}

export function mustTell({ told }: Sight, what: string, least = 1): void {
  const count = told.get(what) ?? 0;
  must(count >= least, `the lie was not told: "${what}" ${count} times, expected ${least}`);
}

/** Tells "proven" where an honest node keeps evidence against a liar. */
export function tellProven({ world, stage }: Sight): void {
  const accused = world.nodes.flatMap(({ disk }) => disk.evidence.flatMap((one) => one.accused));
  if (accused.some((one) => stage.liars.includes(one))) stage.tell("proven");
}

/** Sizes of most rows: f = 1, 1, 2, 3. */
export const allSizes: readonly number[] = [4, 5, 7, 10];
/** As many liars as the cluster tolerates. */
export const allOfThem = (faulty: number): number => faulty;
/** Two liars if the cluster tolerates two (n = 7 and more). */
export const aPair = (faulty: number): number => Math.min(2, faulty);
