import { cpSync, existsSync, globSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { standardSource } from "../../client/find-source.ts";
import { ledgerOf } from "../../client/ledger.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { checkpointEntries, replayedMax } from "../../gateway/limits.ts";
import { snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { checkReceipt, openLedger, postingCall } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { askAt, startConfigured, writeConfig } from "./configured-gateway.ts";
import { holdingProxy } from "./holding-proxy.ts";
import "./as-own-user.ts";

const snapshot = 2 * replayedMax;
const adjustments = snapshot + 800;

/** Puts a proxy between client 1 and the node, which holds back requests for entries before the snapshot until the result is called. */
async function holdOldEntries(t: ExecutionContext, layout: ClusterLayout): Promise<() => void> {
  const proxy = await holdingProxy(t, layout);
  // On the connection that follows the newest entries, such a request only asks whether the node has them.
  const following = new Set<object>();
  proxy.hold((body, connection) => {
    const from = body.$case === "logRequest" ? body.value.fromIndex : 0;
    if (from >= snapshot) following.add(connection);
    return from > 0 && !following.has(connection);
  });
  return proxy.release;
}

test("a new gateway answers for the state at once, and for old entries only when it has them", async (t) => {
  const cluster = await makeCluster(1, 2, 1);
  t.teardown(cluster.dispose);
  const { dir } = cluster.layout;
  cluster.start(0, { ...oneThread, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: String(snapshot) });
  const client = await cluster.client();
  t.teardown(client.close);
  await client.send("CreateAccount a");
  const books = ledgerOf(client);
  const book = { keeper: books.principal(), name: "trade" };
  await books.send(
    encodeContractCommand({ kind: "publish", path: "std/books", source: standardSource("std/books")?.text ?? "" }),
  );
  await books.call("std/books", "open", { args: { book, code: "USD", decimals: 2 } });
  const legs = [
    { account: "Bank", amount: "5" },
    { account: "Sales", amount: "-5" },
  ];
  const post = (ref: string) =>
    books.send(postingCall({ ...book, decimals: 2 }, { ref, day: "2016-03-01", memo: "", legs }));
  const { index: posted } = await post("old");
  await client.flood(Array(adjustments).fill("AdjustAccount a 1%1"), { batched: true });
  await post("new");
  await eventually("a snapshot", async () => snapshotsIn(join(dir, "node0/data"))[0]);

  const release = await holdOldEntries(t, cluster.layout);
  const config = writeConfig(join(dir, "new"), join(dir, "client1/config.toml"), "unsigned = true");
  const gateway = await startConfigured(config);
  t.teardown(gateway.stop);
  const ask = (path: string) => askAt(gateway.url + path);
  const account = await eventually("a balance", async () => {
    const answer = await ask("/v1/accounts/a");
    return answer.status === 200 ? answer : undefined;
  });
  t.is(account.balance, `${adjustments}%1`);
  const first = snapshot + 1;
  t.notRegex((await ask("/metrics")).text, /^juno_gateway_(gap_entries\{|health.*"degraded"\} 1)/m, "no alert fires");
  t.regex((await ask("/metrics")).text, new RegExp(`^juno_gateway_missing_entries ${first - 1}$`, "m"));

  const ledger = openLedger(gateway.url);
  const events = ledger.events({ from: first, client: 1 });
  const sent = await ledger.send("AdjustAccount a 1%1");
  t.is((await events.next()).value?.index, sent.index);
  t.is((await ask("/v1/accounts/a")).balance, `${adjustments + 1}%1`);

  // The first receipt asks the node for the changes of the members, and is refused if that takes seconds.
  await eventually("a receipt", async () => (await ask(`/v1/entries/${first}/receipt`)).status === 200 || undefined);
  for (const index of [first, sent.index])
    t.like(accepted(checkReceipt(await ledger.genesis(), await ledger.receipt(index))), {
      index,
      isResultProved: true,
    });

  const old = [
    "entries?from=1&limit=50",
    "entries?from=-1000&limit=1000",
    "entries?from=-1000&limit=1000&reports=0",
    "entries?since=2000-01-01&limit=50",
    `entries/${posted}/proof`,
    `entries/${posted}/receipt`,
    "books/trade/statement?account=Bank",
  ];
  const early = await Promise.all(old.map((path) => ask(`/v1/${path}`)));
  for (const answer of early) t.like(answer, { status: 503, code: "behind", first });
  t.regex((await ask("/readyz?verbose")).text ?? "", /earlier entries are still being fetched/);
  release();
  await eventually("the history", async () => gateway.notes.includes("the earlier entries are fetched") || undefined);
  const late = await Promise.all(old.map((path) => ask(`/v1/${path}`)));
  t.deepEqual(
    late.map(({ entries, lines, version, index }) => (entries ?? lines)?.length ?? version ?? index),
    [50, 1000, 1000, 50, posted, 2, 2],
  );

  const next = await ledger.send("AdjustAccount a 1%1");
  t.is((await events.next()).value?.index, next.index, "a reader continues while the gap is filled");
  await events.return();
  t.is((await ask("/v1/accounts/a")).balance, `${adjustments + 2}%1`);
  t.regex((await ask("/metrics")).text, /^juno_gateway_missing_entries 0$/m);
  t.notRegex(gateway.notes.join("\n"), /lacks|cannot/);

  // It returns far behind, and a reader of the whole log gets every entry once, with its time.
  await gateway.stop();
  await client.flood(Array(2 * snapshot).fill("AdjustAccount a 1%1"), { batched: true });
  const { index: last } = await post("last");
  await eventually("a later snapshot", async () =>
    snapshotsIn(join(dir, "node0/data")).find((index) => index >= 3 * snapshot),
  );
  const returned = await startConfigured(config);
  t.teardown(returned.stop);
  let expected = 1;
  for await (const { index, time } of openLedger(returned.url).events({ from: 1, since: "2000-01-01" })) {
    if (index !== expected || time === undefined || index === last) break;
    expected++;
  }
  t.is(expected, last);
  const statement = await eventually(
    "the statement",
    async () => (await askAt(`${returned.url}/v1/books/trade/statement?account=Bank`)).lines,
  );
  t.is(statement.length, 3);
  await returned.stop();

  // Juno 0.5 left the newest entries in `interim`, which is a replica's folder.
  const upgradedConfig = writeConfig(join(dir, "upgraded"), join(dir, "client1/config.toml"), "");
  const data = join(dir, "upgraded/data");
  cpSync(join(dir, "new/data"), join(data, "interim"), { recursive: true });
  const upgraded = await startConfigured(upgradedConfig);
  t.teardown(upgraded.stop);
  t.false(existsSync(join(data, "interim")));
  t.is(globSync("history/*/1/results.sqlite", { cwd: data }).length, 1, "it has become a volume");
  const entries = await eventually(
    "an entry",
    async () => (await askAt(`${upgraded.url}/v1/entries?from=${last}&limit=1`)).entries?.[0],
  );
  t.is(entries.index, last);
  await upgraded.stop();

  // With `keepEntries`, old entries go although their volume also has entries that must stay.
  const end = checkpointEntries + 2 * snapshot;
  // The volume needs the node's report of the first of these checkpoints. A node that is ahead of its disk would skip it.
  for (const [from, to] of [
    [last, checkpointEntries],
    [checkpointEntries, end],
  ] as const) {
    await client.flood(Array(to - from).fill("AdjustAccount a 1%1"), { batched: true });
    await eventually(`the snapshot at ${to}`, async () =>
      snapshotsIn(join(dir, "node0/data")).find((index) => index >= to),
    );
  }
  const keepEntries = 30_000;
  const pruning = await startConfigured(
    writeConfig(join(dir, "pruning"), join(dir, "client1/config.toml"), `keepEntries = ${keepEntries}`),
  );
  t.teardown(pruning.stop);
  const served = (path: string, status: number) =>
    eventually(`${status} for ${path}`, async () => {
      const answer = await askAt(`${pruning.url}/v1/${path}`);
      return answer.status === status ? answer : undefined;
    });
  await served(`entries/${end - keepEntries + 1000}/receipt`, 200);
  await served(`entries?from=${last}&limit=1`, 410);
  await served(`entries/${end - keepEntries + 1000}/receipt`, 200);
  t.deepEqual((await served("books/trade/statement?account=Bank", 200)).lines, statement);
  t.notRegex(pruning.notes.join("\n"), /lacks|cannot|earlier entries:/);
});
