import test, { type ExecutionContext } from "ava";
import { type ConnectOptions, connect, type JunoClient } from "../../client/client.ts";
import { restMs } from "../../client/core/numbering.ts";
import { tickMs } from "../../client/core/protocol.ts";
import { StillPending } from "../../client/job.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import type { RequestId } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";
import { ownClock } from "../own-clock.ts";
import {
  holdAnswers,
  type Manner,
  patientLimits,
  startTestCluster,
  type TestCluster,
  type TestValidator,
  testClient,
} from "./test-cluster.ts";

type Limits = NonNullable<ConnectOptions["limits"]>;

const fourHonest: readonly Manner[] = ["honest", "honest", "honest", "honest"];

/** Short waits, so that repeats can be seen. */
const quick: Limits = { minMs: 150, maxMs: 600 };
/** Spare validators are asked again soon after a kept one fails. */
const sparing: Limits = { stuckMs: 250 };

/** Takes the clock, and returns a function that lets time pass tick by tick: a client would excuse one long jump. */
function tickingClock(t: ExecutionContext): (ms: number) => void {
  const { jump } = ownClock(t);
  return (ms) => {
    for (let passed = 0; passed < ms; passed += tickMs) jump(tickMs);
  };
}

async function dial(t: ExecutionContext, cluster: TestCluster, limits: Limits = {}): Promise<JunoClient> {
  const { genesis, urls, clientKey } = cluster;
  const options = { genesis, urls, client: testClient, secretSeed: clientKey.secretSeed };
  const client = await connect({ ...options, limits: { ...patientLimits, ...limits } });
  t.teardown(client.close);
  return client;
}

async function setUp(
  t: ExecutionContext,
  manners: readonly Manner[],
  limits: Limits = {},
): Promise<{ cluster: TestCluster; client: JunoClient }> {
  const cluster = await startTestCluster(manners);
  t.teardown(cluster.close);
  return { cluster, client: await dial(t, cluster, limits) };
}

function textOf(receipt: { readonly outcome: Uint8Array }): string {
  const decoded = decodeOutcome(receipt.outcome);
  return decoded.ok ? decoded.outcome.text : decoded.reason;
}

function at(cluster: TestCluster, i: number): TestValidator {
  const validator = cluster.validators[i];
  if (validator === undefined) throw new Error(`no validator ${i}`);
  return validator;
}

/** Waits for all connections: commands sent earlier may go to the node that was connected first. */
async function allConnected(client: JunoClient): Promise<void> {
  await eventually("all connections", () => client.status().validators.every(({ connected }) => connected));
}

test("a command goes to one validator only, and f+1 validators answer", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  const receipt = await client.send("CreateAccount Acct1");
  t.is(textOf(receipt), 'Created Account: "Acct1"');
  t.is(receipt.index, 1 as typeof receipt.index);
  t.is(receipt.nodes.length, 2);
  t.true(receipt.latencyMs > 0);
  const sent = cluster.validators.map(({ commands }) => commands);
  t.is(
    sent.reduce((sum, count) => sum + count, 0),
    1,
  );
  await eventually("three hellos at each validator", () =>
    cluster.validators.every(({ frames }) => frames.hello === 3),
  );
});

test("one liar of four changes nothing and is identified", async (t) => {
  const { cluster, client } = await setUp(t, ["lying", "honest", "honest", "honest"]);
  await allConnected(client);
  const release = holdAnswers([at(cluster, 1), at(cluster, 2)]);
  const waiting = client.send("CreateAccount Acct1");
  await eventually("the command", () => cluster.log.length === 1);
  // The next result needs the liar's answer, so the client has read the lie by then.
  at(cluster, 0).manner = "honest";
  await client.send("ObserveAccounts");
  release();
  const receipt = await waiting;
  t.is(textOf(receipt), 'Created Account: "Acct1"');
  t.false(receipt.nodes.some((node) => Number(node) === 1));
  t.is(client.status().validators.find(({ id }) => id === 1)?.disagreed, 1);
});

test("two liars of four, more than f, are believed", async (t) => {
  const { cluster, client } = await setUp(t, ["lying", "lying", "honest", "honest"]);
  await allConnected(client);
  holdAnswers(cluster.validators.slice(2));
  t.is(textOf(await client.send("CreateAccount Acct1")), "whatever you like to hear");
});

for (const [manner, reason] of [
  ["forging", "invalid signature"],
  ["meddling", "answer of another validator than the one dialed"],
] as const) {
  test(`a ${manner} validator is refused: ${reason}`, async (t) => {
    const { cluster, client } = await setUp(t, [manner, "honest", "honest", "honest"]);
    await allConnected(client);
    const release = holdAnswers(cluster.validators.slice(1));
    const waiting = client.send("CreateAccount Acct1");
    await eventually("the refusal", () => client.status().rejected[reason]);
    release();
    const receipt = await waiting;
    t.false(receipt.nodes.some((node) => Number(node) === 1));
    t.is(client.status().rejected[reason], 1);
  });
}

test.serial("if the first validator drops commands, another one is chosen after one timeout", async (t) => {
  const passTime = tickingClock(t);
  const { cluster, client } = await setUp(t, ["deaf", "honest", "honest", "honest"], { minMs: 1000 });
  // A client would stay with a leader.
  for (const validator of cluster.validators) validator.leader = undefined;
  await allConnected(client);
  const waiting = client.send("CreateAccount Acct1");
  await eventually("the command", () => at(cluster, 0).commands === 1);
  passTime(1000 - tickMs);
  t.like(client.status(), { repeated: 0, preferred: 1 });
  passTime(tickMs);
  t.like(client.status(), { repeated: 1, preferred: 2 });
  t.is(textOf(await waiting), 'Created Account: "Acct1"');
  await eventually("the repeat", () => at(cluster, 0).commands === 2);
  t.is(textOf(await client.send("CreateAccount Acct2")), 'Created Account: "Acct2"');
  t.is(at(cluster, 0).commands, 2);
});

test("commands go to the leader that f+1 validators name, although another one claims to lead", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  for (const i of [1, 2, 3]) at(cluster, i).leader = 3;
  await client.send("CreateAccount Acct0");
  await eventually("the preference for validator 3", () => client.status().preferred === 3);
  const before = at(cluster, 2).commands;
  for (let i = 1; i <= 5; i++) await client.send(`CreateAccount Acct${i}`);
  t.is(at(cluster, 2).commands - before, 5);
});

test("answers without a trailer count, and nodes that name no leader take turns", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  for (const validator of cluster.validators) validator.leader = undefined;
  t.is(textOf(await client.send("CreateAccount Acct1")), 'Created Account: "Acct1"');
  const first = client.status().preferred;
  while (client.status().preferred === first) await client.send("ObserveAccounts");
});

test("a payload that is too long keeps its whole batch from being sent", async (t) => {
  const { cluster, client } = await setUp(t, ["honest"]);
  const payloads = [...Array(2000).fill("ObserveAccounts"), new Uint8Array(64 * 1024 + 1)];
  await t.throwsAsync(Promise.all(client.sendBatch(payloads)), { instanceOf: RangeError });
  await client.send("ObserveAccounts");
  t.is(at(cluster, 0).commands, 1);
});

test("an option that would be dropped is refused or named", async (t) => {
  const { client } = await setUp(t, ["honest"]);
  await t.throwsAsync(client.send("ObserveAccounts", Object({ key: "order 17" })), { instanceOf: TypeError });
  t.regex((await client.send("ObserveAccounts", Object({ memo: "rent" }))).warnings?.[0] ?? "", /^memo /);
});

test("a command repeated to all takes effect once, and its recorded answer counts", async (t) => {
  const { cluster, client } = await setUp(t, ["silent", "silent", "silent", "silent"], quick);
  await allConnected(client);
  const waiting = client.send("CreateAccount Acct1");
  await eventually("a command at each validator", () => cluster.validators.every(({ commands }) => commands > 0));
  for (const validator of cluster.validators) validator.manner = "honest";
  const receipt = await waiting;
  t.is(textOf(receipt), 'Created Account: "Acct1"');
  t.is(Number(receipt.index), 1);
});

test.serial("commands wait until enough validators for an agreement are connected", async (t) => {
  const passTime = tickingClock(t);
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  await client.send("ObserveAccounts");
  await Promise.all([0, 1, 2].map((i) => at(cluster, i).listener.close()));
  await eventually(
    "one remaining connection",
    () => client.status().validators.filter(({ connected }) => connected).length === 1,
  );
  const abort = new AbortController();
  const waiting = client.send("CreateAccount Acct1", { signal: abort.signal });
  passTime(1000);
  await new Promise(setImmediate);
  abort.abort();
  const error = await t.throwsAsync(waiting, {
    instanceOf: StillPending,
    message: "cancelled before anything was sent",
  });
  t.deepEqual(error?.requests, []);
  t.is(at(cluster, 3).commands, 0);
});

test("an absent validator costs only a short wait at the start", async (t) => {
  const cluster = await startTestCluster(fourHonest);
  t.teardown(cluster.close);
  await at(cluster, 0).listener.close();
  const client = await dial(t, cluster);
  const receipt = await client.send("CreateAccount Acct1");
  t.is(receipt.nodes.length, 2);
  t.is(client.status().repeated, 0);
});

test("pending commands are sent again on a new connection at once", async (t) => {
  const { cluster, client } = await setUp(t, ["silent", "silent", "silent", "silent"]);
  await allConnected(client);
  const waiting = client.send("CreateAccount Acct1");
  await eventually("a command", () => cluster.validators.some(({ commands }) => commands > 0));
  for (const validator of cluster.validators) {
    validator.manner = "honest";
    for (const connection of validator.connections) connection.close("restarted");
  }
  t.is(textOf(await waiting), 'Created Account: "Acct1"');
});

test("too few addresses for an agreement are refused", async (t) => {
  const cluster = await startTestCluster(fourHonest);
  t.teardown(cluster.close);
  const { genesis, clientKey, urls } = cluster;
  const options = { genesis, client: testClient, secretSeed: clientKey.secretSeed, urls: urls.slice(3) };
  await t.throwsAsync(connect(options), {
    message: /urls lists 1 validator, but 2 must agree on each answer; list all validators/,
  });
});

test("an abort frees the request's place and names it, since it may still take effect", async (t) => {
  const { client } = await setUp(t, ["silent", "silent", "silent", "silent"], { requestsMax: 1 });
  await allConnected(client);
  const abort = new AbortController();
  const waiting = t.throwsAsync(client.send("CreateAccount Acct1", { signal: abort.signal }), {
    instanceOf: StillPending,
  });
  await eventually("a command in flight", () => client.status().inFlight === 1);
  abort.abort();
  const error = await waiting;
  t.is(error?.requests.length, 1);
  t.regex(error?.message ?? "", /^request \d+ may still take effect$/);
  t.is(client.status().inFlight, 0);
  const aborted = AbortSignal.abort();
  const never = await t.throwsAsync(client.send("CreateAccount Acct1", { signal: aborted }), {
    instanceOf: StillPending,
  });
  t.deepEqual(never?.requests, []);
});

test.serial("request numbers ascend, across clients with the same key too", async (t) => {
  const passTime = tickingClock(t);
  const { cluster, client } = await setUp(t, fourHonest, { restMs });
  const first = await client.send("CreateAccount Acct1");
  const second = await (await dial(t, cluster)).send("CreateAccount Acct2");
  passTime(restMs + tickMs);
  const third = await client.send("CreateAccount Acct3");
  t.true(first.request < second.request && second.request < third.request);
});

test("a batch goes out in few messages and its receipts come in order", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  const names = Array.from({ length: 2500 }, (_, i) => `Acct${i}`);
  const receipts = await Promise.all(client.sendBatch(names.map((name) => `CreateAccount ${name}`)));
  t.deepEqual(
    receipts.map(textOf),
    names.map((name) => `Created Account: "${name}"`),
  );
  const [first] = cluster.validators.filter(({ commands }) => commands > 0);
  t.is(first?.frames.commandBatch, 3);
  t.is(first?.frames.command, undefined);
});

test("many commands go out in a message each", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  const receipts = await Promise.all(client.sendMany(Array.from({ length: 300 }, (_, i) => `CreateAccount A${i}`)));
  t.is(new Set(receipts.map(({ request }) => request)).size, 300);
  const [first] = cluster.validators.filter(({ commands }) => commands > 0);
  t.is(first?.frames.command, 300);
  t.is(first?.frames.commandBatch, undefined);
});

for (const batched of [true, false]) {
  test(`a flood ${batched ? "in batches" : "one by one"} never has more under way than the limit, and settles all`, async (t) => {
    const { client } = await setUp(t, fourHonest, { requestsMax: 100 });
    const settled: RequestId[] = [];
    let most = 0;
    const payloads = function* () {
      for (let i = 0; i < 1000; i++) {
        most = Math.max(most, client.status().inFlight);
        yield "transfer(Acct1->Acct2, 1%1)";
      }
    };
    await client.flood(payloads(), { batched, onReceipt: ({ request }) => settled.push(request) });
    t.is(settled.length, 1000);
    t.is(new Set(settled).size, 1000);
    t.true(most > 10 && most <= 100, `${most}`);
    t.is(client.status().repeated, 0);
  });
}

test("commands of separate calls go out together", async (t) => {
  const { client } = await setUp(t, fourHonest);
  await client.send("CreateAccount Acct1");
  const receipts = Array.from({ length: 100 }, () => client.send("ObserveAccount Acct1"));
  await new Promise(setImmediate);
  t.is(client.status().inFlight, 100, "after one turn of the event loop");
  t.is(new Set((await Promise.all(receipts)).map(({ request }) => request)).size, 100);
});

test("a command sent during a flood does not wait for the flood's end", async (t) => {
  const { client } = await setUp(t, fourHonest, { requestsMax: 200 });
  let done = 0;
  const payloads = Array.from({ length: 3000 }, () => "transfer(Acct1->Acct2, 1%1)");
  const begun = Promise.withResolvers<number>();
  const flood = client.flood(payloads, { batched: true, onReceipt: () => begun.resolve(++done) });
  await begun.promise;
  await client.send("CreateAccount Acct1");
  t.true(done < 3000, `${done}`);
  await flood;
  t.is(done, 3000);
});

test("a lost connection is opened again and used", async (t) => {
  const { client, cluster } = await setUp(t, fourHonest, quick);
  await allConnected(client);
  await client.send("CreateAccount Acct1");
  await at(cluster, 0).listener.close();
  await eventually("the closed connection", () => client.status().validators[0]?.connected === false);
  t.is(textOf(await client.send("CreateAccount Acct2")), 'Created Account: "Acct2"');
  t.not(client.status().preferred, 1);
});

test("a payload above the limit is refused at once, one at the limit is sent", async (t) => {
  const { client } = await setUp(t, ["honest"]);
  await t.throwsAsync(client.send(new Uint8Array(64 * 1024 + 1)), { instanceOf: RangeError, message: /split it/ });
  t.regex(textOf(await client.send(new Uint8Array(64 * 1024))), /^Parse error/);
});

test("closing gives up pending commands and refuses new ones", async (t) => {
  const { client } = await setUp(t, ["silent"]);
  await allConnected(client);
  const waiting = client.send("CreateAccount Acct1");
  const error = t.throwsAsync(waiting, { instanceOf: StillPending, message: /may still take effect/ });
  await eventually("a command in flight", () => client.status().inFlight === 1);
  await client.close();
  await error;
  await t.throwsAsync(client.send("CreateAccount Acct1"), { instanceOf: StillPending });
});

test("an abort signal and closing the client end the wait for a query", async (t) => {
  // These validators answer no queries.
  const { cluster, client } = await setUp(t, fourHonest);
  const abort = new AbortController();
  const asked = client.query("a", { signal: abort.signal });
  await eventually("the query, after the question for numbers", () => (at(cluster, 0).frames.query ?? 0) > 1);
  abort.abort();
  await t.throwsAsync(asked, { name: "AbortError" });
  await t.throwsAsync(client.query("a", { signal: AbortSignal.abort(new Error("no")) }), { message: "no" });
  const waiting = t.throwsAsync(client.query("a"), { message: "the client is closed" });
  await client.close();
  await waiting;
  await t.throwsAsync(client.query("a"), { message: "the client is closed" });
});

test("a wrong address is one clear line", async (t) => {
  const cluster = await startTestCluster(["honest"]);
  t.teardown(cluster.close);
  const options = { genesis: cluster.genesis, client: testClient, secretSeed: cluster.clientKey.secretSeed };
  await t.throwsAsync(connect({ ...options, urls: [{ id: 1, url: "http://localhost" }] }), {
    message: /^validator 1: .*write tcp:/,
  });
});

test("idleCheckMs is refused unless it is a number from 1 ms to a day", async (t) => {
  const { cluster, client } = await setUp(t, ["honest"], { idleCheckMs: 1 });
  await allConnected(client);
  const { genesis, urls, clientKey } = cluster;
  const options = { genesis, urls, client: testClient, secretSeed: clientKey.secretSeed };
  await (await connect({ ...options, limits: { idleCheckMs: 86_400_000 } })).close();
  for (const idleCheckMs of [0, -5, 86_400_001, Number.POSITIVE_INFINITY, Number.NaN, 1000n, "15s", null])
    await t.throwsAsync(connect({ ...options, limits: { idleCheckMs } }), {
      instanceOf: RangeError,
      message: /^limits\.idleCheckMs must be .* leave it out/,
    });
});

/** Returns a validator that the client keeps, and the spare ones. The first of these gets its commands. */
async function untilSpare(cluster: TestCluster, client: JunoClient) {
  await allConnected(client);
  await eventually("paths from all validators", () => cluster.validators.every(({ mode }) => mode === "paths"));
  // The last two agree first.
  for (const [i, validator] of cluster.validators.entries())
    Object.assign(validator, { isBusy: true, manner: i < 2 ? "silent" : "honest" });
  await client.send("CreateAccount Acct1");
  const spare = () => cluster.validators.filter(({ mode }) => mode?.startsWith("spare"));
  await eventually("two spare validators", () => spare().length === 2);
  for (const validator of spare()) validator.manner = "honest";
  return { kept: at(cluster, 2), spare: spare() };
}

for (const [fault, begin] of [
  ["falls silent", (one: TestValidator) => Object.assign(one, { manner: "silent" })],
  ["lies", (one: TestValidator) => Object.assign(one, { manner: "lying" })],
  ["ends", (one: TestValidator) => one.listener.close()],
] as const) {
  test(`in a busy cluster f+1 validators answer; if one of them ${fault}, the spare ones do`, async (t) => {
    const { cluster, client } = await setUp(t, fourHonest, sparing);
    const { kept, spare } = await untilSpare(cluster, client);
    t.deepEqual(
      spare.map(({ mode }) => mode),
      ["spareLeader", "spare"],
    );
    t.true((await client.send("CreateAccount Acct2")).nodes.includes(kept.id as never));
    void begin(kept);
    const receipt = await client.send("CreateAccount Acct3");
    t.is(textOf(receipt), 'Created Account: "Acct3"');
    t.true(receipt.nodes.some((node) => spare.some(({ id }) => id === node)));
    t.is(client.status().repeated, 0, "no silence had to end");
  });
}

test("a spare leader answers again once a validator names another leader", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  const { kept } = await untilSpare(cluster, client);
  // Otherwise the client may choose spare nodes again.
  for (const validator of [kept, at(cluster, 3)]) validator.isBusy = false;
  kept.leader = kept.id;
  await client.send("CreateAccount Acct2");
  await eventually("paths from validator 0", () => at(cluster, 0).mode === "paths");
  t.is(client.status().repeated, 0);
});

test("a client stays with a spare leader that ignores commands, and gets its results through followers", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest, { ...sparing, lateMs: 1 });
  await untilSpare(cluster, client);
  for (const validator of [at(cluster, 2), at(cluster, 3)]) validator.isBusy = false;
  Object.assign(at(cluster, 0), { manner: "deaf" });
  for (let i = 0; i < 4; i++) t.is(textOf(await client.send(`CreateAccount Late${i}`)), `Created Account: "Late${i}"`);
  t.is(client.status().preferred, at(cluster, 0).id);
});

test("a client of a cluster that is not busy calls nobody spare", async (t) => {
  const { cluster, client } = await setUp(t, fourHonest);
  await allConnected(client);
  for (const name of ["Acct1", "Acct2", "Acct3"]) await client.send(`CreateAccount ${name}`);
  t.deepEqual(
    cluster.validators.map(({ mode }) => mode?.startsWith("spare") === true),
    [false, false, false, false],
  );
});
