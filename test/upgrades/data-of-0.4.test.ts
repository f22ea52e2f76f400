import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, mostlyIdle } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { untilEntry } from "../gateway/until-entry.ts";
import { junoIn, startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";
import "../gateway/as-own-user.ts";

const dir = unpack(new URL("0.4/cluster/", import.meta.url), "juno-data");
const at = (name: string) => join(dir, name);
const read = (name: string) => readFileSync(at(name), "utf8");
const { deal, callers } = JSON.parse(read("expected.json"));
const { entries } = JSON.parse(read("entries.json"));
const cluster = clusterOf(accepted(findCluster(dir)));
const juno = junoIn.bind(undefined, dir);

test.after.always(async () => {
  await cluster.dispose();
  rmSync(dirname(dir), { recursive: true, force: true });
});

async function stdoutOf(t: ExecutionContext, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runJunoHere(args);
  t.is(code, 0, `${args.join(" ")}: ${stdout}${stderr}`);
  return stdout.trim();
}

const asParty = (t: ExecutionContext, name: string, ...args: string[]) =>
  stdoutOf(t, "deal", ...args, "--config", at(`${name}/config.toml`));

/** Other programs may have the recorded ports. The cards keep their certificates when they move. */
async function startGateways(t: ExecutionContext): Promise<string[]> {
  for (const [name, other] of [
    ["gateway", "east"],
    ["east", "gateway"],
  ] as const) {
    const [http, partners] = await freePorts(2, "127.0.0.1");
    writeFileSync(at(`${name}/config.toml`), read(`${name}/config.toml`).replace("127.0.0.1:0", `127.0.0.1:${http}`));
    await asParty(t, name, "card", "--listen", `127.0.0.1:${partners}`, "--out", at("moved.partner"));
    await asParty(t, other, "partner", at("moved.partner"));
  }
  const urls = await Promise.all(["gateway", "east"].map((name) => startGateway(dir, t, name)));
  for (const url of urls) await eventually(url, async () => (await fetch(`${url}/readyz`)).ok || undefined);
  return urls;
}

async function checkBooks(t: ExecutionContext): Promise<void> {
  const books = (...args: string[]) => stdoutOf(t, "books", ...args, "--dir", dir);
  // The opening and the closing balance name the index at which they were read.
  const withoutIndex = (csv: string) => csv.trim().replaceAll(/(?<= balance,,)\d+/g, "");
  const statement = await books("statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", "csv");
  t.is(withoutIndex(statement), withoutIndex(read("statement.csv")));
  t.is(await books("balances", "trade", "-o", "csv"), read("balances.csv").trim());
  t.regex(
    await juno(t, 0, "books", "import", "trade", at("postings.csv"), "--check"),
    /0 new, 6 already in the book, 1 reversed/,
  );
  writeFileSync(at("again.json"), await books("receipt", "trade", "PAY-1"));
  t.regex(await juno(t, 0, "verify", at("again.json")), /Pays BILL-2/);
}

test.serial(
  "a stopped cluster of 0.4 starts whole: nodes, books, callers, deals and the mirror, also under rules 5",
  async (t) => {
    // The quorum needs node1.
    t.regex(read("node1/key.pem"), /BEGIN ENCRYPTED PRIVATE KEY/);
    for (const node of [0, 1, 2]) cluster.start(node, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", ...mostlyIdle });
    await juno(t, 0, "send", "ObserveAccounts", "--timeout", "120");
    const [north = "", east = ""] = await startGateways(t);
    t.like((await askAt(`${north}/v1/entries?from=1&limit=${entries.length}&text=1&typed=1`)).entries, entries);
    await checkBooks(t);
    for (const { token, index } of [callers.shop, callers.seller])
      t.like(await askAt(`${east}/v1/commands`, { token, key: "order 17", body: "AdjustAccount Acct1 5%1" }), {
        index,
      });
    t.like(await askAt(`${east}/v1/accounts`, { token: callers.shop.token }), { status: 403 });
    t.is(await asParty(t, "east", "get", deal, "rice.txt"), read("rice.txt").trim());
    t.regex(await asParty(t, "east", "show", deal), /document {2}erased.*paid +24000/s);
    using deals = new DatabaseSync(at("east/data/deals.sqlite"), { readOnly: true, timeout: 60_000 });
    t.truthy(deals.prepare("SELECT 1 FROM card_names WHERE deal = ?").get(deal), "its names keep their meaning");

    const lists = join(import.meta.dirname, "0.4/modules/lists.hop");
    const gasOfLists = async () =>
      Number(/for (\d+) gas/.exec(await juno(t, 0, "contract", "call", lists, "go(100)"))?.[1]);
    const before = await gasOfLists();
    await juno(t, 0, "rules", "5", "--force");
    t.true((await gasOfLists()) > before);
    const limit = 'purse[Unit(@east, "USD"), main(@east)] >= -800';
    t.regex(
      await asParty(t, "east", "call", deal, 'buy("rice", @east, 1)', "--after", "3", "--expect", limit),
      /paid +800 "USD"/,
    );
    await untilEntry(north, (await cluster.agreement()).commitIndex);
    await checkBooks(t);

    await stdoutOf(t, "mirror", at("mirror.sqlite"), "--gateway", north, "--once");
    using mirror = new DatabaseSync(at("mirror.sqlite"), { readOnly: true });
    t.like(mirror.prepare('SELECT count(*) AS n FROM "lists.Stored"').get(), { n: 3 });
    await cluster.agreement();
  },
);
