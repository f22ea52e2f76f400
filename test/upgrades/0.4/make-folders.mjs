/**
 * Writes the folder of a cluster that has used what version 0.4 added. make.sh runs it in a checkout of commit c63d8f04, with that
 * commit's nodes, gateways and `juno` command. Plain JavaScript, since today's types say nothing about it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import { freePorts } from "../../../cluster/ops/init/free-ports.ts";
import { stateAt } from "../../../cluster/replica/state-at.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { audit } from "../../../ledger/audit/audit.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { eventually, mostlyIdle } from "../../e2e/cluster-processes.ts";

const target = join(process.argv[2], "cluster");
const dir = mkdtempSync(join(tmpdir(), "juno-make-"));
const at = (name) => join(dir, name);
const read = (name) => readFileSync(at(name), "utf8");
const write = (name, text) => writeFileSync(at(name), `${text}\n`);
const moduleFile = (name) => join(import.meta.dirname, `modules/${name}.hop`);
const running = [];

async function run(...args) {
  const { code, stdout, stderr } = await runJunoHere(args);
  if (code !== 0) throw new Error(`juno ${args.join(" ")}: ${stdout}${stderr}`);
  return stdout.trim();
}

const juno = (...args) => run(...args, "--dir", dir);
const north = (...args) => run(...args, "--config", at("gateway/config.toml"));
const east = (...args) => run(...args, "--config", at("east/config.toml"));
const urlOf = (name) => /^listen = "(.*)"/m.exec(read(`${name}/config.toml`))[1];

function start(verb, name) {
  const own = verb === "start" && { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_LEVEL: "warn" };
  const args = ["cli/juno.ts", verb, "--config", at(`${name}/config.toml`)];
  running.push(spawn(process.execPath, args, { stdio: "inherit", env: { ...process.env, ...own } }));
}

const stopAll = () => Promise.all(running.splice(0).map((child) => child.kill("SIGTERM") && once(child, "exit")));

function http(name, path, init) {
  return eventually(path, async () => {
    const answer = await fetch(urlOf(name) + path, init).catch(() => undefined);
    return answer?.status === 200 ? answer.text() : undefined;
  });
}

async function begin() {
  await juno("init", "--base-port", "0", "--transport", "ipc");
  for (const name of ["receipts", "east"]) mkdirSync(at(name));
  const [port] = await freePorts(1, "127.0.0.1");
  write(
    "east/config.toml",
    `[gateway]\nlisten = "http://127.0.0.1:${port}"\nclient = "../client1/config.toml"\ndata = "data"`,
  );
  write("passphrase", "grüne Äpfel");
  const setting = 'passphraseCommand = "cat ../passphrase"';
  write("node1/config.toml", read("node1/config.toml").replace(/^# passphraseCommand = .*/m, setting));
  await run("keys", "encrypt", at("node1/key.pem"));
  for (const node of [0, 1, 2, 3]) start("start", `node${node}`);
  for (const name of ["gateway", "east"]) start("gateway", name);
  await juno("send", "CreateAccount Acct1", "--timeout", "300");
  for (const name of ["gateway", "east"]) await http(name, "/readyz");
  await juno("contract", "publish", "std/money", "std/deal", moduleFile("lists"));
  await juno("contract", "call", moduleFile("lists"), "go(100)");
}

async function books() {
  write("postings.csv", readFileSync("examples/books/postings.csv", "utf8").trim());
  await juno("books", "open", "trade", "--currency", "USD");
  await juno("books", "import", "trade", at("postings.csv"));
  await juno("books", "reverse", "trade", "INV-2", "--day", "2026-03-04", "--memo", "Entered twice");
  await juno("books", "close", "trade", "2026-02-28");
  write("receipts/posting.json", await juno("books", "receipt", "trade", "PAY-1"));
  write("statement.csv", await juno("books", "statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", "csv"));
  write("balances.csv", await juno("books", "balances", "trade", "-o", "csv"));
}

/** The steps of that version's page on deals, and one more offer, which stays open. */
async function deals() {
  const ports = await freePorts(2, "127.0.0.1");
  for (const [name, party] of Object.entries({ north, east }))
    await party("deal", "card", "--name", name, "--listen", `127.0.0.1:${ports.pop()}`, "--out", at(`${name}.partner`));
  await north("deal", "partner", at("east.partner"));
  await east("deal", "partner", at("north.partner"));
  const buyer = await juno("contract", "who", "--client", "1");
  await juno("contract", "call", "std/money", `issue(Unit(${buyer}, "USD"), main(${buyer}), 50000)`, "--client", "1");
  await east("deal", "allow", moduleFile("supply"));
  const deal = await north("deal", "open", moduleFile("supply"), "--with", "east");
  for (const name of ["tea", "rice"]) {
    write(`${name}.txt`, `Delivery of ${name} within ten days.`);
    await north(
      "deal",
      "call",
      deal,
      `offer("${name}", Order(@east, @north, Unit(@east, "USD"), 800))`,
      "--attach",
      at(`${name}.txt`),
    );
  }
  await east(
    "deal",
    "call",
    deal,
    'buy("tea", @east, 30)',
    "--expect",
    'purse[Unit(@east, "USD"), main(@east)] >= -24000',
  );
  write("receipts/disclosure.json", await east("deal", "disclose", deal, "--step", "1", "--only", "tea.txt"));
  await east("deal", "erase", deal, "tea.txt");
  write("supply-types.ts.txt", await run("hopper", "types", moduleFile("supply")));
  return deal;
}

/** Both use the same idempotency key. */
async function callers() {
  const made = {};
  for (const [name, scope] of Object.entries({
    shop: "demo,call:std/money.transfer",
    seller: "demo,read,deal-read,deal-write,deal-disclose",
  })) {
    const token = await east("gateway", "token", name, "--scope", scope);
    const headers = { Authorization: `Bearer ${token}`, "Idempotency-Key": "order 17" };
    const answer = await http("east", "/v1/commands?wait=30", {
      method: "POST",
      headers,
      body: "AdjustAccount Acct1 5%1",
    });
    made[name] = { token, index: JSON.parse(answer).index };
  }
  return made;
}

async function hashes() {
  const { verify } = await loadEngine("simd");
  const { genesis } = readGenesisFile(at("genesis.json")).value;
  const file = at("node0/data/ledger.sqlite");
  const { commitIndex, head } = audit({ file, genesis, verify });
  const { stateMachine } = stateAt({ files: [file], genesis, verify }, undefined).value;
  return { commitIndex, logHash: head, stateHash: Buffer.from(stateMachine.stateHash()).toString("hex") };
}

/** Copies the cluster's files, the binary and the long ones compressed. */
function keep() {
  rmSync(target, { recursive: true, force: true });
  for (const file of globSync("**", { cwd: dir })) {
    if (!statSync(at(file)).isFile() || /\.(log|pid|lock)$|-shm$/.test(file)) continue;
    const bytes = readFileSync(at(file));
    if (bytes.length === 0) continue;
    const isCompressed = /(data|receipts|deals)\/|\.sqlite$|entries\.json$/.test(file);
    const to = join(target, isCompressed ? `${file}.br` : file);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, isCompressed ? brotliCompressSync(bytes) : bytes);
  }
}

try {
  await begin();
  await books();
  const deal = await deals();
  await juno("send", ...Array(100).fill("AdjustAccount Acct1 1%1"), "--timeout", "300");
  await eventually("a checkpoint", async () => globSync(at("node0/data/snapshot-*.head"))[0]);
  const named = await callers();
  write("receipts/past.json", await juno("receipt", String(named.seller.index)));
  await run("mirror", at("mirror.sqlite"), "--gateway", urlOf("gateway"), "--once");
  write("entries.json", await http("gateway", `/v1/entries?from=1&limit=${named.seller.index}&text=1&typed=1`));
  await juno("backup", "node0", at("backup.sqlite"));
  await juno("backup", "gateway", at("backup-gateway.sqlite"));
  await stopAll();
  write("expected.json", JSON.stringify({ ...(await hashes()), deal, callers: named }, null, 2));
  keep();
} finally {
  await stopAll();
  rmSync(dir, { recursive: true, force: true });
}
