/** Large jobs on real worker threads. The tests share the pool of this process, so they run one after the other. */
import test from "ava";
import { connect } from "../../client/client.ts";
import { StillPending } from "../../client/job.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { open } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { startTestCluster, testClient } from "./test-cluster.ts";

async function setUp(t, signingThreads = 2) {
  const cluster = await startTestCluster(["honest"]);
  const { genesis, urls, clientKey } = cluster;
  const client = await connect({ genesis, urls, client: testClient, secretSeed: clientKey.secretSeed, signingThreads });
  t.teardown(async () => {
    await client.close();
    await cluster.close();
  });
  return { cluster, client };
}

/** Commands until threads have signed this many. */
function* untilSigned(client, count) {
  while (client.status().signedOnThreads < count) yield "ObserveAccounts";
}

const workers = () => process.report.getReport().workers.length;

for (const batched of [false, true]) {
  test.serial(
    `threads sign a flood of ${batched ? "batches" : "messages"}, which is recorded and applied in order`,
    async (t) => {
      const { cluster, client } = await setUp(t);
      const recorded = [];
      const indexes = [];
      await client.flood(untilSigned(client, 600), {
        batched,
        onSigned: (signed) => void recorded.push(...signed),
        onReceipt: ({ index }, position) => {
          indexes[position] = index;
        },
      });
      t.true(recorded.every(({ position }, at) => position === at));
      t.is(indexes.length, recorded.length);
      t.true(indexes.every((index, at) => index === at + 1));
      const { verify } = await loadEngine("openssl");
      const { signature, signed } = open(recorded.at(-300).envelope, clusterIdOf(sha256, cluster.genesis)).value;
      t.true(verify(signature, signed, cluster.clientKey.publicKey));
    },
  );
}

test.serial("a flood that is cancelled on threads names only recorded commands, and the client goes on", async (t) => {
  const { client } = await setUp(t);
  const stop = new AbortController();
  const recorded = new Set();
  const onSigned = (signed) => {
    for (const { request } of signed) recorded.add(request);
    if (client.status().signedOnThreads > 0) stop.abort();
  };
  const flood = client.flood(untilSigned(client, Infinity), { batched: false, signal: stop.signal, onSigned });
  const { requests } = await t.throwsAsync(flood, { instanceOf: StillPending });
  t.true(requests.length > 0 && requests.every((request) => recorded.has(request)));
  await t.notThrowsAsync(client.send("ObserveAccounts"));
  t.is(workers(), 2);
  await client.close();
  t.is(workers(), 0);
});

test.serial("lone commands and small jobs start no thread", async (t) => {
  const { client } = await setUp(t);
  await Promise.all(Array.from({ length: 1_200 }, () => client.send("ObserveAccounts")));
  await Promise.all(client.sendBatch(Array(1_000).fill("ObserveAccounts")));
  t.is(workers(), 0);
});

test.serial("signingThreads 0 keeps a large job on the caller's thread", async (t) => {
  const { client } = await setUp(t, 0);
  await Promise.all(client.sendBatch(Array(2_500).fill("ObserveAccounts")));
  t.deepEqual([workers(), client.status().signedOnThreads], [0, 0]);
});
