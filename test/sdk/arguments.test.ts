/** The library and the SDK take their arguments as they are at the call. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text as readText } from "node:stream/consumers";
import test, { type ExecutionContext } from "ava";
import { type ConnectOptions, connect, type JunoClient } from "../../client/client.ts";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { standardModule } from "../../gateway/replica/published-sources.ts";
import { loadEngine } from "../../pools/engine.ts";
import { copyOf } from "../../sdk/copy-of.ts";
import { dealOf } from "../../sdk/deals.ts";
import { openGateway } from "../../sdk/http.ts";
import { addSignature, openLedger, principalOf, readSignedCall, signCall } from "../../sdk/index.ts";
import type { KeyPair } from "../../sdk/sign-call.ts";
import { startTestCluster, type TestCluster, testClient } from "../client/test-cluster.ts";
import { gatewayTo } from "../gateway/running-gateway.ts";

/** Calls `use` with a copy of `given`, and overwrites every part of that copy as soon as the call returns. */
function thenSpoil<Given extends object, T>(given: Given, use: (given: Given) => T): T {
  const copy = structuredClone(given);
  const result = use(copy);
  spoil(copy);
  return result;
}

function spoil(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  if (value instanceof Date) value.setTime(0);
  for (const [name, part] of Object.entries(value)) {
    spoil(part);
    Reflect.set(value, name, "spoilt");
  }
}

function optionsFor({ genesis, urls, clientKey }: TestCluster): ConnectOptions {
  return { genesis, urls, client: testClient, secretSeed: clientKey.secretSeed };
}

async function oneValidator(t: ExecutionContext): Promise<TestCluster> {
  const cluster = await startTestCluster(["honest"]);
  t.teardown(cluster.close);
  return cluster;
}

const senders: Record<string, (client: JunoClient) => (bytes: Uint8Array) => Promise<unknown>> = {
  send: (client) => client.send,
  sendBatch: (client) => (bytes) => Promise.all(client.sendBatch([bytes])),
  sendMany: (client) => (bytes) => Promise.all(client.sendMany([bytes])),
  flood: (client) => (bytes) => client.flood([bytes], { batched: true }),
  "a ledger's sendAll": (client) => (bytes) => ledgerOf(client).sendAll([bytes]),
  "a ledger's send behind a call": (client) => {
    const ledger = ledgerOf(client);
    ledger.call("missing.hop", "f()").catch(() => undefined);
    return ledger.send;
  },
};

for (const [name, senderOf] of Object.entries(senders)) {
  test(`${name} signs six commands from one refilled buffer`, async (t) => {
    await using client = await connect(optionsFor(await oneValidator(t)));
    const send = senderOf(client);
    const buffer = Buffer.from("CreateAccount ?");
    await Promise.all([..."abcdef"].map((letter) => send(buffer.fill(letter, buffer.length - 1))));
    const results = await ledgerOf(client).sendAll([..."abcdef"].map((letter) => `ObserveAccount ${letter}`));
    for (const { text } of results) t.is(text, "Just (0 % 1)");
  });
}

test("connect copies its key, genesis and addresses", async (t) => {
  await using client = await thenSpoil(optionsFor(await oneValidator(t)), connect);
  t.true((await ledgerOf(client).send("CreateAccount a")).ok);
});

test("half of a surrogate pair is refused, and nothing of its batch is sent", async (t) => {
  await using ledger = ledgerOf(await connect(optionsFor(await oneValidator(t))));
  const refusal = { instanceOf: TypeError, message: /has half of a surrogate pair/ };
  await t.throwsAsync(ledger.send("CreateAccount \ud83e"), refusal);
  await t.throwsAsync(ledger.sendAll(["CreateAccount a", "CreateAccount \uded6"]), refusal);
  await t.throwsAsync(ledger.query("std/money", '"\ud83e"'), refusal);
  t.is((await ledger.send("CreateAccount \ud83e\uded6")).index, 1);
});

test.serial("a signing ledger copies its genesis and signer, and refuses half of a surrogate pair", async (t) => {
  const { url, cluster, token } = await gatewayTo(t, ["honest"]);
  const engine = await loadEngine("openssl");
  const sign = async (message: Uint8Array) => engine.sign(message, cluster.clientKey.secretSeed);
  const options = { token, signer: { client: testClient, sign }, genesis: JSON.parse(renderGenesis(cluster.genesis)) };
  const ledger = openLedger(url(), options);
  spoil(options);
  // Without a signal, the SDK gives up after a minute.
  t.true((await ledger.send("CreateAccount a", { signal: new AbortController().signal })).ok);
  await t.throwsAsync(ledger.send("CreateAccount \ud83e"), { message: /half of a surrogate pair/ });
});

test("signCall and addSignature copy their genesis and keys", async (t) => {
  const genesis = JSON.parse(renderGenesis((await oneValidator(t)).genesis));
  const pair = (await crypto.subtle.generateKey("Ed25519", false, ["sign"])) as KeyPair;
  const other = new Uint8Array(32).fill(7);
  const books = interfaceOfModule(standardModule("std/books") ?? t.fail());
  const args = { book: { keeper: principalOf(other), name: "trade" }, day: "2016-08-31" };
  const call = { module: "std/books", command: "close", args };
  const signed = await thenSpoil({ genesis, interface: books, call, keys: [pair, other], after: 1 }, signCall);
  t.deepEqual(readSignedCall(signed, books).signers, [await principalOf(pair.publicKey), principalOf(other)]);
  t.deepEqual(await thenSpoil([genesis, signed, pair] as const, (given) => addSignature(...given)), signed);
});

test.serial("the SDK's requests, and their repeats, have the arguments of the call", async (t) => {
  const requests: string[] = [];
  const keys = new Set<unknown>([undefined]);
  const server = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    requests.push(`${request.url} ${await readText(request)}`);
    const key = request.headers["idempotency-key"];
    response.writeHead(keys.has(key) ? 400 : 202).end("{}");
    keys.add(key);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ledger = openLedger(url, { token: "secret" });
  const deal = dealOf(openGateway(url, "secret"), "id");
  const signed = { command: "given", until: 1, keys: ["given"], signatures: ["given"] };
  await Promise.allSettled([
    thenSpoil({ signed }, ledger.send),
    thenSpoil([{ signed }, { module: "m", command: "f", args: { a: ["given"] } }], ledger.batch),
    thenSpoil({ with: ["given"] }, (options) => ledger.deals.open(null, options)),
    thenSpoil({ seals: ["given"] }, deal.disclose),
    thenSpoil({ key: ["given"], where: { a: new Date() } }, (options) => ledger.rows("m.t", options)).next(),
    thenSpoil({ table: "m.t", key: ["given"] }, ledger.events).next(),
    thenSpoil({ search: "given" }, (options) => ledger.books.journal("trade", options)[Symbol.asyncIterator]()).next(),
  ]);
  t.is(requests.length, 10);
  for (const request of requests) t.regex(request, /^(?!.*spoilt).*given/);
});

test("a copy keeps cycles, a field called __proto__, and signals", (t) => {
  const given = Object.assign(JSON.parse('{"__proto__":[1]}'), {
    signal: AbortSignal.abort(),
    map: new Map([[[1], new Date(5)]]),
  });
  given.self = given;
  const copy = copyOf(given);
  t.deepEqual(copy, given);
  t.is(copy.self, copy);
  t.is(copy.signal, given.signal);
  t.not(copy.map, given.map);
});
