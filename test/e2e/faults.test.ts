/** Crashes and orderly stops of real processes, under load: each stage goes on where the one before ended. */

import { once } from "node:events";
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import type { JunoClient } from "../../client/client.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { clientsEntries } from "./clients-entries.ts";
import { importing, makeCluster, type NodeProcess, type TestCluster } from "./cluster-processes.ts";

let cluster: TestCluster;
let client: JunoClient;
let sent = 0;
const all = [0, 1, 2, 3];
/** A node sets itself deadlines below this. test/cluster/stop-while-starting.test.ts lets one expire. */
const stopMsMax = 2_000;
const actors = ["receiver", "consensus", "log", "commit-tracker", "applier", "sender"];

test.before(async () => {
  cluster = await makeCluster(4);
  for (const node of all) start(node);
  client = await cluster.client();
});

test.after.always(async () => {
  await client?.close();
  await cluster?.dispose();
});

function start(node: number): void {
  cluster.start(node, importing(new URL("held-deadlines.ts", import.meta.url)));
}

async function endsInOrder(t: ExecutionContext, node: number, signal: NodeJS.Signals): Promise<void> {
  const running = processOf(node);
  const closed = once(running.child, "close");
  const late = setTimeout(() => running.child.kill("SIGKILL"), 60_000);
  const code = await cluster.end(node, signal);
  clearTimeout(late);
  await closed;
  t.is(code, 0, running.output);
  t.false(alive(running.child.pid ?? 0));
  const deadlines = [...running.output.matchAll(/^deadline of (\d+) ms$/gm)].map(([, ms]) => Number(ms));
  t.true(deadlines.length > 0 && Math.max(...deadlines) < stopMsMax, `deadlines: ${deadlines}`);
}

function processOf(node: number): NodeProcess {
  const running = cluster.processes[node];
  if (running === undefined) throw new Error(`node ${node} does not run`);
  return running;
}

function alive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

async function say(command: string): Promise<string> {
  const { outcome } = await client.send(command);
  const decoded = decodeOutcome(outcome);
  return decoded.ok ? decoded.outcome.text : decoded.reason;
}

const one = "transfer(Acct1->Acct2, 1%1)";

async function flood(commands: number, batched: boolean): Promise<void> {
  sent += commands;
  let texts = 0;
  await client.flood(
    Array.from({ length: commands }, () => one),
    {
      batched,
      onReceipt: ({ outcome }) => {
        const decoded = decodeOutcome(outcome);
        if (decoded.ok && decoded.outcome.ok) texts++;
      },
    },
  );
  if (texts !== commands) throw new Error(`${texts} of ${commands} transfers succeeded`);
}

test.serial("accounts and transfers: every node agrees on the result", async (t) => {
  t.is(await say("CreateAccount Acct1"), 'Created Account: "Acct1"');
  t.is(await say("CreateAccount Acct2"), 'Created Account: "Acct2"');
  t.is(await say("AdjustAccount Acct1 100000%1"), 'Adjusted Account "Acct1" by 100000 % 1');
  await flood(500, true);
  await flood(200, false);
  t.is(await say("ObserveAccount Acct2"), "Just (700 % 1)");
  t.is((await clientsEntries(cluster)).length, 704);
});

/** Transfers until it is ended, in batches and one by one. */
function startFlood(): { readonly goesOn: () => Promise<unknown>; readonly end: () => Promise<unknown> } {
  let isEnded = false;
  let rounds = 0;
  const flooding = (async () => {
    for (; !isEnded; rounds++) await Promise.all([flood(150, false), flood(50, true)]);
  })();
  return {
    // The round that is under way may have been committed before.
    goesOn: () => {
      const wanted = rounds + 2;
      return Promise.race([flooding, eventually("the flood goes on", () => rounds >= wanted)]);
    },
    end: () => {
      isEnded = true;
      return flooding;
    },
  };
}

async function eachTookEffectOnce(t: ExecutionContext): Promise<void> {
  t.is(await say("ObserveAccount Acct2"), `Just (${sent} % 1)`);
  t.is(await say("ObserveAccount Acct1"), `Just (${100_000 - sent} % 1)`);
}

test.serial("SIGINT to all nodes under a flood: each ends in order, and no process is left", async (t) => {
  const flooding = startFlood();
  await flooding.goesOn();
  await Promise.all(all.map((node) => endsInOrder(t, node, "SIGINT")));
  for (const node of all) start(node);
  // Commands under way when all stopped are sent again.
  await flooding.end();
  await eachTookEffectOnce(t);
  await cluster.agreement();
});

test.serial(
  "SIGUSR2 prints each mailbox's depth and each actor's counters, on every node, and the node runs on",
  async (t) => {
    for (const node of all) {
      const running = processOf(node);
      running.child.kill("SIGUSR2");
      const line = await eventually("the report", async () =>
        running.output.split("\n").find((text) => text.includes('"mailboxes"') && text.endsWith("}")),
      );
      const { status } = JSON.parse(line);
      t.like(status, { name: `node${node}`, rejects: {} });
      for (const actor of actors) {
        const { depth, max } = status.mailboxes[actor];
        t.true(Number.isInteger(depth) && depth >= 0 && depth <= max && max > 0, `${actor}: ${depth} of ${max}`);
        t.is(typeof status.counters[actor], "object", actor);
      }
      t.true(status.counters.applier.applied >= sent, "its own counters, of this life");
      t.is((await cluster.status(node))?.pid, running.child.pid);
    }
  },
);

for (const [title, stop] of [
  ["kill -9 of", (_: ExecutionContext, node: number) => cluster.end(node, "SIGKILL")],
  ["SIGTERM to", (t: ExecutionContext, node: number) => endsInOrder(t, node, "SIGTERM")],
] as const) {
  test.serial(`${title} the leader under a flood: every command takes effect exactly once`, async (t) => {
    const leader = await cluster.leader();
    const flooding = startFlood();
    await flooding.goesOn();
    await stop(t, leader);
    await flooding.goesOn();
    await flooding.end();
    await eachTookEffectOnce(t);
    t.not(await cluster.leader(), leader);
    const logOf = async (node: number) =>
      (await clientsEntries(cluster, node)).map(({ index, request }) => `${index} ${request}`);
    const before = await logOf((leader + 1) % 4);
    start(leader);
    t.deepEqual(await logOf(leader), before);
  });
}

test.serial(
  "SIGTERM to a follower under a flood: it ends in order, misses a large flood, and catches up",
  async (t) => {
    const follower = ((await cluster.leader()) + 1) % 4;
    const flooding = startFlood();
    await flooding.goesOn();
    await endsInOrder(t, follower, "SIGTERM");
    await flooding.end();
    await flood(5000, true);
    await eachTookEffectOnce(t);
    start(follower);
    const transfers = (await clientsEntries(cluster, follower)).filter(
      ({ payload }) => Buffer.from(payload).toString() === one,
    );
    t.is(new Set(transfers.map(({ request }) => request)).size, sent);
  },
);

test.serial("a second start on the same folder is refused", async (t) => {
  const running = cluster.processes[0];
  const second = cluster.start(0);
  cluster.processes[0] = running;
  t.is(await second.exited, 1);
  t.regex(second.output, /data is in use by a running node \(.*\d+.*\); stop that one first/);
  t.truthy(await cluster.status(0));
});

test.serial("an idle cluster ends in order too", async (t) => {
  await cluster.agreement();
  await Promise.all(all.map((node) => endsInOrder(t, node, "SIGTERM")));
});

test.serial("audit accepts every node; a changed byte is found by the audit and at the node's start", async (t) => {
  const file = (node: number): string => join(cluster.layout.nodes[node]?.dir ?? "", "data", "ledger.sqlite");
  const audit = (path: string) => runJunoHere(["audit", path, "--genesis", cluster.layout.genesis]);
  const good = await audit(file(1));
  t.is(good.code, 0, good.stderr);
  t.regex(good.stdout, /ok/);

  const copy = `${file(1)}.damaged`;
  const db = new DatabaseSync(file(1));
  db.exec("PRAGMA wal_checkpoint(TRUNCATE)");
  db.close();
  copyFileSync(file(1), copy);
  const bytes = readFileSync(copy);
  const at = bytes.indexOf("transfer(Acct1->Acct2", bytes.length >> 1);
  t.true(at > 0);
  bytes[at] = 0x54;
  writeFileSync(copy, bytes);
  const bad = await audit(copy);
  t.is(bad.code, 5, bad.stderr);
  t.regex(bad.stdout + bad.stderr, /\d+/);

  copyFileSync(copy, file(1));
  const damaged = cluster.start(1);
  t.is(await damaged.exited, 1);
  t.regex(damaged.output, /ledger\.sqlite/);
  cluster.processes[1] = undefined;
});

test.serial("a node without its data folder does not start, and makes no new store", async (t) => {
  const data = join(cluster.layout.nodes[2]?.dir ?? "", "data");
  rmSync(data, { recursive: true });
  const emptied = cluster.start(2);
  t.is(await emptied.exited, 1);
  cluster.processes[2] = undefined;
  t.regex(emptied.output, /ledger\.sqlite: this node's store is missing; restore it from a copy of its latest state/);
  t.false(existsSync(join(data, "ledger.sqlite")));
});
