/** A real cluster with a gateway and one book, which remembers every statement line and receipt that was served. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { ExecutionContext } from "ava";
import type { JunoClient } from "../../client/client.ts";
import { standardSource } from "../../client/find-source.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import { checkReceipt, postingCall } from "../../sdk/index.ts";
import { decodeContractCommand, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import type { LogIndex } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, mostlyIdle, type TestCluster } from "../e2e/cluster-processes.ts";
import { moveArchives } from "../e2e/move-archives.ts";
import { eventually } from "../eventually.ts";
import { askAt, type Configured, startConfigured } from "../gateway/configured-gateway.ts";
import { settled } from "../gateway/settled.ts";

/** `genesis` is the file of the cluster that has committed it. */
export type Posted = { readonly index: number; readonly ref: string; readonly day: string; readonly genesis: string };

export type Site = {
  readonly root: string;
  cluster: TestCluster;
  gateway: Configured | undefined;
  postings: Posted[];
  readonly served: Map<string, unknown>;
};

export const pruning = { JUNO_LOG_KEEP_ENTRIES: "50" } as const;

/** A node runs for each of these environments. */
export async function openSite(t: ExecutionContext, nodes: readonly Record<string, string>[]): Promise<Site> {
  const root = mkdtempSync(join(tmpdir(), "juno-history-"));
  const members = { nodes: nodes.length, clients: 1, admins: 1, gateway: true };
  const layout = await initCluster({
    ...members,
    dir: join(root, "first"),
    rules: newestRules,
    basePort: 0,
    threads: 1,
  });
  const site: Site = {
    root,
    cluster: clusterOf(accepted(layout)),
    gateway: undefined,
    postings: [],
    served: new Map(),
  };
  t.teardown(async () => {
    await stopGateway(site);
    await site.cluster.dispose();
    rmSync(root, { recursive: true, force: true });
  });
  for (const [node, more] of nodes.entries()) startNode(site, node, more);
  await using client = await site.cluster.client();
  const ledger = ledgerOf(client);
  const source = standardSource("std/books")?.text ?? "";
  await ledger.send(encodeContractCommand({ kind: "publish", path: "std/books", source }));
  await ledger.call("std/books", "open", { args: { book: bookOf(client), code: "USD", decimals: 2 } });
  return site;
}

const bookOf = (client: JunoClient) => ({ keeper: ledgerOf(client).principal(), name: "trade" });

export const at = (site: Site, path: string): string => join(site.cluster.layout.dir, path);
export const ask = (site: Site, path: string): ReturnType<typeof askAt> => askAt(`${site.gateway?.url}${path}`);

export function startNode(site: Site, node = 0, more: Record<string, string> = {}): ReturnType<TestCluster["start"]> {
  return site.cluster.start(node, { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "200", ...more });
}

export async function startGateway(site: Site): Promise<void> {
  site.gateway ??= await startConfigured(site.cluster.layout.gateway);
}

export async function stopGateway(site: Site): Promise<void> {
  await site.gateway?.stop();
  site.gateway = undefined;
}

export function untilText(site: Site, path: string, pattern: RegExp): Promise<RegExpExecArray> {
  return eventually(
    `${pattern} at ${path}`,
    async () => pattern.exec((await ask(site, path).catch(() => ({}))).text) ?? undefined,
  );
}

/** Posts one dollar, and waits until a validator has reported the entry. */
export async function post(site: Site, day: string): Promise<Posted> {
  await using client = await site.cluster.client();
  const ref = `r${site.postings.length}`;
  const legs = [
    { account: "Bank", amount: "1" },
    { account: "Sales", amount: "-1" },
  ];
  const { index } = await ledgerOf(client).send(
    postingCall({ ...bookOf(client), decimals: 2 }, { ref, day, memo: "", legs }),
  );
  const posted = { index, ref, day, genesis: site.cluster.layout.genesis };
  site.postings.push(posted);
  await eventually("a report", async () => isReported(site, index as LogIndex) || undefined);
  return posted;
}

function isReported(site: Site, index: LogIndex): boolean {
  const { clusterId } = accepted(readGenesisFile(site.cluster.layout.genesis));
  const [log, reader] = [
    openLogReader(at(site, "node0/data/ledger.sqlite"), clusterId),
    createCommandReader(clusterId),
  ];
  const newest = log.read(log.commitIndex(), 1, 1)?.entries ?? [];
  const entries = [...(log.read(index, 64, 2 ** 20)?.entries ?? []), ...newest];
  log.close();
  return entries.some(({ command }) => {
    reader.read(command, 0, command.length);
    const said = decodeContractCommand(command.subarray(reader.payloadStart, reader.payloadEnd));
    return said?.kind === "clock" && (said.applied?.index ?? 0) >= index;
  });
}

/** Adds entries, and returns the index of the last one. */
export async function fill(site: Site, count: number): Promise<number> {
  await using client = await site.cluster.client();
  for (let left = count; left > 0; left -= 100)
    await Promise.all(client.sendBatch(Array(Math.min(left, 100)).fill("ObserveAccounts")));
  return (await client.send("ObserveAccounts")).index;
}

/** Adds entries until these nodes have pruned all present ones, and moves their archives away. */
export async function pruneAll(site: Site, nodes: readonly number[] = [0]): Promise<void> {
  const index = await fill(site, 1);
  const hasPruned = (node: number): boolean => {
    using db = new DatabaseSync(at(site, `node${node}/data/ledger.sqlite`), { readOnly: true, timeout: 10_000 });
    return Number(db.prepare("SELECT min(first) AS first FROM log").get()?.first) > index;
  };
  await fill(site, 1000);
  await eventually("pruning", async () => nodes.every(hasPruned) || void (await fill(site, 100)));
  for (const node of nodes) moveArchives(at(site, `node${node}/data`));
}

export async function juno(code: number, ...words: readonly string[]): Promise<Ended> {
  const ended = await runJunoHere(words);
  assert.equal(ended.code, code, ended.stdout + ended.stderr);
  return ended;
}

export async function backUp(site: Site): Promise<string> {
  const file = join(mkdtempSync(join(site.root, "backup-")), "backup.sqlite");
  await juno(0, "backup", "node0", file, "--dir", at(site, ""));
  return file;
}

/** The site goes on with the successor, whose node is not started. */
export function recover(site: Site, ...sources: readonly string[]): Promise<Ended> {
  return recoverWith(0, site, ...sources);
}

export async function recoverWith(code: number, site: Site, ...sources: readonly string[]): Promise<Ended> {
  const dir = join(mkdtempSync(join(site.root, "successor-")), "cluster");
  const ended = await juno(code, "recover", ...sources, "--dir", dir, "-n", "1", "--base-port", "0", "--threads", "1");
  site.cluster = clusterOf(accepted(findCluster(dir)));
  return ended;
}

/** Changes a bit in the row of a ledger file or of `results.sqlite` that has this entry. */
export function damageEntry(file: string, index: number): void {
  const [table, column] = file.endsWith("results.sqlite") ? ["chunk", "body"] : ["log", "commands"];
  using db = new DatabaseSync(file);
  const row = db.prepare(`SELECT first, ${column} AS bytes FROM ${table} WHERE ? BETWEEN first AND last`).get(index);
  if (!(row?.bytes instanceof Uint8Array)) return;
  const changed = row.bytes.with(-1, (row.bytes.at(-1) ?? 0) ^ 1);
  db.prepare(`UPDATE ${table} SET ${column} = ? WHERE first = ?`).run(changed, row.first ?? 0);
}

/** Asserts that the content is the same as whenever it was served before. */
function remember({ served }: Site, key: string, content: unknown): void {
  assert.deepEqual(content, served.get(key) ?? content, key);
  served.set(key, content);
}

/** False if it is refused as gone. Asserts that it is complete otherwise. */
export async function hasStatement(
  site: Site,
  from = "2000-01-01",
  url: string | undefined = site.gateway?.url,
): Promise<boolean> {
  const query = `account=Bank&timed=1&from=${from}&atLeast=${site.postings.at(-1)?.index}`;
  const answer = await settled(`${url}/v1/books/trade/statement?${query}`);
  if (answer.status === 410) return false;
  assert.equal(answer.status, 200, answer.detail);
  const wanted = site.postings.filter(({ day }) => day >= from).sort((a, b) => a.day.localeCompare(b.day));
  assert.deepEqual(
    answer.lines.map(({ ref }: Posted) => ref),
    wanted.map(({ ref }) => ref),
  );
  assert.deepEqual(
    [answer.opening, answer.closing],
    [site.postings.length - wanted.length, site.postings.length].map((n) => `${n}.00`),
  );
  for (const { balance: _, time, ...line } of answer.lines) {
    remember(site, `line ${line.ref}`, line);
    remember(site, `time ${line.ref}`, time);
  }
  return true;
}

/** The references of the postings whose receipts are served. Asserts that each verifies against its own genesis. */
export async function receipts(site: Site, url: string | undefined = site.gateway?.url): Promise<string[]> {
  const found: string[] = [];
  for (const { index, ref, genesis } of site.postings) {
    // The posting went straight to the nodes, and a gateway answers 404 until it hears of the entry.
    const {
      status,
      headers: _,
      ...receipt
    } = await eventually(`entry ${index} at the gateway`, async () => {
      const answer = await settled(`${url}/v1/entries/${index}/receipt`);
      return answer.status === 404 ? undefined : answer;
    });
    if (status === 410) continue;
    assert.equal(status, 200, receipt.detail);
    const { call, text, changes, time } = accepted(checkReceipt(JSON.parse(readFileSync(genesis, "utf8")), receipt));
    assert.ok(text.includes(`"${ref}"`), text);
    remember(site, `receipt ${ref}`, { call, text, changes, time });
    found.push(ref);
  }
  return found;
}

export async function hasAll(site: Site, url: string | undefined = site.gateway?.url): Promise<boolean> {
  return (await hasStatement(site, undefined, url)) && (await receipts(site, url)).length === site.postings.length;
}
