/** Which validators may sign a receipt, in a cluster that grows from one validator to three, and what the checks say about it. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { connect } from "../../client/index.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkProof, checkReceipt, openLedger, type Proof, type Receipt, withConfiguration } from "../../sdk/index.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Digest, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { encodeVote } from "../../wire/vote-codec.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted, reasonOf } from "../cluster/reason-of.ts";
import { junoIn, startGateway } from "../upgrades/programs.ts";
import { clusterOf, mostlyIdle } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const dir = mkdtempSync(join(tmpdir(), "juno-trust-"));
const at = (name: string) => join(dir, name);
const readJson = (name: string) => JSON.parse(readFileSync(at(name), "utf8"));
const juno = junoIn.bind(undefined, dir);
for (const verb of [["init", "-n", "1"], ...[1, 2].map(() => ["member", "card", "--host", "127.0.0.1"])]) {
  const { code, stderr } = await runJunoHere([...verb, "--base-port", "0", "--dir", dir]);
  if (code !== 0) throw new Error(stderr);
}
const cluster = clusterOf(accepted(findCluster(dir)));
test.after.always(cluster.dispose);
const { clusterId } = accepted(readGenesisFile(at("genesis.json")));
const first = 0 as NodeId;
const { secretSeed } = accepted(readKeyFile(at("node0/key.pem")));
const sign = (input: Uint8Array) => opensslEngine.sign(input, secretSeed);
const query = ["contract", "query", "demo/juno", 'get balances["A"]'];
const knowing = () => withConfiguration(readJson("genesis.json"), readJson("configuration.json"));

/** A receipt as the first validator alone can make it: for any index, and without the changes. */
function forged(receipt: Receipt, index: number, changes: readonly string[] = []): Receipt {
  const opened = open(Buffer.from(receipt.answers[0] ?? "", "base64"), clusterId);
  if (!opened.ok || opened.value.body.$case !== "queryResponse") throw new Error("not an answer");
  const value = { ...opened.value.body.value, node: first, index: index as LogIndex };
  const signed = encodeSigned(clusterId, first, { $case: "queryResponse", value });
  return {
    ...receipt,
    answers: [Buffer.from(seal(sha256, "queryResponse", signed, sign)).toString("base64")],
    changes,
  };
}

/** The same for a proof, under the configuration of the genesis. */
function forgedProof({ certificate, configuration: _, ...proof }: Proof): Proof {
  const hash = Uint8Array.from(Buffer.from(certificate.hash, "hex")) as Digest;
  const value = { term: certificate.term as Term, node: first, index: certificate.index as LogIndex, hash };
  const signature = Buffer.from(sign(encodeVote(clusterId, first, { $case: "commitVote", value }))).toString("hex");
  return { ...proof, changes: [], certificate: { ...certificate, endorsements: [{ node: first, signature }] } };
}

test.serial("three validators: one may crash, none may lie, and receipts have two signatures", async (t) => {
  for (const node of [0, 1, 2]) cluster.start(node, mostlyIdle);
  await juno(t, 0, "send", "CreateAccount A", "--timeout", "120");
  await juno(t, 0, ...query, "--receipt", at("early.json"));
  await juno(t, 0, "member", "add", at("node1.card"), at("node2.card"));
  await juno(t, 0, "member", "list", "--wait");
  await cluster.agreement();
  t.regex(await juno(t, 0, "status", "--timeout", "0"), /^3 validators: one may crash, none may lie$/m);

  // This client has yet to learn of the changes.
  await juno(t, 0, ...query, "--receipt", at("late.json"), "--client", "1");
  const shown = await juno(t, 0, "verify", at("late.json"));
  t.regex(shown, /signed by node\d and node\d, 2 of 3 validators\ntrust +This rests on your configuration/);

  await using library = await connect(at("client0/config.toml"));
  const sdk = openLedger(await startGateway(dir, t));
  for (const [i, ledger] of [library, sdk, library, sdk].entries()) {
    if (i === 2) await cluster.end(((await cluster.leader()) + 1) % 3, "SIGKILL");
    const sent = await ledger.send(`CreateAccount B${i}`, { receipt: true });
    const asked = await ledger.query("demo/juno", 'get balances["A"]', { receipt: true });
    for (const { receipt, noReceipt } of [sent, asked]) {
      if (!receipt) return t.fail(noReceipt);
      const { nodes, trust } = accepted(checkReceipt(readJson("genesis.json"), receipt));
      t.is(nodes.length, 2);
      t.like(trust, { validators: 3, hasEnoughSigners: true, restsOn: "genesis", weakest: { keys: 1, validators: 1 } });
      t.regex(trust.restsOnText, /genesis alone.*key of node0, the only validator in the genesis, could forge it/);
      t.like(accepted(checkReceipt(knowing(), receipt)).trust, { restsOn: "configuration", weakest: { keys: 2 } });
    }
    writeFileSync(at("result.json"), JSON.stringify(sent.receipt));
  }
});

test.serial("the first validator cannot sign for the time of the configuration that the reader knows", async (t) => {
  const [late, early, { index }] = ["late.json", "early.json", "configuration.json"].map(readJson);
  const underOwn = new RegExp(`by your configuration of entry ${index} with 3 validators`);
  // The first validator is also a present one, but one of three is no quorum.
  for (const present of [index, index + 1, index + 1000])
    t.regex(reasonOf(checkReceipt(knowing(), forged(late, present))), /^1 of 2 validators have answered/);
  t.like(accepted(checkReceipt(knowing(), early)).trust, { validators: 1, restsOn: "genesis" });

  const result: Receipt = readJson("result.json");
  if (result.proof === undefined) return t.fail("a result has a proof");
  t.regex(reasonOf(checkReceipt(knowing(), forged(result, 1, result.changes))), /index 1, before the command/);
  t.like(accepted(checkProof(readJson("genesis.json"), forgedProof(result.proof))).trust, { validators: 1 });
  t.regex(reasonOf(checkProof(knowing(), forgedProof(result.proof))), underOwn);
  t.like(accepted(checkProof(knowing(), result.proof)).trust, { restsOn: "configuration", validators: 3 });
  t.throws(() => withConfiguration(readJson("genesis.json"), { ...readJson("configuration.json"), index: 1 }));
});

test.serial(
  "with four validators, juno verify refuses the first one's signature next to the configuration",
  async (t) => {
    cluster.start(cluster.processes.indexOf(undefined), mostlyIdle);
    await juno(t, 0, "member", "card", "--host", "127.0.0.1", "--base-port", "0");
    const grown = clusterOf(accepted(findCluster(dir)));
    grown.start(3, mostlyIdle);
    t.teardown(() => grown.end(3, "SIGKILL"));
    await juno(t, 0, "member", "add", at("node3.card"));
    await juno(t, 0, "member", "list", "--wait");
    const { index } = readJson("configuration.json");
    const stranger = at("stranger");
    mkdirSync(stranger);
    copyFileSync(at("genesis.json"), join(stranger, "genesis.json"));
    const verify = (code: number, ...more: string[]) => junoIn(stranger, t, code, "verify", at("forged.json"), ...more);
    for (const present of [index, index + 1]) {
      writeFileSync(at("forged.json"), JSON.stringify(forged(readJson("late.json"), present)));
      const refusal =
        /NOT VALID: 1 of 2 validators have answered, by your configuration of entry \d+ with 4 validators/;
      t.regex(await juno(t, 5, "verify", at("forged.json")), refusal);
      t.regex(await verify(5, "--genesis", at("genesis.json")), refusal);
      t.regex(await verify(5, "--configuration", at("configuration.json")), refusal);
      t.regex(await verify(0), /node0, 1 of 1 validator\n.*genesis alone.*key of node0 alone could forge it/);
    }
    await juno(t, 0, "verify", at("early.json"));
    await juno(t, 0, "verify", at("late.json"));
    writeFileSync(join(stranger, "configuration.json"), "{}");
    t.regex(await verify(2), /configuration.json is missing, damaged or from another cluster/);
  },
);
