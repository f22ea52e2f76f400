/**
 * One simulated schedule: a cluster of real actors, clients, liars, and everything that can go wrong, all from one seed or one
 * tape. First faults, then a heal phase in which every command has to commit and all nodes have to agree.
 */
import type { NodeId } from "../../wire/types.ts";
import type { Adversary } from "./adversary.ts";
import type { ClientTally } from "./client-traffic.ts";
import { createStage } from "./create-stage.ts";
import type { SimCrypto } from "./crypto.ts";
import type { Atomicity } from "./disk.ts";
import type { NetworkTally } from "./network.ts";
import type { NodeFaults } from "./node-faults.ts";
import type { Options } from "./options.ts";
import { withoutClocks } from "./poison.ts";
import { countRunMarkers } from "./run-markers.ts";
import type { Surroundings } from "./sim-node.ts";
import { type Stage, start } from "./stage.ts";
import type { Tape } from "./tape.ts";
import { Broken, type Invariant } from "./world.ts";

/** A run to simulate. Only the seed is required. */
export type Run = {
  readonly seed: number;
  /** Override the seed's choices. */
  readonly options?: Partial<Options>;
  /** Source of all choices instead of the seed. */
  readonly tape?: Tape;
  /** Ideal signatures by default. */
  readonly crypto?: SimCrypto;
  readonly adversary?: Adversary;
  /** Receives the trace line by line. */
  readonly trace?: (line: string) => void;
  /** Changes what an honest node reads from its disk at a start, to break a rule on purpose. */
  readonly remember?: Surroundings["remember"];
  /** Atomicity of honest nodes' disks, to break a promise on purpose. */
  readonly atomicity?: Atomicity;
  /** How long a healed cluster may take to agree, if less than the protocol allows. */
  readonly healMsMax?: number;
  /** Called before the first event, so that a test can schedule events of its own. */
  readonly plan?: (stage: Stage) => void;
  /** Additional invariants or counters of a test. */
  readonly watch?: readonly Invariant[];
  /** Lets a test schedule events of its own before the run begins. */
  readonly prepare?: (stage: Stage) => void;
};

export type Failure = {
  /** The name of the invariant, `Liveness`, or `NoThrow` where an honest actor threw. */
  readonly invariant: string;
  readonly message: string;
  readonly atMs: number;
  readonly event: number;
};

export type Report = {
  readonly seed: number;
  readonly options: Options;
  /** Undefined if every invariant held and the cluster healed. */
  readonly failure: Failure | undefined;
  /** Equal for equal runs. */
  readonly traceHash: number;
  readonly events: number;
  /** Frames that arrived at nodes, from nodes and clients. */
  readonly deliveries: number;
  readonly commands: number;
  readonly terms: number;
  /** Virtual milliseconds, in total and since healing began. */
  readonly ms: number;
  readonly healMs: number;
  readonly network: Readonly<NetworkTally>;
  readonly cuts: Readonly<Record<string, number>>;
  readonly faults: NodeFaults["tally"];
  readonly clients: Readonly<ClientTally>;
  /** How much faster the fastest clock went than the slowest. */
  readonly driftMost: number;
  /** Crash points that were used. */
  readonly points: ReadonlyMap<string, number>;
  /** Rare events that the run has seen, and how often. */
  readonly markers: ReadonlyMap<string, number>;
  /** Nodes that honest nodes keep evidence against. */
  readonly accused: readonly NodeId[];
};

/** Number of events between two checks of all nodes. */
const surveyEvery = 256;
/** A run with more events than this counts as endless. */
const eventsMax = 5_000_000;

/** Runs one schedule to its end, or to the first invariant that breaks. */
export function simulate(run: Run): Report {
  return withoutClocks(() => play(run));
}

function play(run: Run): Report {
  const stage = createStage(run);
  run.prepare?.(stage);
  let failure: Failure | undefined;
  try {
    runToEnd(stage);
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    const invariant = error instanceof Broken ? error.invariant : "NoThrow";
    failure = { invariant, message, atMs: stage.schedule.now(), event: stage.events };
    stage.trace.line(undefined, () => message);
  }
  return reportOf(stage, failure);
}

/** Throws where an invariant breaks. */
function runToEnd(stage: Stage): void {
  const { options, schedule, watchers, world, ending, tricks } = stage;
  for (const node of stage.nodes) schedule.after(stage.setup.next() * 200, () => start(stage, node));
  stage.clients.plan();
  stage.run.plan?.(stage);
  schedule.after(options.faultMs, () => heal(stage));
  while (!ending.isReached()) {
    stage.events++;
    if (!schedule.step()) throw new Broken("Liveness", "nothing is planned any more");
    if (stage.events % surveyEvery === 0) for (const look of watchers.survey) look(world);
    if (stage.events > eventsMax) throw new Broken("Liveness", `no end within ${eventsMax} events`);
  }
  for (const look of watchers.survey) look(world);
  for (const invariant of stage.invariants) invariant.atEnd?.(world);
  tricks.atEnd?.(world);
}

function heal(stage: Stage): void {
  stage.trace.line(undefined, () => "everything heals");
  stage.healed = true;
  stage.ending.heal();
  stage.tricks.healed?.();
}

function reportOf(stage: Stage, failure: Failure | undefined): Report {
  const { run, options, network, cuts, faults, clients, rates, honest, schedule, events } = stage;
  const counted = {
    options,
    network: network.tally,
    cuts,
    faults: faults.tally,
    clients: clients.tally,
    driftMost: Math.max(...rates) / Math.min(...rates),
    points: faults.pointsHit,
    commands: clients.operations.length,
    terms: Math.max(...honest.map((node) => node.actors?.consensus.core.term ?? 0)),
  };
  return {
    ...counted,
    seed: run.seed,
    failure,
    traceHash: stage.trace.hash(),
    events,
    deliveries: network.tally.delivered + stage.clientDeliveries,
    ms: schedule.now(),
    healMs: Math.max(0, schedule.now() - options.faultMs),
    markers: new Map<string, number>([...stage.markers, ...countRunMarkers(counted)]),
    accused: [...new Set(honest.flatMap(({ disk }) => disk.evidence.flatMap(({ accused }) => accused)))],
  };
}
