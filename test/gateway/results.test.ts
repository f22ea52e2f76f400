/** The gateway's copy of the log on disk: chunks of any size, and outcomes that are too long. */

import { dirname, join } from "node:path";
import { setImmediate } from "node:timers/promises";
import test from "ava";
import { nobody } from "../../gateway/callers/callers.ts";
import type { Chunk } from "../../gateway/replica/chunk.ts";
import { eraFolder } from "../../gateway/replica/history/volume-files.ts";
import { proofOf } from "../../gateway/replica/proof.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { logRoutes } from "../../gateway/replica/routes/log-routes.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import type { Digest, LogIndex, Term } from "../../wire/types.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { certificate } from "../ledger/signed-cluster.ts";
import { keyedLedger } from "../state-machine/keyed-ledger.ts";

const digest = (byte: number) => new Uint8Array(32).fill(byte) as Digest;
const textOf = (index: number) => Buffer.from(`entry ${index}`);

function chunkOf(first: number, count: number): Chunk {
  const indexes = Array.from({ length: count }, (_, i) => first + i);
  return {
    first: first as LogIndex,
    prevHash: digest(first - 1),
    hash: digest(first + count - 1),
    terms: indexes.map((index) => (index * 2) as Term),
    commands: indexes.map(textOf),
    outcomes: indexes.map((index) => (index % 3 === 0 ? undefined : textOf(-index))),
    certificate: certificate("commit", 1, first + count - 1, digest(first + count - 1)),
  };
}

test("entries are read as they were written, and small chunks are joined", (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const file = join(folder.path, "results.sqlite");
  const results = openResults(file, digest(7));
  t.is(results.chunkAt(1 as LogIndex), undefined);
  for (let index = 1; index <= 600; index++) results.write(chunkOf(index, 1));
  results.write(chunkOf(601, 300));
  t.throws(() => results.write(chunkOf(903, 1)), { message: /entry 903 after 901|entry 903 after 900/ });
  results.close();

  const again = openResults(file, digest(7));
  t.deepEqual([again.first, again.last], [1, 900] as LogIndex[]);
  for (const index of [1, 256, 257, 512, 513, 900]) {
    const chunk = again.chunkAt(index as LogIndex);
    const row = index - (chunk?.first ?? 0);
    t.deepEqual(Buffer.from(chunk?.commands[row] ?? []), textOf(index));
    t.is(chunk?.terms[row], (index * 2) as Term);
    t.is(chunk?.outcomes[row]?.length, index % 3 === 0 ? undefined : textOf(-index).length);
    t.truthy(chunk?.certificate);
  }
  again.close();
  const db = openDatabase(file, "read");
  t.is(db.prepare("SELECT count(*) AS count FROM chunk WHERE first <= 512").get()?.count, 2n);
  db.close();

  const other = openResults(file, digest(8));
  t.is(other.last, 0 as LogIndex, "another cluster's log is not used");
  const kept = openResults(join(eraFolder(dirname(file), digest(7)), "1/results.sqlite"), digest(7));
  t.is(kept.last, 900 as LogIndex);
  kept.close();
  other.close();
});

test("entries before the first stored one are gone, and the answer names the first", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const results = openResults(join(folder.path, "results.sqlite"), digest(7));
  t.teardown(results.close);
  const last = 9 as LogIndex;
  const progress = () => ({
    applied: last,
    committed: last,
    isReady: true,
    isBehind: false,
    stage: "learning" as const,
    failure: undefined,
  });
  const routes = logRoutes({
    replica: {
      results,
      progress,
      written: { index: 0 },
      timeoutScale: 1,
      onNews: () => () => undefined,
      hurry: () => undefined,
    },
    contracts: keyedLedger(newestRules).machine.contracts,
    entries: { write: async ({ first }) => [{ index: first, json: String(first) }] },
  });
  const ask = async (path: string, from: number) => {
    const call = {
      params: { index: String(from) },
      headers: {},
      caller: nobody,
      onIndexes: () => undefined,
      bytes: new Uint8Array(0),
    };
    const search = new URLSearchParams(path.endsWith("proof") ? {} : { from: String(from) });
    const route = routes.find((one) => one.path === path);
    const answer = await route?.handle({ ...call, search, signal: new AbortController().signal });
    return {
      status: answer?.status,
      body: typeof answer?.content === "string" ? JSON.parse(answer.content) : undefined,
    };
  };
  t.is((await ask("/v1/entries", 0)).status, 200, "an empty log has lost nothing");
  results.write(chunkOf(5, 5));
  for (const { path } of routes) {
    const { status, body } = await ask(path, 4);
    t.deepEqual([status, body.code, body.first], [410, "gone", 5], path);
    t.is((await ask(path, 5)).status, 200, path);
  }

  for (const first of [10, 15, 20, 25]) results.write(chunkOf(first, 5));
  const call = {
    params: {},
    headers: {},
    caller: nobody,
    onIndexes: () => undefined,
    bytes: new Uint8Array(0),
    search: new URLSearchParams({ from: "5" }),
  };
  const stream = (await routes[0]?.handle({ ...call, signal: new AbortController().signal }))?.content;
  const page = ask("/v1/entries", 5);
  await setImmediate();
  while (results.prune(22 as LogIndex));
  t.like(await page, { status: 410, body: { first: 20 } }, "pruning overtakes a page");
  let streamed = "";
  for await (const text of stream ?? []) streamed += text;
  t.regex(streamed, /^event: problem\ndata: .*"code":"gone","first":20\}\n\n$/);
  t.like(results.beginning(), { index: 19 });
  t.deepEqual([results.lastCommandBefore(20), results.lastCommandBefore(21)], [0, 20]);
});

test("a proof is made a chunk at a time, also while small chunks are joined", (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const results = openResults(join(folder.path, "results.sqlite"), digest(7));
  t.teardown(results.close);
  for (const first of [1, 11, 21]) results.write({ ...chunkOf(first, 10), certificate: undefined });
  results.write(chunkOf(31, 10));
  t.is([...proofOf(results, 5 as LogIndex)].length, 7, "three pauses while it reads, four while it hashes");

  const steps = proofOf(results, 5 as LogIndex);
  let step = steps.next();
  results.write(chunkOf(41, 260));
  while (!step.done) step = steps.next();
  t.deepEqual([step.value?.certificate.index, step.value?.leaves.length], [300, 296]);
});
