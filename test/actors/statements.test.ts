/** Whatever a validator's clock shows, its own commands have numbers that the log still takes. */

import test from "ava";
import { addOwnHash, createCheckpoints } from "../../actors/applier/checkpoints.ts";
import { createComparisons } from "../../actors/applier/disagreement.ts";
import { createResultsKept } from "../../actors/applier/results-kept.ts";
import { createResultsMemory } from "../../actors/applier/results-memory.ts";
import { createStatements, tickStatements } from "../../actors/applier/statements.ts";
import { reportCodec } from "../../cluster/replica/report-codec.ts";
import { createRequestWindow, mark } from "../../consensus/request-window.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { genesis } from "../wire/cluster.ts";
import { fileInMemory } from "./echo-machine.ts";

const time = 1_800_000_000_000;
const last = time + 365 * 24 * 3600 * 1000;
const idle = { tree: undefined, lastToReport: 0, isTimeWanted: false, appliedIndex: 0 as LogIndex };

test("numbers go on from the last one in the log, also with a clock that is a year behind it", (t) => {
  const self = 0 as NodeId;
  const checkpoints = createCheckpoints(100);
  addOwnHash(checkpoints, 100, new Uint8Array(32));
  const client = { window: createRequestWindow(last), results: createResultsKept(createResultsMemory(fileInMemory())) };
  const log: { clockShown?: number; saidUpTo: number } = { saidUpTo: 0 };
  const said: number[] = [];
  const statements = createStatements({
    self,
    applier: { comparisons: createComparisons(), ...idle, checkpoints, clients: new Map([[clientIdOf(self), client]]) },
    machine: {
      configuration: () => configurationOf(genesis),
      clockShown: () => log.clockShown,
      saidUpTo: () => log.saidUpTo,
      reportCodec,
      now: () => 0,
      reported: () => ({ time: 0, index: 0 }),
      timedUpTo: () => 0,
    },
    write: (request, payload) => {
      said.push(request);
      return payload;
    },
  });
  t.like(tickStatements(statements, time, 10_000), [{ to: "receiver" }]);
  t.deepEqual(said, [last + 1], "its state at the checkpoint");
  t.deepEqual(tickStatements(statements, time, 14_999), [], "it waits whether that comes into the log");
  // The clock is set back meanwhile; the time to wait is over all the same.
  tickStatements(statements, time - 20_000, 15_000);
  t.deepEqual(said.slice(1), [last + 2]);
  mark(client.window, (last + 7) as RequestId);
  log.saidUpTo = 100;
  log.clockShown = time - 6_000;
  tickStatements(statements, time, 15_000);
  t.deepEqual(said.slice(2), [last + 8], "what its clock shows");
});
