/** New versions of an application in a running cluster. */
import { once } from "node:events";
import { cpSync, existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { ledgerOf } from "../../client/ledger.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { checkReceipt } from "../../sdk/check-receipt.ts";
import { openLedger } from "../../sdk/index.ts";
import { eventually } from "../eventually.ts";
import {
  clusterIn,
  example,
  gatewayOf,
  httpOf,
  initWith,
  juno,
  saved,
  untilLogged,
  untilPage,
} from "./application-cluster.ts";
import { mostlyIdle } from "./cluster-processes.ts";
import { must } from "./member-changes.ts";
import "../gateway/as-own-user.ts";

/** A counter whose results and snapshots name its version. It reads no snapshot of a later one. */
const counter = (version: number, more = ""): string => `export function create(snapshot) {
  let [from, count] = snapshot ? JSON.parse(Buffer.from(snapshot)) : [0, 0];
  if (from > ${version}) throw new Error("a later format");
  const query = () => ({ ok: true, text: "v${version} " + count });
  const own = { apply: () => (count++, query()), query, snapshot: () => Buffer.from(JSON.stringify([${version}, count])) };
  ${more}
  return own;
}`;
const patient = ["--timeout", "120"];

/** A load balancer in front of gateways; returns its address. */
async function balancerOf(t: ExecutionContext, choose: (path: string) => string): Promise<string> {
  const server = createServer((incoming, outgoing) => {
    const { url = "", method, headers } = incoming;
    const target = new URL(url, choose(url));
    const passed = request(target, { method, headers: { ...headers, host: target.host } }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    incoming.pipe(passed).on("error", () => outgoing.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${Object(server.address()).port}`;
}

/** Gives a node or gateway its own copy of the module, as on another machine. Returns that machine's folder. */
function moveAway(dir: string, name: string): string {
  const away = join(dir, "away", name);
  for (const file of ["genesis.json", "application.mjs"]) cpSync(join(dir, file), join(away, file));
  return away;
}

test.serial("versions change under load and kill -9; restarts, new members, backups and receipts follow", async (t) => {
  const dir = await initWith(4, counter(1));
  const killing =
    'if (from === 1 && process.env.DOOMED && (globalThis.calls = (globalThis.calls ?? 0) + 1) === 5) process.kill(process.pid, "SIGKILL");';
  const files = [
    join(dir, "store.mjs"),
    saved(dir, "2.mjs", counter(2, killing)),
    saved(dir, "bad.mjs", counter(9, 'if (count > 0) throw new Error("old format");')),
    saved(dir, "3.mjs", counter(3)),
  ] as const;
  const [, second, bad, third] = files;
  const upgrade = (code: number, ...args: string[]): Promise<string> =>
    juno(t, code, dir, "application", "upgrade", ...args, ...patient);
  await juno(t, 0, dir, "member", "card", "--name", "node4", "--host", "127.0.0.1");
  const cluster = clusterIn(t, dir);
  const settings = { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "2000", JUNO_LOG_KEEP_ENTRIES: "50" };
  const away = moveAway(dir, "node3");
  const application = join(away, "application.mjs");
  // Four calls belong to its trial, and the fifth is the change.
  const doomed = cluster.start(0, { ...settings, DOOMED: "1" });
  for (const node of [1, 2]) cluster.start(node, settings);
  cluster.start(3, { ...settings, JUNO_NODE_APPLICATION: application });
  const url = await gatewayOf(t, cluster, { JUNO_GATEWAY_APPLICATION: application });
  await using ledger = ledgerOf(await cluster.client());
  const results: { index: number; text: string }[] = [await ledger.send("add")];
  const write = async (count: number): Promise<void> =>
    void results.push(...(await ledger.sendAll(Array<string>(count).fill("add"))));
  await cluster.agreement();

  for (const file of [second, bad]) await juno(t, 0, away, "application", "add", file);
  let isUpgraded = false;
  const load = (async () => {
    while (!isUpgraded && results.length < 1000) await write(5);
  })();
  const changed = Number(/in force from #([\d,]+)/.exec(await upgrade(0, second))?.[1]?.replaceAll(",", ""));
  isUpgraded = true;
  await load;
  t.is(await eventually("the end of node 0", async () => doomed.child.signalCode ?? undefined), "SIGKILL");
  cluster.start(0, settings);
  await cluster.agreement();

  t.regex(await upgrade(2, bad), /node1 tried the version, which failed: Error: old format/);
  t.regex(await upgrade(1, bad, "--force"), /the old one stays in force/);
  await write(1);
  t.deepEqual(
    results.map(({ text }) => text).sort(),
    results
      .toSorted((a, b) => a.index - b.index)
      .map(({ index }, i) => `v${index < changed ? 1 : 2} ${i + 1}`)
      .sort(),
  );

  // The verb waits for a node that stalls for longer than other verbs wait.
  const stalled = cluster.processes[3]?.child;
  stalled?.kill("SIGSTOP");
  setTimeout(() => stalled?.kill("SIGCONT"), 6000);
  t.regex(await upgrade(2, third), /node3 lacks the file/);
  await upgrade(0, third, "--force");
  for (const waiting of [url, httpOf(cluster, 3)])
    await untilPage(`${waiting}/readyz?verbose`, /waiting for the application with SHA-256/);
  t.regex(await juno(t, 1, dir, "status", ...patient), /node3: waiting for the application/);
  // This gateway is now certain to lag behind a second one.
  const ahead = await gatewayOf(t, cluster, {
    JUNO_GATEWAY_DATA: join(dir, "second"),
    JUNO_GATEWAY_LISTEN: "http://127.0.0.1:0",
  });
  const http = openLedger(await balancerOf(t, (path) => (path.startsWith("/v1/commands") ? ahead : url)));
  const written = await http.send("add");
  results.push(written);
  const reading = eventually("the own write", () =>
    Promise.all([http.query("application", "count"), http.entries(-1)]).catch(() => undefined),
  );
  t.regex((await openLedger(url, { staleReads: true }).query("application", "count")).text, /^v2/);
  await juno(t, 0, away, "application", "add", third);
  const [read, [last]] = await reading;
  t.is(read.text, `v3 ${results.length}`);
  t.true((last?.index ?? 0) >= written.index);
  await cluster.agreement();
  await untilPage(`${url}/readyz`, /^ready/);
  const genesis = JSON.parse(readFileSync(cluster.layout.genesis, "utf8"));
  for (const { index, text } of [...results.slice(0, 1), ...results.slice(-2)])
    t.like(must(checkReceipt(genesis, await openLedger(url).receipt(index))), { text });

  const backup = join(dir, "backup.sqlite");
  await juno(t, 0, dir, "backup", "node1", backup);
  const replay = ["contract", "query", "application", "count", "--ledger", backup];
  const each = (flag: string, paths: readonly string[]): string[] => paths.flatMap((path) => [flag, path]);
  const backedUp = `v3 ${results.length}`;
  t.regex(await juno(t, 2, dir, ...replay, ...each("--application", files.slice(0, 3))), /name it with --application/);
  t.regex(await juno(t, 0, dir, ...replay, ...each("--application", files)), new RegExp(backedUp));

  await eventually("pruned logs", async () => {
    await write(1000);
    await cluster.agreement();
    return (
      (await Promise.all([0, 1, 2, 3].map(cluster.status))).every((status) => (status?.logFrom ?? 0) > 1500) ||
      undefined
    );
  });
  // It begins with a snapshot of the third version, and never needs the second.
  const newcomer = moveAway(dir, "node4");
  cluster.start(4, { ...settings, JUNO_NODE_APPLICATION: join(newcomer, "application.mjs") });
  const adding = juno(t, 0, dir, "member", "add", join(dir, "node4.card"), "--timeout", "0");
  await untilLogged(cluster, 4, /the checkpoint needs .*application-\w{64}\.mjs/);
  t.regex(await juno(t, 1, dir, "status", ...patient), /node4: waiting for the application/);
  await juno(t, 0, newcomer, "application", "add", third);
  await adding;
  await cluster.agreement();
  t.is((await ledger.query("application", "count")).text, `v3 ${results.length}`);
  for (const node of [0, 1, 2, 3, 4]) await cluster.end(node, "SIGKILL");
  for (const data of globSync(join(dir, "node*/data"))) rmSync(data, { recursive: true });

  const next = join(dir, "next");
  const recover = [
    "recover",
    backup,
    "--only-named",
    "--genesis",
    cluster.layout.genesis,
    "-n",
    "1",
    "--base-port",
    "0",
    "--application",
    third,
  ];
  t.regex(await juno(t, 2, next, ...recover, "--replay-with", third), /name each of its versions/);
  t.notRegex(await juno(t, 0, next, ...recover, ...each("--replay-with", files)), /DIFFER/);
  const successor = clusterIn(t, next);
  successor.start(0, mostlyIdle);
  t.is(
    (await successor.agreement()).application,
    JSON.parse(readFileSync(successor.layout.genesis, "utf8")).application,
  );
});

test.serial("status takes no snapshot, slow commands are reported, and a replaced cluster says so", async (t) => {
  const slow =
    "own.apply = () => (Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50), count++, query());";
  const dir = await initWith(
    1,
    counter(1, `${slow} const write = own.snapshot; own.snapshot = () => count > 0 ? null : write();`),
  );
  const cluster = clusterIn(t, dir);
  const node = cluster.start(0, mostlyIdle);
  await using ledger = ledgerOf(await cluster.client());
  await ledger.sendAll(Array<string>(25).fill("add"));
  await untilLogged(cluster, 0, /commands take \d+ ms each, but it declares no cost.*export const commandMs/);
  await juno(t, 0, dir, "status", ...patient);
  await ledger.send("add");
  t.notRegex(node.output, /snapshot/);
  await juno(t, 0, dir, "status", "--hash", ...patient);
  await untilLogged(cluster, 0, /has no hash: the application's snapshot failed/);
  t.is((await ledger.send("add")).text, "v1 27");

  const file = join(dir, "node0/config.toml");
  writeFileSync(
    file,
    readFileSync(file, "utf8").replace(/^(?:# ?)?(checkpointEntries|keepEntries) = .*/gm, "$1 = 7000"),
  );
  await juno(t, 0, dir, "member", "replace", "node0", ...patient);
  t.like(must(readNodeConfig(join(dir, "node1/config.toml"), {}, {})), {
    consensus: { checkpointEntries: 7000 },
    log: { keepEntries: 7000 },
  });

  await cluster.end(0, "SIGKILL");
  const other = clusterIn(t, await initWith(1, example));
  other.start(0, { ...mostlyIdle, JUNO_LISTEN_CLIENTS: must(readNodeConfig(file, {}, {})).listen.clients });
  const message = /another cluster answers at the validators' addresses/;
  await t.throwsAsync(ledger.send("add"), { name: "ClusterReplaced", message });
  await t.throwsAsync(ledger.query("application", "count"), { message });
  t.regex(await juno(t, 4, dir, "send", "add", ...patient), message);
  t.regex(await juno(t, 1, dir, "member", "list"), message);
});

test.serial("a gateway waits for its checkpoint's version, and scripts get the hash of a small state", async (t) => {
  const dir = await initWith(1, counter(1));
  const cluster = clusterIn(t, dir);
  cluster.start(0, { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" });
  await using ledger = ledgerOf(await cluster.client());
  await ledger.send("add");
  const second = saved(dir, "2.mjs", counter(2));
  await juno(t, 0, dir, "application", "upgrade", second, ...patient);
  const configWith = (env: Record<string, string>) => must(readGatewayConfig(cluster.layout.gateway, env, {}));
  const first = must(await startGateway(configWith({}), { env: {}, onNote: () => undefined }));
  // The gateway downloads this checkpoint. Further commands would replace it at the node before a slow download ends.
  const hasCheckpoint = async () => existsSync(join(dir, "gateway/data/checkpoint")) || undefined;
  await ledger
    .sendAll(Array<string>(100).fill("add"))
    .then(() => eventually("the gateway's checkpoint", hasCheckpoint))
    .finally(first.stop);

  const away = moveAway(dir, "gateway");
  const config = configWith({ JUNO_GATEWAY_APPLICATION: join(away, "application.mjs") });
  const stopping = new AbortController();
  const stopped = await startGateway(config, { env: {}, signal: stopping.signal, onNote: () => stopping.abort() });
  t.like(stopped, { ok: false, lacksVersion: true });
  const note = Promise.withResolvers<string>();
  const starting = startGateway(config, { env: {}, onNote: (_, text) => note.resolve(text) });
  t.regex(await note.promise, /the checkpoint needs .*application add FILE/);
  await juno(t, 0, away, "application", "add", second);
  const { url, stop } = must(await starting);
  await untilPage(`${url}/readyz`, /^ready/).finally(stop);

  const status = (...flags: string[]): Promise<string> => juno(t, 0, dir, "status", "-o", "json", ...flags, ...patient);
  t.regex(await status(), /"stateHash": ?"\w{64}"/);
  const large = counter(3, "own.snapshot = () => Buffer.from(JSON.stringify([3, count]).padEnd(10_000_001));");
  await juno(t, 0, dir, "application", "upgrade", saved(dir, "3.mjs", large), ...patient);
  t.regex(await status(), /"stateHash": ?"unknown-[\w-]+".*add --hash/s);
  t.regex(await status("--hash"), /"stateHash": ?"\w{64}"/);
});
