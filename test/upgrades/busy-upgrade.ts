/** Follows docs/operating/upgrading.md from a released version, while its programs pay, import a book and carry on a deal. */

import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { stateAt } from "../../cluster/replica/state-at.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { junoVersion } from "../../config/version.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { loadEngine } from "../../pools/engine.ts";
import { type Entry, openLedger } from "../../sdk/index.ts";
import { accepted } from "../cluster/reason-of.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { blocksOf, follow } from "../package/follow-page.ts";
import { type OldCluster, startOldCluster } from "./old-cluster.ts";
import {
  type Answer,
  importer,
  postingsPerFile,
  startDeal,
  startPayers,
  transfer,
  type User,
  writePostings,
} from "./old-users.ts";
import { testWith } from "./released.ts";
import type { Release } from "./releases.ts";

const page = "docs/operating/upgrading.md";
const firstPostings = 100;
/** Users begin this long before a process is stopped, so that it has requests in flight. */
const headStartMs = 100;

/** Nodes of an earlier version must keep working among nodes that vote as those of a large cluster do. */
const newSettings = { JUNO_CONSENSUS_VOTES_THROUGH_LEADER: "always" };

/** Declares the test. */
export function testUpgrade({ version, commit, rules }: Release, layout: string): void {
  const title = `a busy cluster of ${version} in the layout ${layout} is upgraded node by node, and nothing is lost or done twice`;
  const run = (t: ExecutionContext): Promise<void> => upgrade(t, commit, rules, layout);
  if (knowsUsers()) testWith(commit, title, run);
  else test.skip(`${title} (skipped: the released programs get no token, so they need Linux)`, run);
}

async function upgrade(t: ExecutionContext, released: string, rules: number, layout: string): Promise<void> {
  const running = await startOldCluster(t, released, layout);
  const { reader, north, east, old, juno, at } = running;
  await old.juno("books", "open", "trade", "--currency", "USD");
  await old.juno("books", "import", "trade", writePostings(running, 1, firstPostings));
  const deal = await startDeal(running);
  const payers = await startPayers(t, running);
  const imports = importer(running, firstPostings + 1);
  const users = [...payers, imports, deal];
  await underLoad(users, Promise.resolve());
  writeFileSync(at("receipt.json"), await old.juno("books", "receipt", "trade", "INV-1"));
  writeFileSync(at("disclosure.json"), await old.juno("deal", "disclose", deal.id, "--step", "1"));

  await upgradeNodes(t, running, users, rules);
  // The leader also goes back once, with its store.
  const leader = await running.cluster.leader();
  for (const entry of [old.entry, junoEntry]) await replaceNode(t, running, users, leader, entry);
  for (const node of [0, 1, 2, 3]) t.like(await eventually("a status", () => running.cluster.status(node)), { layout });
  // North's gateway also goes back once.
  for (const [party, entry] of [
    [north, junoEntry],
    [east, junoEntry],
    [north, old.entry],
    [north, junoEntry],
  ] as const)
    await underLoad(
      users,
      sleep(headStartMs).then(() => party.replace(entry)),
    );
  if (rules < newestRules) await underLoad(users, follow(t, reader, blocksOf(page, "console", "Newer rules")));

  for (const summary of imports.answers) t.is(summary, imported(postingsPerFile, 0));
  const postings = await continueBook(t, running, firstPostings + imports.answers.length * postingsPerFile);
  t.like(
    deal.answers,
    deal.answers.map((_, i) => ({ step: i + 1 })),
  );
  await checkDeal(t, running, deal.id, deal.answers.length);
  t.regex(await juno("verify", at("receipt.json")), /^posting +"INV-1"/m);
  t.regex(await juno("verify", at("disclosure.json")), /^Valid: deal.*terms\.txt/s);
  const answers = payers.flatMap((payer) => payer.answers.flat());
  await checkAnswers(t, running, answers);
  const entries = await auditNodes(t, running);
  t.log(`${entries} entries, ${answers.length} transfers, ${postings} postings, ${deal.answers.length} steps`);
}

async function underLoad<T>(users: readonly User<unknown>[], change: Promise<T>): Promise<T> {
  const [result] = await Promise.all([change, ...users.map((user) => user.workThrough(change))]);
  return result;
}

function imported(added: number, present: number): string {
  return `${(added + present).toLocaleString("en")} postings: ${added} new, ${present} already in the book, 0 refused.`;
}

async function upgradeNodes(
  t: ExecutionContext,
  running: OldCluster,
  users: readonly User<unknown>[],
  rules: number,
): Promise<void> {
  const { cluster, juno } = running;
  for (const left = new Set([0, 1, 2, 3]); left.size > 0;) {
    const leader = await cluster.leader();
    const node = [...left].find((one) => one !== leader) ?? leader;
    if (left.size === 1 && rules < newestRules)
      await t.throwsAsync(juno("rules", String(newestRules)), {
        message: new RegExp(`node${node} (would stop|did not report)`),
      });
    await replaceNode(t, running, users, node, junoEntry);
    left.delete(node);
  }
}

/** Stops a node, starts this program in its place, and waits until it has caught up. */
async function replaceNode(
  t: ExecutionContext,
  { cluster, juno, nodeSettings }: OldCluster,
  users: readonly User<unknown>[],
  node: number,
  entry: string,
): Promise<void> {
  const isNew = entry === junoEntry;
  const stopped = cluster.processes[node];
  const ended = sleep(headStartMs).then(() => cluster.end(node, "SIGTERM"));
  t.is(await underLoad(users, ended), 0, stopped?.output);
  const { commitIndex } = await eventually("a status", () => cluster.status((node + 1) % 4));
  cluster.start(node, { ...nodeSettings, ...(isNew && newSettings) }, entry);
  const caughtUp = eventually(`node${node} to catch up`, async () => {
    const row = (await juno("status", "--timeout", "60")).split("\n").find((line) => line.startsWith(`node${node} `));
    const cells = row?.split(/ +/) ?? [];
    return (cells.includes(junoVersion()) === isNew && Number(cells[4]) > commitIndex) || undefined;
  });
  await underLoad(users, caughtUp);
}

/** Each version imports the first file again, and then a new one. Returns the number of postings. */
async function continueBook(t: ExecutionContext, running: OldCluster, before: number): Promise<number> {
  const { old, juno, north, east, at } = running;
  t.is(await juno("books", "import", "trade", writePostings(running, 1, before)), imported(0, before));
  let count = before;
  for (const version of [old.juno, juno]) {
    t.is(
      await version("books", "import", "trade", writePostings(running, 1, firstPostings)),
      imported(0, firstPostings),
    );
    t.is(await version("books", "import", "trade", writePostings(running, count + 1, 5)), imported(5, 0));
    count += 5;
    writeFileSync(at("again.json"), await version("books", "receipt", "trade", "INV-2"));
    t.regex(await version("verify", at("again.json")), /"INV-2"/);
  }
  await juno("books", "debits", "trade", "Bank", "anyone");
  const { index, balances } = await openLedger(north.url).books.balances("trade");
  t.like(balances[0], { account: "Bank", balance: `${(count * (count + 1)) / 2}.00`, allowsDebits: true });
  for (const { url } of [north, east]) {
    const { lines } = await old.sdk.openLedger(url).books.statement("trade", "Bank", { atLeast: index });
    t.deepEqual(
      lines.map(({ amount }) => Number(amount)).sort((a, b) => a - b),
      Array.from({ length: count }, (_, i) => i + 1),
    );
  }
  return count;
}

/** Each party can prove the whole deal, and every second step has paid. */
async function checkDeal(
  t: ExecutionContext,
  { juno, north, east, at }: OldCluster,
  id: string,
  steps: number,
): Promise<void> {
  for (const { config } of [north, east]) {
    writeFileSync(at("deal.json"), await juno("deal", "disclose", id, "--all", "--config", config));
    t.regex(await juno("verify", at("deal.json")), new RegExp(`^step ${steps} of ${steps} `, "m"));
  }
  const earned = await openLedger(north.url).query(
    "std/money",
    'get purse[Unit(@client1, "USD"), main(@client3)].amount',
  );
  t.is(earned.value, String(8 * Math.floor(steps / 2)));
}

/** The transfers in each gateway's log are exactly those that were answered. */
async function checkAnswers(t: ExecutionContext, { north, east }: OldCluster, answers: Answer[]): Promise<void> {
  const essence = ({ index, request, ok, text, changes }: Answer | Entry) => ({ index, request, ok, text, changes });
  for (const { url } of [north, east]) {
    const ledger = openLedger(url);
    const last = await ledger.send("ObserveAccount Acct2");
    t.is(last.text, `Just (${answers.length} % 1)`);
    const log: Entry[] = [];
    while (log.length < last.index) log.push(...(await ledger.entries(log.length + 1, 1000, { text: true })));
    const logged = log.filter(({ command, repeat }) => command === transfer && !repeat);
    t.deepEqual(
      logged.map(essence),
      answers.map(essence).sort((a, b) => a.index - b.index),
    );
  }
}

/** Audits and replays each node's file up to an index at which all had the same hashes, and returns that index. */
async function auditNodes(t: ExecutionContext, { cluster, at }: OldCluster): Promise<number> {
  const { commitIndex, stateHash, rules } = await cluster.agreement();
  t.is(rules, newestRules);
  t.deepEqual(await Promise.all([0, 1, 2, 3].map((node) => cluster.end(node, "SIGTERM"))), [0, 0, 0, 0]);
  const { genesis } = accepted(readGenesisFile(at("genesis.json")));
  const { verify } = await loadEngine("simd");
  for (const node of [0, 1, 2, 3]) {
    const files = [at(`node${node}/data/ledger.sqlite`)];
    const { stateMachine } = accepted(stateAt({ files, genesis, verify }, commitIndex));
    t.is(Buffer.from(stateMachine.stateHash()).toString("hex"), stateHash);
  }
  return commitIndex;
}
