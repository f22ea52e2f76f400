/** Many connections with one client's key, each with its own numbers as a process has them, against real nodes. */
import test from "ava";
import { RequestTaken, type Result, type StillPending, TooOldToTell } from "../../client/index.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { makeCluster, oneThread, rareTicks } from "./cluster-processes.ts";

test("each of twelve senders of equal payments gets its own results, or errors whose effect is true", async (t) => {
  const cluster = await makeCluster(4);
  t.teardown(cluster.dispose);
  for (const node of [0, 1, 2, 3]) cluster.start(node, { ...oneThread, ...rareTicks });
  const ledgers = await Promise.all(Array.from({ length: 12 }, async () => ledgerOf(await cluster.client())));
  t.teardown(() => Promise.all(ledgers.map((ledger) => ledger.close())));
  await ledgers[0]?.send("CreateAccount a");

  // They start within a few milliseconds, so their numbers overlap.
  const payments = Array(400).fill("AdjustAccount a 1");
  const ends = await Promise.all(
    ledgers.map((ledger) => ledger.sendAll(payments).catch((error: StillPending) => error.results ?? [error])),
  );
  const done = ends.flat().filter((end): end is Result => !(end instanceof Error));
  const unknown = ends.flat().filter((end) => end instanceof TooOldToTell).length;
  const never = ends.flat().filter((end) => end instanceof RequestTaken).length;
  t.log(`${done.length} done, ${never} never, ${unknown} unknown`);
  t.is(done.length + unknown + never, 12 * 400);
  t.true(done.length >= 400);
  t.is(new Set(done.map(({ index }) => index)).size, done.length, "no two payments have the same entry");
  const observed = await ledgers[0]?.send("AdjustAccount a 1");
  const paid = Number.parseInt(observed?.changes[0]?.before ?? "", 10);
  t.true(done.length <= paid && paid <= done.length + unknown, `${paid} were paid`);
});
