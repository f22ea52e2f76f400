/** A thief uses up a client's request numbers, and the client's new key begins again. */
import test from "ava";
import type { LogIndex, RequestId } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { makeCluster } from "./cluster-processes.ts";
import { openRawClient } from "./raw-client.ts";

test("after the highest request number and `keys rotate --stolen` the new key works, also after a restart", async (t) => {
  const cluster = await makeCluster(1, 1, 0);
  t.teardown(() => cluster.dispose());
  cluster.start(0);
  await cluster.leader();
  const run = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runJunoHere([...args, "--dir", cluster.layout.dir]);
    t.is(code, 0, `${args.join(" ")}: ${stderr}`);
    return stdout;
  };

  const thief = await openRawClient(cluster, 0);
  t.teardown(() => thief.close());
  const highest = Number.MAX_SAFE_INTEGER as RequestId;
  const question = new TextEncoder().encode("anything");
  thief.sendToAll(thief.identity.command(highest, Buffer.from("CreateAccount Thief")));
  thief.sendToAll(thief.identity.query(highest, 0 as LogIndex, question));
  await eventually("both answers", async () => thief.answers() >= 2 || undefined);

  await run("keys", "rotate", "client0", "--stolen");
  await run("send", "CreateAccount Owner");
  await using owner = await cluster.client();
  await t.notThrowsAsync(owner.query(question, { signal: AbortSignal.timeout(30_000) }));

  await cluster.end(0, "SIGTERM");
  cluster.start(0);
  await cluster.leader();
  t.regex(await run("send", "ObserveAccounts"), /Owner.*Thief/s);
});
