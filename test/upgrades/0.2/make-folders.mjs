/**
 * Writes the folders of a cluster that has used what version 0.2 added. make.sh runs it in a checkout of commit 2f4031a, with that
 * commit's nodes, gateway and `juno` command. Plain JavaScript, since today's types say nothing about it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import { runJuno } from "../../../cli/application.ts";
import { readGenesisFile } from "../../../cluster/files/genesis-file.ts";
import { stateAt } from "../../../cluster/node/state-at.ts";
import { audit } from "../../../ledger/audit.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { eventually } from "../../e2e/cluster-processes.ts";

const target = process.argv[2] ?? "";
const dir = mkdtempSync(join(tmpdir(), "juno-make-"));
const running = new Map();

/** Runs the `juno` command in this process; its output is shown, and returned. */
async function run(...args) {
  let output = "";
  const write = (text) => {
    output += text;
    return process.stdout.write(text);
  };
  await runJuno({ process: { stdin: {}, stdout: { write }, stderr: process.stderr, env: {}, exitCode: 0 } }, args);
  return output.trim();
}

const juno = (...args) => run(...args, "--dir", dir);
const contract = (...args) => juno("contract", ...args);

function start(name, env = {}) {
  const args = ["cli/juno.ts", name === "gateway" ? name : "start", "--config", join(dir, name, "config.toml")];
  const own = name === "gateway" ? {} : { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_LEVEL: "warn" };
  running.set(name, spawn(process.execPath, args, { stdio: "inherit", env: { ...process.env, ...own, ...env } }));
}

async function stop(name) {
  const child = running.get(name);
  running.delete(name);
  if (child.kill("SIGTERM")) await once(child, "exit");
}

async function contracts() {
  const [bank, alice] = [await contract("who"), await contract("who", "--client", "1")];
  const usd = `Unit(${bank}, "USD")`;
  const [orders, till] = ["orders.hop", "till.hop"].map((name) => {
    const text = readFileSync(new URL(`modules/${name}`, import.meta.url), "utf8");
    writeFileSync(join(dir, name), text.replace('key("OWNER")', bank));
    return join(dir, name);
  });
  await contract("publish", "std/coin", "std/money");
  await juno("rules", "2");
  await contract("publish", "std/money", "std/note", orders, till);
  await contract("call", "std/money", `issue(${usd}, main(${alice}), 100)`);
  await contract("call", till, `store(${usd}, ${alice}, 20)`, "--client", "1");
  await contract("call", orders, `settle(${usd}, Order("s", 1, main(${bank})), Order("s", 1, main(${alice})), 10)`);
  // Alice signs, and the submitting bank pays: once too much, and once what it has.
  const key = await run("keys", "show", join(dir, "client1/key.pem"));
  for (const amount of [500, 3]) {
    const file = join(dir, `pay-${amount}.json`);
    const call = `transfer(${usd}, main(${bank}), main(${alice}), ${amount})`;
    await contract("call", "std/money", call, "--keys", key, "--until", "100000", "--out", file);
    await contract("sign", file, "--client", "1");
    await contract("submit", file);
  }
  return { bank, alice };
}

async function members() {
  await juno("client", "add", "shop");
  await juno("keys", "rotate", "client1");
  await juno("keys", "rotate", "shop", "--stolen");
  await juno("readonly", "on", "a drill");
  await juno("readonly", "off");
  await juno("member", "replace", "node3", "--host", "127.0.0.1");
  start("node4");
  await juno("member", "list", "--wait");
  await juno("keys", "rotate", "node2");
  await juno("send", "ObserveAccounts");
  await stop("node3");
}

async function http(path, init) {
  const [, url] = /^listen = "(.*)"/m.exec(readFileSync(join(dir, "gateway/config.toml"), "utf8"));
  return eventually(path, async () => {
    const answer = await fetch(`${url}${path}`, init).catch(() => undefined);
    return answer?.status === 200 ? answer.json() : undefined;
  });
}

async function checkpoints() {
  for (const pattern of ["snapshot-100.head", "snapshot-200.head"]) {
    await juno("send", ...Array(85).fill("AdjustAccount Acct2 1%1"), "--timeout", "300");
    await eventually(pattern, async () => globSync(join(dir, "node1/data", pattern))[0]);
  }
  await eventually("an archive", async () => globSync(join(dir, "node1/data/ledger-1-*.sqlite"))[0]);
}

async function hashes() {
  const { verify } = await loadEngine("simd");
  const { genesis } = readGenesisFile(join(dir, "genesis.json")).value;
  const file = join(dir, "node0/data/ledger.sqlite");
  const { commitIndex, head } = audit({ file, genesis, verify });
  const { stateMachine } = stateAt({ files: [file], genesis, verify }, undefined).value;
  return { commitIndex, logHash: head, stateHash: Buffer.from(stateMachine.stateHash()).toString("hex") };
}

/** Copies the cluster's files, the binary and the long ones compressed. */
function keep() {
  rmSync(target, { recursive: true, force: true });
  for (const file of globSync("**", { cwd: dir })) {
    if (!statSync(join(dir, file)).isFile() || /^node3|\.(log|pid|lock)$|-shm$/.test(file)) continue;
    const bytes = readFileSync(join(dir, file));
    if (bytes.length === 0) continue;
    const isCompressed = /data\/|\.sqlite$|entries\.json$/.test(file);
    mkdirSync(dirname(join(target, file)), { recursive: true });
    writeFileSync(join(target, isCompressed ? `${file}.br` : file), isCompressed ? brotliCompressSync(bytes) : bytes);
  }
}

try {
  await juno("init", "--base-port", "0", "--transport", "ipc");
  for (const name of ["node0", "node2", "node3", "gateway"]) start(name);
  start("node1", { JUNO_LOG_KEEP_ENTRIES: "50" });
  await juno("send", "CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 100000%1", "--timeout", "300");
  const owners = await contracts();
  await members();
  await checkpoints();
  // Tests that continue this cluster must not dial its ports, which others may have by then.
  await juno("member", "update", "node4", "--peers", `ipc://${dir}/p4`, "--clients", `ipc://${dir}/c4`);
  const headers = { "Idempotency-Key": "order 17" };
  const keyed = await http("/v1/commands?wait=30", { method: "POST", headers, body: "AdjustAccount Acct1 5%1" });
  await http(`/v1/accounts?atLeast=${keyed.index}`);
  writeFileSync(join(dir, "entries.json"), JSON.stringify(await http("/v1/entries?from=1&limit=1000&text=1")));
  await juno("backup", "node0", join(dir, "backup.sqlite"));
  await juno("backup", "node1", join(dir, "backup-pruned.sqlite"));
  await Promise.all([...running.keys()].map(stop));
  const expected = { ...(await hashes()), ...owners, keyedIndex: keyed.index };
  writeFileSync(join(dir, "expected.json"), `${JSON.stringify(expected, null, 2)}\n`);
  keep();
} finally {
  await Promise.all([...running.keys()].map(stop));
  rmSync(dir, { recursive: true, force: true });
}
