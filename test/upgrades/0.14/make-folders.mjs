/**
 * Writes the folder of a cluster with the commands of 0.8, a rotated key and pinned modules. make.sh runs it in a checkout of commit
 * c184cbba, with that commit's nodes, gateways and `juno` command. Plain JavaScript, since today's types say nothing about it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import { stateAt } from "../../../cluster/replica/state-at.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { auditFiles } from "../../../ledger/audit/audit-files.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { eventually } from "../../e2e/cluster-processes.ts";

const root = mkdtempSync(join(tmpdir(), "juno-make-"));
const cluster = "cluster";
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

function startNode() {
  start("start", "node0", { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_LEVEL: "warn" });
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

/** Records the entries and node0's hashes, and stops the cluster. */
async function finish() {
  write("entries.json", await http("/v1/entries?from=1&limit=1000&text=1&typed=1"));
  write("members.json", await http("/v1/members"));
  await stop("gateway", "node0");
  const { verify } = await loadEngine("simd");
  const { genesis } = readGenesisFile(at("genesis.json")).value;
  const options = { files: globSync(at("node0/data/ledger*.sqlite")), genesis, verify };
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
    const isCompressed = /data\/|\.sqlite$|(?<!expected)\.json$/.test(file);
    const to = join(target, isCompressed ? `${file}.br` : file);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, isCompressed ? brotliCompressSync(bytes) : bytes);
  }
}

/** The generic type lets a function into a map's key. */
const steps = `module steps
data Set (A : Data) = Set(Map(A, ()))
data Step = Step((Int) -> Int)
fn none {A : Data} () -> Set(A) = Set(emptyMap())
fn added {A : Data} (set : Set(A), a : A) -> Set(A) = match set { Set(m) => Set(insert(m, a, ())) }
fn members {A : Data} (set : Set(A)) -> List((A, ())) = match set { Set(m) => entries(m) }
table t : Nat => Set((Text, Step))
command add (k : Nat, name : Text, factor : Int, terms : List(Int)) =
  let step = Step((x) => x * factor + size(terms))
  put t[k] = added(get t[k] or none(), (name, step))
command run (k : Nat, start : Int) =
  for ((_, Step(f)), _) in members(get t[k] or none()), x = start { f(x) }`;

const exportsByAccount = {
  Bank: "Transaction ID,Date,Description,Amount\nx71a,2026-03-10,Tram,-2.90\nx82b,2026-03-10,Bakery,-6.40\nx93c,2026-03-11,Tram,-2.90",
  Card: "Date,Description,Amount\n2026-03-03,Rent,-640.00\n2026-03-05,Grocer,-37.15\n2026-03-07,Chemist,-12.80",
};

async function useModules(reference, amount) {
  const call = (text) => juno("contract", "call", "steps", text);
  // The second call finds its key in the stored row.
  for (const _ of ["new", "known"]) await call(`add(0, "a", ${amount}, [1, 2])`);
  await call(`add(1, "${reference}", ${2n ** 200n}, [${2n ** 70n}, ${amount}])`);
  await call("run(0, 1)");
  await call("run(1, 1)");
  await juno("books", "post", "trade", reference, `Cash=${amount}`, `Sales=-${amount}`, "--day", "2026-01-10");
  write(`receipt-${reference}.json`, await juno("books", "receipt", "trade", reference));
}

const fees = (owner, amount, pin = "") => `module fees${pin} upgrade by key("${owner}")
pub fn fee () -> Nat = ${amount}`;

const shop = (owner, feesPin, price, pin = "") => `module shop${pin} upgrade by key("${owner}")
use fees${feesPin}
table takings : Nat => Nat
command sell () = put takings[0] = (get takings[0] or 0) + ${price} + fees.fee()`;

/** Returns the pin of the published version. */
async function publish(path, source) {
  write(`${path}.hop`, source);
  await juno("contract", "publish", at(`${path}.hop`));
  const { hash } = JSON.parse(await http(`/v1/modules/${path}`));
  return ` #"${hash}"`;
}

const issue = (amount) =>
  juno("contract", "call", "std/money", `issue(Unit(@client0, "USD"), main(@client0), ${amount})`);

/** Both modules get their second version from another key than their first, so it needs a pin. */
async function rotateAndUpgrade() {
  await juno("contract", "publish", "std/money");
  await issue(100);
  const { members } = JSON.parse(await http("/v1/members"));
  const owner = members.find(({ name }) => name === "client0").principal.replace("key:", "");
  const feesPin = await publish("fees", fees(owner, 1));
  const shopPin = await publish("shop", shop(owner, feesPin, 10));
  await juno("contract", "call", "shop", "sell()");
  await juno("keys", "rotate", "client0");
  await issue(20);
  await publish("shop", shop(owner, feesPin, 200, shopPin));
  await publish("fees", fees(owner, 5, feesPin));
  for (const path of ["fees", "shop"]) rmSync(at(`${path}.hop`));
}

try {
  await juno("init", ...small, "--clients", "1");
  startNode();
  await startGateway();
  write("steps.hop", steps);
  await juno("contract", "publish", at("steps.hop"));
  rmSync(at("steps.hop"));
  await juno("books", "open", "trade", "--currency", "USD");
  await useModules("INV-1", 3);
  for (const [account, text] of Object.entries(exportsByAccount)) {
    write(`${account}.csv`, text);
    await juno("books", "import", "trade", at(`${account}.csv`), "--account", account, "--counterpart", "Unsorted");
  }
  await rotateAndUpgrade();
  await juno("send", ...Array(100).fill("ObserveAccounts"));
  await eventually("a checkpoint", async () => globSync(at("node0/data/snapshot-*.head"))[0]);
  await useModules("INV-2", 20);
  await issue(3);
  await juno("contract", "call", "shop", "sell()");
  write("statement.csv", await juno("books", "statement", "trade", "Unsorted", "-o", "csv"));
  await juno("backup", "node0", at("backup.sqlite"));
  await finish();
  keep();
} finally {
  await stop(...running.keys());
  rmSync(root, { recursive: true, force: true });
}
