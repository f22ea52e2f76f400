/** An operator goes back to a backup on purpose, next to a node and a gateway that have later commands. */
import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { openLedger } from "../../sdk/index.ts";
import { accepted } from "../cluster/reason-of.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import {
  ask,
  at,
  backUp,
  hasAll,
  juno,
  openSite,
  post,
  recover,
  recoverWith,
  type Site,
  startGateway,
  startNode,
  stopGateway,
} from "./site.ts";
import "../gateway/as-own-user.ts";

const send = (site: Site, body: string, key: string) =>
  askAt(`${site.gateway?.url}/v1/commands?wait=60`, { body, key });

function sendSigned(site: Site, command: string, key: string): Promise<unknown> {
  const { secretSeed } = accepted(readKeyFile(at(site, "client0/key.pem")));
  const signer = { client: 0, sign: async (message: Uint8Array) => opensslEngine.sign(message, secretSeed) };
  const genesis = JSON.parse(readFileSync(site.cluster.layout.genesis, "utf8"));
  return openLedger(site.gateway?.url ?? "", { signer, genesis }).send(command, { key });
}

function dealsOf(site: Site) {
  const token = readFileSync(at(site, "client1/deals/token"), "utf8").trim();
  return openLedger(site.gateway?.url ?? "", { token }).deals;
}

async function turnDealsOn(site: Site): Promise<void> {
  const [port] = await freePorts(1, "127.0.0.1");
  const dir = ["--dir", at(site, "")];
  await juno(0, "contract", "publish", "std/money", "std/deal", ...dir);
  await juno(0, "deal", "card", "--listen", `127.0.0.1:${port}`, "--out", join(site.root, "own.partner"), ...dir);
}

test.serial("going back to a backup keeps the gateway's idempotency keys and deals", async (t) => {
  const site = await openSite(t, [{}]);
  await turnDealsOn(site);
  await startGateway(site);
  await send(site, "CreateAccount a", "open");
  const first = await send(site, "AdjustAccount a 1%1", "before");
  const opened = await dealsOf(site).open(null);
  const { seals } = await opened.attach([{ name: "terms.txt", content: "ten days" }]);
  await post(site, "2016-01-01");
  const source = [await backUp(site), "--only-named", "--genesis", at(site, "genesis.json")];
  await send(site, "AdjustAccount a 10%1", "after");
  await sendSigned(site, "AdjustAccount a 100%1", "signed");
  await opened.attach([{ name: "later.txt", content: "given up" }]);
  await post(site, "2016-02-01");
  t.true(await hasAll(site));
  await stopGateway(site);
  t.regex((await juno(1, "recover", ...source, "--dir", join(site.root, "early"))).stderr, /stop its node first/);
  await site.cluster.end(0, "SIGTERM");

  const { stdout, stderr } = await recover(site, ...source);
  t.regex(stdout, /^carried over: the gateway's idempotency keys\ncarried over: the gateway's private deals$/m);
  t.regex(stderr, /the log lacks 1 of the commands/);
  site.postings.pop();
  startNode(site);
  await startGateway(site);
  const { peers, clients, http } = accepted(readNodeConfig(at(site, "node0/config.toml"), {}, {})).listen;
  const addresses = `  node0: peers ${peers}, clients ${clients}, http ${http}\n  gateway: listen ${site.gateway?.url}\n`;
  t.true(stdout.includes(addresses), stdout);

  const balance = async (): Promise<string> => (await ask(site, "/v1/accounts/a")).balance;
  t.like(await send(site, "AdjustAccount a 1%1", "before"), { status: 200, index: first.index, text: first.text });
  const again = await send(site, "AdjustAccount a 10%1", "after");
  t.like(await send(site, "AdjustAccount a 10%1", "after"), { status: 200, index: again.index });
  await t.throwsAsync(sendSigned(site, "AdjustAccount a 100%1", "signed"), { message: /sent to another cluster/ });
  t.is(await balance(), "11%1");
  t.true(await hasAll(site));

  const deal = await dealsOf(site).get(opened.id);
  t.is(Buffer.from(await deal.document(seals[0] ?? "")).toString(), "ten days");
  t.like(await deal.attach([{ name: "next.txt", content: "goes on" }]), { step: 2 });
});

test.serial("recover fails if the successor lacks idempotency keys or deals that the gateway has used", async (t) => {
  const site = await openSite(t, [{}]);
  await turnDealsOn(site);
  await startGateway(site);
  await send(site, "CreateAccount a", "open");
  await dealsOf(site).open(null);
  await stopGateway(site);
  await site.cluster.end(0, "SIGTERM");
  const node = at(site, "node0");
  const data = at(site, "gateway/data");

  renameSync(data, `${data}.away`);
  const { stdout, stderr } = await recoverWith(1, site, node);
  t.regex(stdout, /^NOT carried over: .*idempotency keys\nNOT carried over: .*private deals$/m);
  for (const file of ["keys.sqlite", "deals.sqlite"]) t.true(stderr.includes(`backup at ${join(data, file)},`), stderr);
  renameSync(`${data}.away`, data);
  const withoutClient = await recoverWith(1, site, node, "--without", "client1");
  t.regex(withoutClient.stderr, /lacks the gateway's idempotency keys.* the gateway's client/);
  t.notRegex((await recover(site, node)).stdout, /NOT carried over/);
});
