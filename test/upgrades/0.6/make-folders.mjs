/**
 * Writes the folders of clusters that have used what version 0.6 added. make.sh runs it in a checkout of commit f0ddd487, with that
 * commit's nodes, gateways and `juno` command. Plain JavaScript, since today's types say nothing about it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { brotliCompressSync } from "node:zlib";
import { connect } from "../../../client/index.ts";
import { stateAt } from "../../../cluster/replica/state-at.ts";
import { loadForReplay } from "../../../config/files/application-file.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { auditFiles } from "../../../ledger/audit/audit-files.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { postingCall } from "../../../sdk/index.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { eventually } from "../../e2e/cluster-processes.ts";

const root = mkdtempSync(join(tmpdir(), "juno-make-"));
/** The name of the folder that is being written. */
let cluster;
const at = (name) => join(root, cluster, name);
const read = (name) => readFileSync(at(name), "utf8");
const write = (name, text) => writeFileSync(at(name), `${text}\n`);
/** The processes, by their folders. */
const running = new Map();
const small = ["-n", "1", "--base-port", "0", "--threads", "1"];

async function endsWith(wanted, ...args) {
  const { code, stdout, stderr } = await runJunoHere(args.includes("--config") ? args : [...args, "--dir", at("")]);
  if (code !== wanted) throw new Error(`juno ${args.join(" ")}: ${stdout}${stderr}`);
  return stdout.trim();
}

const juno = (...args) => endsWith(0, ...args);

function http(path) {
  const [, url] = /^listen = "(.*)"/m.exec(read("gateway/config.toml"));
  return eventually(path, async () => {
    const answer = await fetch(url + path).catch(() => undefined);
    return answer?.status === 200 ? answer.text() : undefined;
  });
}

function start(verb, name, settings) {
  const args = ["cli/juno.ts", verb, "--config", at(`${name}/config.toml`)];
  running.set(name, spawn(process.execPath, args, { stdio: "inherit", env: { ...process.env, ...settings } }));
}

function startNode(more) {
  start("start", "node0", { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_LEVEL: "warn", ...more });
}

function startGateway() {
  start("gateway", "gateway");
  return http("/readyz");
}

async function stop(...names) {
  for (const name of names) {
    const child = running.get(name);
    running.delete(name);
    if (child.kill("SIGTERM")) await once(child, "exit");
  }
}

/** Records a page of entries from each of these indexes and node0's hashes, and stops the cluster. */
async function finish(...firsts) {
  const pages = await Promise.all(firsts.map((first) => http(`/v1/entries?from=${first}&limit=1000&text=1&typed=1`)));
  write("pages.json", `[${pages}]`);
  await stop("gateway", "node0");
  const { verify } = await loadEngine("simd");
  const { genesis } = readGenesisFile(at("genesis.json")).value;
  const options = { files: globSync(at("node0/data/ledger*.sqlite")), genesis, verify };
  await loadForReplay(globSync(at("application*.mjs")));
  const { commitIndex, head } = auditFiles(options);
  const stateHash = Buffer.from(stateAt(options, undefined).value.stateMachine.stateHash()).toString("hex");
  write("expected.json", JSON.stringify({ commitIndex, logHash: head, stateHash }, null, 2));
}

/** Copies the cluster's files, the binary and the long ones compressed. */
function keep() {
  const target = join(process.argv[2], cluster);
  rmSync(target, { recursive: true, force: true });
  for (const file of globSync("**", { cwd: at("") })) {
    if (!statSync(at(file)).isFile() || /\.(log|pid|lock)$|-shm$/.test(file)) continue;
    const bytes = readFileSync(at(file));
    if (bytes.length === 0) continue;
    const isCompressed = /data\/|\.(sqlite|mjs)$|(?<!expected)\.json$/.test(file);
    const to = join(target, isCompressed ? `${file}.br` : file);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, isCompressed ? brotliCompressSync(bytes) : bytes);
  }
}

async function upgrade(code, source, ...flags) {
  const file = join(root, "next.mjs");
  writeFileSync(file, source);
  await juno("application", "add", file);
  await endsWith(code, "application", "upgrade", file, ...flags);
}

async function application() {
  cluster = "application";
  await juno("init", ...small, "--clients", "1", "--application", "examples/key-value/store.mjs");
  startNode();
  await startGateway();
  await juno("send", "set tea grün 🫖");
  const first = read("application.mjs");
  await upgrade(
    0,
    first.replace("{ value, version: index, time }", "{ value: value.toUpperCase(), version: index, time }"),
  );
  await juno("send", ...Array.from({ length: 100 }, (_, i) => `set count ${i}`));
  await eventually("a checkpoint", async () => globSync(at("node0/data/snapshot-*.head"))[0]);
  await upgrade(
    1,
    first.replace("  function get(", '  if (rows.size > 0) throw new Error("old format");\n$&'),
    "--force",
  );
  write("receipt.json", await juno("receipt", await juno("send", "cas rice 0 white")));
  await juno("backup", "node0", at("backup.sqlite"));
  await finish(1);
  keep();
}

const post = (reference, day, amount) =>
  juno("books", "post", "trade", reference, `Bank=${amount}`, `Sales=-${amount}`, "--day", day);

function firstInStore() {
  using db = new DatabaseSync(at("node0/data/ledger.sqlite"), { readOnly: true, timeout: 10_000 });
  return db.prepare("SELECT min(first) AS first FROM log").get().first;
}

/** The gateway is down until the node has pruned a new posting. Returns the gap's last index. */
async function missPosting(reference, day, amount) {
  await stop("gateway");
  await using ledger = await connect(at("client0/config.toml"));
  const book = { keeper: ledger.principal(), name: "trade", decimals: 2 };
  const legs = [
    { account: "Bank", amount: `${amount}` },
    { account: "Sales", amount: `${-amount}` },
  ];
  const { index, ok, text } = await ledger.send(postingCall(book, { ref: reference, day, memo: "", legs }));
  if (!ok) throw new Error(text);
  while (firstInStore() <= index) await juno("send", ...Array(100).fill("ObserveAccounts"));
  await startGateway();
  const gap = /^juno_gateway_gap_entries\{first="\d+",last="(\d+)"/m;
  return Number(await eventually("the gap", async () => gap.exec(await http("/metrics"))?.[1]));
}

async function history() {
  cluster = "history";
  await juno("init", ...small, "--clients", "1");
  startNode({ JUNO_LOG_KEEP_ENTRIES: "50" });
  await startGateway();
  await juno("books", "open", "trade", "--currency", "USD");
  await post("INV-1", "2026-01-10", 1);
  await missPosting("INV-2", "2026-02-10", 20);
  await juno("gateway", "import", at("node0"), "--config", at("gateway/config.toml"));
  write("receipt.json", await juno("books", "receipt", "trade", "INV-2"));
  await post("INV-3", "2026-03-10", 300);
  write("statement.csv", await juno("books", "statement", "trade", "Bank", "-o", "csv"));
  const last = await missPosting("INV-4", "2026-04-10", 4000);
  await post("INV-5", "2026-05-10", 50000);
  await finish(1, last + 1);
  keep();
}

try {
  await application();
  await history();
} finally {
  await stop(...running.keys());
  rmSync(root, { recursive: true, force: true });
}
