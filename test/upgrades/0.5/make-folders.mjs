/**
 * Writes the folders of clusters that have used what version 0.5 added. make.sh runs it in a checkout of commit 44803890, with that
 * commit's nodes, gateways and `juno` command. Plain JavaScript, since today's types say nothing about it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import { stateAt } from "../../../cluster/replica/state-at.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { audit } from "../../../ledger/audit/audit.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { eventually } from "../../e2e/cluster-processes.ts";

const root = mkdtempSync(join(tmpdir(), "juno-make-"));
/** The name of the folder that is being written. */
let cluster;
const at = (name) => join(root, cluster, name);
const read = (name) => readFileSync(at(name), "utf8");
const write = (name, text) => writeFileSync(at(name), `${text}\n`);
const running = [];
const small = ["-n", "1", "--base-port", "0", "--threads", "1"];

async function juno(...args) {
  const { code, stdout, stderr } = await runJunoHere([...args, "--dir", at("")]);
  if (code !== 0) throw new Error(`juno ${args.join(" ")}: ${stdout}${stderr}`);
  return stdout.trim();
}

function http(path) {
  const [, url] = /^listen = "(.*)"/m.exec(read("gateway/config.toml"));
  return eventually(path, async () => {
    const answer = await fetch(url + path).catch(() => undefined);
    return answer?.status === 200 ? answer.text() : undefined;
  });
}

async function start() {
  for (const [verb, name] of Object.entries({ start: "node0", gateway: "gateway" })) {
    const own = verb === "start" && { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_LEVEL: "warn" };
    const args = ["cli/juno.ts", verb, "--config", at(`${name}/config.toml`)];
    running.push(spawn(process.execPath, args, { stdio: "inherit", env: { ...process.env, ...own } }));
  }
  await http("/readyz");
}

const stopAll = () => Promise.all(running.splice(0).map((child) => child.kill("SIGTERM") && once(child, "exit")));

/** Records the entries and node0's hashes, and stops the cluster. */
async function finish() {
  write("entries.json", await http("/v1/entries?from=1&limit=1000&text=1&typed=1"));
  await stopAll();
  const { verify } = await loadEngine("simd");
  const { genesis } = readGenesisFile(at("genesis.json")).value;
  const file = at("node0/data/ledger.sqlite");
  const { commitIndex, head } = audit({ file, genesis, verify });
  const { stateMachine } = stateAt({ files: [file], genesis, verify }, undefined).value;
  const stateHash = Buffer.from(stateMachine.stateHash()).toString("hex");
  write("expected.json", JSON.stringify({ commitIndex, logHash: head, stateHash }, null, 2));
}

/** Copies the cluster's files, the binary and the long ones compressed. */
function keep(patterns) {
  const target = join(process.argv[2], cluster);
  rmSync(target, { recursive: true, force: true });
  for (const file of globSync(patterns, { cwd: at("") })) {
    if (!statSync(at(file)).isFile() || /\.(log|pid|lock)$|-shm$/.test(file)) continue;
    const bytes = readFileSync(at(file));
    if (bytes.length === 0) continue;
    const isCompressed = /data\/|\.(sqlite|mjs)$|(?<!expected)\.json$/.test(file);
    const to = join(target, isCompressed ? `${file}.br` : file);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, isCompressed ? brotliCompressSync(bytes) : bytes);
  }
}

async function application() {
  cluster = "application";
  await juno("init", ...small, "--clients", "1", "--application", "examples/key-value/store.mjs");
  await start();
  await juno("send", "set tea grün 🫖", ...Array.from({ length: 100 }, (_, i) => `set count ${i}`));
  await eventually("a checkpoint", async () => globSync(at("node0/data/snapshot-*.head"))[0]);
  write("receipt.json", await juno("receipt", await juno("send", "cas rice 0 white")));
  await juno("backup", "node0", at("backup.sqlite"));
  await finish();
  keep("**");
}

const header = "reference,date,from,to,amount";
const mistaken = `${header}\nINV-3,2026-02-20,Income:Sales,Assets:Bank,700.00`;

async function origin() {
  cluster = "origin";
  await juno("init", ...small, "--clients", "1");
  await start();
  await juno("books", "open", "trade", "--currency", "USD");
  await juno("books", "import", "trade", "examples/books/postings.csv");
  write("mistaken.csv", mistaken);
  for (const verb of ["import", "undo"]) await juno("books", verb, "trade", at("mistaken.csv"));
  write("receipt.json", await juno("books", "receipt", "trade", "INV-3~undo"));
  await finish();
  keep(["*.json", "*.csv", "node0/data/ledger.sqlite*"]);
}

async function recovered() {
  const source = at("node0");
  cluster = "recovered";
  await juno("recover", source, ...small);
  await start();
  write("later.csv", `${header}\nINV-4,2026-02-21,Income:Sales,Assets:Bank,40.00`);
  await juno("books", "import", "trade", at("later.csv"));
  write("receipt.json", await juno("books", "receipt", "trade", "INV-4"));
  write("statement.csv", await juno("books", "statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", "csv"));
  await finish();
  keep("**");
}

try {
  await application();
  await origin();
  await recovered();
} finally {
  await stopAll();
  rmSync(root, { recursive: true, force: true });
}
