/** `juno up --detach` with members that cannot start. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { readOutgoingPorts } from "../../transport/outgoing-ports.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { type Ended, temporaryFolder } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";

type Cluster = { readonly dir: string; readonly juno: (...args: string[]) => Promise<Ended> };

async function newCluster(t: ExecutionContext, nodes: number): Promise<Cluster> {
  const { path: dir, remove } = temporaryFolder();
  const juno = (...args: string[]): Promise<Ended> => runJunoHere([...args, "--dir", dir]);
  t.teardown(() => juno("down").then(remove));
  t.is((await juno("init", "-n", `${nodes}`, "--base-port", "0", "--layout", "single")).code, 0);
  return { dir, juno };
}

/** The node then takes its own port: both of its addresses are free before its start, but they overlap. */
function overlapPorts(dir: string, node: number): void {
  const file = join(dir, `node${node}/config.toml`);
  const { peers, clients } = accepted(readNodeConfig(file, {}, {})).listen;
  writeFileSync(file, readFileSync(file, "utf8").replace(clients, peers.replace("127.0.0.1", "0.0.0.0")));
}

test.serial("the wait ends with the reason if the quorum needs a process that keeps crashing", async (t) => {
  const { dir, juno } = await newCluster(t, 4);
  for (const node of [2, 3]) overlapPorts(dir, node);
  const { code, stderr } = await juno("up", "--detach", "--no-gateway", "--processes", "2");
  t.is(code, 1, stderr);
  t.regex(stderr, /too few nodes can start for a quorum/);
  const reasons = stderr.match(/node[23]: cannot listen on .* the port is taken/g) ?? [];
  t.true(reasons.length > 0, stderr);
  t.deepEqual(reasons, [...new Set(reasons)]);
  t.regex(stderr, /no longer waits for node2, node3\n.*To stop it: .* down/s);
});

test.serial("up warns of a port that outgoing connections can take, and starts anyway", async (t) => {
  const { dir, juno } = await newCluster(t, 1);
  // A node runs even if its port for HTTP is taken.
  const file = join(dir, "node0/config.toml");
  const { http = "" } = accepted(readNodeConfig(file, {}, {})).listen;
  const port = readOutgoingPorts().range[0];
  writeFileSync(file, readFileSync(file, "utf8").replace(http, `http://127.0.0.1:${port}`));
  const { code, stderr } = await juno("up", "--detach", "--no-gateway");
  t.is(code, 0, stderr);
  t.regex(stderr, new RegExp(`^warning: .* the port ${port}, .* to outgoing connections`, "m"));
});

test.serial("a cluster is ready without a node that keeps crashing", async (t) => {
  const { dir, juno } = await newCluster(t, 4);
  overlapPorts(dir, 3);
  const { code, stderr } = await juno("up", "--detach", "--no-gateway", "--processes", "3");
  t.is(code, 0, stderr);
  t.regex(stderr, /Down or behind: .*node3.*The cluster is ready/s);
});

test.serial("a cluster is ready without a gateway that cannot start, and the reason is shown", async (t) => {
  const { dir, juno } = await newCluster(t, 1);
  const { data } = accepted(readGatewayConfig(join(dir, "gateway/config.toml"), {}, {})).gateway;
  writeFileSync(data, "a file in the place of the folder");
  const { code, stderr } = await juno("up", "--detach");
  t.is(code, 0, stderr);
  t.regex(stderr, /^gateway \| .*no longer waits for gateway\n.*The cluster is ready/ms);
});
