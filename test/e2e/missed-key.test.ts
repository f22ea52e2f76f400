/** `juno keys rotate` replaces a node's key file as soon as the others have the change. The node itself may be behind at that moment. */
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";

test("a running node that has missed the change of its key learns of it with the replaced file", async (t) => {
  const cluster = await makeCluster(4, 1, 1);
  t.teardown(cluster.dispose);
  const behind = cluster.start(1, oneThread);
  await eventually("its start", () => cluster.status(1));
  behind.child.kill("SIGSTOP");
  const others = [0, 2, 3];
  for (const node of others) cluster.start(node, oneThread);
  for (const node of others)
    await eventually("a leader", async () => (await cluster.status(node))?.leader ?? undefined);
  const { code, stderr } = await runJunoHere(["keys", "rotate", "node1", "--dir", cluster.layout.dir]);
  t.is(code, 0, stderr);
  // The others must not have kept the messages that it has missed.
  for (const node of others) await cluster.end(node, "SIGTERM");
  for (const node of others) cluster.start(node, oneThread);
  behind.child.kill("SIGCONT");
  await eventually("its restart", async () => behind.output.includes("with the node's new key") || undefined);
  t.truthy(await cluster.agreement());
});
