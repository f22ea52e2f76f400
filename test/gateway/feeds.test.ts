/** Filtered feeds over real HTTP, from a log that the test writes and prunes, with connections that break. */

import { join } from "node:path";
import { mock } from "node:test";
import { Worker } from "node:worker_threads";
import test, { type ExecutionContext } from "ava";
import { nobody } from "../../gateway/callers/callers.ts";
import { serve } from "../../gateway/http/server.ts";
import { positionMs } from "../../gateway/limits.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { logRoutes } from "../../gateway/replica/routes/log-routes.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { openLedger } from "../../sdk/index.ts";
import type { Digest, LogIndex, Term } from "../../wire/types.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import fc from "../properties.ts";
import { breakingProxy } from "../sdk/breaking-proxy.ts";
import { keyedLedger } from "../state-machine/keyed-ledger.ts";

const hash = new Uint8Array(32) as Digest;

/** An entry's command is the number of its client. `onSearch` gets the first index of each search in a chunk. */
async function logOf(t: ExecutionContext, onSearch?: (from: number) => Promise<void>) {
  const folder = temporaryFolder();
  const results = openResults(join(folder.path, "results.sqlite"), hash);
  const listeners = new Set<() => void>();
  const state = { isReady: true };
  const progress = () => ({
    applied: (state.isReady ? results.last : 0) as LogIndex,
    committed: results.last,
    isReady: state.isReady,
    isBehind: !state.isReady,
    stage: "learning" as const,
    failure: undefined,
  });
  const onNews = (listener: () => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const routes = logRoutes({
    replica: { results, progress, written: { index: 0 }, timeoutScale: 1, onNews, hurry: () => undefined },
    contracts: keyedLedger(newestRules).machine.contracts,
    entries: {
      write: async ({ first, commands }, from, { client }) => {
        await onSearch?.(from);
        const wanted = commands.flatMap(([own], row) => (own === client && first + row >= from ? first + row : []));
        return wanted.map((index) => ({ index, json: JSON.stringify({ index }) }));
      },
    },
  });
  const server = await serve({
    address: { host: "127.0.0.1", port: 0 },
    guards: { host: "127.0.0.1", scheme: "http", hosts: [], origins: [] },
    identify: async () => ({ ...nobody, scopes: "all" }),
    idleMs: 600_000,
    onAccess: () => undefined,
    routes,
    tls: undefined,
    onAnswered: () => undefined,
    onFailure: t.log,
  });
  t.teardown(async () => {
    await server.close();
    results.close();
    folder.remove();
  });
  const append = (...clients: number[]) => {
    const [terms, commands] = [clients.map(() => 1 as Term), clients.map((client) => Uint8Array.of(client))];
    const rest = { prevHash: hash, hash, outcomes: clients.map(() => undefined), certificate: undefined };
    results.write({ first: (results.last + 1) as LogIndex, terms, commands, ...rest });
    for (const listener of listeners) listener();
  };
  return { url: `http://127.0.0.1:${server.address.port}`, results, state, append };
}

/** Each collects the indexes of client 1's entries. */
const readers = {
  "the SDK": (t: ExecutionContext, url: string, from: number) => {
    const [seen, stop] = [[] as unknown[], new AbortController()];
    const read = async () => {
      for await (const { index } of openLedger(url).events({ from, client: 1, typed: true, signal: stop.signal }))
        seen.push(index);
    };
    read().catch((error) => seen.push(error));
    t.teardown(() => stop.abort());
    return seen;
  },
  "an EventSource": (t: ExecutionContext, url: string, from: number) => {
    const seen: unknown[] = [];
    const code = `const { parentPort, workerData } = require("node:worker_threads");
      const source = new EventSource(workerData);
      source.onmessage = ({ data }) => parentPort.postMessage(JSON.parse(data).index);
      source.onerror = () => source.readyState === 2 && parentPort.postMessage("closed");
      setInterval(() => {}, 1000);`;
    const workerData = `${url}/v1/events?client=1&typed=1&from=${from}`;
    const worker = new Worker(code, {
      eval: true,
      workerData,
      execArgv: ["--experimental-eventsource", "--no-warnings"],
    });
    worker.on("message", (one) => seen.push(one)).on("error", (error) => seen.push(error));
    t.teardown(async () => void (await worker.terminate()));
    return seen;
  },
};

/** `cut` ends the present connection after all that it has passed. */
async function wireTo(t: ExecutionContext, url: string) {
  const wire = { passed: "", cut: () => {} };
  const proxy = await breakingProxy(url, (answer, to) => {
    to.writeHead(answer.statusCode ?? 0, { "Content-Type": answer.headers["content-type"] ?? "" });
    if (answer.headers["content-type"] === "text/event-stream") to.write("retry: 10\n\n");
    answer.on("data", (piece) => {
      wire.passed += piece;
      if (!to.writableEnded) to.write(piece);
    });
    answer.on("end", () => to.end()).on("error", () => undefined);
    wire.cut = () => void to.end();
  });
  t.teardown(proxy.close);
  const hasPosition = (index: number) =>
    eventually(`position ${index}`, async () =>
      [`id: ${index}\n`, `"next":${index + 1}}`, `"index":${index}}`].find((text) => wire.passed.includes(text)),
    );
  return { url: proxy.url, connections: proxy.connections, cut: () => wire.cut(), hasPosition };
}

const until = (seen: unknown[], count: number) =>
  eventually("the events", async () => seen.length >= count || seen.find((one) => typeof one !== "number"));

for (const [name, read] of Object.entries(readers)) {
  test(`${name} gets each event once from -1 on, across cuts, pruning and a restart`, async (t) => {
    const { url, append, results, state } = await logOf(t);
    const wire = await wireTo(t, url);
    append(1, 0, 0);
    const seen = read(t, wire.url, -1);
    await wire.hasPosition(2);
    wire.cut();
    append(1, 1, 0, 1);
    await until(seen, 3);
    t.deepEqual(seen, [4, 5, 7]);

    const wanted = [4, 5, 7];
    const batch = fc.array(fc.constantFrom(0, 0, 0, 1), { minLength: 1, maxLength: 5 });
    for (const clients of [[0, 0], ...(await fc.sample(batch, { numRuns: 4 }))]) {
      wanted.push(...clients.flatMap((client, row) => (client === 1 ? results.last + 1 + row : [])));
      append(...clients);
      await wire.hasPosition(results.last);
      while (results.prune(results.last));
      const before = wire.connections();
      wire.cut();
      await eventually("the next connection", async () => wire.connections() > before || undefined);
    }

    const before = wire.connections();
    state.isReady = false;
    wire.cut();
    await eventually("a refusal", async () => wire.connections() > before || undefined);
    state.isReady = true;
    append(1);
    await until(seen, wanted.push(results.last));
    t.deepEqual(seen, wanted);
  });

  test.serial(`${name} goes on with a long search where its connection broke`, async (t) => {
    const searched: number[] = [];
    const broken = Promise.withResolvers<void>();
    // Each chunk takes so long that the stream reports its position.
    mock.method(performance, "now", () => searched.length * positionMs);
    t.teardown(() => mock.reset());
    const { url, append } = await logOf(t, async (from) => {
      searched.push(from);
      if (from > 512) await broken.promise;
    });
    const wire = await wireTo(t, url);
    for (let chunk = 0; chunk < 4; chunk++) append(...Array(256).fill(0));
    append(1);
    const seen = read(t, wire.url, 1);
    for (const index of [256, 512]) await wire.hasPosition(index);
    await eventually("the third chunk", () => searched.length === 3);
    wire.cut();
    await eventually("the next search", () => searched.length > 3);
    broken.resolve();
    await until(seen, 1);
    t.deepEqual(seen, [1025]);
    t.deepEqual(searched.slice(0, 4), [1, 257, 513, 513]);
  });
}
