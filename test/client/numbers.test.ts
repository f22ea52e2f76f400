/** Which numbers a new process gives its commands, whatever its clock shows, and what it does where others use them too. */
import test, { type ExecutionContext } from "ava";
import { connect, type JunoClient } from "../../client/client.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { patientLimits, startTestCluster, type TestCluster, testClient } from "./test-cluster.ts";

const rightNow = Date.now;

function dial(
  t: ExecutionContext,
  { genesis, urls, clientKey }: TestCluster,
  repeatMs = patientLimits.minMs,
): Promise<JunoClient> {
  const limits = { ...patientLimits, minMs: repeatMs, maxMs: repeatMs };
  const client = connect({ genesis, urls, client: testClient, secretSeed: clientKey.secretSeed, limits });
  t.teardown(async () => (await client).close());
  return client;
}

async function setUp(t: ExecutionContext): Promise<TestCluster> {
  const cluster = await startTestCluster(["honest", "honest", "honest", "honest"]);
  t.teardown(async () => {
    Date.now = rightNow;
    await cluster.close();
  });
  return cluster;
}

function textOf({ outcome }: { readonly outcome: Uint8Array }): string {
  const decoded = decodeOutcome(outcome);
  return decoded.ok ? decoded.outcome.text : decoded.reason;
}

const yearMs = 365 * 24 * 3600 * 1000;

test.serial("a client can send after its clock was a year ahead and is now 20 s behind", async (t) => {
  const cluster = await setUp(t);
  const numbers: number[] = [];
  for (const [i, offset] of [0, yearMs, 0, -20_000, -yearMs].entries()) {
    Date.now = () => rightNow() + offset;
    const client = await dial(t, cluster);
    const receipt = await client.send(`CreateAccount a${i}`);
    t.is(textOf(receipt), `Created Account: "a${i}"`);
    numbers.push(receipt.request);
  }
  t.deepEqual(
    numbers,
    numbers.toSorted((a, b) => a - b),
  );
  t.true((numbers.at(-1) ?? 0) < rightNow() * 1000, "a program that numbers by a right clock can go on");
});

test.serial("a liar that reports a huge request number, or none, changes nothing", async (t) => {
  const cluster = await setUp(t);
  const [liar] = cluster.validators;
  if (liar === undefined) throw new Error("no validator");
  await (await dial(t, cluster)).send("CreateAccount a");
  for (const command of [Number.MAX_SAFE_INTEGER, 0]) {
    liar.lieAbout = { command, query: command };
    const client = await dial(t, cluster);
    const { request } = await client.send("CreateAccount b");
    t.true(request < rightNow() * 1000, `${request}`);
    t.is(client.status().repeated, 0);
  }
});

test.serial(
  "commands that fell below the window because of another process take effect under new numbers, once",
  async (t) => {
    const cluster = await setUp(t);
    // Its batch is answered only after a repeat.
    const first = await dial(t, cluster, 500);
    const { request } = await first.send("CreateAccount a");
    // The second process begins far above the first.
    for (const validator of cluster.validators) validator.lieAbout = { command: request + 1e9, query: 0 };
    const second = await dial(t, cluster);
    await second.send("AdjustAccount a 1");
    for (const validator of cluster.validators) validator.lieAbout = undefined;
    const receipts = await Promise.all(first.sendBatch(Array.from({ length: 100 }, () => "AdjustAccount a 1")));
    t.is(new Set(receipts.map(({ index }) => index)).size, 100);
    t.regex(textOf(await first.send("ObserveAccount a")), /101/);
  },
);
