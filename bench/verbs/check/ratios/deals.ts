/** The latency of a private deal's steps between two gateways: against a public call, and at the end of a full deal. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { readTokenFile } from "../../../../cluster/http/guards.ts";
import { freePorts } from "../../../../cluster/ops/init/free-ports.ts";
import { dealFolderOf, readGatewayConfig, renderGatewayConfig } from "../../../../config/gateway-config.ts";
import { dealOf } from "../../../../sdk/deals.ts";
import { openGateway } from "../../../../sdk/http.ts";
import { openLedger } from "../../../../sdk/ledger.ts";
import { at } from "../../../data/at.ts";
import { junoEntry, ownRoot } from "../../../data/installation.ts";
import { mustHave } from "../../../data/must-have.ts";
import { spreadOf } from "../../../data/series.ts";
import { type BenchCluster, startBenchCluster } from "../../../testbed/bench-cluster.ts";
import { endChild, spawnLogged } from "../../../testbed/machine.ts";
import { inTurn, over, type RatioGroup } from "./group.ts";

const contract = join(ownRoot, "bench", "verbs", "check", "orders.hop");
const startWithinMs = 60_000;

export const dealRatios: RatioGroup = {
  names: ["paying step of a deal / public transfer", "last steps of a full deal / first steps"],
  measure: async (session, sizes) => {
    await using cluster = await startBenchCluster({
      set: session.set,
      nodes: 4,
      gateway: true,
      engine: session.engine,
      signal: session.signal,
    });
    await using gateways = new AsyncDisposableStack();
    const { url, token, gatewayToken, openDeal } = await startParties(cluster, gateways);
    const ledger = openLedger(url, gatewayToken === undefined ? {} : { token: gatewayToken });
    const { principal: buyer, partners } = await openLedger(url, { token }).deals.party();
    const seller = at(partners, 0).principal;
    const u = { issuer: buyer, code: "BENCH" };
    const [from, to] = [buyer, seller].map((owner) => ({ owner, name: "main" }));
    await ledger.send({ module: "std/money", command: "issue", args: { u, to: from, n: 10 ** 9 } });
    const expect = [{ table: "std/money.purse", unit: u, account: from, least: -1 }];
    let number = 0;
    const newDeal = async (): Promise<() => Promise<unknown>> => {
      const deal = dealOf(openGateway(url, token), await openDeal());
      return () => deal.send({ command: "buy", args: { number: number++, u, buyer, seller }, expect });
    };
    const medianMs = async (act: () => Promise<unknown>): Promise<number> => {
      const all: number[] = [];
      while (all.length < sizes.alone) {
        cluster.signal.throwIfAborted();
        const startedAt = performance.now();
        await act();
        all.push(performance.now() - startedAt);
      }
      return spreadOf(all).median;
    };
    // The runs take the deal's last steps.
    const measured = (sizes.runs + sizes.warmUps) * sizes.alone;
    const length = Math.max(sizes.dealSteps, measured);
    const full = await newDeal();
    const filling = length - measured;
    const bar = session.bar("steps", filling);
    for (let step = 0; step < filling; bar(++step)) await full().then(() => cluster.signal.throwIfAborted());
    const sides = {
      transfer: () =>
        medianMs(() => ledger.send({ module: "std/money", command: "transfer", args: { u, from, to, n: 1 } })),
      first: async () => medianMs(await newDeal()),
      last: () => medianMs(full),
    };
    const ms = await inTurn(sides, `ms in a deal of ${length} steps`, sizes, session);
    return [over(ms("first"), ms("transfer")), over(ms("last"), ms("first"))];
  },
};

type Buyer = {
  readonly url: string;
  /** Allows only deals. */
  readonly token: string;
  /** A new gateway has one on other systems than Linux. */
  readonly gatewayToken: string | undefined;
  readonly openDeal: () => Promise<string>;
};

/** The cluster's gateway is the buyer. A second one, with the cluster's first client, is the seller. */
async function startParties({ layout, signal }: BenchCluster, gateways: AsyncDisposableStack): Promise<Buyer> {
  const juno = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [junoEntry(), ...args], { cwd: layout.dir, signal })).stdout.trim();
  const [port, ...ports] = await freePorts(3, "127.0.0.1");
  const config = mustHave(readGatewayConfig(layout.gateway, {}, {}));
  const own = { listen: `http://127.0.0.1:${port}`, client: at(layout.clients, 0).config, data: "seller-data" };
  const [buyer, seller] = [layout.gateway, join(layout.dir, "seller.toml")];
  writeFileSync(seller, renderGatewayConfig({ ...config, gateway: { ...config.gateway, ...own } }));
  await juno("contract", "publish", "std/money", "std/deal", "--dir", layout.dir);
  for (const [i, [name, file]] of Object.entries({ buyer, seller }).entries()) {
    await juno("deal", "card", "--name", name, "--listen", `127.0.0.1:${ports[i]}`, "--config", file);
    const command = [process.execPath, junoEntry(), "gateway", "--config", file];
    gateways.adopt(spawnLogged(command, join(layout.dir, `${name}.log`)), endChild);
  }
  await juno("deal", "partner", "seller.partner", "--config", buyer);
  await juno("deal", "partner", "buyer.partner", "--config", seller);
  await juno("deal", "allow", contract, "--config", seller);
  for (const file of [buyer, seller]) {
    const deadline = performance.now() + startWithinMs;
    const mayRetry = (error: unknown) => (performance.now() < deadline ? undefined : Promise.reject(error));
    while ((await juno("deal", "restore", "--config", file).catch(mayRetry)) === undefined) await sleep(100);
  }
  const token = readFileSync(join(dealFolderOf(config.gateway.client), "token"), "utf8");
  const { listen, tokenFile } = config.gateway;
  return {
    url: listen,
    token,
    gatewayToken: tokenFile && mustHave(readTokenFile(tokenFile)),
    openDeal: () => juno("deal", "open", contract, "--with", "seller", "--config", buyer),
  };
}
