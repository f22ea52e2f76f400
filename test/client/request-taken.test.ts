/** Two processes with one client's key and a clock that stands still: they choose the same numbers. */
import test from "ava";
import { connect } from "../../client/client.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { startTestCluster, testClient } from "./test-cluster.ts";

Date.now = () => 1_000_000;
performance.now = () => 0;

test("the second process with one number signs its commands again with other numbers, and accepts no other command's outcome", async (t) => {
  const cluster = await startTestCluster(["honest", "honest", "honest", "lying"]);
  // Else it would know from the start which numbers are used.
  for (const validator of cluster.validators) validator.lieAbout = { command: 0, query: 0 };
  const { genesis, urls } = cluster;
  const dial = () => connect({ genesis, urls, client: testClient, secretSeed: cluster.clientKey.secretSeed });
  const first = await dial();
  await first.send("CreateAccount a");
  await first.send("AdjustAccount a 5");
  const second = await dial();
  t.teardown(async () => {
    await Promise.all([first.close(), second.close()]);
    await cluster.close();
  });
  const texts = (await Promise.all(second.sendBatch(["CreateAccount b", "CreateAccount c", "CreateAccount d"]))).map(
    ({ outcome }) => {
      const decoded = decodeOutcome(outcome);
      return decoded.ok ? decoded.outcome.text : decoded.reason;
    },
  );
  t.deepEqual(texts, ['Created Account: "b"', 'Created Account: "c"', 'Created Account: "d"']);
});
