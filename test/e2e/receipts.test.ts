/** Receipts of real validators, checked offline: also after all their keys have changed, and against forgeries. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { connect, Refused } from "../../client/index.ts";
import { readGenesisFile, renderGenesis } from "../../config/files/genesis-file.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { sha256 } from "../../pools/sha256.ts";
import { addSignature, checkReceipt, principalOf, type Receipt, readSignedCall, signCall } from "../../sdk/index.ts";
import type { KeyPair } from "../../sdk/sign-call.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { seal } from "../../wire/signature-input.ts";
import type { NodeId } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted, reasonOf } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { standard } from "../state-machine/keyed-ledger.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";

const cluster = await makeCluster(4, 2, 1);
const { dir } = cluster.layout;
const at = (name: string) => join(dir, name);
const readJson = (name: string) => JSON.parse(readFileSync(at(name), "utf8"));
const seedOf = (node: number) => accepted(readKeyFile(at(`node${node}/key.pem`))).secretSeed;
const founding = accepted(readGenesisFile(at("genesis.json")));
const money = interfaceOfModule(accepted(checkSource({ file: "money.hop", text: standard("std/money") })));
/** With a new object for the genesis, a check knows no change but those in the receipt. */
const check = (receipt: unknown) => checkReceipt(readJson("genesis.json"), receipt as Receipt, money);
const bank = principalOf(String(readJson("genesis.json").clients[0].publicKey));
const u = { issuer: bank, code: "USD" };
const account = (owner: string) => ({ owner, name: "main" });
const balance = `get purse[Unit(key("${bank.slice(4)}"), "USD"), main(key("${bank.slice(4)}"))].amount`;
test.after.always(cluster.dispose);

async function juno(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runJunoHere([...args, "--dir", dir]);
  if (code !== 0) throw new Error(`exit code ${code}: ${stdout}${stderr}`);
  return stdout;
}

async function writeReceipts(name: string): Promise<void> {
  const args = JSON.stringify({ u, to: account(bank), n: "7" });
  const [{ index }] = JSON.parse(
    await juno(
      "contract",
      "call",
      "std/money",
      "issue",
      "--args",
      args,
      "--receipt",
      at(`${name}-call.json`),
      "-o",
      "json",
    ),
  );
  await juno(
    "contract",
    "query",
    "std/money",
    balance,
    "--at-least",
    `${index}`,
    "--receipt",
    at(`${name}-query.json`),
  );
}

/** The same answer in another node's name. */
function signedAgain(answer: string, id: number, seed: Uint8Array): string {
  const opened = open(Buffer.from(answer, "base64"), founding.clusterId);
  if (!opened.ok || opened.value.body.$case !== "queryResponse") throw new Error("not an answer");
  const node = id as NodeId;
  const signed = encodeSigned(founding.clusterId, node, {
    $case: "queryResponse",
    value: { ...opened.value.body.value, node },
  });
  return Buffer.from(seal(sha256, "queryResponse", signed, (input) => opensslEngine.sign(input, seed))).toString(
    "base64",
  );
}

test.serial("juno verify shows a call with its result, and a balance", async (t) => {
  for (const node of [0, 1, 2, 3]) cluster.start(node, oneThread);
  await cluster.leader();
  await juno("contract", "publish", "std/money");
  await juno("member", "card", "--host", "127.0.0.1");
  await juno("member", "add", at("node4.card"), "--standby");
  await writeReceipts("first");
  t.regex(
    await juno("verify", at("first-call.json")),
    /^Valid: .*std\/money.issue .*"n":"7".*Issued.*none -> Coin \{ amount = 7 \}/s,
  );
  t.like(JSON.parse(await juno("verify", at("first-query.json"), "-o", "json")), [
    { query: { expression: balance }, value: "7" },
  ]);
  const unpaid = JSON.stringify({ u, from: account(bank), to: { owner: bank, name: "shop" }, n: "8" });
  await t.throwsAsync(juno("contract", "call", "std/money", "transfer", "--args", unpaid, "--receipt", at("no.json")));
  await t.throwsAsync(juno("verify", at("no.json")), { message: /^exit code 1: Valid: .*REFUSED/s });
  const { proof, changes } = readJson("no.json");
  writeFileSync(at("proof.json"), JSON.stringify({ version: 2, proof, changes }));
  await t.throwsAsync(juno("verify", at("proof.json")), {
    message: /^exit code 5: .*does not show the command's result, only a proof of its entry\. .*juno\S* receipt INDEX/,
  });
  writeFileSync(at("bare.json"), JSON.stringify(proof));
  await t.throwsAsync(juno("verify", at("bare.json")), { message: /^exit code 5: .*not a receipt.* receipt INDEX/ });
  const strangers = join(temporaryFolder(t), "genesis.json");
  writeFileSync(strangers, renderGenesis({ ...founding.genesis, name: "strangers" }));
  await t.throwsAsync(juno("verify", at("first-call.json"), "--genesis", strangers), {
    message: /^exit code 5: .*of this cluster\. Name .* genesis with --genesis$/m,
  });
  await t.throwsAsync(juno("verify", at("first-call.json"), "--genesis", at("none.json")), {
    message: /^exit code 2: .*there, or name your own copy with --genesis$/m,
  });
  writeFileSync(at("false.json"), JSON.stringify({ ...readJson("first-query.json"), question: btoa("std/money\n7") }));
  await t.throwsAsync(juno("verify", at("false.json")), { message: /^exit code 5: .*another question/ });
});

test.serial("end users' calls are relayed, and refusals and concurrent commands get receipts", async (t) => {
  await using ledger = await connect(at("client0/config.toml"));
  const [ann, bob] = (await Promise.all([0, 1].map(() => crypto.subtle.generateKey("Ed25519", false, ["sign"])))) as [
    KeyPair,
    KeyPair,
  ];
  const users = [await principalOf(ann.publicKey), await principalOf(bob.publicKey)];
  const genesis = readJson("genesis.json");
  const call = { module: "std/money", command: "retire", args: { u, from: account(bank), n: 1n } };
  const half = await signCall({ genesis, interface: money, call, keys: [ann, bob.publicKey], after: 0 });
  t.like(readSignedCall(half, money), { args: { n: "1" }, signers: users });
  await t.throwsAsync(ledger.send({ signed: half }), { message: /have not signed yet/ });
  const signed = await addSignature(genesis, half, bob);
  const { result } = await t.throwsAsync(ledger.send({ signed }, { receipt: true }), { instanceOf: Refused });
  t.like(accepted(check(result.receipt)), { ok: false, fault: { name: "NotSigned" }, signedBy: users });
  t.regex(reasonOf(check({ ...readJson("first-call.json"), proof: result.receipt?.proof })), /for another command/);

  const proven = ["A", "B", "C"].map((name) => ledger.send(`CreateAccount ${name}`, { receipt: true }));
  for (let i = 0; i < 10; i++) await ledger.send("ObserveAccounts");
  for (const { receipt, index, text } of await Promise.all(proven)) t.like(accepted(check(receipt)), { index, text });
});

test.serial("forged receipts are refused", (t) => {
  const receipt = readJson("first-call.json");
  const {
    answers: [one, other],
    proof,
  } = receipt;
  const another = JSON.parse(renderGenesis({ ...founding.genesis, name: "another" }));
  t.regex(reasonOf(checkReceipt(another, receipt)), /not answers of this cluster/);
  t.regex(reasonOf(check({ ...receipt, answers: [one, one] })), /1 of 2 validators/);
  t.true(check({ ...receipt, answers: [2, 3].map((node) => signedAgain(one, node, seedOf(node))) }).ok);
  t.regex(
    reasonOf(check({ ...receipt, answers: [one, signedAgain(one, 4, seedOf(4))] })),
    /node 4 is not signed by a validator/,
  );
  for (const index of [`${proof.index}`, proof.index + 0.5])
    t.regex(reasonOf(check({ ...receipt, proof: { ...proof, index } })), /whole number/);
  for (const malformed of [null, {}, { ...receipt, answers: [] }, { ...receipt, proof: undefined }])
    t.false(check(malformed).ok);
  const bytes = Buffer.from(other, "base64");
  for (let place = 0; place < bytes.length; place += 37) {
    const changed = Buffer.from(bytes.with(place, (bytes[place] ?? 0) ^ 1)).toString("base64");
    t.false(check({ ...receipt, answers: [one, changed] }).ok);
  }
});

test.serial("receipts hold before and after every validator's key has gone", async (t) => {
  const oldSeeds = [0, 1].map(seedOf);
  await juno("member", "remove", "node1", "node2", "node3", "node4", "--force");
  await juno("keys", "rotate", "node0", "--force");
  await writeReceipts("last");
  const last = readJson("last-query.json");
  t.like(accepted(check(last)), { value: "14", nodes: [0] });
  t.like(accepted(check(readJson("last-call.json"))), { call: { args: { n: "7" } } });
  t.like(accepted(check({ ...readJson("first-query.json"), changes: last.changes })), { value: "7" });
  t.false(check({ ...last, changes: [] }).ok);
  t.false(check({ ...last, answers: oldSeeds.map((seed, node) => signedAgain(last.answers[0], node, seed)) }).ok);
});
