/** Real validators whose clocks slip, and whose leaders stop in the middle of a client's batches. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { renderStatusTable } from "../../cluster/status/status-table.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { eventually } from "../eventually.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import { httpOf, untilPage } from "./application-cluster.ts";
import { importing, makeCluster, oneThread } from "./cluster-processes.ts";

const yearMs = 365 * 86_400_000;
const readTime = { module: "watch", command: "time", args: {} };

async function setUp(t: ExecutionContext, nodes: number) {
  const cluster = await makeCluster(nodes, 1, 1, newestRules);
  t.teardown(cluster.dispose);
  const fileOf = (node: number) => join(cluster.layout.dir, `slip${node}`);
  const slip = (node: number, ms: number) => writeFileSync(fileOf(node), `${ms}`);
  const slipping = importing(new URL("slipping-clock.cjs", import.meta.url));
  const start = (node: number) => cluster.start(node, { ...oneThread, ...slipping, CLOCK_SLIP_FILE: fileOf(node) });
  for (let node = 0; node < nodes; node++) {
    slip(node, 0);
    start(node);
  }
  const ledger = await connect(join(cluster.layout.dir, "client0/config.toml"));
  t.teardown(ledger.close);
  await ledger.send(
    encodeContractCommand({ kind: "publish", path: "watch", source: "module watch\ncommand time () = now" }),
  );
  const aheadMs = async () => Number((await ledger.send(readTime)).value) - Date.now();
  const untilHeld = (node: number, isHeld: boolean) =>
    eventually(`a clock that is held back: ${isHeld}`, async () => {
      const status = await cluster.status(node);
      return (status?.clockAheadMs !== undefined) === isHeld ? status : undefined;
    });
  return { cluster, ledger, slip, start, aheadMs, untilHeld };
}

test.serial(
  "two clocks that are a year ahead, one after the other, are reported and leave the time right",
  async (t) => {
    const { cluster, slip, aheadMs, untilHeld } = await setUp(t, 4);
    await cluster.agreement();
    for (const node of [0, 1]) {
      slip(node, yearMs);
      const status = await untilHeld(node, true);
      t.regex(renderStatusTable([{ name: status.name, status }]), /WARNING: node\d: the clock is 365 days ahead/);
      await untilPage(`${httpOf(cluster, node)}/metrics`, /^juno_clock_ahead_seconds [1-9]/m);
      await expectAlertAt(t, httpOf(cluster, node), "JunoClockAhead");
      t.true(status.uptimeMs < yearMs / 2, "the uptime does not follow the clock");
      t.true((await aheadMs()) < 1000);
      slip(node, 0);
      await untilHeld(node, false);
      t.regex(cluster.processes[node]?.output ?? "", /the clock is 365 days ahead/);
    }
    t.true((await aheadMs()) < 1000);
  },
);

test.serial("the only validator accepts a jump of its clock when its operator restarts it", async (t) => {
  const { cluster, ledger, slip, start, aheadMs, untilHeld } = await setUp(t, 1);
  slip(0, yearMs);
  await untilHeld(0, true);
  await ledger.send("CreateAccount Ann");
  t.true(Number((await ledger.query("watch", "now")).value) <= Date.now());
  await cluster.end(0, "SIGTERM");
  start(0);
  t.true((await aheadMs()) > yearMs / 2);
});

test.serial(
  "calls and texts, alone and in open batches, keep their order when leaders stop or are killed",
  async (t) => {
    const { cluster, ledger, start } = await setUp(t, 4);
    const sent: Promise<readonly { index: number }[]>[] = [];
    for (const signal of ["SIGTERM", "SIGKILL"] as const) {
      const leader = await cluster.leader();
      let ended: Promise<unknown> | undefined;
      for (let round = 0; round < 10; round++) {
        sent.push(
          ledger.sendAll(Array(round === 0 ? 1500 : 250).fill(readTime)),
          Promise.all([ledger.send("ObserveAccounts")]),
        );
        await sent.at(-8);
        if (round === 4) ended = cluster.end(leader, signal);
      }
      await Promise.all([ended, ...sent]);
      start(leader);
      await cluster.agreement();
    }
    const indexes = (await Promise.all(sent)).flat().map(({ index }) => index);
    t.is(
      indexes.findIndex((index, at) => index <= (indexes[at - 1] ?? 0)),
      -1,
    );
  },
);
