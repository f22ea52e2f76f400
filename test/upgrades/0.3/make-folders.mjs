/**
 * Writes the folders of clusters that have used what version 0.3 added. make.sh runs it in a checkout of commit 54c0e1fe, with that
 * commit's nodes, gateway and `juno` command. Plain JavaScript, since today's types say nothing about it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliCompressSync } from "node:zlib";
import { runJuno } from "../../../cli/application.ts";
import { connect } from "../../../client/index.ts";
import { readGenesisFile } from "../../../cluster/files/genesis-file.ts";
import { stateAt } from "../../../cluster/replica/state-at.ts";
import { audit } from "../../../ledger/audit/audit.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { eventually } from "../../e2e/cluster-processes.ts";

const [target = "", ...only] = process.argv.slice(2);
const work = mkdtempSync(join(tmpdir(), "juno-make-"));
const running = new Map();
/** The folder of the cluster that is being made. */
let dir = "";
const at = (name) => join(dir, name);

/** Runs the `juno` command in this process; its output is shown, and returned. */
async function run(...args) {
  let output = "";
  const write = (text) => {
    output += text;
    return process.stdout.write(text);
  };
  const own = { stdin: {}, stdout: { write }, stderr: process.stderr, env: {}, exitCode: 0 };
  await runJuno({ process: own }, args);
  // One command is meant to be refused.
  if (own.exitCode !== 0 && !args.includes(at("receipts/refused.json"))) throw new Error(`juno ${args.join(" ")}`);
  return output.trim();
}

const juno = (...args) => run(...args, "--dir", dir);
const contract = (...args) => juno("contract", ...args);
const receipt = (name) => ["--receipt", at(`receipts/${name}.json`)];

function start(name, env = {}) {
  const args = ["cli/juno.ts", name === "gateway" ? name : "start", "--config", at(`${name}/config.toml`)];
  const own = name === "gateway" ? {} : { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_LEVEL: "warn" };
  running.set(name, spawn(process.execPath, args, { stdio: "inherit", env: { ...process.env, ...own, ...env } }));
}

async function stop(name) {
  const child = running.get(name);
  running.delete(name);
  if (child.kill("SIGTERM")) await once(child, "exit");
}

const stopAll = () => Promise.all([...running.keys()].map(stop));
const gateway = () => /^listen = "(.*)"/m.exec(readFileSync(at("gateway/config.toml"), "utf8"))[1];

async function http(path, init) {
  return eventually(path, async () => {
    const answer = await fetch(`${gateway()}${path}`, init).catch(() => undefined);
    return answer?.status === 200 ? answer.json() : undefined;
  });
}

const post = (path, key, body) => http(path, { method: "POST", headers: { "Idempotency-Key": key }, body });

async function contracts() {
  const [bank, alice] = [await contract("who"), await contract("who", "--client", "1")];
  const eur = `Unit(${bank}, "EUR")`;
  const [shop, rates] = ["shop.hop", "rates.hop"].map((name) => {
    writeFileSync(at(name), readFileSync(new URL(`modules/${name}`, import.meta.url)));
    return at(name);
  });
  await contract("publish", "std/money", shop, rates);
  await contract("call", "std/money", `issue(${eur}, main(${alice}), 1234567)`, ...receipt("issued"));
  await contract("call", shop, `offer(${bank}, "Tea", 4)`);
  // Alice signs, and the bank submits.
  const key = await run("keys", "show", at("client1/key.pem"));
  const buy = `buy(${bank}, ${alice}, id(0x"01"), "Tea", 4, "=1+1", 0x"")`;
  await contract("call", shop, buy, "--keys", key, "--until", "100000", "--out", at("buy.json"));
  await contract("sign", at("buy.json"), "--client", "1", "--yes");
  await contract("submit", at("buy.json"), ...receipt("bought"));
  const theft = `transfer(${eur}, main(${alice}), main(${bank}), 1)`;
  await contract("call", "std/money", theft, ...receipt("refused"));
  const balance = `get purse[${eur}, main(${alice})].amount`;
  await contract("query", "std/money", balance, ...receipt("balance-before"));
  const calls = [
    ["lend", { name: "small", rate: "1%20", principal: "1000", note: "1%20" }],
    ["lend", { name: "third", rate: "-1%3", principal: "18446744073709551616", note: "" }],
    ["lend", { name: "whole", rate: "7%1", principal: "0", note: "seven" }],
    ["charge", { share: "1%4", fee: "3%200" }],
  ];
  for (const [command, args] of calls) {
    writeFileSync(join(work, "args.json"), JSON.stringify(args));
    await contract("call", rates, command, "--args", join(work, "args.json"));
  }
  return { bank, alice, balance };
}

async function members() {
  await juno("member", "replace", "node3", "--host", "127.0.0.1");
  start("node4");
  await juno("member", "list", "--wait");
  await juno("send", "ObserveAccounts");
  await stop("node3");
  // These two cards wait for an admin.
  await juno("client", "card", "--name", "till");
  await juno("member", "card", "--host", "127.0.0.1", "--name", "spare", "--id", "9");
}

/** A gateway that is behind a pruned node may get a snapshot instead of the entries. */
async function gatewayHasAll() {
  const [{ index }] = JSON.parse(await juno("send", "ObserveAccounts", "-o", "json"));
  await http(`/v1/accounts?atLeast=${index}`);
}

async function checkpoints() {
  for (const pattern of ["snapshot-100.head", "snapshot-200.head"]) {
    await gatewayHasAll();
    await juno("send", ...Array(92).fill("AdjustAccount Acct2 1%1"), "--timeout", "300");
    await eventually(pattern, async () => globSync(at(`node1/data/${pattern}`))[0]);
  }
  await eventually("an archive", async () => globSync(at("node1/data/ledger-1-*.sqlite"))[0]);
}

async function hashes(node) {
  const { verify } = await loadEngine("simd");
  const { genesis } = readGenesisFile(at("genesis.json")).value;
  const file = at(`${node}/data/ledger.sqlite`);
  const { commitIndex, head } = audit({ file, genesis, verify });
  const { stateMachine } = stateAt({ files: globSync(at(`${node}/data/*.sqlite`)), genesis, verify }, undefined).value;
  return { commitIndex, logHash: head, stateHash: Buffer.from(stateMachine.stateHash()).toString("hex") };
}

const writeJson = (name, value) => writeFileSync(at(name), `${JSON.stringify(value, null, 2)}\n`);

/** Copies the cluster's files, the binary and the long ones compressed. */
function keep(name) {
  rmSync(join(target, name), { recursive: true, force: true });
  for (const file of globSync("**", { cwd: dir })) {
    if (!statSync(at(file)).isFile() || /^node3|\.(log|pid|lock)$|-shm$/.test(file)) continue;
    const bytes = readFileSync(at(file));
    if (bytes.length === 0) continue;
    const isCompressed = /(data|receipts)\/|\.sqlite$|entries\.json$/.test(file);
    const to = join(target, name, isCompressed ? `${file}.br` : file);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, isCompressed ? brotliCompressSync(bytes) : bytes);
  }
}

async function cluster() {
  await juno("init", "--base-port", "0", "--transport", "ipc");
  mkdirSync(at("receipts"));
  for (const name of ["node0", "node2", "node3", "gateway"]) start(name);
  start("node1", { JUNO_LOG_KEEP_ENTRIES: "50" });
  await juno("send", "CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 100000%1", "--timeout", "300");
  const made = await contracts();
  await gatewayHasAll();
  await members();
  await checkpoints();
  // Tests that continue this cluster must not dial its ports, which others may have by then.
  await juno("member", "update", "node4", "--peers", `ipc://${dir}/p4`, "--clients", `ipc://${dir}/c4`);
  await contract("query", "std/money", made.balance, ...receipt("balance-after"));
  const keyed = await post("/v1/commands?wait=30&receipt=1", "order 17", "AdjustAccount Acct1 5%1");
  writeJson("receipts/gateway.json", keyed);
  await http(`/v1/accounts?atLeast=${keyed.index}`);
  await run("mirror", at("mirror.sqlite"), "--gateway", gateway(), "--once");
  writeFileSync(at("entries.json"), JSON.stringify(await http("/v1/entries?from=1&limit=1000&text=1&typed=1")));
  await juno("backup", "node0", at("backup.sqlite"));
  await juno("backup", "node1", at("backup-pruned.sqlite"));
  await juno("backup", "gateway", at("backup-keys.sqlite"));
  await stopAll();
  writeJson("expected.json", { ...(await hashes("node0")), ...made, keyedIndex: keyed.index });
}

/** Three founders, whose receipts have one signature. Only north's folders are kept. */
async function founded() {
  const names = ["north", "east", "south"];
  const dirs = names.map((name) => (name === "north" ? dir : join(work, name)));
  for (const [i, name] of names.entries()) {
    const place = ["--host", "127.0.0.1", "--base-port", `${23_400 + i}`];
    await run("found", "card", "--name", name, ...place, "--dir", dirs[i], "--out", at(`${name}.card`));
  }
  const cards = names.map((name) => at(`${name}.card`));
  for (const [i, name] of names.entries()) {
    dir = dirs[i];
    await juno("found", "join", ...cards, "--name", "trade");
    start(name);
  }
  [dir] = dirs;
  mkdirSync(at("receipts"));
  await juno("send", "CreateAccount Acct1", "--timeout", "300");
  const bank = await contract("who");
  const usd = `Unit(${bank}, "USD")`;
  await contract("publish", "std/money");
  await contract("call", "std/money", `issue(${usd}, main(${bank}), 50)`, ...receipt("issued"));
  await contract("query", "std/money", `get purse[${usd}, main(${bank})].amount`, ...receipt("balance"));
  await stopAll();
  writeJson("expected.json", await hashes("north"));
}

async function tls() {
  await juno("init", "-n", "1", "--clients", "1", "--tls", "--base-port", "23400");
  // The usual two years would end the test.
  await juno("keys", "certify", ...globSync(at("*/tls/cert.pem")), "--days", "7000");
}

/**
 * A sole validator certifies a checkpoint at index 100 that has rows twice. It makes the checkpoint while it replays its log: how far a
 * running node gets with encoding between two commands depends on the machine.
 */
async function wrongCheckpoint(env) {
  await juno("init", "-n", "1", "--clients", "1", "--base-port", "0", "--transport", "ipc");
  start("node0", { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100000" });
  await juno("send", "CreateAccount Acct1", "--timeout", "300");
  await contract("publish", fileURLToPath(new URL("modules/grid.hop", import.meta.url)));
  const ledger = await connect(at("client0/config.toml"));
  const fill = (first, step, count, stays) => ({
    module: "grid",
    command: "fill",
    args: { first, step, count, stays },
    gas: 1_000_000,
  });
  const times = (length, make) => Array.from({ length }, (_, i) => make(i));
  const { index } = (await ledger.sendAll(times(32, (i) => fill(16_000 * i, 16, 1000, true)))).at(-1);
  // These open so many other rows that all pages at the table's end are packed.
  const packs = times(6, (i) => fill(72_000 * i, 16, 4500, false));
  const splits = times(5, (i) => fill(472_000 + 8000 * i, 2, 4000, false));
  await ledger.sendAll(times(100 - index - packs.length, () => "AdjustAccount Acct1 1%1"));
  await ledger.sendAll([...packs, ...splits, ...packs]);
  await ledger.close();
  await stopAll();
  start("node0", env);
  await eventually("a checkpoint", async () => globSync(at("node0/data/snapshot-100.head"))[0]);
  if (env !== undefined)
    await eventually("an archive", async () => globSync(at("node0/data/ledger-1-*.sqlite"))[0], 15_000);
  await juno("send", "AdjustAccount Acct1 1%1");
  await stopAll();
  writeJson("expected.json", await hashes("node0"));
}

async function sole() {
  await wrongCheckpoint();
}

/** The log has lost its beginning, so that the node no longer starts. */
async function pruned() {
  await wrongCheckpoint({ JUNO_LOG_KEEP_ENTRIES: "10" });
  start("node0");
  await eventually("the node's end", async () => running.get("node0").exitCode ?? undefined, 20_000);
}

try {
  for (const make of [cluster, founded, tls, sole, pruned]) {
    if (only.length > 0 && !only.includes(make.name)) continue;
    dir = join(work, make.name);
    mkdirSync(dir);
    await make();
    keep(make.name);
  }
} finally {
  await stopAll();
  rmSync(work, { recursive: true, force: true });
}
