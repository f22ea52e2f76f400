/** The verbs of `juno bench` that need other programs. */

import test, { type ExecutionContext } from "ava";
import type { RunFile } from "../../bench/data/run-file.ts";
import { namespacesObstacle } from "../../bench/testbed/links/network-namespace.ts";
import { findEtcd } from "../../bench/testbed/peers/etcd-cluster.ts";
import { hasH2load } from "../../bench/testbed/peers/h2load.ts";
import { findPostgres } from "../../bench/testbed/peers/postgres-cluster.ts";
import { isNear, measured } from "./bench-measured.ts";
import { oneOf } from "./bench-run-file.ts";

const inEtcd = findEtcd().ok ? test.serial : test.serial.skip;
const withPostgres = findPostgres().ok ? inEtcd : test.serial.skip;
const withH2load = hasH2load() ? inEtcd : test.serial.skip;
const metrics = ["rate", "latency p50", "CPU of all members", "CPU of the client"];
const loadCount = 7;
let peersRun: Promise<RunFile> | undefined;

/** One run measures all peers that are installed. */
function peers(t: ExecutionContext): Promise<RunFile> {
  peersRun ??= measured(t, "peers --quick --runs 1 --keys 2 --accounts 10");
  return peersRun;
}

inEtcd("peers (skipped where etcd is not installed: apt-get install etcd-server)", async (t) => {
  const { rows, settings, notes, conditions } = await peers(t);
  t.like(settings, { nodes: 4, runs: 1, keys: 2, accounts: 10 });
  const loads = new Set(rows.map(({ x }) => x));
  t.is(loads.size, loadCount);
  t.deepEqual(
    conditions?.observations.map(({ name }) => name).sort(),
    [...loads]
      .filter((load) => !String(load).includes("steady"))
      .map((load) => `Juno, ${load}`)
      .sort(),
  );
  t.is(conditions?.clusters.length, loadCount - 1, "only the steady rate shares its cluster with another load");
  t.true(loads.has("key-value store, 2 clients"));
  t.true(loads.has("std/money, 2 clients, steady 100/s"));
  for (const load of loads) {
    const own = rows.filter(({ x }) => x === load);
    for (const metric of metrics) {
      const [juno, etcd] = [oneOf(own, metric, "Juno"), oneOf(own, metric, "etcd")];
      t.true(juno > 0 && etcd > 0, `${metric}, ${load}`);
      isNear(t, oneOf(own, "Juno / etcd", metric), juno / etcd);
    }
  }
  t.regex(notes.join("\n"), /etcd tolerates crash faults only, and checks no client's signature/);
});

withPostgres("peers: PostgreSQL (needs apt-get install etcd-server postgresql)", async (t) => {
  const byLoad = Map.groupBy((await peers(t)).rows, ({ x }) => x);
  t.is(byLoad.size, loadCount);
  const inFlight = "demo, one client, 256 requests in flight";
  t.false(byLoad.get(inFlight)?.some(({ series }) => series === "PostgreSQL"));
  byLoad.delete(inFlight);
  for (const own of byLoad.values())
    for (const metric of metrics)
      isNear(t, oneOf(own, "Juno / PostgreSQL", metric), oneOf(own, metric, "Juno") / oneOf(own, metric, "PostgreSQL"));
});

withH2load("peers: etcd by h2load (needs apt-get install etcd-server nghttp2-client)", async (t) => {
  const { rows } = await peers(t);
  const many = rows.filter(({ x }) => x === "std/money, 2 clients");
  isNear(t, oneOf(many, "Juno / etcd by h2load"), oneOf(many, "rate", "Juno") / oneOf(many, "rate", "etcd by h2load"));
});

const withHosts = namespacesObstacle() === undefined ? test.serial : test.serial.skip;

withHosts("hosts: a command alone takes the link's delay both ways (needs root and iproute2)", async (t) => {
  const line =
    "hosts --quick --nodes 1 --mbit 10 --delay 30 --workload demo --commands 20 --set consensus.timeoutScale=60";
  const { rows, settings } = await measured(t, line);
  t.is(settings.tcp, "cubic");
  t.true(oneOf(rows, "latency p50", "demo, one at a time") >= 60);
  t.is(oneOf(rows, "elections"), 0);
});
