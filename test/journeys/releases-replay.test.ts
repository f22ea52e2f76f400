/** The data of every release audits and replays to the hashes that it had, and its receipts verify. No node runs here. */
import { globSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { stateAt } from "../../cluster/replica/state-at.ts";
import { loadForReplay } from "../../config/files/application-file.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { audit } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { accepted } from "../cluster/reason-of.ts";
import { checkReplay } from "../upgrades/check-replay.ts";
import { junoIn } from "../upgrades/programs.ts";
import { lastRelease } from "../upgrades/releases.ts";
import { checkHashes, folder, read } from "../upgrades/saved-cluster.ts";

/** `dir` is a copy of the saved folder. */
type Check = (t: ExecutionContext, dir: string) => Promise<void>;

const { verify } = await loadEngine("simd");

/** By the folders of test/upgrades. Their READMEs say what they hold. */
const checks: Readonly<Record<string, Check>> = {
  "0.1/cluster": async (t, dir) => {
    const expected = JSON.parse(read(dir, "expected.json"));
    const { genesis } = accepted(readGenesisFile(join(dir, "genesis.json")));
    const ledgerOf = (node: number) => join(dir, `node${node}/data/ledger.sqlite`);
    const [{ commitIndex, logHash, stateHash }] = expected;
    for (const node of [0, 1, 2, 3]) {
      t.like(audit({ file: ledgerOf(node), genesis, verify }), { ok: true, commitIndex, head: logHash });
      using db = new DatabaseSync(ledgerOf(node), { readOnly: true });
      const evidence = db.prepare("SELECT kind, accused FROM evidence").all();
      // The validator that lied did not accuse itself.
      t.deepEqual(
        evidence.map(({ kind, accused }) => `${kind} ${accused}`),
        node === 3 ? [] : ["equivocation 3"],
      );
    }
    // The logs are equal, so one replay stands for all.
    const { stateMachine } = accepted(stateAt({ files: [ledgerOf(0)], genesis, verify }, undefined));
    t.is(Buffer.from(stateMachine.stateHash()).toString("hex"), stateHash);
    for (const [question, answer] of [
      ['register\nget entries["ann"]', 'Entry { text = "hello", size = 5 } for 144 gas'],
      ["wide\n(get functions[40])(2)", "42 for 260 gas"],
      ["wide\nget rows[3]", "Fault UpgradeUnderWay in asked, for 101 gas"],
    ])
      t.like(decodeOutcome(stateMachine.query(Buffer.from(question))), { outcome: { text: answer } });
  },
  "0.2/cluster": async (t, dir) => {
    await checkReplay(dir, t);
    await auditCopies(t, dir);
    const { bank, alice, keyedIndex } = JSON.parse(read(dir, "expected.json"));
    t.true(entriesIn(dir).length >= keyedIndex);
    t.regex(await query(t, dir, "std/money", `get purse[Unit(${bank}, "USD"), main(${alice})].amount`), /^73 for/);
  },
  "0.3/cluster": async (t, dir) => {
    await checkReplay(dir, t);
    await auditCopies(t, dir);
    const { balance, keyedIndex } = JSON.parse(read(dir, "expected.json"));
    t.true(entriesIn(dir).length >= keyedIndex);
    for (const backup of ["backup.sqlite", "backup-pruned.sqlite"])
      t.regex(await query(t, dir, "std/money", balance, backup), /^1234563 for/);
    const shown = {
      issued: /rests on the genesis: it is older than your configuration.*amount = 1234567/s,
      bought: /signer {3}@client1\n.*shop\.Bought/s,
      refused: /REFUSED {2}Fault NotSigned/,
      "balance-before": /result {3}1234563 for/,
      "balance-after": /2 of 4 validators\ntrust {4}This rests on your configuration.*result {3}1234563 for/s,
      gateway: /rests on your configuration.*AdjustAccount Acct1 5%1/s,
    };
    const stranger = dirname(dir);
    writeFileSync(join(stranger, "genesis.json"), read(dir, "genesis.json"));
    for (const [name, wanted] of Object.entries(shown)) {
      const args = ["verify", join(dir, `receipts/${name}.json`)];
      const code = name === "refused" ? 1 : 0;
      t.regex(await junoIn(dir, t, code, ...args), wanted);
      t.regex(await junoIn(stranger, t, code, ...args), /rests on the genesis alone/);
    }
  },
  "0.3/founded": async (t, dir) => {
    const { logHash } = JSON.parse(read(dir, "expected.json"));
    t.true((await junoIn(dir, t, 0, "audit", join(dir, "north/data"))).includes(logHash));
    for (const name of ["issued", "balance"])
      t.regex(await junoIn(dir, t, 5, "verify", join(dir, `receipts/${name}.json`)), /NOT VALID: 1 of 2 validators/);
  },
  "0.3/pruned": checkHashes,
  "0.3/sole": checkHashes,
  "0.4/cluster": async (t, dir) => {
    t.is(entriesIn(dir).length, JSON.parse(read(dir, "expected.json")).callers.seller.index);
    await checkReplay(dir, t);
    await auditCopies(t, dir);
    await verifyAll(t, dir, {
      "receipts/past.json": /AdjustAccount Acct1 5%1/,
      "receipts/posting.json": /"memo":"Pays BILL-2".*"amount":"1240.50"/s,
      "receipts/disclosure.json": /^Valid: deal.*step 1 of 3 by client2.*tea.txt/s,
    });
  },
  "0.5/application": checkApplication,
  "0.5/origin": async (t, dir) => {
    await checkReplay(dir, t);
    await verifyAll(t, dir, { "receipt.json": /Undoes INV-3/ });
  },
  "0.5/recovered": async (t, dir) => {
    await checkHashes(t, dir);
    await verifyAll(t, dir, { "receipt.json": /INV-4/ });
  },
  "0.6/application": async (t, dir) => {
    t.is(globSync(join(dir, "application*.mjs")).length, 3);
    await checkApplication(t, dir);
  },
  "0.6/history": async (t, dir) => {
    await checkHashes(t, dir);
    await verifyAll(t, dir, { "receipt.json": /INV-2/ });
  },
  "0.7/cluster": async (t, dir) => {
    await checkBooks(t, dir);
    await verifyAll(t, dir, { "receipt-INV-3.json": /INV-3/ });
  },
  "0.8/cluster": checkBooks,
  "0.9/cluster": checkBooks,
  "0.10/cluster": checkBooks,
  "0.10/old-store": async (t, dir) => {
    for (const data of ["node0/data", "node1/data", "newest"]) await junoIn(dir, t, 0, "audit", join(dir, data));
  },
  "0.11/cluster": checkBooks,
  "0.12/cluster": checkBooks,
  "0.13/cluster": checkBooks,
  "0.14/cluster": async (t, dir) => {
    await checkBooks(t, dir);
    t.like(entriesIn(dir)[0], { ok: true, command: "rules 7" });
    // Both keys of client0 have issued one currency, into one account.
    const { principal, key, former } = JSON.parse(read(dir, "members.json")).members[1];
    t.deepEqual([former, key === principal], [[principal], false]);
    const owner = `key("${principal.replace("key:", "")}")`;
    t.regex(await query(t, dir, "std/money", `get purse[Unit(${owner}, "USD"), main(${owner})].amount`), /^123 for/);
    // Both sales have paid the pinned fee of 1, and not the newest one of 5.
    t.regex(await query(t, dir, "fees", "fee()"), /^5 for/);
    t.regex(await query(t, dir, "shop", "get takings[0]"), /^212 for/);
  },
};

for (const [name, check] of Object.entries(checks))
  test.serial(`${name} audits and replays`, (t) => check(t, folder(t, name)));

test("every release has a ledger, every saved ledger has a check, and the newest release is the last one", (t) => {
  const cwd = join(import.meta.dirname, "../upgrades");
  const ledgers = globSync("*/*/**/ledger*.sqlite*", { cwd });
  const saved = new Set(ledgers.map((file) => file.split("/", 2).join("/")));
  t.deepEqual([...saved].sort(), Object.keys(checks).sort());
  const folders = readdirSync(cwd, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const versions = folders.map(({ name }) => name).sort(new Intl.Collator("en", { numeric: true }).compare);
  t.deepEqual([...new Set(Object.keys(checks).map(dirname))], versions);
  t.is(versions.at(-1), lastRelease.version);
});

function entriesIn(dir: string): unknown[] {
  return JSON.parse(read(dir, "entries.json")).entries;
}

async function checkApplication(t: ExecutionContext, dir: string): Promise<void> {
  accepted(await loadForReplay(globSync(join(dir, "application*.mjs"))));
  await checkHashes(t, dir);
  await auditCopies(t, dir);
  await verifyAll(t, dir, { "receipt.json": /cas rice 0 white/ });
}

async function checkBooks(t: ExecutionContext, dir: string): Promise<void> {
  await checkHashes(t, dir);
  await checkReplay(dir, t);
  await auditCopies(t, dir);
  await verifyAll(t, dir, { "receipt-INV-1.json": /INV-1/, "receipt-INV-2.json": /INV-2/ });
}

/** Audits the backups, and node1's store with its archives. */
async function auditCopies(t: ExecutionContext, dir: string): Promise<void> {
  for (const backup of [join(dir, "backup.sqlite"), ...globSync(join(dir, "backup-pruned.sqlite"))])
    await junoIn(dir, t, 0, "audit", backup);
  const store = globSync(join(dir, "node1/data/*.sqlite"));
  if (store.length > 0) await junoIn(dir, t, 0, "audit", ...store);
}

async function verifyAll(t: ExecutionContext, dir: string, shown: Readonly<Record<string, RegExp>>): Promise<void> {
  for (const [file, wanted] of Object.entries(shown))
    t.regex(await junoIn(dir, t, 0, "verify", join(dir, file)), wanted);
}

function query(t: ExecutionContext, dir: string, module: string, expression: string, backup = "backup.sqlite") {
  return junoIn(dir, t, 0, "contract", "query", module, expression, "--ledger", join(dir, backup));
}
