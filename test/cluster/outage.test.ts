/** A network that swallows packets for a while: TCP alone would be silent for about as long again once it is back. */
import { spawnSync } from "node:child_process";
import test from "ava";
import type { Host } from "../../bench/testbed/bench-cluster.ts";
import { makeHosts } from "../../bench/testbed/links/network-namespace.ts";
import { eventually } from "../eventually.ts";
import { startSwitchedCluster } from "./switched-cluster.ts";

/** The connections that a machine has opened to others, by their two ends. */
function connectionsFrom({ enter, address }: Host): string[] {
  const [program = "", ...first] = enter;
  const { stdout } = spawnSync(program, [...first, "ss", "-Htn", "state", "established"], { encoding: "utf8" });
  const ends = stdout.split("\n").map((line) => line.trim().split(/\s+/).slice(-2));
  // Those who listen have the low ports.
  return ends
    .filter(([own = "", other = ""]) => own.startsWith(address) && portOf(own) > portOf(other))
    .map((both) => both.join(" "));
}

function portOf(end: string): number {
  return Number(end.slice(end.lastIndexOf(":") + 1));
}

const network = makeHosts(3);
test.after.always(() => {
  if (network.ok) network.value[Symbol.dispose]();
});

if (!network.ok) test.skip(`an outage of the network (skipped: ${network.reason})`, (t) => t.fail());
else {
  const { hosts: machines, turn } = network.value;
  test("nodes miss a silent peer, and their links move to new connections as soon as it can be reached", async (t) => {
    const cluster = await startSwitchedCluster(network.value);
    t.teardown(cluster.dispose);
    await cluster.answered(3);
    const nodes = machines.slice(0, 2);
    const before = nodes.flatMap(connectionsFrom);
    // A node that has relayed a command has a second connection to its peer, for bulk.
    const areLinked = () => nodes.every((node) => connectionsFrom(node).length > 0);
    t.true(areLinked());
    turn("off");
    for (const node of nodes.keys()) {
      await eventually(`node ${node} to miss its peer`, async () => {
        const [peer] = (await cluster.status(node))?.peers ?? [];
        return (peer?.connected === false && (peer.silentMs ?? 0) > 0) || undefined;
      });
    }
    turn("on");
    t.log(`the first answer came after ${Math.round(await cluster.answered(1))} ms`);
    await eventually("new connections in the place of the old ones", async () => {
      const now = nodes.flatMap(connectionsFrom);
      return (areLinked() && now.every((one) => !before.includes(one))) || undefined;
    });
    t.pass();
  });
}
