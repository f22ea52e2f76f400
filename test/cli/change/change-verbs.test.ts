/** The verbs that change a cluster, with validators that have real keys, sockets and certificates, but no consensus. */

import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import test, { type ExecutionContext } from "ava";
import { signCard, writeCard } from "../../../cli/members/change/card.ts";
import { renderAdminConfig } from "../../../config/admin-config.ts";
import { renderGenesis } from "../../../config/files/genesis-file.ts";
import { writeKeyFile } from "../../../config/files/key-file.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import type { NodeId } from "../../../wire/types.ts";
import { startTestCluster, type TestCluster } from "../../client/test-cluster.ts";
import { temporaryFolder } from "../../cluster/temporary-folder.ts";
import { eventually } from "../../eventually.ts";
import { ownClock, steadyClock } from "../../own-clock.ts";
import { runJunoHere } from "../juno-here.ts";
import { writeClientFiles } from "../juno-process.ts";

type Files = {
  readonly cluster: TestCluster;
  readonly dir: string;
  readonly run: (...args: string[]) => ReturnType<typeof runJunoHere>;
};

async function clusterWithFiles(t: ExecutionContext): Promise<Files> {
  // The verbs spend most of their time between polls, so this clock runs fast.
  steadyClock(t, 5);
  const cluster = await startTestCluster(["honest", "honest", "honest", "honest"]);
  t.teardown(cluster.close);
  const dir = temporaryFolder(t);
  writeClientFiles(dir, cluster);
  writeFileSync(join(dir, "genesis.json"), renderGenesis(cluster.genesis));
  writeAdmin(dir, cluster, { id: 0, name: "ada" }, cluster.adminKey.secretSeed);
  return { cluster, dir, run: (...args) => runJunoHere([...args, "--dir", dir]) };
}

/** These validators answer no queries, so the verb waits for the list of modules until its timeout. */
async function forceNewestRules(t: ExecutionContext, { cluster, run }: Omit<Files, "dir">): Promise<void> {
  const queries = (): number => cluster.validators.reduce((sum, { frames }) => sum + (frames.query ?? 0), 0);
  const before = queries();
  const forced = run("rules", String(newestRules), "--force", "--timeout", "30");
  await eventually("the question for the modules", () => queries() > before);
  ownClock(t).jump(30_000);
  t.like(await forced, { code: 0 });
}

function writeAdmin(dir: string, { urls }: TestCluster, named: { id: number; name: string }, seed: Uint8Array): void {
  const folder = join(dir, named.name);
  mkdirSync(folder, { recursive: true });
  const node = urls.map(({ id, url }) => ({ id, url, peers: `tcp://127.0.0.1:${id}` }));
  const admin = { ...named, genesis: "../genesis.json", key: "key.pem" };
  writeFileSync(join(folder, "config.toml"), renderAdminConfig({ admin, node }));
  writeKeyFile(join(folder, "key.pem"), seed, named.name);
}

test.serial("an operator adds and replaces nodes, and rotates a client's key", async (t) => {
  const { cluster, dir, run } = await clusterWithFiles(t);
  const newest = () => cluster.changes.newest().configuration;

  const card = await run("member", "card", "--host", "127.0.0.1");
  t.deepEqual([card.code, card.stdout], [0, `${join(dir, "node5.card")}\n`], card.stderr);
  t.true(existsSync(join(dir, "node5/key.pem.unused")));
  const added = await run("member", "add", join(dir, "node5.card"));
  t.deepEqual([added.code, added.stdout], [0, "in force from #10 on\n"], added.stderr);
  t.regex(added.stderr, /adds standby node5 with id 5.*\nnode5 becomes a validator when caught up\n/);
  t.is(newest().validators[0]?.peers, "tcp://127.0.0.1:1");

  const replaced = await run("member", "replace", "node2", "-o", "json");
  t.is(replaced.code, 0, replaced.stderr);
  t.deepEqual(newest().joining, { join: [5, 6], leave: [2], ready: [] });
  t.is(JSON.parse(replaced.stdout)[0].index, 20);

  const before = readFileSync(join(dir, "client/key.pem"), "utf8");
  await forceNewestRules(t, { cluster, run });
  const rotated = await run("keys", "rotate", "tester");
  t.is(rotated.code, 0, rotated.stderr);
  t.regex(rotated.stderr, /client tester gets the key [0-9a-f]{64} \(the old key agreed\)/);
  t.not(readFileSync(join(dir, "client/key.pem"), "utf8"), before);
  const check = await runJunoHere(["config", "check", join(dir, "client/config.toml")]);
  t.is(check.code, 0, check.stderr);

  const list = await run("member", "list");
  t.regex(
    list.stdout,
    /^configuration #40, 1 of 1 admins approve changes\nROLE .*\nvalidator +1 +node1 +votes +0 +0\.2\.0/,
  );
  t.regex(list.stdout, /standby +5 +node5 +no answer/);
});

test.serial("what endangers the cluster needs --force, and mistakes change nothing", async (t) => {
  const { cluster, run } = await clusterWithFiles(t);
  const remove = await run("member", "remove", "node4");
  t.is(remove.code, 2);
  t.regex(
    remove.stderr,
    /3 validators would remain: none of them may lie, instead of 1\nTo make this change anyway, add --force/,
  );
  const typo = await run("client", "remove", "teste");
  t.deepEqual([typo.code, typo.stderr], [2, 'no client is called "teste"; the names are tester\n']);
  const taken = await run("client", "add", "tester");
  t.is(taken.code, 2);
  t.is(cluster.changes.newest().origin.index as number, 0);
  const forced = await run("member", "remove", "node4", "--force");
  t.is(forced.code, 0, forced.stderr);
  const moved = await run("member", "update", "node1", "--peers", "tcp://127.0.0.1:1");
  t.regex(moved.stderr, /node1 is at tcp:\/\/127\.0\.0\.1:1 for nodes and tcp:\/\/127\.0\.0\.1:\d+ for clients/);
  for (const validator of cluster.validators) validator.refusesRequests = true;
  const unanswered = await run("client", "add", "shop");
  t.is(unanswered.code, 1);
  t.regex(unanswered.stderr, /they do not know any key/);
});

test.serial("member list --wait shows a new validator that it could not reach while waiting", async (t) => {
  const { cluster, dir, run } = await clusterWithFiles(t);
  const { key, url } = await cluster.addNode();
  let state: "down" | "starting" | "up" = "down";
  // The waiting command's connection hangs, and the node joins meanwhile.
  const relay = createServer((socket) => {
    socket.on("error", () => undefined);
    t.teardown(() => void socket.destroy());
    if (state === "up") pipeline(socket, connect(Number(new URL(url).port), "127.0.0.1"), socket, () => undefined);
    else if (state === "down") socket.destroy();
    else {
      state = "up";
      t.is(cluster.changes.ready(5 as NodeId, key), undefined);
    }
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => void relay.close());
  const address = `tcp://127.0.0.1:${(relay.address() as AddressInfo).port}`;
  const [id, card] = [clusterIdOf(sha256, cluster.genesis), join(dir, "node5.card")];
  const member = { id: 5, name: "node5", peers: "tcp://127.0.0.1:5", clients: address };
  writeCard(card, id, signCard(id, "standby", member, key), "w");
  t.is((await run("member", "add", card)).code, 0);
  state = "starting";
  t.regex((await run("member", "list", "--wait")).stdout, /^validator +5 +node5 +votes/m);
});

test.serial("keys rotate, given a gateway, names its client", async (t) => {
  const { dir, run } = await clusterWithFiles(t);
  mkdirSync(join(dir, "gateway"));
  writeFileSync(join(dir, "gateway/config.toml"), '[gateway]\nclient = "../client/config.toml"\ndata = "data"\n');
  const { code, stderr } = await run("keys", "rotate", "gateway", "--stolen");
  t.is(code, 2);
  t.regex(stderr, /its client, here tester\. Next: juno keys rotate tester --stolen --dir /);
});

/** Puts the genesis and one member's folder into a folder of their own, as on a machine of that member. */
function machineOf(t: ExecutionContext, dir: string, name: string): string {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "genesis.json"), readFileSync(join(dir, "genesis.json")));
  mkdirSync(join(folder, name));
  for (const file of ["config.toml", "key.pem"])
    writeFileSync(join(folder, name, file), readFileSync(join(dir, name, file)), { mode: 0o600 });
  return folder;
}

test.serial("a client's key and the admin's are on two machines", async (t) => {
  const { cluster, dir, run } = await clusterWithFiles(t);
  await forceNewestRules(t, { cluster, run });
  const [ada, tester] = [machineOf(t, dir, "ada"), machineOf(t, dir, "client")];
  const at = (folder: string, ...args: string[]) => runJunoHere([...args, "--dir", folder]);
  const before = readFileSync(join(tester, "client/key.pem"), "utf8");

  const made = await at(tester, "keys", "rotate", "tester");
  t.deepEqual([made.code, made.stdout], [4, `${join(tester, "tester-key.card")}\n`], made.stderr);
  t.regex(made.stderr, /no admin's key is here.* Next, there: juno keys rotate tester-key\.card\nAfter that, run this/);
  t.is(readFileSync(join(tester, "client/key.pem"), "utf8"), before);
  const unknown = await at(ada, "keys", "rotate", "tester");
  t.regex(
    unknown.stderr,
    /no key of "tester" is here; this folder has the keys of ada\. If tester is a member on another machine/,
  );
  const rotated = await at(ada, "keys", "rotate", join(tester, "tester-key.card"));
  t.is(rotated.code, 0, rotated.stderr);
  t.regex(rotated.stderr, /client tester gets the key [0-9a-f]{64} \(the old key agreed\)/);

  const done = await at(tester, "keys", "rotate", "tester");
  t.is(done.code, 0, done.stderr);
  t.not(readFileSync(join(tester, "client/key.pem"), "utf8"), before);
  t.false(existsSync(join(tester, "client/key.next.pem")));
  t.is(cluster.changes.newest().origin.index as number, 20);
  const check = await runJunoHere(["config", "check", join(tester, "client/config.toml")]);
  t.is(check.code, 0, check.stderr);
  const sent = await at(tester, "send", "CreateAccount Acct1");
  t.is(sent.code, 0, sent.stderr);
});

test.serial("several admins sign one change, and any of them can stop the cluster", async (t) => {
  const { cluster, dir, run } = await clusterWithFiles(t);
  t.is((await run("admin", "add", "ben")).code, 0);
  const [ada, ben] = [machineOf(t, dir, "ada"), machineOf(t, dir, "ben")];
  const file = join(ada, "change.json");
  const at = (folder: string, ...args: string[]) => runJunoHere([...args, "--dir", folder]);
  const stopped = await at(ben, "readonly", "on", "stolen key");
  t.is(stopped.code, 0, stopped.stderr);
  t.is(cluster.changes.newest().configuration.readOnly, "stolen key");

  const off = await at(ada, "readonly", "off", "--file", file);
  t.is(off.code, 4, off.stderr);
  t.regex(
    off.stderr,
    /ends read-only mode\n1 of 2 approvals \(ada\): send .*change\.json to another admin\. Next: juno change sign/,
  );
  const shown = await at(ben, "change", "show", file);
  t.is(shown.stdout, "ends read-only mode\n1 of 2 approvals: ada\n");
  const signed = await at(ben, "change", "sign", file);
  t.regex(signed.stderr, /signed by ada and ben: 2 of 2 approvals\. Next: juno change submit/);
  const submitted = await at(ben, "change", "submit", file);
  t.is(submitted.code, 0, submitted.stderr);
  t.is(cluster.changes.newest().configuration.readOnly, "");
  const again = await at(ben, "change", "submit", file);
  t.deepEqual(
    [again.code, again.stderr],
    [1, "this change is for configuration #20, but #30 is in force: create it again\n"],
  );
  const rotated = await at(ben, "keys", "rotate", "ben", "--stolen", "--file", join(ben, "rotate.json"));
  t.regex(
    rotated.stderr,
    /1 of 2 approvals.*\nOnce it is in force, run this here again: juno keys rotate ben --stolen/,
  );
});
