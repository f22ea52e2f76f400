/** Reads through the gateway, of four real nodes: entries, events, proofs and the state. All tests share one cluster. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { readClientConfig } from "../../config/client-config.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { changesMaxAgeMs } from "../../gateway/limits.ts";
import { completeReceipt } from "../../gateway/replica/complete-receipt.ts";
import { startReplica } from "../../gateway/replica/start-replica.ts";
import { type RunningGateway, startGateway } from "../../gateway/start-gateway.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkProof, type HttpLedger, openLedger } from "../../sdk/index.ts";
import { formatAddress } from "../../transport/address.ts";
import { listen } from "../../transport/listener.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, Digest, NodeId } from "../../wire/types.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, mostlyIdle, type TestCluster } from "../e2e/cluster-processes.ts";
import { sendChange } from "../e2e/member-changes.ts";
import { eventually } from "../eventually.ts";
import { localSettings } from "./local-settings.ts";
import "./as-own-user.ts";

let cluster: TestCluster;
let gateway: RunningGateway;
let ledger: HttpLedger;

async function start(t: ExecutionContext): Promise<void> {
  const client = cluster.layout.clients[0]?.config ?? "";
  const files = { client, data: join(cluster.layout.dir, "gateway") };
  const own = { ...localSettings(files), flood: true };
  const started = await startGateway({ gateway: own, node: [] }, { env: {}, onNote: (_, text) => t.log(text) });
  if (!started.ok) throw new Error(started.reason);
  gateway = started.value;
  ledger = openLedger(gateway.url);
}

async function read(path: string, init: RequestInit = {}) {
  const response = await fetch(`${gateway.url}${path}`, init);
  const text = await response.text();
  return { status: response.status, json: text.startsWith("{") ? JSON.parse(text) : undefined };
}

const ready = () =>
  eventually("the first replay", async () => (await read("/v1/accounts")).status === 200 || undefined);

test.before("a cluster and its gateway", async (t) => {
  cluster = await makeCluster(4, 2, 1);
  await start(t);
  t.like(await read("/v1/accounts"), { status: 503, json: { code: "behind", applied: 0 } });
  for (const node of cluster.layout.nodes.keys()) cluster.start(node, mostlyIdle);
  await cluster.leader();
  await ledger.batch(["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 100%1"]);
  await ready();
});

test.after.always("they end", async () => {
  await gateway?.stop();
  await cluster?.dispose();
});

test.serial("accounts, contracts and queries, as of an index that was sent", async (t) => {
  const { index } = await ledger.send("transfer(Acct1->Acct2, 1%1)");
  const value = await ledger.query("demo/juno", 'get balances["Acct1"]', index);
  t.like(value, { ok: true, text: "99%1 for 145 gas" });
  t.true(value.index >= index);
  t.deepEqual(await ledger.accounts(), [
    { name: "Acct1", balance: "99%1" },
    { name: "Acct2", balance: "1%1" },
  ]);
  t.like((await read("/v1/accounts/Acct2")).json, { balance: "1%1" });
  t.is((await read("/v1/accounts/Acct3")).status, 404);
  t.like((await read("/v1/modules")).json.modules[0], { path: "demo/juno" });
  t.regex((await read("/v1/modules/demo/juno")).json.source, /^module demo\/juno/);
  t.is((await read("/v1/modules/no/such")).status, 404);
  const wrong = await read("/v1/query", { method: "POST", body: '{"module":"demo/juno","expression":"1 +"}' });
  t.like(wrong, { status: 200, json: { ok: false } });
  for (const body of ["[]", '{"module":"a"}', '{"module":"a","expression":"b","atLeast":-1}']) {
    t.is((await read("/v1/query", { method: "POST", body })).status, 400, body);
  }
});

test.serial("pages of entries, and the proof that one is committed", async (t) => {
  const { index } = await ledger.send("transfer(Acct1->Acct2, 1%1)");
  await ledger.query("demo/juno", "1", index);
  const changes = [
    { key: "Acct1", before: "99%1", after: "98%1" },
    { key: "Acct2", before: "1%1", after: "2%1" },
  ];
  const [entry] = await ledger.entries(index);
  t.like(entry, { index, command: "transfer(Acct1->Acct2, 1%1)", ok: true });
  t.deepEqual(entry?.changes, changes);
  const { entries } = (await read("/v1/entries?from=1&account=Acct2&text=1&limit=1")).json;
  t.is(entries.length, 1);
  t.like(entries[0], { command: "CreateAccount Acct2", text: 'Created Account: "Acct2"' });
  const proven = checkProof(await ledger.genesis(), await ledger.proof(entries[0].index));
  t.like(proven.ok && proven.value, { index: entries[0].index, command: "CreateAccount Acct2" });
  t.is((await read("/v1/entries/999999/proof")).status, 404);
  t.is((await read("/v1/entries/0/proof")).status, 400);
});

test.serial("readers that are cut at random while nodes are killed see each index exactly once", async (t) => {
  let sent = 0;
  let ended = false;
  let isWritten = false;
  const writing = (async () => {
    for (; !ended; sent++) await ledger.send("transfer(Acct1->Acct2, 1%1000000)");
    isWritten = true;
  })();
  const readers = [serverSent, jsonLines].map(async (readOnce) => {
    let last = 0;
    while (!isWritten || last < sent) last = await readOnce(t, last, 300 * Math.random());
    return last;
  });
  for (const node of [0, 2]) {
    await cluster.end(node, "SIGKILL");
    await eventually("commands without it", async () => sent > 5 * (node + 1) || undefined);
    cluster.start(node, mostlyIdle);
  }
  ended = true;
  await writing;
  for (const last of await Promise.all(readers)) t.true(last >= sent);
});

/** Each reads from behind `last` until `ms` after the first piece, and returns the last index that came whole. */
async function serverSent(t: ExecutionContext, last: number, ms: number): Promise<number> {
  const events = await cutText("/v1/events", { "Last-Event-ID": String(last) }, ms);
  const ids = [...events.matchAll(/^id: (\d+)\ndata: {"index":(\d+),.*}\n\n/gm)].map(([, id]) => Number(id));
  t.deepEqual(
    ids,
    [...ids.keys()].map((i) => last + 1 + i),
  );
  return ids.at(-1) ?? last;
}

async function jsonLines(t: ExecutionContext, last: number, ms: number): Promise<number> {
  const text = await cutText(`/v1/events?from=${last + 1}`, { Accept: "application/x-ndjson" }, ms);
  const ids = text
    .split("\n")
    .slice(0, -1)
    .flatMap((line): number[] => JSON.parse(line).index ?? []);
  t.deepEqual(
    ids,
    [...ids.keys()].map((i) => last + 1 + i),
  );
  return ids.at(-1) ?? last;
}

async function cutText(path: string, headers: Readonly<Record<string, string>>, ms: number): Promise<string> {
  let text = "";
  const cut = new AbortController();
  // When the writer has ended, nothing more may come.
  const signal = AbortSignal.any([cut.signal, AbortSignal.timeout(5_000)]);
  try {
    const response = await fetch(`${gateway.url}${path}`, { headers, signal });
    for await (const piece of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      if (text === "") setTimeout(() => cut.abort(), ms);
      text += piece;
    }
  } catch {
    // Cut.
  }
  return text;
}

test.serial("one lying node of four changes no answer: the state is that of the validators", async (t) => {
  const founding = readGenesisFile(cluster.layout.genesis);
  const config = readClientConfig(cluster.layout.clients[1]?.config ?? "", {}, {});
  if (!founding.ok || !config.ok) return t.fail();
  const liar = await startLiar(clusterIdOf(sha256, founding.value.genesis));
  const nodes = config.value.nodes.map((node) => (node.id === 1 ? { ...node, url: liar.url } : node));
  const folder = join(cluster.layout.dir, "replica");
  mkdirSync(folder);
  const warnings: string[] = [];
  // On a busy machine, the replica also reports that it is behind.
  const accusations = () => warnings.filter((text) => /^node \d+ sent /.test(text));
  const replica = await startReplica({ ...config.value, nodes }, { data: folder }, (_, text) => warnings.push(text));
  if (!replica.ok) return t.fail(replica.reason);
  try {
    // A validator's report may follow the agreement.
    const [own, agreed] = await eventually("the same log", async () => {
      const status = await cluster.agreement();
      const state = await replica.value.state.stateHash();
      return state.index === status.commitIndex ? ([state.hash, status.stateHash] as const) : undefined;
    });
    t.is(own, agreed);
    // One node may deliver the whole log before f+1 have said how long it is.
    await eventually("readiness", async () => replica.value.progress().isReady || undefined);
    // Honest nodes may deliver the whole log before the liar's first answer is checked. The replica goes on asking each node in turn.
    await eventually("the warning", async () => accusations()[0]);
    t.deepEqual([...new Set(accusations())], ["node 1 sent a certificate that does not hold: 0 of 3 signatures"]);
  } finally {
    await replica.value.close();
    await liar.close();
  }
  return undefined;
});

test.serial("a page from the end of a growing log ends with the entry that it calls the last", async (t) => {
  let isWriting = true;
  const write = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await ledger.send("AdjustAccount Acct1 1%1");
  };
  const check = async (): Promise<void> => {
    while (isWriting) {
      const { entries, last, next } = (await read("/v1/entries?from=-1")).json;
      t.deepEqual([entries.map((entry: { index: number }) => entry.index), next], [[last], last + 1]);
    }
  };
  const writing = Promise.all([write(), write()]).finally(() => {
    isWriting = false;
  });
  await Promise.all([writing, check(), check()]);
});

/** A validator that answers requests for the log with entries of its own, and says that it has a billion of them. */
async function startLiar(id: Digest) {
  const listener = await listen({
    address: { scheme: "tcp", host: "127.0.0.1", port: 0 },
    protocol: "pair0",
    limits: {
      handshakeMs: 5_000,
      frameMs: 5_000,
      frameBytesMax,
      queueBytesMax: frameBytesMax,
      queueFramesMax: 16,
      connectionsMax: 16,
      unknownMs: 60_000,
    },
    onFrame: (connection, frame) => {
      const request = open(frame, id);
      if (!request.ok || request.value.body.$case !== "logRequest") return;
      const { fromIndex } = request.value.body.value;
      const hash = new Uint8Array(32).fill(1) as Digest;
      const commit = { term: 1, index: fromIndex, hash, endorsements: [] };
      const value = {
        node: 1,
        prevIndex: fromIndex - 1,
        prevHash: hash,
        entries: [{ term: 1, command: frameOfCommand(id) }],
        commit,
        commitIndex: 1_000_000_000,
      };
      const body = { $case: "logResponse", value } as unknown as Body;
      connection.send(seal(sha256, "logResponse", encodeSigned(id, 1 as NodeId, body), () => new Uint8Array(64)));
    },
  });
  return { url: formatAddress(listener.address), close: () => listener.close() };
}

function frameOfCommand(id: Digest): Uint8Array {
  const value = { client: 0, request: 1, payload: new TextEncoder().encode("CreateAccount Liar") };
  return seal(
    sha256,
    "command",
    encodeSigned(id, 0, { $case: "command", value } as unknown as Body),
    () => new Uint8Array(64),
  );
}

test.serial("in read-only mode a request is refused, and takes effect once with the same key afterwards", async (t) => {
  const change = async (value: string) => {
    const { configurationIndex: index = 0 } = await cluster.agreement();
    await sendChange(cluster.layout, 0, { index }, [{ $case: "readOnly", value }]);
    await eventually("the mode", async () => (await cluster.agreement()).readOnly === value || undefined);
  };
  const send = (key: string) => {
    const headers = { "Idempotency-Key": key };
    return read("/v1/commands?wait=30", { method: "POST", body: "AdjustAccount Once 1%1", headers });
  };
  const balance = async () => (await ledger.send("ObserveAccount Once")).text;
  await ledger.send("CreateAccount Once");
  await change("a stolen key");
  for (const key of ["a", "a", "b"]) {
    const { status, json } = await send(key);
    t.deepEqual([status, json.code], [503, "read-only"]);
    t.regex(json.detail, /a stolen key/);
  }
  await change("");
  t.is(await balance(), "Just (0 % 1)");
  const results = [await send("b"), await send("a"), await send("a")];
  t.deepEqual(
    results.map(({ status }) => status),
    [200, 200, 200],
  );
  t.deepEqual(results[2], results[1]);
  t.is(await balance(), "Just (2 % 1)");
});

test.serial("after a change and a restart the gateway continues from its own files", async (t) => {
  const { configurationIndex: newest = 0 } = await cluster.agreement();
  await sendChange(cluster.layout, 0, { index: newest }, [{ $case: "remove", value: { role: "client", id: 1 } }]);
  await eventually("the change", async () => (await cluster.agreement()).configurationIndex !== newest || undefined);
  const created = await ledger.send("CreateAccount Acct3");
  const before = await eventually("its time", async () =>
    (await ledger.entries(created.index, 1)).find(({ time }) => time),
  );
  await gateway.stop();
  await start(t);
  await ready();
  t.deepEqual((await ledger.entries(before.index))[0], before);
  const { index } = await ledger.send("CreateAccount Acct4");
  await eventually("an entry of the next configuration", async () => (await ledger.entries(index))[0]);
  t.is((await ledger.accounts()).length, 5);
  // The proof has the members' change, and so does that of an entry before it.
  const genesis = await ledger.genesis();
  for (const at of [index, 2]) {
    const proven = checkProof(genesis, await ledger.proof(at));
    t.is(proven.ok ? proven.value.index : proven.reason, at);
  }
  const { changes, ...bare } = await ledger.proof(index);
  t.true((changes?.length ?? 0) >= 3);
  t.false(checkProof(await ledger.genesis(), bare).ok);
});

test.serial("no proof or receipt leaves without the changes of the members that its check needs", async (t) => {
  const genesis = await ledger.genesis();
  const { index, receipt } = await ledger.send("CreateAccount Acct5", { receipt: true });
  if (!receipt) return t.fail("no receipt");
  t.like(await read(`/v1/changes?atLeast=${index}`), { status: 200 });
  for (const node of cluster.layout.nodes.keys()) await cluster.end(node, "SIGKILL");
  // The nodes' earlier answers still count, also after the gateway has asked again in vain.
  await sleep(changesMaxAgeMs + 100);
  t.like(checkProof({ ...genesis }, await ledger.proof(index)), { ok: true });

  await gateway.stop();
  await start(t);
  const reason = /too few validators have confirmed the members of entry/;
  t.like(await t.throwsAsync(ledger.proof(index), { message: reason }), { code: "no-quorum" });
  await gateway.stop();
  const config = accepted(readClientConfig(cluster.layout.clients[0]?.config ?? "", {}, {}));
  const replica = accepted(await startReplica(config, { data: join(cluster.layout.dir, "gateway") }, () => undefined));
  t.teardown(replica.close);
  const completed = await completeReceipt(replica, { ...receipt, changes: [] }, { index });
  return t.regex(completed.ok ? "a receipt" : completed.reason, reason);
});
