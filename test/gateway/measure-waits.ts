/**
 * Prints how long a cheap query waits at a gateway of four validators while each dear kind of request runs, and the processor time of the
 * longest turn of its threads. Each figure is the largest of three rounds, in milliseconds.
 *
 *     node test/gateway/measure-waits.ts
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../client/index.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, eventually, junoEntry } from "../e2e/cluster-processes.ts";

const listOf = (count: number, item: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => item(i));
const endless = "for a in range(10000), s = 0 { for b in range(1000), r = s { r + 1 } }";
const doubling = `{\nlet a = 1\n${"let a = (a, a)\n".repeat(40)}if a == a then 1 else 2\n}`;
const matching = `for i in range(100000), a = 0 { match "u" { ${listOf(100, (i) => `"t${i}" => 1`)}, _ => a } }`;
const heavy = `command one (n : Nat) = n
command spin () = ${endless}
table cells : Nat => List(Nat)
command fill (n : Nat) = for i in range(4000) { put cells[i] = append(range(18), n) }
table wide : Nat => List(List(Nat))
command widen () = put wide[0] = for i in range(5), a = [] { append(a, range(20000)) }`;
const large = `table t : Nat => Nat\n${listOf(600, (i) => `command c${i} (a, b : Nat) = { let x = get t[a] or ${i}\n put t[b] = if x > b then x + a else b * 2\n x }`).join("\n")}`;

await using opened = new AsyncDisposableStack();
const dir = mkdtempSync(join(tmpdir(), "juno-waits-"));
const members = { nodes: 4, clients: 1, admins: 0, gateway: true };
const cluster = clusterOf(accepted(await initCluster({ dir, ...members, rules: 3, basePort: 0, threads: 1 })));
opened.defer(cluster.dispose);
// The default tick, since it decides how soon the replica gets an entry.
const settings = { JUNO_THREADS_LAYOUT: "single", JUNO_CONSENSUS_TICK_MS: "10" };
for (const node of [0, 1, 2, 3]) cluster.start(node, settings);
const client = opened.use(await connect(join(dir, "client0/config.toml")));
const watcher = join(import.meta.dirname, "watch-turns.ts");
const config = cluster.layout.gateway;
const gateway = spawn(process.execPath, ["--import", watcher, junoEntry, "gateway", "--config", config]);
opened.defer(async () => void (gateway.kill() && (await once(gateway, "exit"))));
let log = "";
gateway.stderr.on("data", (text) => (log += text));
const turns = new Map<string, number>();
createInterface(gateway.stdout).on("line", (line) => {
  const [thread = "", ms] = line.split(" ");
  turns.set(thread, Math.max(turns.get(thread) ?? 0, Number(ms)));
});
const url = await eventually("the gateway's address", async () => /http:\/\/[\d.:]+/.exec(log)?.[0]);
await eventually("the replica", async () => (await fetch(`${url}/readyz`)).ok || undefined);

async function ask(path: string, body?: object, status = 200): Promise<void> {
  const answer = await fetch(url + path, body && { method: "POST", body: JSON.stringify(body) });
  if (answer.status !== status) throw new Error(`${path}: ${await answer.text()}`);
  await answer.arrayBuffer();
}

const query = (module: string, expression: string, status?: number) => ask("/v1/query", { module, expression }, status);
const callOf = (command: string) => ({ call: { module: "heavy", command, gas: 1e7 } });
const send = (command: string, status?: number) => ask("/v1/commands?wait=60", callOf(command), status);

/** Returns once the gateway has applied it. */
async function publish(path: string, text: string): Promise<void> {
  const source = `module ${path}\n${text}\n`;
  const { index } = await client.send(encodeContractCommand({ kind: "publish", path, source }));
  await ask("/v1/query", { module: path, expression: "1", atLeast: index });
}

await publish("heavy", heavy);
await publish("large", large);
await send("widen()");
const filled: number[] = [];
for (const n of [7, 8, 9]) filled.push((await client.send(callOf(`fill(${n})`).call)).index);
await ask("/v1/query", { module: "heavy", expression: "1", atLeast: filled.at(-1) });

const kinds: Record<string, (round: number) => Promise<unknown>> = {
  nothing: () => sleep(500),
  "query with a mistake, module of 60 kB": (round) => query("large", `nothing${round}`),
  "query that takes too long to check": () => query("heavy", doubling, 400),
  "call that takes too long to check": () => send(`one(${doubling})`, 400),
  "call whose argument runs out of gas": () => send(`one(${endless})`, 400),
  "batch of 1,000 calls": () => ask("/v1/batch?wait=60", { commands: listOf(1000, (i) => `one(${i})`).map(callOf) }),
  "typed entry of 4,000 rows": (round) => ask(`/v1/entries?typed=1&limit=1&from=${filled[round]}`),
  "row of 100,000 numbers": () => ask("/v1/tables/heavy.wide"),
  "all modules, and a proof": () => ask("/v1/modules").then(() => ask("/v1/entries/1/proof")),
  "query that spends all gas in a loop": () => query("heavy", endless),
  "query that spends it in a match of 100 texts": () => query("heavy", matching),
  "entry: a small call": (round) => send(`one(${round})`),
  "entry: a loop of 10,000,000 gas": () => send("spin()", 422),
  "entry: 4,000 rows": (round) => send(`fill(${round})`),
  "entry: a module of 60 kB": (round) => publish(`large${round}`, large),
};

console.log("| request | longest wait | main thread | replica's thread |\n|---|---|---|---|");
for (const [name, run] of Object.entries(kinds)) {
  await sleep(300);
  turns.clear();
  let [longestMs, isRunning] = [0, true];
  const probe = async (): Promise<void> => {
    for (; isRunning; await sleep(5)) {
      const before = performance.now();
      await query("heavy", "1");
      longestMs = Math.max(longestMs, performance.now() - before);
    }
  };
  const probing = probe();
  for (const round of [0, 1, 2]) await run(round).then(() => sleep(100));
  isRunning = false;
  await probing;
  const figures = [Math.round(longestMs), turns.get("gateway/main") ?? 0, turns.get("gateway/replica") ?? 0];
  console.log(`| ${name} | ${figures.join(" | ")} |`);
}
