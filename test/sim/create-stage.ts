/** Sets up a run: draws its cluster, and connects nodes, clients, network, faults and liars. */

import { wireBounds } from "../../consensus/bounds.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { Body, NodeId } from "../../wire/types.ts";
import { nobody } from "./adversary.ts";
import { createClients } from "./client-traffic.ts";
import { planSlips } from "./clocks.ts";
import { simMembers } from "./cluster.ts";
import { idealCrypto } from "./crypto.ts";
import { planCuts } from "./cuts.ts";
import { frameDescriber } from "./describe-frame.ts";
import { createDisk, simBounds } from "./disk.ts";
import { createEnding, healMsMax } from "./ending.ts";
import { createHosts } from "./hosts.ts";
import { planIntervals } from "./intervals.ts";
import { allInvariants } from "./invariants/all.ts";
import { floodInvariants } from "./invariants/floods.ts";
import { createLair } from "./lair.ts";
import { createMarkers } from "./markers.ts";
import { createMembership } from "./membership.ts";
import { createNetwork } from "./network.ts";
import { planNodeFaults } from "./node-faults.ts";
import { createNodeLinks } from "./node-links.ts";
import { planChanges } from "./operator.ts";
import { drawOptions, isFlood, type Options } from "./options.ts";
import { createSchedule } from "./schedule.ts";
import { crash, createNode, type SimNode } from "./sim-node.ts";
import type { Run } from "./simulation.ts";
import {
  arrive,
  atNode,
  type Ground,
  hear,
  hearEnd,
  noteCarried,
  put,
  putAside,
  type Stage,
  start,
  type Watchers,
} from "./stage.ts";
import { seededTape } from "./tape.ts";
import { createTrace } from "./trace.ts";
import type { Invariant, World } from "./world.ts";

export function createStage(run: Run): Stage {
  const ground = drawGround(run);
  const { crypto, tape, options, members, cast, schedule, nodes, honest, liars } = ground;
  const slots = nodes.length;
  const healed = (): boolean => stage.healed;
  const trace = createTrace(() => nodes, schedule.now, run.trace);
  const membership = createMembership(members);
  const links = createNodeLinks({ options, schedule, nodes, choose: tape.stream("links") });
  const clients = createClients({
    ...{ crypto, membership, options, nodes, schedule, links, healed },
    choose: tape.stream("clients"),
    held: new Set(cast.clients),
    event: () => stage.events,
    arrive: (node, client, frame) => hear(stage, node, client, frame),
    end: (node, client) => hearEnd(stage, node, client),
  });
  const { signedPayloads, operations } = clients;
  const clocks = planSlips({
    ...{ options, schedule, nodes },
    choose: tape.stream("slips"),
    tell: (node, text) => trace.line(node, () => text),
  });
  const world: World = {
    options,
    clocks,
    members,
    membership,
    crypto,
    nodes: honest,
    liars,
    signedPayloads,
    operations,
  };
  const marks = createMarkers();
  const network = createNetwork({
    ...{ slots, options, schedule, links },
    choose: tape.stream("network"),
    onCarried: (from, to, frame, sentMs) => noteCarried(stage, from, to, frame, sentMs),
    arrive: (from, to, frame) => {
      const node = nodes[to];
      if (node !== undefined) atNode(stage, node, () => arrive(stage, from, node, frame));
    },
  });
  const cuts = planCuts({
    ...{ slots, options, schedule, network, healed },
    choose: tape.stream("cuts"),
    leader: () => nodes.find((node) => node.actors?.consensus.core.role.kind === "leader")?.slot,
    isMember: (slot) => membership.newest().validators.has(nodes[slot]?.id as NodeId),
    tell: (text) => trace.line(undefined, () => text),
  });
  const startNode = (node: SimNode): void => start(stage, node);
  const faults = planNodeFaults({
    ...{ options, schedule, nodes, healed, start: startNode },
    choose: tape.stream("faults"),
    tell: (node, text) => trace.line(node, () => text),
  });
  const lair = createLair({
    ...{ members, cast, crypto, schedule, nodes, crash, start: startNode },
    choose: tape.stream("adversary"),
    put: (from, to, frame) => put(stage, from, to, frame),
    putAside: (from, to, signer, frame) => putAside(stage, from, to, signer, frame),
    putAsClient: clients.put,
    noteSigned: clients.noteSigned,
  });
  const operator = {
    ...{ crypto, members, membership, options, schedule, nodes, liars, healed, network, start: startNode },
    choose: tape.stream("changes"),
    put: clients.put,
    noteSigned: (payload: Uint8Array) => clients.noteSigned({ $case: "command", value: { payload } } as Body),
    tell: (text: string) => trace.line(undefined, () => text),
  };
  planChanges(operator);
  const tricks = (run.adversary ?? nobody).start(lair);
  const choose = tape.stream("ending");
  const ending = createEnding({
    options,
    intervals: ground.intervals,
    healMsMax: run.healMsMax ?? healMsMax,
    membership,
    nodes,
    honest,
    clients,
    schedule,
    network,
    links,
    choose,
    start: startNode,
    liars,
    tell: operator.tell,
    onlyRemovedKnow: () => marks.count("only removed nodes have the newest change when faults end"),
  });
  const ofFloods = isFlood(options) ? floodInvariants(links, schedule.now) : [];
  const invariants: readonly Invariant[] = [
    ...allInvariants(),
    ...ofFloods,
    marks.watch,
    ending.watch,
    ...(run.watch ?? []),
  ];
  const stage: Stage = {
    ...ground,
    ...{ trace, clients, world, invariants, network, links, cuts, faults, tricks, ending },
    hosts: needsLearners(options)
      ? createHosts({
          ...operator,
          choose: tape.stream("hosts"),
          count: marks.count,
          answerClient: clients.answer,
          mayPrune: ending.mayPrune,
        })
      : undefined,
    describe: trace.isOn ? frameDescriber(members.cluster) : () => "",
    watchers: watchersOf(invariants),
    markers: marks.counts,
    paused: nodes.map(() => []),
    events: 0,
    clientDeliveries: 0,
    healed: false,
  };
  return stage;
}

/** Nodes that are no validators at first, in runs whose members change. */
const sparesMax = 8;

function drawGround(run: Run): Ground {
  const crypto = run.crypto ?? idealCrypto();
  const tape = run.tape ?? seededTape(run.seed, false);
  // Liars learn the members when they start, and their rows expect a result for each command.
  const fixed =
    run.adversary === undefined || run.adversary === nobody
      ? {}
      : {
          changeEveryMs: 0,
          checkpointEvery: 0,
          sourceLie: "",
          processes: 1,
          clientRestartEveryMs: 0,
          expiryEntries: 0,
          steadyEveryMs: 0,
          batches: 0,
        };
  const options = drawOptions(tape.stream("options"), { ...fixed, ...run.options });
  const changes = options.changeEveryMs > 0;
  const members = simMembers(crypto, options.nodes, options.clients, changes);
  const ids = Array.from({ length: options.nodes + (changes ? sparesMax : 0) }, (_, id) => id as NodeId);
  const size = { nodes: options.nodes, faulty: faultyMax(options.nodes), clients: options.clients };
  const cast = (run.adversary ?? nobody).cast(tape.stream("cast"), size);
  const [clocks, disks, setup] = [tape.stream("clocks"), tape.stream("disks"), tape.stream("setup")];
  const nodes: SimNode[] = ids.map((id) => createNode(id, members));
  for (const twin of cast.twins ?? []) nodes.push(createNode(twin, members, nodes.length, 1));
  const copies = ids.map((id) => nodes.filter((node) => node.id === id));
  const liars = new Set(cast.liars);
  const bounds = isFlood(options) ? wireBounds : simBounds;
  const honest = nodes
    .filter(({ id }) => !liars.has(id))
    .map((node) => Object.assign(node, { disk: createDisk(members, run.atomicity, bounds) }));
  const isHonest = nodes.map(({ id }) => !liars.has(id));
  const rates = nodes.map(() => {
    const ratio = 1 + options.drift * clocks.next();
    return clocks.chance(0.5) ? ratio : 1 / ratio;
  });
  const streams = nodes.map(({ slot }) => tape.stream(`inside ${slot}`));
  const schedule = createSchedule();
  const cluster = { members, cast, nodes, copies, honest, liars, isHonest };
  const ofCheckpoints = {
    hashing: tape.stream("hashing"),
    intervals: planIntervals(options, tape.stream("intervals")),
  };
  return { run, crypto, tape, options, schedule, ...cluster, rates, streams, disks, setup, ...ofCheckpoints };
}

function watchersOf(invariants: readonly Invariant[]): Watchers {
  return {
    sign: invariants.flatMap(({ onSign }) => onSign ?? []),
    step: invariants.flatMap(({ onStep }) => onStep ?? []),
    apply: invariants.flatMap(({ onApply }) => onApply ?? []),
    applied: invariants.flatMap(({ onApplied }) => onApplied ?? []),
    report: invariants.flatMap(({ onReport }) => onReport ?? []),
    boot: invariants.flatMap(({ onBoot }) => onBoot ?? []),
    carried: invariants.flatMap(({ onCarried }) => onCarried ?? []),
    survey: invariants.flatMap(({ onSurvey }) => onSurvey ?? []),
  };
}

/**
 * Every real node has a learner. Other runs leave it out, so that SYNC has to work alone. Next to lasting broken links, SYNC alone can take
 * minutes to find a peer that it reaches (docs/internals/catching-up.md).
 */
function needsLearners({ changeEveryMs, checkpointEvery, brokenLinks }: Options): boolean {
  return changeEveryMs > 0 || checkpointEvery > 0 || brokenLinks !== "none";
}
