/** `juno up --processes`, from the launch to a later one without the flag. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clientsEntries } from "../e2e/clients-entries.ts";
import { clusterOf, patient } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { headersOf } from "../gateway/token-of.ts";

const all = [0, 1, 2, 3];
const scale = patient.JUNO_CONSENSUS_TIMEOUT_SCALE;

function probes(dir: string, nodes: readonly number[]): Promise<number[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const { listen } = accepted(readNodeConfig(join(dir, `node${node}/config.toml`), {}, {}));
      return (await fetch(`${listen.http}/readyz`)).status;
    }),
  );
}

test("nodes share processes, each does all its work, kill -9 loses nothing, and the folder then runs without the flag", async (t) => {
  const { path: dir, remove } = temporaryFolder();
  const juno = (...args: string[]) => runJunoHere([...args, "--dir", dir]);
  t.teardown(() => juno("down").then(remove));
  const up = await juno("up", "--base-port", "0", "--processes", "2", "--timeout-scale", scale, "--detach");
  t.is(up.code, 0, up.stderr);
  t.deepEqual(await probes(dir, all), [200, 200, 200, 200]);
  t.regex(up.stderr, /2 processes: node0 and node1; node2 and node3\. Nodes of one process fail together/);
  const cluster = clusterOf(accepted(findCluster(dir)));
  // The launcher runs them; the test's helpers only ask for their status.
  for (const node of all) cluster.processes[node] = { child: {}, output: "" } as never;
  const statuses = () => Promise.all(all.map((node) => eventually("a status", () => cluster.status(node))));
  const [first = 0, second, third = 0, fourth] = (await statuses()).map(({ pid }) => pid);
  t.deepEqual([second, fourth], [first, third]);
  t.not(first, third);
  t.true((await juno("status")).stdout.includes(`node0 and node1 in ${first}; node2 and node3 in ${third}`));
  const [, link] = /In a browser: (\S+)/.exec(up.stderr) ?? [];
  const view = await (await fetch(new URL("/v1/cluster", link), { headers: headersOf(dir) })).text();
  for (const node of all) t.true(view.includes(`"node${node}"`));

  const client = await cluster.client();
  t.teardown(() => client.close());
  await client.send("CreateAccount a");
  const balance = async () => {
    const decoded = decodeOutcome((await client.send("ObserveAccount a")).outcome);
    return decoded.ok && decoded.outcome.text;
  };
  const deposits = (count: number) => client.sendMany(Array.from({ length: count }, () => "AdjustAccount a 1%1"));
  await Promise.all(deposits(1000));
  await cluster.agreement();
  for (const { name, counters } of await statuses()) {
    const { checks = 0, checkedHere = 0 } = counters.verifier ?? {};
    t.true(checks + checkedHere > 1000, `${name} has checked ${checks} + ${checkedHere} signatures`);
    t.true((counters.log?.syncs ?? 0) > 0);
  }

  const leader = await cluster.leader();
  const flood = deposits(6000);
  await flood[500];
  process.kill(leader < 2 ? first : third, "SIGKILL");
  const answered = await Promise.all(flood);
  t.is(await balance(), "Just (7000 % 1)");
  for (const node of all) {
    const entries = await clientsEntries(cluster, node);
    const requests = new Map(entries.map(({ index, request }) => [index, request]));
    t.is(new Set(requests.values()).size, 7002);
    t.is(answered.filter(({ index, request }) => requests.get(index) === request).length, 6000);
    const lines = readFileSync(join(dir, `node${node}/node.log`), "utf8")
      .trimEnd()
      .split("\n");
    t.deepEqual(new Set(lines.map((line) => JSON.parse(line).node)), new Set([`node${node}`]));
  }
  t.regex(readFileSync(join(dir, "up.log"), "utf8"), /the process of node\d and node\d crashed \(SIGKILL\)/);

  t.is((await juno("down")).code, 0);
  t.is((await juno("up", "--detach", "--no-gateway", "--layout", "single")).code, 0);
  t.deepEqual(await probes(dir, all), [200, 200, 200, 200]);
  t.is(await balance(), "Just (7000 % 1)");
  await cluster.agreement();
  const later = await statuses();
  t.is(new Set(later.map(({ pid }) => pid)).size, 4);
  t.true(later.every(({ processNodes }) => processNodes === undefined));
});
