/** One cluster with TLS meets expiring certificates, a wrong address, a thief, and at last the loss of its only validator. */

import { once } from "node:events";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { connect } from "node:tls";
import test from "ava";
import { dayMs } from "../../cluster/tls/limits.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import {
  createMachines,
  dirOf,
  dispose,
  distribute,
  fileOf,
  found,
  gatewayClient,
  gather,
  juno,
  makeCard,
  newFolder,
  readSetting,
  start,
  stop,
  stopAll,
  untilVoting,
  writeSetting,
} from "./machines.ts";
import { answerOf, balanceAtGateway, pay, payment } from "./payments.ts";
import { backUp } from "./tasks.ts";
import "../gateway/as-own-user.ts";

const machines = createMachines({ nodes: 1, tls: true, admins: 1 });
const at = (name: string, ...args: string[]): Promise<Ended> => juno(dirOf(machines, name), args);
const certify = (...args: string[]): Promise<Ended> =>
  at("admin0", "keys", "certify", fileOf(machines, "node0", "tls/cert.pem"), ...args);

test.before(() => found(machines));
test.after.always(() => dispose(machines));

async function daysLeftAt(url: string): Promise<number> {
  const [cert, key, ca] = ["cert", "key", "ca"].map((name) =>
    readFileSync(fileOf(machines, "client0", `tls/${name}.pem`)),
  );
  const socket = connect({ host: "127.0.0.1", port: Number(new URL(url).port), cert, key, ca });
  await once(socket, "secureConnect");
  const until = Date.parse(socket.getPeerCertificate().valid_to);
  socket.destroy();
  return Math.round((until - Date.now()) / dayMs);
}

test.serial("a certificate that expires soon is reported, and a renewed one counts without a restart", async (t) => {
  await certify("--days", "29");
  const warning = /the TLS certificate or its authority expires on/;
  t.regex((await runJunoHere(["config", "check", fileOf(machines, "node0")])).stderr, warning);
  await untilVoting(machines, "node0");
  t.regex((await at("node0", "status", "--timeout", "60")).stdout, warning);
  t.regex(machines.processes.get("node0")?.output ?? "", warning);
  await expectAlertAt(t, readSetting(machines, "node0", "http"), "JunoCertificateExpires");
  t.regex(
    await (await fetch(`${readSetting(machines, "node0", "http")}/metrics`)).text(),
    /^juno_tls_expiry_timestamp_seconds \d{10}$/m,
  );
  const url = readSetting(machines, "node0", "clients");
  t.is(await daysLeftAt(url), 29);
  await certify("--days", "31");
  await eventually("the new certificate", async () => (await daysLeftAt(url)) === 31 || undefined);
  await eventually(
    "the warning to end",
    async () => !warning.test((await at("node0", "status", "--timeout", "60")).stdout) || undefined,
  );
});

test.serial("an admin replaces its own key, and a new client inherits TLS", async (t) => {
  t.regex((await at("admin0", "keys", "rotate", "admin0")).stderr, /has the new key/);
  await at("admin0", "client", "add", "shop");
  await at("admin0", "send", "CreateAccount a");
});

test.serial("cards from two machines fit together, and a node that no validator reaches stays a standby", async (t) => {
  const other = await makeCard(machines, "member", "card", "--host", "127.0.0.1");
  const { name, card } = await makeCard(machines, "member", "card", "--host", "127.0.0.1");
  t.regex((await juno(dirOf(machines, "admin0"), ["member", "add", card, card], 2)).stderr, /belongs or belonged/);
  t.regex(
    (await at("admin0", "member", "add", "--standby", card, other.card)).stderr,
    /adds standby node1 .*adds standby node\d{4}/s,
  );
  writeSetting(machines, name, "peers", "tls+tcp://127.0.0.1:0");
  start(machines, name);
  await at("admin0", "member", "promote", name, "--force");
  const list = async (): Promise<string> => (await at("admin0", "member", "list")).stdout;
  await eventually(
    "the standby to catch up",
    async () => /node1 +joins when caught up +0 /.test(await list()) || undefined,
  );
  // A standby that is ready says so once a second.
  await setTimeout(2_000);
  t.regex(await list(), /node1 waits: too few validators have reached it at tls/);

  const plain = ["member", "update", name, "--clients", readSetting(machines, name, "clients").replace("tls+", "")];
  t.regex((await juno(dirOf(machines, "admin0"), plain, 2)).stderr, /cannot be reached, since this cluster uses TLS/);
  await at("admin0", ...plain, "--force");
  const warned = once(process, "warning");
  await at("admin0", "send", "ObserveAccount a");
  t.regex(String(await warned), /address is skipped/);
  await at("admin0", "member", "remove", name);
  await stop(machines, name);
});

test.serial("the admins give an owner its coins back, although the thief has changed the key's policy", async (t) => {
  const who = async (name: string): Promise<string> => (await at(name, "contract", "who")).stdout.trim();
  const [owner, thief] = [await who("admin0"), await who("client0")];
  const spend = ["contract", "call", "std/coin", `retire(Unit(${owner}, "USD"), main(${owner}), 1)`];
  const seize = ["contract", "policy", owner, thief];
  const isRefused = async (name: string, args: string[]): Promise<boolean> =>
    (await juno(dirOf(machines, name), args, 1)).stdout.includes("NotSigned");
  await at("admin0", "contract", "publish", "std/coin");
  await at("admin0", "contract", "call", "std/coin", `issue(Unit(${owner}, "USD"), main(${owner}), 9)`);
  await at("admin0", "keys", "rotate", "shop");
  await at("admin0", ...seize);
  t.true(await isRefused("admin0", spend));
  await at("admin0", "keys", "rotate", "shop", "--stolen");
  await at("admin0", ...spend);
  t.true(await isRefused("client0", spend));
  t.true(await isRefused("client0", seize));

  const [key, file] = [fileOf(machines, "admin0", "key.pem"), join(machines.root, "policy.json")];
  const publicKey = (await runJunoHere(["keys", "show", key])).stdout.trim();
  await at("admin0", "contract", "policy", thief, owner, "--keys", publicKey, "--until", "9999", "--out", file);
  await at("admin0", "contract", "sign", file, "--key", key, "--yes");
  t.true(await isRefused("admin0", ["contract", "submit", file]), "admins have no say over a key in force");
});

test.serial("a payment that the gateway signed with its retired key takes effect once, with the new key", async (t) => {
  start(machines, "gateway");
  await answerOf(machines, "/v1/commands", { method: "POST", body: "ObserveAccount a" });
  const card = (await juno(dirOf(machines, gatewayClient), ["keys", "rotate", gatewayClient], 4)).stdout.trim();
  // Without its next key, the gateway cannot notice the change.
  const next = fileOf(machines, gatewayClient, "key.next.pem");
  renameSync(next, `${next}.away`);
  const signal = (name: string, by: NodeJS.Signals) => machines.processes.get(name)?.child.kill(by);
  signal("node0", "SIGSTOP");
  await eventually(
    "a signed payment",
    async () => (await fetch(`${machines.gatewayUrl}/v1/commands?wait=0`, payment(1))).status === 202 || undefined,
  );
  // The node loses the payment, and the key is retired before the gateway can repeat it.
  signal("gateway", "SIGSTOP");
  await stop(machines, "node0");
  await untilVoting(machines, "node0");
  await at("admin0", "keys", "rotate", card);
  signal("gateway", "SIGCONT");
  renameSync(`${next}.away`, next);
  await pay(machines, 1);
  t.is(await balanceAtGateway(machines), 1);
});

test.serial("a successor from an old backup keeps settings, revocations and idempotency keys", async (t) => {
  await at("admin0", "client", "add", "till");
  const backup = await backUp(machines, "node0");
  const bare = await juno(newFolder(machines), ["restore", backup, "--host", "127.0.0.1"], 2);
  t.regex(bare.stderr, /uses TLS.* copy admin0.config.toml and admin0.tls.ca.pem/);
  await pay(machines, 2);
  await at("admin0", "client", "remove", "client0");
  await at("admin0", "readonly", "on", "disaster");
  await stopAll(machines);
  writeSetting(machines, "node0", "keepEntries", 77);
  const [old, dir] = [gather(machines, ["node0", "client0", gatewayClient, "gateway"]), newFolder(machines)];
  rmSync(join(old, "admin0/key.pem"));
  const source = [backup, "--only-named", "--genesis", join(old, "genesis.json")];
  const recover = ["recover", ...source, "-n", "1", "--base-port", "0"];
  t.regex((await juno(dir, recover, 1)).stderr, /keeping it read-only needs an admin's key/);
  t.regex((await juno(dir, [...recover, "--without", "shp"], 1)).stderr, /no client or admin is called "shp"/);
  const { stdout, stderr } = await juno(dir, [...recover, "--admins", "1", "--without", "shop"]);
  t.deepEqual(stdout.match(/(?<=[0-9a-f]{64} {2}).*/g), ["admin admin1", "client client1", "client till"]);
  t.regex(stderr, /the log lacks 1 of the commands/);

  distribute(machines, dir);
  t.is(readSetting(machines, "gateway", "client"), "../client1/config.toml");
  t.is(readSetting(machines, "node0", "keepEntries"), "77");
  t.deepEqual(readFileSync(fileOf(machines, "node0", "tls/ca.pem")), readFileSync(join(old, "node0/tls/ca.pem")));
  start(machines, "gateway");
  t.is((await untilVoting(machines, "node0")).readOnly, "disaster");
  await at("admin1", "readonly", "off");
  await pay(machines, 1);
  t.is(await balanceAtGateway(machines), 1);
  await pay(machines, 2);
  t.is(await balanceAtGateway(machines), 2);
  const beyond = ["entries", "events"].map((route) => answerOf(machines, `/v1/${route}?from=500`, {}, 410));
  for (const answer of await Promise.all(beyond)) t.regex(answer, /was recovered at/);
  await at("node0", "audit", await backUp(machines, "node0"), "--origin", backup);
});
