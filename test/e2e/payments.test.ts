/**
 * Callers of each kind pay through nginx, while gateway and nodes are killed and read-only mode comes and goes. Each payment goes to an
 * account of its own, which in the end holds what its caller was told. PAYMENTS_SEED and PAYMENTS_ROUNDS choose other runs.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { createRandom } from "../../bench/load/random.ts";
import { connect } from "../../client/index.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import { openGateway } from "../../sdk/http.ts";
import { GatewayError, openLedger, type SendOptions, StillPending, signCall } from "../../sdk/index.ts";
import type { Effect, PublishedModule } from "../../sdk/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { bankOf } from "../gateway/bank.ts";
import { hasNginx, startNginx } from "../gateway/nginx.ts";
import { junoEntry, makeCluster, oneThread } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const seed = Number(process.env.PAYMENTS_SEED ?? 1);
const rounds = Number(process.env.PAYMENTS_ROUNDS ?? 1);
const cluster = await makeCluster(4, 4, 1);
const { dir } = cluster.layout;
const bank = await bankOf(cluster);
const { genesis, pay, principal, user } = bank;
const listen = `http://127.0.0.1:${await freePorts(1, "127.0.0.1")}`;
const startNode = (node: number) => cluster.start(node, oneThread);

function startGateway() {
  const child = spawn(process.execPath, [junoEntry, "gateway", "--config", join(dir, "gateway.toml")], {
    env: { ...process.env, ...launchedMark },
    stdio: ["pipe", "ignore", "ignore"],
  });
  const ended = once(child, "exit");
  const end = (signal: NodeJS.Signals) => {
    child.kill(signal);
    return ended;
  };
  return { end };
}

/** Pays 1 to the account of this name, and says what it was told. A batch pays 2 in two commands. */
type Caller = (name: string) => Promise<Effect>;

/** An impatient program, which comes back with the key until it has an answer. */
async function bySdk(send: (options: SendOptions) => Promise<unknown>): Promise<Effect> {
  for (let key: string | undefined; ; await sleep(200)) {
    try {
      await send({ key, signal: AbortSignal.timeout(2_000) });
      return "done";
    } catch (error) {
      if (error instanceof StillPending) key = error.key;
      else if (!(error instanceof GatewayError)) throw error;
      else if (error.effect !== "never" || key === undefined) return error.effect;
    }
  }
}

/** Follows the table of docs/clients/exactly-once.md. Without a key, it cannot ask again. */
async function byHttp(url: string, name: string, hasKey: boolean): Promise<Effect> {
  const request = {
    method: "POST",
    body: JSON.stringify({ call: pay(principal(1), name) }),
    headers: hasKey ? { "Idempotency-Key": name } : {},
  };
  for (let isFirst = true; ; isFirst = false) {
    const answer = await fetch(`${url}/v1/commands`, request).catch(() => undefined);
    const { effect } = Object(await answer?.json().catch(() => undefined));
    if (answer?.status === 200) return "done";
    if (effect === "never" && isFirst) return "never";
    if (!hasKey) return "unknown";
    await sleep(200);
  }
}

function callersAt(url: string, money: PublishedModule): Record<string, Caller> {
  const ledger = openLedger(url);
  const signing = (client: number) =>
    openLedger(url, { signer: bank.signer(client), genesis, interface: money.interface });
  const steady = signing(2);
  return {
    keyed: (name) => byHttp(url, name, true),
    keyless: (name) => byHttp(url, name, false),
    sdk: (name) => bySdk((options) => ledger.send(pay(principal(1), name), options)),
    batch: (name) => bySdk((options) => ledger.batch([pay(principal(1), name), pay(principal(1), name)], options)),
    signer: (name) => bySdk((options) => steady.send(pay(principal(2), name), options)),
    // A new ledger for each try has only the key, like a program that was started again.
    forgetful: (name) => bySdk((options) => signing(3).send(pay(principal(3), name), options)),
    user: async (name) => {
      const signed = await signCall({
        genesis,
        interface: money.interface,
        call: pay(user.principal, name),
        keys: [user.pair],
        after: 0,
      });
      return bySdk((options) => ledger.send({ signed }, options));
    },
  };
}

async function juno(...args: string[]): Promise<void> {
  const { code, stderr } = await runJunoHere(args);
  if (code !== 0) throw new Error(stderr);
}

const told = new Map<string, Effect>();
const count = (effect: Effect): number => [...told.values()].filter((one) => one === effect).length;

async function waitForMore(effect: Effect, more: number): Promise<void> {
  const wanted = count(effect) + more;
  await eventually(`${more} more answers "${effect}"`, async () => count(effect) >= wanted || undefined);
}

const proxySaid = (status: number): number =>
  readFileSync(join(dir, "access.log"), "utf8").split(`" ${status} `).length - 1;

function faultsOf(gateway: { now: ReturnType<typeof startGateway> }): readonly (() => Promise<void>)[] {
  const signalNodes = (signal: NodeJS.Signals) => cluster.processes.map((one) => one?.child.kill(signal));
  return [
    // The gateway dies with commands that are signed and sent, and that take effect without it.
    async () => {
      const before = proxySaid(504);
      signalNodes("SIGSTOP");
      await eventually("a timeout of nginx", async () => proxySaid(504) > before || undefined);
      await gateway.now.end("SIGKILL");
      signalNodes("SIGCONT");
      gateway.now = startGateway();
    },
    async () => {
      const leader = await cluster.leader();
      await cluster.end(leader, "SIGKILL");
      startNode(leader);
    },
    async () => {
      await juno("readonly", "on", "a test", "--dir", dir, "--timeout", "120");
      await waitForMore("never", 2);
      await juno("readonly", "off", "--dir", dir, "--timeout", "120");
    },
  ];
}

function mirrored(file: string): Map<string, number> {
  using mirror = new DatabaseSync(file);
  const rows = mirror
    .prepare(`SELECT a ->> 'name' AS name, amount FROM "std/money.purse" WHERE a ->> 'name' <> 'main'`)
    .all();
  return new Map(rows.map(({ name, amount }) => [String(name), Number(amount)]));
}

test.after.always(() => cluster.dispose());
if (!hasNginx) console.log("payments through a proxy are not tested: nginx is not installed");

(hasNginx ? test : test.skip)(
  "each payment happened as its caller was told, and the mirror equals the state",
  async (t) => {
    for (const node of cluster.layout.nodes.keys()) startNode(node);
    writeFileSync(join(dir, "gateway.toml"), `[gateway]\nlisten = "${listen}"\nclient = "client1/config.toml"\n`);
    const gateway = { now: startGateway() };
    t.teardown(() => void gateway.now.end("SIGKILL"));
    const { url, stop } = await startNginx(dir, `location / { proxy_pass ${listen}; proxy_read_timeout 1500ms; }`);
    t.teardown(() => void stop());
    await using client = await connect(join(dir, "client0/config.toml"));
    for (const command of bank.founding) await client.sendAll([command], { signal: AbortSignal.timeout(120_000) });
    const money = await eventually("the gateway", () =>
      openGateway(url, undefined)
        .json<PublishedModule>("/v1/modules/std/money")
        .catch(() => undefined),
    );
    const books = join(dir, "books.sqlite");
    await juno("mirror", books, "--gateway", listen, "--once");

    let isOver = false;
    const paying = Object.entries(callersAt(url, money)).map(async ([kind, caller], i) => {
      const pauses = createRandom(100 * seed + i);
      for (let number = 0; !isOver; number++) {
        told.set(`${kind} ${number}`, await caller(`${kind} ${number}`));
        await sleep(pauses.below(400));
      }
    });
    const random = createRandom(seed);
    for (const fault of Array.from({ length: rounds }).flatMap(() => random.shuffled(faultsOf(gateway)))) {
      await waitForMore("done", 10 + random.below(10));
      await fault();
    }
    await waitForMore("done", 10);
    isOver = true;
    await Promise.all(paying);

    const { index } = await openLedger(listen).send("ObserveAccounts");
    await juno("mirror", books, "--gateway", listen, "--once");
    const issuer = `key("${principal(0).slice("key:".length)}")`;
    const balances = new Map<string, number>();
    for (const [name, effect] of told) {
      const { ok, value } = await client
        .query("std/money", `get purse[Unit(${issuer}, "USD"), Account(${issuer}, "${name}")].amount`, {
          atLeast: index,
        })
        .catch((error) => error.result);
      const balance = ok ? Number(value) : 0;
      if (balance > 0) balances.set(name, balance);
      const allowed = {
        done: [name.startsWith("batch") ? 2 : 1],
        never: [0],
        unknown: name.startsWith("keyless") ? [0, 1] : [],
      };
      t.true(allowed[effect].includes(balance), `seed ${seed}: ${name} was told "${effect}", and paid ${balance}`);
    }
    t.deepEqual(Object.fromEntries(mirrored(books)), Object.fromEntries(balances));
    t.true(proxySaid(502) > 0);
    t.deepEqual(await gateway.now.end("SIGTERM"), [0, null]);
    t.log(
      `${count("done")} done, ${count("never")} never, ${count("unknown")} unknown; nginx said 502 ${proxySaid(502)} times`,
    );
  },
);
