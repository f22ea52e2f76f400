/** Ends jobs in every way and at every moment, and compares the reported end of each command with the log. */
import { setImmediate as nextTurn } from "node:timers/promises";
import test from "ava";
import { connect } from "../../client/client.ts";
import { StillPending } from "../../client/job.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { seeded } from "../chaos/seeded.ts";
import { cases, searchSeed } from "../search-size.ts";
import { startTestCluster, testClient } from "./test-cluster.ts";

async function open({ genesis, urls, clientKey }, signingThreads) {
  // A small window cuts a small job into several chunks, each large enough for a thread.
  const limits = { requestsMax: 40 };
  const { secretSeed } = clientKey;
  const client = await connect({ genesis, urls, client: testClient, secretSeed, signingThreads, limits });
  await client.send("ObserveAccount a");
  while (signingThreads > 0 && client.status().signedOnThreads === 0)
    await Promise.all(client.sendBatch(Array(40).fill("ObserveAccount a")));
  return client;
}

const settled = (promises) => Promise.all(promises.map((promise) => promise.catch((error) => error)));

/** Each returns the end of every command. */
const calls = {
  sendBatch: (client, texts, options) => settled(client.sendBatch(texts, options)),
  sendMany: (client, texts, options) => settled(client.sendMany(texts, options)),
  sendAll: async (client, texts, options) => {
    const [end] = await settled([ledgerOf(client).sendAll(texts, options)]);
    // Another call with the same error must not replace this one's results.
    await nextTurn();
    return end.results ?? end;
  },
  flood: async (client, texts, options, reach) => {
    const receipts = [];
    const onReceipt = (receipt, position) => {
      receipts[position] = receipt;
      if (position % 16 === 0) reach("onReceipt");
    };
    function* payloads() {
      for (const [position, text] of texts.entries()) {
        if (position % 16 === 0) reach("iterator");
        yield text;
      }
    }
    const [error] = await settled([client.flood(payloads(), { ...options, batched: false, onReceipt })]);
    return texts.map((_, position) => receipts[position] ?? { ofFlood: error });
  },
};

/** Runs the jobs, and ends them when they pass `place` for the `moment`th time. */
async function runJobs(client, jobs, { way, place, moment }) {
  const stop = new AbortController();
  const run = { thrown: new Error("disk full"), isEnded: false, lateRecords: 0, ends: undefined };
  let passed = 0;
  const reach = (reached) => {
    if (reached !== place || passed++ < moment) return;
    run.isEnded = true;
    if (way === "throw") throw run.thrown;
    if (way === "abort") stop.abort();
    else void client.close();
  };
  const makeDurable = () => reach("makeDurable");
  const onSigned = () => {
    if (run.isEnded && way !== "throw") run.lateRecords++;
    reach("onSigned");
    return makeDurable;
  };
  const ends = jobs.map(({ call, texts, isRecorded }) =>
    calls[call](client, texts, { signal: stop.signal, ...(isRecorded && { onSigned }) }, reach),
  );
  void Promise.all(ends).then((all) => Object.assign(run, { ends: all.flat() }));
  // Between two turns of the event loop, only a change of the client's state makes a new moment.
  for (let before = ""; run.ends === undefined; await nextTurn()) {
    const { waiting, inFlight, signedOnThreads } = client.status();
    const state = [waiting, inFlight, signedOnThreads].join();
    if (state !== before) reach("turn");
    before = state;
  }
  return run;
}

function flawsOf({ ends, thrown, lateRecords }, jobs, log, way) {
  const texts = jobs.flatMap((job) => job.texts);
  const logged = log.filter(({ text }) => texts.includes(text));
  const flaws = lateRecords > 0 ? ["onSigned was called after the end"] : [];
  if (ends.length !== texts.length) flaws.push("some commands have no end");
  for (const [at, text] of texts.entries()) {
    const end = ends[at] ?? {};
    const entry = logged.find((command) => command.text === text);
    const pending = end instanceof StillPending ? end.requests : (end.ofFlood?.requests ?? []);
    if (end.index !== undefined) {
      if (log[end.index - 1].text !== text) flaws.push(`${text} has another command's result`);
    } else if (entry !== undefined && !pending.includes(entry.request)) flaws.push(`${text} took effect unreported`);
    if (way === "throw" && end instanceof StillPending && (entry === undefined || end.cause !== thrown))
      flaws.push(`${text} is pending without a reason`);
  }
  // A thrown error ends only its own job.
  for (const given of way === "throw" ? jobs.map((job) => job.texts) : [texts]) {
    const taken = logged.filter(({ text }) => given.includes(text));
    if (taken.some(({ text }, at) => text !== given[at])) flaws.push("the log is no beginning of what was given");
  }
  return flaws;
}

/** A large job, a marker behind it, another job, and a flood. The flood comes last, since later jobs may overtake one. */
function drawJobs(random, name) {
  const sizes = [random.between(16, 24), 1, random.between(1, 30), random.between(20, 40)];
  return sizes.map((size, job) => ({
    call: job === 3 ? "flood" : ["sendAll", "sendBatch", "sendMany", "sendMany"][random.between(0, 3)],
    texts: Array.from({ length: size }, (_, position) => `ObserveAccount r${name}j${job}c${position}`),
    isRecorded: job === 2 || random.between(0, 1) === 1,
  }));
}

const callbacks = ["onSigned", "makeDurable", "onReceipt", "iterator"];
const places = { abort: ["turn", ...callbacks], close: ["turn", ...callbacks], throw: callbacks };

for (const threads of [0, 2]) {
  for (const way of Object.keys(places)) {
    test.serial(`${way} with ${threads} signing threads: every reported end agrees with the log`, async (t) => {
      const cluster = await startTestCluster(["honest"]);
      t.teardown(cluster.close);
      // It keeps the threads running while other clients close.
      await using _keeper = await open(cluster, threads);
      let client = await open(cluster, threads);
      t.teardown(() => client.close());
      const random = seeded(searchSeed, way);
      for (const place of Array(cases(way === "close" ? 1 : 2))
        .fill(places[way])
        .flat()) {
        for (let moment = 0, isEnded = true; isEnded; moment++) {
          const jobs = drawJobs(random, cluster.log.length);
          const run = await runJobs(client, jobs, { way, place, moment });
          ({ isEnded } = run);
          if (isEnded && way === "close") client = await open(cluster, threads);
          // Its answer shows that all earlier commands have arrived.
          await client.send("ObserveAccount a");
          t.true(isEnded || moment > 0, `${place} is never reached`);
          t.deepEqual(flawsOf(run, jobs, cluster.log, way), [], `seed ${searchSeed}, ${place} ${moment}`);
        }
      }
    });
  }
}

test.serial("sendAll rejects with the error of onSigned, and its results tell sent commands from others", async (t) => {
  const cluster = await startTestCluster(["silent"]);
  t.teardown(cluster.close);
  const { genesis, urls, clientKey } = cluster;
  await using ledger = ledgerOf(await connect({ genesis, urls, client: testClient, secretSeed: clientKey.secretSeed }));
  const thrown = Object.assign(new RangeError("disk full"), { code: "ENOSPC" });
  let records = 0;
  const onSigned = () => {
    if (++records > 1) throw thrown;
  };
  const [first, second] = await settled([300, 2].map((size) => ledger.sendAll(Array(size).fill("a"), { onSigned })));
  t.is(first, thrown);
  t.true(first.results.slice(0, 256).every((end) => end instanceof StillPending && end.cause === thrown));
  t.true(first.results.length === 300 && first.results.slice(256).every((end) => end === thrown));
  t.deepEqual([second instanceof RangeError, second.code, second.results.length], [true, "ENOSPC", 2]);
  await t.throwsAsync(ledger.sendAll(["a"], { onSigned }), { is: thrown });
});

test.serial("commands fail without being sent if onSigned or its sync returns a promise", async (t) => {
  const cluster = await startTestCluster(["honest"]);
  t.teardown(cluster.close);
  await using client = await open(cluster, 0);
  const { index } = await client.send("ObserveAccount a", { onSigned: () => () => undefined });
  for (const onSigned of [async () => undefined, () => () => Promise.reject(new Error("the disk is full"))])
    await t.throwsAsync(client.send("ObserveAccount a", { onSigned }), {
      instanceOf: TypeError,
      message: /Make both functions synchronous/,
    });
  t.like(await client.send("ObserveAccount a"), { index: index + 1 });
});
