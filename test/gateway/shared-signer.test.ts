/** Two programs with one client's key send signed commands under the same number through a gateway. */

import { join } from "node:path";
import { base64 } from "@scure/base";
import test, { type ExecutionContext } from "ava";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkAnswers } from "../../sdk/check-answers.ts";
import { readGenesis } from "../../sdk/genesis.ts";
import { openLedger } from "../../sdk/index.ts";
import { numbersOf } from "../../sdk/request-numbers.ts";
import { signCommand, signGreeting } from "../../sdk/sign.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { testClient } from "../client/test-cluster.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { bankOf } from "./bank.ts";
import { localSettings } from "./local-settings.ts";
import { gatewayTo, jsonIn } from "./running-gateway.ts";
import "./as-own-user.ts";

async function setUp(t: ExecutionContext) {
  const gateway = await gatewayTo(t, ["honest", "honest", "honest", "honest"]);
  const { genesis, clientKey } = gateway.cluster;
  const cluster = clusterIdOf(sha256, genesis);
  const sign = async (message: Uint8Array) => opensslEngine.sign(message, clientKey.secretSeed);
  const signer = { client: testClient, sign };
  const greetings = await Promise.all(
    [1, 2, 3, 4].map((node) => signGreeting(cluster, signer, node).then(base64.encode)),
  );
  return {
    file: JSON.parse(renderGenesis(genesis)),
    signed: async (text: string) => base64.encode(await signCommand(cluster, signer, 5, Buffer.from(text))),
    post: async (body: object) => jsonIn(await gateway.post("/v1/signed", JSON.stringify({ ...body, greetings }))),
  };
}

test("of two commands with one number, one gets its result, and the other a proof that it never takes effect", async (t) => {
  const { file, signed, post } = await setUp(t);
  const envelopes = [await signed("CreateAccount a"), await signed("CreateAccount b")];
  const answers = await Promise.all(envelopes.map((one) => post({ signed: one })));
  const winner = answers.findIndex(({ ok }) => ok === true);
  t.like(answers[winner], { text: `Created Account: "${"ab"[winner]}"` });
  t.like(answers[1 - winner], { code: "gone", effect: "never" });
  const isOwn = (at: number) =>
    checkAnswers(file, { client: testClient, request: 5, signed: envelopes[at] ?? "" }, Object(answers[winner]).answers)
      .ok;
  t.deepEqual([isOwn(winner), isOwn(1 - winner)], [true, false]);
});

test("equal envelopes with two keys are one command, which a sender can ask to have refused", async (t) => {
  const { signed, post } = await setUp(t);
  const envelope = await signed("CreateAccount a");
  for (const _ of [1, 2])
    t.like(await post({ signed: envelope, key: "first", exclusive: true }), { ok: true, index: 1 });
  t.like(await post({ signed: envelope, key: "second", exclusive: true }), { code: "key-reused", effect: "never" });
  t.like(await post({ signed: envelope, key: "third" }), { ok: true, index: 1 });
});

test("a busy signer does not run into the numbers that another program has used at another gateway", async (t) => {
  const cluster = await makeCluster(1, 3, 1);
  t.teardown(() => cluster.dispose());
  cluster.start(0, oneThread);
  const urlOf = async (client: string): Promise<string> => {
    const folder = join(cluster.layout.dir, client);
    const files = { client: join(folder, "config.toml"), data: join(folder, "gateway") };
    const gateway = localSettings(files);
    const { url, stop } = accepted(await startGateway({ gateway, node: [] }, { env: {}, onNote: () => undefined }));
    t.teardown(() => stop());
    await eventually("the replica", async () => (await fetch(`${url}/readyz`)).ok || undefined);
    return url;
  };
  const [own, other, { genesis, signer }] = await Promise.all([urlOf("client0"), urlOf("client1"), bankOf(cluster)]);
  const ledger = openLedger(own, { signer: signer(2), genesis });
  const { request } = await ledger.send("CreateAccount a");
  // Stands for a command under way, during which numbers follow each other.
  numbersOf(genesis.clusterId, 2).open.add(request);
  const [id, payment] = [accepted(readGenesis(genesis)).cluster, "AdjustAccount a 1%1"];
  const signed = base64.encode(await signCommand(id, signer(2), request + 36, Buffer.from(payment)));
  const body = JSON.stringify({ signed, greetings: [base64.encode(await signGreeting(id, signer(2), 0))] });
  t.is((await fetch(`${other}/v1/signed?wait=30`, { method: "POST", body })).status, 200);
  const results = await ledger.batch(Array(36).fill(payment));
  t.is(results.at(-1)?.changes[0]?.after, "37%1");
});
