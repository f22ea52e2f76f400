/** B31 with real processes: a node whose store is an old backup ends once its peers show it what it has signed since. */
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { reachedFile } from "../../cluster/files/reached.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";

test("a node that goes on from an old backup of its store ends, says why, and stays away until its newest store is back", async (t) => {
  const cluster = await makeCluster(4);
  const { layout } = cluster;
  const juno = (...args: string[]) => runJunoHere([...args, "--dir", layout.dir]);
  t.teardown(() => juno("down").then(cluster.dispose));
  const data = join(layout.nodes[2]?.dir ?? "", "data");
  const backup = join(layout.dir, "backup");
  // Three of four are a quorum that needs each of them: its name is in every certificate.
  for (const node of [0, 1, 2]) cluster.start(node, oneThread);
  await cluster.leader();
  const client = await cluster.client();
  t.teardown(() => client.close());
  await client.send("CreateAccount a");
  await cluster.end(2, "SIGTERM");
  cpSync(data, backup, { recursive: true });
  cluster.start(2, oneThread);
  for (const amount of [1, 2]) await client.send(`AdjustAccount a ${amount}`);
  const { index } = await client.send("AdjustAccount a 3");
  // Two nodes answer the client, and a commit certificate may wait for the next write: the note has only what is on the disk.
  await eventually(
    "the commits on the disk",
    async () => ((await cluster.status(2))?.durable?.commitIndex ?? 0) >= index || undefined,
  );
  await cluster.end(2, "SIGTERM");
  const newest = join(layout.dir, "newest");
  cpSync(data, newest, { recursive: true });
  rmSync(data, { recursive: true });
  cpSync(backup, data, { recursive: true });
  // The note next to its key is newer than the data folder.
  t.is(await cluster.start(2, oneThread).exited, 1);
  const output = cluster.processes[2]?.output ?? "";
  const [, copied, reached] =
    /an old copy: it ends at index (\d+) in term \d+, and this node was at index (\d+) in term /.exec(output) ?? [];
  t.true(Number(copied) < index && Number(reached) >= index, output);
  // Where the whole machine was set back, the note is too.
  rmSync(reachedFile(join(layout.nodes[2]?.dir ?? "", "key.pem")));
  const { exited } = cluster.start(2);
  const code = await eventually("the end of the node", () => Promise.race([exited, wait()]));
  t.is(code, 1);
  t.regex(cluster.processes[2]?.output ?? "", /the store is older than what this node has signed: peers have its /);
  t.false(existsSync(reachedFile(join(layout.dir, "node2/key.pem"))), "the old store's progress must not count");

  // No peer runs that could show the proof again.
  for (const node of [0, 1]) await cluster.end(node, "SIGTERM");
  const reason = /node2.data.ledger\.sqlite: the store is older .* Restore the newest store.* remove \S+old-store/;
  const again = cluster.start(2, oneThread);
  t.is(await eventually("the refusal", () => Promise.race([again.exited, wait()])), 1);
  t.regex(again.output, reason);

  const up = await juno("up", "--processes", "1", "--layout", "single", "--detach", "--no-gateway");
  t.is(up.code, 0, up.stderr);
  t.regex(up.stderr, /Down or behind: .*node2/);
  const without = await client.send("AdjustAccount a 4");
  const status = await juno("status");
  t.is(status.code, 1);
  t.regex(status.stdout, /node2 +old store/);
  t.regex(status.stderr, reason);
  t.regex(readFileSync(join(layout.dir, "node2/node.log"), "utf8"), reason);
  t.notRegex(readFileSync(join(layout.dir, "node0/node.log"), "utf8"), reason);

  // This restore leaves the marker in the folder.
  for (const end of ["", "-wal", "-shm"]) rmSync(join(data, `ledger.sqlite${end}`), { force: true });
  cpSync(newest, data, { recursive: true });
  const restored = cluster.start(2, oneThread);
  await eventually("the return", async () => {
    if (restored.child.exitCode !== null) throw new Error(restored.output);
    return ((await cluster.status(2))?.appliedIndex ?? 0) >= without.index || undefined;
  });
  t.false(existsSync(join(data, "old-store")));
  t.is((await juno("status")).code, 0);
});

function wait(): Promise<undefined> {
  return new Promise((resolve) => setTimeout(resolve, 100, undefined));
}
