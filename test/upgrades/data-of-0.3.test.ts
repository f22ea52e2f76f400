/** The files and programs of version 0.3 keep working (0.3/README.md). */

import { spawnSync } from "node:child_process";
import { globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, mostlyIdle } from "../e2e/cluster-processes.ts";
import { checkReplay } from "./check-replay.ts";
import { junoIn, printed, startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";

const root = join(import.meta.dirname, "../..");
const dir = unpack(new URL("0.3/cluster/", import.meta.url), "juno-data");
const at = (name: string) => join(dir, name);
const readJson = (file: string) => JSON.parse(readFileSync(file, "utf8"));
const { balance, keyedIndex } = readJson(at("expected.json"));
const { entries } = readJson(at("entries.json"));
const cluster = clusterOf(accepted(findCluster(dir)));
const juno = junoIn.bind(undefined, dir);

test.after.always(async () => {
  await cluster.dispose();
  rmSync(dirname(dir), { recursive: true, force: true });
});

function unpackFor(t: ExecutionContext, name: string): string {
  const folder = unpack(new URL(`0.3/${name}/`, import.meta.url), "juno-data");
  t.teardown(() => rmSync(dirname(folder), { recursive: true, force: true }));
  return folder;
}

const textOf = (name: string) => readFileSync(new URL(`0.3/${name}.txt`, import.meta.url), "utf8");

/** Runs a program of that version's pages, with today's modules in place of the package. */
async function run(t: ExecutionContext, name: string, text: string, wanted: RegExp, gateway = ""): Promise<void> {
  const program = name.endsWith(".py") ? "python3" : process.execPath;
  if (spawnSync(program, ["--version"]).error) return console.log(`${program} is not installed`);
  const local = text
    .replaceAll('"juno-bft"', '"./client/index.ts"')
    .replaceAll('"juno-bft/http"', '"./sdk/index.ts"')
    .replaceAll(/http:\/\/localhost:10300|https:\/\/books\.example\.org/g, gateway);
  writeFileSync(join(dirname(dir), name), name.endsWith(".py") ? local : `${local}console.log("the end");`);
  await printed(dir, t, [program, name], wanted);
}

/** The pages' fragments, in one program with what they take for granted. */
function fragments(): string {
  const block = (...parts: string[]) => `{\n${parts.join("\n")}\n}\n`;
  const [signerImport, ...signer] = textOf("http-signer.ts").split("\n");
  return `${signerImport}
import { readFileSync } from "node:fs";
import { connect } from "juno-bft";
import { checkReceipt, principalOf, readSignedCall, signCall } from "juno-bft/http";
import { shop } from "./shop.ts";
const genesis = JSON.parse(readFileSync("juno-data/genesis.json", "utf8"));
const seller = await principalOf(genesis.clients[2].publicKey);
${block(
  'const pem = /BEGIN PRIVATE KEY-+([^-]*)/.exec(readFileSync("juno-data/client0/key.pem", "utf8"))[1];',
  'const key = await crypto.subtle.importKey("pkcs8", Buffer.from(pem, "base64"), "Ed25519", false, ["sign"]);',
  ...signer,
  "console.log(text);",
)}
${block(
  'await using ledger = await connect("juno-data/client1/config.toml");',
  'const me = ledger.principal(), u = { issuer: me, code: "USD" };',
  'const from = { owner: me, name: "main" }, to = { owner: me, name: "savings" }, payments = [{ u, from, to, n: 1 }];',
  textOf("javascript-contracts.mjs"),
  'const call = { module: "std/money", command: "transfer", args: payments[0] }, invoice = undefined;',
  textOf("receipts.mjs"),
)}
${block(
  'const ledger = openLedger("http://localhost:10300"), key = "an order", index = 1;',
  'const keyPair = await crypto.subtle.generateKey("Ed25519", false, ["sign"]);',
  'const offer = { seller: await principalOf(keyPair.publicKey), item: "Coffee", price: 2n };',
  'const call = { module: "shop", command: "offer", args: offer };',
  textOf("application-signed.mjs"),
  "console.log(command, checkReceipt(genesis, receipt).ok);",
)}
${textOf("application-types.ts")}`;
}

test.serial("the log replays to the outcomes and hashes that version 0.3 gave it", async (t) => {
  t.true(entries.length >= keyedIndex);
  await checkReplay(dir, t);
});

test.serial("its archive and backups audit, answer queries, and make a new node", async (t) => {
  await juno(t, 0, "audit", ...globSync(at("node1/data/*.sqlite")));
  for (const backup of ["backup.sqlite", "backup-pruned.sqlite"]) {
    await juno(t, 0, "audit", at(backup));
    t.regex(await juno(t, 0, "contract", "query", "std/money", balance, "--ledger", at(backup)), /^1234563 for/);
  }
  await juno(t, 0, "restore", at("backup-pruned.sqlite"), "--host", "127.0.0.1");
});

test.serial("its receipts verify, and say what they rest on", async (t) => {
  const shown = {
    issued: /rests on the genesis: it is older than your configuration.*amount = 1234567/s,
    bought: /signer {3}@client1\n.*shop\.Bought/s,
    refused: /REFUSED {2}Fault NotSigned/,
    "balance-before": /result {3}1234563 for/,
    "balance-after": /2 of 4 validators\ntrust {4}This rests on your configuration.*result {3}1234563 for/s,
    gateway: /rests on your configuration.*AdjustAccount Acct1 5%1/s,
  };
  const stranger = join(dirname(dir), "genesis.json");
  writeFileSync(stranger, readFileSync(at("genesis.json")));
  for (const [name, wanted] of Object.entries(shown)) {
    const verify = ["verify", at(`receipts/${name}.json`), "--strict"];
    t.regex(await juno(t, 0, ...verify), wanted);
    t.regex(await junoIn(root, t, 0, ...verify, "--genesis", stranger), /rests on the genesis alone/);
  }
});

test.serial("three founders' ledger audits, their cards join, and receipts with one signature say so", async (t) => {
  const folder = unpackFor(t, "founded");
  const founded = junoIn.bind(undefined, folder, t);
  const { logHash: head } = readJson(join(folder, "expected.json"));
  t.true((await founded(0, "audit", join(folder, "north/data"))).includes(head));
  for (const name of ["issued", "balance"]) {
    const file = join(folder, `receipts/${name}.json`);
    const warning = /signed by (\w+), 1 of 3 validators\nWARNING {2}Fewer than a quorum.*key of \1 alone could forge/;
    t.regex(await founded(0, "verify", file), warning);
    t.regex(await founded(5, "verify", file, "--strict"), /NOT VALID/);
  }
  // As before the node's first start.
  rmSync(join(folder, "north/data"), { recursive: true });
  rmSync(join(folder, "north/key.pem.reached"));
  writeFileSync(join(folder, "north/key.pem.unused"), readFileSync(at("spare/key.pem.unused")));
  const joined = await founded(0, "found", "join", ...globSync(join(folder, "*.card")), "--name", "trade");
  t.regex(joined, /3 validators: one may crash, none may lie/);
});

test.serial("its certificates connect a client and a node, and its authority renews them", async (t) => {
  t.timeout(120_000);
  const folder = unpackFor(t, "tls");
  const ports = await freePorts(2, "127.0.0.1");
  for (const file of globSync(join(folder, "*/config.toml"))) {
    const text = readFileSync(file, "utf8");
    writeFileSync(
      file,
      text.replaceAll(/127\.0\.0\.1:23([45])00/g, (_, digit) => `127.0.0.1:${ports[digit - 4]}`),
    );
  }
  const secured = clusterOf(accepted(findCluster(folder)));
  t.teardown(() => secured.dispose());
  secured.start(0, mostlyIdle);
  await junoIn(folder, t, 0, "send", "CreateAccount A", "--timeout", "100");
  await junoIn(folder, t, 0, "keys", "certify", join(folder, "client0/tls/cert.pem"));
  await junoIn(folder, t, 0, "send", "CreateAccount B", "--timeout", "100");
  // The node's certificate has no key identifiers, and the renewed authority has.
  await junoIn(folder, t, 0, "keys", "renew-authority");
  await junoIn(folder, t, 0, "send", "CreateAccount C", "--timeout", "100");
});

test.serial("nodes, gateway and mirror continue from its files, and serve the programs of its pages", async (t) => {
  t.timeout(240_000);
  for (const node of [0, 1, 2]) cluster.start(node, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", ...mostlyIdle });
  await juno(t, 0, "send", "ObserveAccounts", "--timeout", "120");
  const url = await startGateway(dir, t);
  const repeat = { method: "POST", headers: { "Idempotency-Key": "order 17" }, body: "AdjustAccount Acct1 5%1" };
  const { receipt } = readJson(at("receipts/gateway.json"));
  t.like(await (await fetch(`${url}/v1/commands?wait=30&receipt=1`, repeat)).json(), { index: keyedIndex, receipt });

  for (const folder of ["client", "cluster", "state-machine", "sdk"])
    symlinkSync(join(root, folder), join(dirname(dir), folder));
  writeFileSync(join(dirname(dir), "shop.ts"), textOf("shop-types.ts"));
  const page = (name: string, wanted: RegExp) => run(t, name, textOf(name), wanted, url);
  await page("readme-pay.mjs", /^Paid at index \d+, say validators \d and \d\n.*main: 70 USD.*the end/s);
  await page("javascript-client.mjs", /^the end/);
  await page("javascript-modules.ts", /^\d+ \[ \d, \d \] Success.*the end/s);
  await page("http-send.py", /^Created Account: "Python"/);
  await page("http-client.mjs", /CreateAccount JavaScript/);
  await page("http-follow.py", /^1 rules 3\n.*CreateAccount JavaScript/s);
  await run(t, "fragments.ts", fragments(), /^Created Account: "Bob".*Moved.*offer true\n4n\n\d+ Tea/s, url);

  const page1 = await (await fetch(`${url}/v1/entries?from=1&limit=${keyedIndex}&text=1&typed=1`)).json();
  t.like(Object(page1).entries, entries.slice(0, keyedIndex));
  const mirrored = await runJunoHere(["mirror", at("mirror.sqlite"), "--gateway", url, "--once"]);
  t.is(mirrored.code, 0, mirrored.stderr);
  using mirror = new DatabaseSync(at("mirror.sqlite"), { readOnly: true });
  const column = (sql: string) => mirror.prepare(sql).all().flatMap(Object.values);
  t.deepEqual(column('SELECT item FROM "shop.prices" ORDER BY item'), ["Coffee", "Tea", "Tea"]);
  t.deepEqual(column('SELECT name FROM "rates.Lent" ORDER BY _index'), ["small", "third", "whole"]);
});

test.serial("its cards add a client and a standby", async (t) => {
  await juno(t, 0, "client", "add", at("till.card"));
  await juno(t, 0, "member", "add", at("spare.card"), "--standby");
  t.regex(await juno(t, 0, "member", "list"), /spare/);
  t.is((await runJunoHere(["send", "ObserveAccounts", "--config", at("till/config.toml")])).code, 0);
});
