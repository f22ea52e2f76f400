/** A cluster with a contract whose functions change with each version, a gateway behind a proxy, and programs that call it. */
import { createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { connect, type Ledger, type Result } from "../../client/index.ts";
import { type HttpLedger, openLedger, signerOf } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { Body } from "../../wire/types.ts";
import { makeCluster, mostlyIdle, type TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { askAt, startConfigured, writeConfig } from "./configured-gateway.ts";
import { type HoldingProxy, holdingProxy } from "./holding-proxy.ts";

export const supplierOf = (version: number): string => `supplier ${version}`;
export const priceOf = (version: number): number => 1000 - version;

export const tariff = (version: number): string => `
pub table credit : Text => Nat
pub fn holder () -> Text = "holder ${version}"
pub fn fee () -> Nat = ${version}
`;

/** Each version has one more function. */
export const shop = (version: number): string => `
use tariff
table paid : Text => Nat
fn supplier () -> Text = "${supplierOf(version)}"
fn price () -> Nat = ${priceOf(version)}
fn since${version} () -> Nat = ${version}
command pay (to : Text, n : Nat) =
  put paid[to] = n + (get paid[to] or 0)
  (to, n)
`;

export const isLogRequest = (body: Body): boolean => body.$case === "logRequest";

type Gateway = {
  readonly url: string;
  readonly ask: (path: string, body?: unknown, key?: string) => ReturnType<typeof askAt>;
};

export type Shop = {
  readonly dir: string;
  readonly cluster: TestCluster;
  readonly open: (client: number) => Promise<Ledger>;
  readonly owner: Ledger;
  readonly sourceOf: (path: string, text: string) => string;
  readonly publish: (path: string, text: string) => Promise<Result>;
  readonly proxy: HoldingProxy;
  /** Puts another client behind a proxy of its own, before it connects. */
  readonly proxyFor: (client: number) => Promise<HoldingProxy>;
  /** A ledger that signs as this client, and can call the module `echo`. */
  readonly signingAt: (url: string, client: number) => Promise<HttpLedger>;
  readonly gatewayConfig: string;
  readonly startGateway: () => Promise<Gateway>;
  readonly holdLog: () => Promise<void>;
};

/** Client 0 owns the modules. Client 1, which the gateway uses, reaches the nodes through `proxy`. */
export async function startShop(t: ExecutionContext, nodes = 1): Promise<Shop> {
  const cluster = await makeCluster(nodes, 5, 1);
  t.teardown(cluster.dispose);
  const { dir } = cluster.layout;
  for (let node = 0; node < nodes; node++) cluster.start(node, mostlyIdle);
  const configOf = (client: number) => join(dir, `client${client}/config.toml`);
  const open = async (client: number) => {
    const ledger = await connect(configOf(client));
    t.teardown(ledger.close);
    return ledger;
  };
  const owner = await open(0);
  const sourceOf = (path: string, text: string) =>
    `module ${path} upgrade by key("${owner.principal().slice(4)}")\n${text}`;
  const publish = (path: string, text: string) =>
    owner.send(encodeContractCommand({ kind: "publish", path, source: sourceOf(path, text) }));
  const proxy = await holdingProxy(t, cluster.layout);
  const gatewayConfig = writeConfig(join(dir, "gateway"), configOf(1), "unsigned = true");
  const startGateway = async () => {
    const { url, stop } = await startConfigured(gatewayConfig);
    t.teardown(stop);
    const ask = (path: string, body?: unknown, key?: string) => askAt(url + path, { body, ...(key && { key }) });
    await eventually("the gateway", async () => (await ask("/readyz")).status === 200 || undefined);
    return { url, ask };
  };
  /** Stops the gateway's copy. It learns of later entries only from the nodes' reports, every ten seconds. */
  const holdLog = async () => {
    proxy.hold(isLogRequest);
    await eventually("a request", async () => proxy.held()[0]);
  };
  const proxyFor = (client: number) => holdingProxy(t, cluster.layout, client);
  const signingAt = async (url: string, client: number) => {
    const pem = readFileSync(join(dir, `client${client}/key.pem`), "utf8");
    const der = createPrivateKey(pem.slice(pem.indexOf("-----BEGIN"))).export({ type: "pkcs8", format: "der" });
    const signer = signerOf(await crypto.subtle.importKey("pkcs8", der, "Ed25519", false, ["sign"]), client);
    const genesis = JSON.parse(readFileSync(cluster.layout.genesis, "utf8"));
    return openLedger(url, { signer, genesis, interface: (await askAt(`${url}/v1/modules/echo`)).interface });
  };
  await publish("tariff", tariff(1));
  await publish("shop", shop(1));
  return {
    dir,
    cluster,
    open,
    owner,
    sourceOf,
    publish,
    proxy,
    proxyFor,
    signingAt,
    gatewayConfig,
    startGateway,
    holdLog,
  };
}
