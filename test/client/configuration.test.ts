/** Clients follow changes of the configuration, and count the answers of present validators only. */
import test, { type ExecutionContext } from "ava";
import { type ConnectOptions, connect } from "../../client/client.ts";
import type { InForce } from "../../wire/configuration.ts";
import { eventually } from "../eventually.ts";
import { change, replace } from "./change-members.ts";
import { patientLimits, startTestCluster, type TestCluster, testClient } from "./test-cluster.ts";

async function clusterOf(t: ExecutionContext, nodes = 4): Promise<TestCluster> {
  const cluster = await startTestCluster(Array.from({ length: nodes }, () => "honest" as const));
  t.teardown(cluster.close);
  return cluster;
}

async function clientOf(t: ExecutionContext, cluster: TestCluster, more: Partial<ConnectOptions> = {}) {
  const { genesis, clientKey, urls } = cluster;
  const limits = { ...patientLimits, minMs: 150, maxMs: 600 };
  const client = await connect({
    ...{ genesis, client: testClient, secretSeed: clientKey.secretSeed, urls, limits },
    ...more,
  });
  t.teardown(client.close);
  return client;
}

test("a client with the genesis finds validators that all came later, if it knows one of them", async (t) => {
  const cluster = await clusterOf(t);
  for (const old of [1, 2, 3, 4]) await replace(cluster, old);
  for (const { listener } of cluster.validators) await listener.close();
  const last = cluster.changes.newest().configuration.validators.at(-1);
  const stored: InForce[] = [];
  const urls = [...cluster.urls, { id: last?.id ?? 0, url: last?.clients ?? "" }];
  const onChange = (newest: InForce) => stored.push(newest);
  const client = await clientOf(t, cluster, { urls, configuration: { newest: undefined, onChange } });
  const { nodes } = await client.send("CreateAccount Acct1");
  t.true(nodes.every((node) => node > 4));
  await eventually("eight stored changes", () => stored.length >= 8);
  t.deepEqual(stored.at(-1), cluster.changes.newest());
  const dialed = client.status().validators.map(({ id }) => id);
  t.deepEqual(dialed.sort(), [5, 6, 7, 8]);

  // The next process begins with what this one stored.
  const next = await clientOf(t, cluster, { configuration: { newest: stored.at(-1), onChange } });
  t.true((await next.send("ObserveAccount Acct1")).nodes.every((node) => node > 4));
  t.is(stored.length, 8);
});

test("a command under way is settled by the validators that replace silent ones", async (t) => {
  const cluster = await clusterOf(t);
  for (const validator of cluster.validators.slice(1)) validator.manner = "silent";
  const client = await clientOf(t, cluster);
  const sent = client.send("CreateAccount Acct1");
  await eventually("the command", () => cluster.log.length === 1);
  await replace(cluster, 2);
  await replace(cluster, 3);
  const { nodes } = await sent;
  // Any two of the three that answer may be first.
  t.true(["1,5", "1,6", "5,6", "1,5,6"].includes(nodes.toSorted().join()), nodes.join());
});

test("a client follows the changes that present validators confirm, and stops if they confirm two", async (t) => {
  const cluster = await clusterOf(t);
  const forged = cluster.forgeChanges();
  change(cluster, [{ $case: "threshold", value: 1 }]);
  change(cluster, [{ $case: "threshold", value: 1 }], forged);
  const [first, second] = cluster.validators;
  if (first === undefined || second === undefined) return t.fail();
  first.otherChanges = forged;
  const stored: InForce[] = [];
  const onChange = (newest: InForce) => stored.push(newest);
  const client = await clientOf(t, cluster, { configuration: { newest: undefined, onChange } });
  await eventually("a stored change", () => stored.length > 0);
  t.deepEqual(stored, [cluster.changes.newest()]);
  t.truthy(await client.send("CreateAccount Acct1"));

  second.otherChanges = forged;
  const deceived = await clientOf(t, cluster);
  const error = await t.throwsAsync(
    eventually("the conflict", () => deceived.send("ObserveAccount Acct1").then(() => false)),
  );
  t.is(error?.name, "ConflictingChanges");
  t.regex(error?.message ?? "", /two different changes.*entry 10 with hash .*entry 10 with hash/);
});
