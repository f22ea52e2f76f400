/** Changed bits in results.sqlite: no reader gets a wrong entry, and the gateway computes the right ones again. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { brotliDecompressSync } from "node:zlib";
import test from "ava";
import { closeKeys, openKeys, readNote, writeNote } from "../../gateway/commands/keys.ts";
import type { Chunk } from "../../gateway/replica/chunk.ts";
import { openResults, type Results } from "../../gateway/replica/results.ts";
import { Damaged } from "../../gateway/replica/results-file.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openLedger } from "../../sdk/index.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import type { Digest, LogIndex, Term } from "../../wire/types.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { certificate } from "../ledger/signed-cluster.ts";
import fc from "../properties.ts";
import { localSettings } from "./local-settings.ts";
import { gatewayTo, jsonIn } from "./running-gateway.ts";
import "./as-own-user.ts";

const digest = (byte: number) => new Uint8Array(32).fill(byte) as Digest;
const rowOf = (index: number) => `a/b.t[${index % 5}]`;

function chunkOf(index: number): Chunk {
  const diff = [{ key: rowOf(index), before: null, after: `${index}` }];
  return {
    first: index as LogIndex,
    prevHash: digest(index - 1),
    hash: digest(index),
    terms: [1 as Term],
    commands: [Buffer.from(`entry ${index}`)],
    outcomes: [encodeOutcome({ ok: true, text: "() for 1 gas", diff })],
    certificate: certificate("commit", 1, index, digest(index)),
  };
}

function allOf(results: Results) {
  const indexes = Array.from({ length: results.last - results.first + 1 }, (_, i) => (results.first + i) as LogIndex);
  return JSON.stringify([
    results.beginning(),
    indexes.map((index) => [results.chunkAt(index), results.nextChangeOf([rowOf(index)], index)]),
  ]);
}

test("after any changed bit, the results are the same or are known to be damaged", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const file = join(folder.path, "results.sqlite");
  const open = () => openResults(file, digest(7));
  const use = <T>(act: (results: Results) => T): T => {
    const results = open();
    try {
      return act(results);
    } finally {
      results.close();
    }
  };
  use((results) => {
    for (let index = 1; index <= 12; index++) results.write(chunkOf(index));
    results.prune(1 as LogIndex);
  });
  const [right, bytes] = [use(allOf), readFileSync(file)];
  // The same number of bits in each page. The first one has only the header and the schema.
  const pages = Map.groupBy(
    [...bytes.keys()].filter((at) => at >= 4096 && bytes[at] !== 0),
    (at) => Math.floor(at / 4096),
  );
  let found = 0;
  for (const [seed, used] of pages) {
    for (const [at, bit] of await fc.sample(fc.tuple(fc.constantFrom(...used), fc.nat(7)), { seed, numRuns: 15 })) {
      writeFileSync(file, bytes.with(at, (bytes[at] ?? 0) ^ (1 << bit)));
      try {
        // A file that seems to belong to another cluster is made again.
        use((results) => results.last === 0 || t.is(allOf(results), right, `bit ${bit} of byte ${at}`));
      } catch (error) {
        if (!(error instanceof Damaged)) throw error;
        found++;
      }
    }
  }
  t.true(found > 30, `${found} were found`);
});

for (const version of ["0.2", "0.3"]) {
  test(`the results of version ${version} get checksums, and a pruned file keeps its entries`, (t) => {
    const folder = temporaryFolder();
    t.teardown(folder.remove);
    const packed = new URL(`../upgrades/${version}/cluster/gateway/data/results.sqlite.br`, import.meta.url);
    for (const isPruned of [false, true]) {
      const file = join(folder.path, `${isPruned}.sqlite`);
      writeFileSync(file, brotliDecompressSync(readFileSync(packed)));
      using db = new DatabaseSync(file);
      if (isPruned) db.exec("DELETE FROM chunk WHERE first = 1");
      const rows = () => db.prepare("SELECT first, last, hash, body FROM chunk").all();
      const before = rows();
      const results = openResults(file, db.prepare("SELECT id FROM cluster").get()?.id as Digest);
      t.deepEqual([results.first, results.last], [before[0]?.first, before.at(-1)?.last]);
      t.is(results.isRenewing, !isPruned);
      t.notThrows(() => allOf(results));
      results.close();
      t.deepEqual(rows(), before);
    }
  });
}

test("a gateway computes a damaged result again, in the newest chunk or an older one", async (t) => {
  const cluster = await makeCluster(1, 1, 1);
  cluster.start(0);
  const data = join(cluster.layout.dir, "gateway");
  const notes: string[] = [];
  const start = async () => {
    const files = { client: cluster.layout.clients[0]?.config ?? "", data };
    const own = localSettings(files);
    return accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote: (_, text) => notes.push(text) }));
  };
  let running = await start();
  t.teardown(async () => {
    await running.stop();
    await cluster.dispose();
  });
  await eventually("the gateway", async () => (await fetch(`${running.url}/readyz`)).ok || undefined);
  await openLedger(running.url).send("CreateAccount Ann");
  const { index } = await openLedger(running.url).send("AdjustAccount Ann 1234567%1");
  await openLedger(running.url).send("CreateAccount Bob");
  await openLedger(running.url).accounts();
  for (const isNewest of [false, true]) {
    await running.stop();
    {
      using db = new DatabaseSync(join(data, "results.sqlite"));
      if (isNewest) db.prepare("DELETE FROM chunk WHERE first > ?").run(index);
      const row = db.prepare("SELECT first, body FROM chunk WHERE first <= ? ORDER BY first DESC").get(index);
      const body = Buffer.from(row?.body as Uint8Array);
      body.write("9", body.lastIndexOf("1234567"));
      db.prepare("UPDATE chunk SET body = ? WHERE first = ?").run(body, row?.first ?? 0);
    }
    notes.length = 0;
    running = await start();
    for await (const entry of openLedger(running.url).events({ from: index, signal: AbortSignal.timeout(60_000) })) {
      t.like(entry, { index, changes: [{ after: "1234567%1" }] });
      break;
    }
    t.regex(notes.join("\n"), /results.sqlite is damaged \(at entry \d+\); that part is computed again/);
  }
});

test("a damaged result of an idempotency key is reported, not repeated", async (t) => {
  const { post, data } = await gatewayTo(t, ["honest"]);
  const changes = [
    "outcome = CAST(replace(outcome, 'Ann', 'Anm') AS BLOB)",
    "log_index = log_index + 8",
    "nodes = nodes || ' 3'",
  ];
  for (const [i, change] of changes.entries()) {
    const send = async () =>
      jsonIn(await post("/v1/commands", `CreateAccount Ann${i}`, { "Idempotency-Key": `k${i}` }));
    t.like(await send(), { ok: true });
    using db = new DatabaseSync(join(data, "keys.sqlite"), { timeout: 10_000 });
    db.exec(`UPDATE command SET ${change} WHERE key = 'k${i}'`);
    const { effect, detail } = await send();
    t.is(effect, "unknown");
    t.regex(String(detail), /keys.sqlite is damaged/);
  }
});

test("so is a damaged note with a result", (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const keys = openKeys(folder.path, { keyHours: 1, keyBytesMax: 2 ** 20 });
  t.teardown(() => closeKeys(keys));
  writeNote(keys, "k", "result", "1234567");
  t.is(readNote(keys, "k", "result"), "1234567");
  keys.db.exec("UPDATE key_note SET text = '9234567' WHERE name = 'result'");
  t.throws(() => readNote(keys, "k", "result"), { message: /keys.sqlite is damaged/ });
});
