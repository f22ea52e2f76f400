/** Backup, restore, audit, recover and `--ledger` open only certified states. The folders are those that version 0.2 wrote. */
import { copyFileSync, existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { openLedgerFile } from "../../../cluster/replica/known-log.ts";
import { openState } from "../../../cluster/replica/open-state.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { headBytes } from "../../../ledger/snapshots/checkpoint-file.ts";
import { openStore } from "../../../ledger/store/store.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { encodeSnapshotHead, readSnapshotHead } from "../../../wire/snapshot.ts";
import type { LogIndex, NodeId } from "../../../wire/types.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { must } from "../../e2e/member-changes.ts";
import { editCheckpoint, edited } from "../../ledger/edit-checkpoint.ts";
import { unpack } from "../../upgrades/unpack.ts";

const { verify } = await loadEngine("openssl");
const notCertified = /is not the state that validators certified at index 200/;

function setUp(t: ExecutionContext) {
  const dir = unpack(new URL("../../upgrades/0.2/cluster/", import.meta.url), "juno-data");
  t.teardown(() => rmSync(dirname(dir), { recursive: true, force: true }));
  const at = (...names: string[]): string => join(dir, ...names);
  const juno = async (isOk: boolean, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runJunoHere(args.includes("--dir") ? args : [...args, "--dir", dir]);
    t.is(code === 0, isOk, `${args.join(" ")}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const { bank, alice } = JSON.parse(readFileSync(at("expected.json"), "utf8"));
  const question = `get purse[Unit(${bank}, "USD"), main(${alice})].amount`;
  return {
    at,
    juno,
    genesisIn: (folder: string) => must(readGenesisFile(at(folder, "genesis.json"))).genesis,
    recover: (isOk: boolean, to: string, ...from: string[]) =>
      juno(isOk, "recover", ...from.map((one) => at(one)), "--dir", at(to), "--base-port", "0"),
    balance: (isOk: boolean, ledger: string, ...more: string[]) =>
      juno(isOk, "contract", "query", "std/money", question, "--ledger", at(ledger), ...more),
  };
}

test.serial("no changed bytes open, whether the log or a snapshot's head has the reports", (t) => {
  const { at, genesisIn } = setUp(t);
  using ledger = openLedgerFile(at("node0/data/ledger.sqlite"), { genesis: genesisIn(""), verify });
  const file = at("node0/data/checkpoint");
  const bytes = readFileSync(file);
  const short = { ...ledger.log, last: 200 as LogIndex };
  const places = Array.from({ length: 12 }, (_, i) => [
    headBytes + 4 * i,
    Math.floor((i * (bytes.length - 4)) / 11),
  ]).flat();
  for (const log of [ledger.log, short]) {
    for (const place of places) {
      writeFileSync(file, edited(bytes, place, "forged"));
      t.false(openState(file, log, () => true).ok, `at ${place}`);
    }
    writeFileSync(file, bytes);
    t.like(
      openState(file, log, ({ point }) => point.index),
      { value: 200 },
    );
  }
  const headFile = at("node0/data/snapshot-200.head");
  const head = must(readSnapshotHead(readFileSync(headFile)));
  const one = head.certificate.slice(0, 1);
  writeFileSync(headFile, encodeSnapshotHead({ ...head, certificate: [...one, ...one, ...one] }));
  t.false(openState(file, short, () => true).ok, "one validator's report, three times");
});

for (const how of ["damaged", "forged"] as const) {
  test.serial(`backup, audit and restore refuse a ${how} checkpoint`, async (t) => {
    const { at, juno, balance } = setUp(t);
    const reason = how === "damaged" ? /checkpoint.* is damaged/ : notCertified;
    editCheckpoint(at("node1/data/checkpoint"), how);
    t.regex(await juno(false, "backup", "node1", at("new.sqlite")), reason);
    t.false(existsSync(at("new.sqlite")));
    t.regex(await juno(false, "audit", at("node1/data")), reason);

    const backup = new DatabaseSync(at("backup-pruned.sqlite"));
    backup
      .prepare("UPDATE attachment SET bytes = ? WHERE name = 'checkpoint'")
      .run(readFileSync(at("node1/data/checkpoint")));
    backup.close();
    t.regex(await juno(false, "audit", at("backup-pruned.sqlite")), reason);
    t.regex(
      await juno(false, "restore", at("backup-pruned.sqlite"), "--host", "127.0.0.1", "--dir", at("new")),
      reason,
    );
    t.false(existsSync(at("new")));
    t.regex(await balance(false, "backup-pruned.sqlite"), reason);
  });
}

test.serial("an edited checkpoint does not change the state of a recovered cluster", async (t) => {
  const { at, genesisIn, recover } = setUp(t);
  await recover(true, "honest", "node0", "node1");
  for (const file of globSync(at("node[01]/data/{checkpoint,snapshot-?00}"))) editCheckpoint(file, "forged");
  t.regex(await recover(true, "edited", "node1", "node0"), notCertified);
  t.deepEqual(genesisIn("edited").origin?.root, genesisIn("honest").origin?.root);
  await recover(true, "archived", "node1");
  t.deepEqual(genesisIn("archived").origin?.root, genesisIn("honest").origin?.root);
  for (const file of globSync(at("node1/data/ledger-*.sqlite"))) rmSync(file);
  for (const other of globSync(at("{node[02-9],gateway}/data"))) rmSync(other, { recursive: true });
  t.regex(await recover(false, "alone", "node1"), /add another node's folder or a backup/);
});

test.serial(
  "the backup of a pruned node, and a successor without a checkpoint of its own, can be recovered and queried",
  async (t) => {
    const { at, juno, genesisIn, recover, balance } = setUp(t);
    await recover(true, "second", "backup-pruned.sqlite");
    const file = at("second/node0/data/ledger.sqlite");
    const allocate = (bytes: number): Uint8Array => new Uint8Array(bytes);
    must(openStore({ file, genesis: genesisIn("second"), node: 0 as NodeId, create: true, verify, allocate })).close();
    const second = ["--dir", at("second")];
    t.regex(await balance(true, "second/node0/data", ...second), /^73 for/);
    t.regex(await balance(false, "second/node0/data", "--at", "5", ...second), /use a ledger of the cluster before/);
    await juno(true, "audit", file, "--origin", at("backup-pruned.sqlite"), ...second);
    await recover(true, "third", "second/node0");
    copyFileSync(at("node0/data/checkpoint"), at("second/node0/data/checkpoint"));
    t.regex(await recover(false, "fourth", "second/node0"), /is not the state that the genesis names/);
  },
);

test.serial("a log that was pruned between two changes answers like the whole one", async (t) => {
  const { at, balance } = setUp(t);
  t.regex(await balance(true, "node1/data"), /^73 for/);
  t.is(await balance(true, "node1/data", "--at", "150"), await balance(true, "node0/data", "--at", "150"));
  t.regex(await balance(false, "node1/data", "--at", "50"), /entries 1 to 31 are missing/);
  t.regex(
    await balance(true, "node1/data", "--at", "50", "--ledger", at("node1/data/ledger-1-31.sqlite")),
    /at index 50/,
  );
});

test.serial("a successor's nodes and clients get the timeout scale of the flag, or else the old one", async (t) => {
  const { at, juno, recover } = setUp(t);
  const configOf = (...folder: string[]) => readFileSync(at(...folder, "config.toml"), "utf8");
  writeFileSync(at("node0/config.toml"), configOf("node0").replace("[consensus]", "[consensus]\ntimeoutScale = 3"));
  await recover(true, "kept", "node0");
  await juno(true, "recover", at("node0"), "--dir", at("given"), "--base-port", "0", "--timeout-scale", "5");
  for (const member of ["node0", "client0"]) {
    t.regex(configOf("kept", member), /^timeoutScale = 3\b/m, member);
    t.regex(configOf("given", member), /^timeoutScale = 5\b/m, member);
  }
});
