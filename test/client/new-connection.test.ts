import test from "ava";
import { connect } from "../../client/client.ts";
import { eventually } from "../eventually.ts";
import { patientLimits, startTestCluster, testClient } from "./test-cluster.ts";

test("a new connection carries all earlier commands before a later one, although the old one had carried them", async (t) => {
  const { genesis, urls, clientKey, validators, close } = await startTestCluster(["honest"]);
  t.teardown(close);
  const validator = validators[0] ?? t.fail();
  // Two commands are then too much to repeat when the connection opens, and each tick repeats only one.
  const limits = { ...patientLimits, chunkBytesMax: 1, chunkRequestsMax: 1 };
  await using client = await connect({ genesis, urls, client: testClient, secretSeed: clientKey.secretSeed, limits });
  await client.send("CreateAccount first");
  validator.manner = "deaf";
  const earlier = Promise.all(client.sendMany(Array.from({ length: 100 }, (_, i) => `CreateAccount a${i}`)));
  await eventually("the validator has dropped them", () => validator.commands > 100);
  const old = new Set(validator.connections);
  for (const connection of old) connection.close("broken");
  validator.manner = "honest";
  await eventually("a new connection", () => [...validator.connections].some((connection) => !old.has(connection)));
  const later = await client.send("CreateAccount later");
  t.like(later, { index: 102 });
  await earlier;
});
