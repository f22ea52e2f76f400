/** Validators' statements and the real state machine over a log that orders every report at once, so that hours can pass. */
import test from "ava";
import { createStatements, statementsMs, tickStatements } from "../../actors/applier/statements.ts";
import * as applying from "../../actors/applier.ts";
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import { commands } from "../consensus/bench.ts";
import { simMembers } from "../sim/cluster.ts";
import { idealCrypto } from "../sim/crypto.ts";
import { idleIo } from "./echo-machine.ts";

const [start, hourMs] = [1_800_000_000_000, 3_600_000];

function validators(count: number, rules: number) {
  const { cluster, configuration } = simMembers(idealCrypto(), count, 1);
  const machine = createNodeStateMachine(cluster, { ...configuration, rules });
  const applier = applying.start({ checkpointEvery: 1e9 }, { ...idleIo, machine });
  const apply = (client: number, request: number, data: Uint8Array) => {
    const entries = { ...commands([request], 1, client), data };
    [entries.payloadStarts[0], entries.payloadEnds[0]] = [0, data.length];
    const first = (applier.appliedIndex + 1) as LogIndex;
    applying.receive(applier, { kind: "replay", segments: [{ first, entries, hashes: new Uint8Array(32) }] });
    return data;
  };
  const started = (id: number) => {
    const self = id as NodeId;
    return createStatements({
      self,
      applier,
      machine,
      write: (request, payload) => apply(clientIdOf(self), request, payload),
    });
  };
  const nodes = Array.from({ length: count }, (_, id) => started(id));
  const slips = nodes.map(() => 0);
  let now = 0;
  const run = (ms: number) => {
    for (const end = now + ms; now < end; now += statementsMs)
      for (const [id, node] of nodes.entries()) tickStatements(node, start + now + (slips[id] ?? 0), now);
  };
  apply(0, 1, encodeContractCommand({ kind: "publish", path: "watch", source: "module watch\ncommand time () = now" }));
  run(1000);
  return {
    ...{ slips, run },
    restart: (ids: number[], downMs = 0) => {
      now += downMs;
      for (const id of ids) nodes[id] = started(id);
    },
    /** Lets node 0 run under an id that no validator has, or under its own again. */
    setStandby: (isStandby: boolean) => {
      const [node] = nodes;
      if (node !== undefined) nodes[0] = { ...node, self: (isStandby ? count : 0) as NodeId };
    },
    warning: () => nodes.flatMap(({ check }, id) => (check.aheadMs > 0 ? [id] : [])),
    /** In whole minutes, of the agreed time and of each validator's newest report. */
    ahead: () =>
      [machine.now(), ...nodes.map((_, id) => machine.reported(id).time)].map(
        (time) => Math.round((time - start - now) / 60_000) + 0,
      ),
  };
}

for (const rules of [3, 4, newestRules]) {
  for (const how of ["jumps", "is wrong at a start"]) {
    test(`under rules ${rules}, a clock that ${how} is not reported until it is corrected`, (t) => {
      const { slips, run, restart, warning, ahead } = validators(4, rules);
      slips[0] = hourMs;
      if (how !== "jumps") restart([0]);
      run(120_000);
      t.deepEqual([warning(), ahead()], [[0], [0, -2, 0, 0, 0]]);
      slips[0] = 0;
      run(6000);
      t.deepEqual([warning(), ahead()], [[], [0, 0, 0, 0, 0]]);
    });
  }

  test(`under rules ${rules}, the time goes on after an outage of all nodes, and after a jump of all clocks`, (t) => {
    const { slips, run, restart, warning, ahead } = validators(4, rules);
    restart([0, 1, 2, 3], hourMs);
    run(rules < 4 ? 11_000 : 2500);
    t.deepEqual([warning(), ahead()], [[], [0, 0, 0, 0, 0]]);
    slips.fill(hourMs);
    run(31_000);
    t.deepEqual([warning(), ahead()], [[], [60, 60, 60, 60, 60]]);
  });

  test(`under rules ${rules}, a promoted standby holds an earlier jump back until it is corrected`, (t) => {
    const { slips, run, restart, setStandby, warning, ahead } = validators(1, rules);
    restart([0]);
    setStandby(true);
    run(1000);
    slips[0] = hourMs;
    run(1000);
    setStandby(false);
    run(6000);
    t.deepEqual([warning(), ahead()], [[0], [0, 0]]);
    slips[0] = 0;
    run(60_000);
    t.deepEqual([warning(), ahead()], [[], [0, 0]]);
  });

  test(`under rules ${rules}, the only validator holds a jump back until it is restarted`, (t) => {
    const { slips, run, restart, warning, ahead } = validators(1, rules);
    slips[0] = -hourMs;
    run(10_000);
    slips[0] = 0;
    run(6000);
    t.deepEqual([warning(), ahead()], [[], [0, 0]], "the correction of a clock that was behind is no jump");
    slips[0] = hourMs;
    run(120_000);
    t.deepEqual([warning(), ahead()], [[0], [-2, -2]]);
    restart([0]);
    run(200);
    t.deepEqual([warning(), ahead()], [[], [60, 60]]);
  });
}

test("two small slips, one after the other, move the time under rules 4 only", (t) => {
  const minutesAhead = [4, newestRules].map((rules) => {
    const { slips, run, ahead } = validators(4, rules);
    for (const node of [0, 1]) {
      for (const ms of [50_000, 0]) {
        slips[node] = ms;
        run(2000);
      }
    }
    return ahead()[0];
  });
  t.deepEqual(minutesAhead, [1, 0]);
});

test("after an idle hour, peers answer a node that has started with a wrong clock at once", (t) => {
  const { slips, run, restart, warning, ahead } = validators(4, newestRules);
  slips.splice(0, 2, 2000, 3000);
  run(6000);
  slips[0] = hourMs;
  restart([0], hourMs);
  run(500);
  t.deepEqual([warning(), ahead()], [[0], [0, -60, 0, 0, 0]]);
});
