/** How a running cluster ends when it is asked to: in order, with a deadline, under load, and so that it can be started again. */
import { once } from "node:events";
import test, { type ExecutionContext } from "ava";
import type { JunoClient } from "../../client/client.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { eventually, importing, makeCluster, type NodeProcess, type TestCluster } from "./cluster-processes.ts";

let cluster: TestCluster;
let client: JunoClient;
const all = [0, 1, 2, 3];
/** A node sets itself deadlines below this. test/cluster/stop-while-starting.test.ts lets one expire. */
const stopMsMax = 2_000;
const actors = ["receiver", "consensus", "log", "commit-tracker", "applier", "sender"];

test.before(async () => {
  cluster = await makeCluster(4);
  for (const node of all) start(node);
  await cluster.leader();
  client = await cluster.client();
  for (const command of ["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 100000%1"])
    await client.send(command);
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

/** Transfers without end, one command a message; the promise resolves with how many took effect. */
function flood(): { readonly confirmed: () => number; readonly end: () => Promise<number> } {
  let ended = false;
  let confirmed = 0;
  const one = "transfer(Acct1->Acct2, 1%1)";
  const rounds = (async () => {
    while (!ended) {
      await client.flood(
        Array.from({ length: 200 }, () => one),
        {
          batched: false,
          onReceipt: ({ outcome }) => {
            const decoded = decodeOutcome(outcome);
            if (decoded.ok && decoded.outcome.ok) confirmed++;
          },
        },
      );
    }
    return confirmed;
  })();
  return {
    confirmed: () => confirmed,
    end: () => {
      ended = true;
      return rounds;
    },
  };
}

const balance = async (): Promise<string> => {
  const decoded = decodeOutcome((await client.send("ObserveAccount Acct2")).outcome);
  return decoded.ok ? decoded.outcome.text : decoded.reason;
};

let transferred = 0;

for (const role of ["follower", "leader"] as const) {
  test.serial(`SIGTERM to the ${role} under a flood: ends in order, and nothing is lost`, async (t) => {
    const leader = await cluster.leader();
    const node = role === "leader" ? leader : (leader + 1) % 4;
    const flooding = flood();
    await eventually("the flood", async () => (flooding.confirmed() > 200 ? true : undefined));
    await endsInOrder(t, node, "SIGTERM");
    const before = flooding.confirmed();
    await eventually("the flood to go on", async () => (flooding.confirmed() > before + 200 ? true : undefined));
    transferred += await flooding.end();
    t.is(await balance(), `Just (${transferred} % 1)`);
    start(node);
    await cluster.agreement();
  });
}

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
      t.is(status.name, `node${node}`);
      for (const actor of actors) {
        const { depth, max } = status.mailboxes[actor];
        t.true(Number.isInteger(depth) && depth >= 0 && depth <= max && max > 0, `${actor}: ${depth} of ${max}`);
        t.is(typeof status.counters[actor], "object", actor);
      }
      t.true(status.counters.applier.applied >= transferred, "its own counters, of this life");
      t.is((await cluster.status(node))?.pid, running.child.pid);
    }
  },
);

test.serial("SIGINT to all nodes under a flood: each ends in order, and no process is left", async (t) => {
  const flooding = flood();
  await eventually("the flood", async () => (flooding.confirmed() > 200 ? true : undefined));
  await Promise.all(all.map((node) => endsInOrder(t, node, "SIGINT")));

  for (const node of all) start(node);
  // Commands under way when all stopped are sent again, and take effect once.
  transferred += await flooding.end();
  t.is(await balance(), `Just (${transferred} % 1)`);
  await cluster.agreement();
});

test.serial("an idle cluster ends in order too", async (t) => {
  await Promise.all(all.map((node) => endsInOrder(t, node, "SIGTERM")));
});
