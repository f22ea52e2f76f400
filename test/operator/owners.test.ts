/** Root runs verbs next to a node and a gateway that have users of their own, as with `juno export systemd`. */

import { execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  chownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import ava, { type ExecutionContext } from "ava";
import { writeHistory } from "../../cli/repl/history-file.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { openNodeLog } from "../../cluster/ops/launch/node-log.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { linkFile } from "../../gateway/replica/history/volume-files.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { applicationOf } from "../cluster/ops/export/exported-cluster.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { junoEntry, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { askAt } from "../gateway/configured-gateway.ts";

/** The system needs no names for them. */
const [nodeUser, gatewayUser] = [61_001, 61_002];
const as = (user: number) => ({ uid: user, gid: user, cwd: "/", env: { PATH: process.env.PATH, ...oneThread } });

function test(title: string, body: (t: ExecutionContext) => Promise<void>): void {
  const lacks = (): string | undefined => {
    if (process.geteuid?.() !== 0) return "only root can act as other users";
    if (!knowsUsers()) return "only on Linux does a gateway see its callers' users";
    const probe = spawnSync(process.execPath, ["--check", junoEntry], as(nodeUser));
    return probe.status === 0 ? undefined : "other users cannot read this checkout";
  };
  const reason = lacks();
  if (reason === undefined) ava.serial(title, body);
  else ava.serial.skip(`${title} (skipped: ${reason})`, body);
}

async function siteOf(t: ExecutionContext, ...flags: string[]) {
  const root = temporaryFolder(t);
  chmodSync(root, 0o755);
  const dir = join(root, "juno");
  const at = (name: string): string => join(dir, name);
  t.like(await runJunoHere(["init", "-n", "1", "--base-port", "0", "--dir", dir, ...flags]), { code: 0 });
  const client = /client = "\.\.\/(\w+)/.exec(readFileSync(at("gateway/config.toml"), "utf8"))[1];
  const owners = { node0: nodeUser, admin0: nodeUser, gateway: gatewayUser, [client]: gatewayUser };
  execFileSync("chown", ["-R", `${nodeUser}:${nodeUser}`, dir]);
  execFileSync("chown", ["-R", `${gatewayUser}:${gatewayUser}`, at("gateway"), at(client)]);

  const checkOwners = (what: string): void => {
    const foreign = Object.entries(owners).flatMap(([folder, user]) =>
      readdirSync(at(folder), { recursive: true, encoding: "utf8" })
        .map((name) => at(join(folder, name)))
        .filter((path) => (lstatSync(path, { throwIfNoEntry: false })?.uid ?? user) !== user),
    );
    t.deepEqual(foreign, [], what);
  };
  /** With the umask of a hardened system, every new file is private. */
  const asRoot = async (...args: string[]): Promise<void> => {
    const before = process.umask(0o077);
    const { code, stderr } = await runJunoHere(args).finally(() => process.umask(before));
    t.is(code, 0, `${args.join(" ")}: ${stderr}`);
    checkOwners(args.join(" "));
  };
  const serve = (user: number, verb: string, folder: string) => {
    const child = spawn(process.execPath, [junoEntry, verb, "--config", at(`${folder}/config.toml`)], as(user));
    const ended = once(child, "close");
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
    const stop = () => child.kill() && ended;
    t.teardown(stop);
    const says = (pattern: RegExp) =>
      eventually(
        () => `${pattern} of ${folder} in:\n${output}`,
        () => pattern.exec(output) ?? undefined,
      );
    return { ended, stop, says };
  };
  return { root, dir, at, client, asRoot, checkOwners, serve };
}

/** With a key, a repeat gets the first answer, which a restart of the gateway may have cut off. */
const create = (url: string, name: string) =>
  askAt(`${url}/v1/commands`, { key: name, body: { command: `CreateAccount ${name}` } });
const untilCreated = (url: string, name: string) =>
  eventually("an answer", async () => (await create(url, name).catch(() => undefined))?.status === 200 || undefined);

test("the owner of a member's folder owns all that root's verbs write there, and the services go on", async (t) => {
  const { root, dir, at, client, asRoot, checkOwners, serve } = await siteOf(t, "--tls");
  const gatewayConfig = ["--config", at("gateway/config.toml")];
  const [port] = await freePorts(1, "127.0.0.1");
  const node = serve(nodeUser, "start", "node0");
  const gateway = serve(gatewayUser, "gateway", "gateway");
  const [, url] = await gateway.says(/"url":"(.*?)"/);
  await untilCreated(url, "before");
  for (const name of ["admin0", client, "node0"]) await asRoot("keys", "rotate", name, "--dir", dir);
  await untilCreated(url, "after");
  await asRoot("send", "ObserveAccounts", "--config", at(`${client}/config.toml`));
  await asRoot("keys", "new", at("node0/spare.pem"));
  await asRoot("keys", "encrypt", at("node0/spare.pem"), "--passphrase-command", "echo a long passphrase");
  await asRoot("keys", "renew-authority", "--dir", dir);
  await asRoot("keys", "certify", at("node0/tls/cert.pem"), at(`${client}/tls/cert.pem`), "--dir", dir);
  await asRoot(
    "deal",
    "card",
    "--name",
    "north",
    "--listen",
    `127.0.0.1:${port}`,
    "--out",
    join(root, "card"),
    ...gatewayConfig,
  );
  await asRoot("gateway", "token", "shop", "--scope", "read", ...gatewayConfig);
  await asRoot("gateway", "revoke", "shop", ...gatewayConfig);
  await asRoot("backup", at("node0"), join(root, "backup.sqlite"));
  await asRoot("gateway", "import", join(root, "backup.sqlite"), ...gatewayConfig);
  await Promise.all([gateway.stop(), node.stop()]);
  await asRoot("audit", at("node0/data"), "--genesis", at("genesis.json"));

  const byRoot = [serve(0, "start", "node0"), serve(0, "gateway", "gateway")];
  await byRoot[0].says(/becoming leader/);
  await byRoot[1].says(/"url"/);
  await Promise.all(byRoot.map(({ stop }) => stop()));
  checkOwners("start and gateway");
});

test("the owner of a cluster's folder owns the version of an application that root adds", async (t) => {
  const { root, dir, asRoot } = await siteOf(t, "--application", applicationOf(temporaryFolder(t), 20_000));
  await asRoot("application", "add", applicationOf(root, 30_000), "--dir", dir);
  const added = readdirSync(dir).filter((name) => name.startsWith("application-"));
  t.deepEqual(
    added.map((name) => lstatSync(join(dir, name)).uid),
    [nodeUser],
  );
});

test("the logs, the socket and the prompt's history of a cluster that root launches belong to the folders' owners", async (t) => {
  const { dir, at, client, asRoot, checkOwners } = await siteOf(t);
  t.teardown(() => runJunoHere(["down", "--dir", dir]));
  await asRoot("up", "--detach", "--dir", dir);
  t.deepEqual(
    readdirSync(dir).filter((name) => lstatSync(at(name)).uid === 0),
    [],
  );
  t.true(writeHistory(at(`${client}/history`), ["ObserveAccounts"]));
  checkOwners("the history");
});

test("root gives away no file of its own to which a service has made a link", async (t) => {
  const root = temporaryFolder(t);
  const [secret, own] = [join(root, "secret"), join(root, "own")];
  writeFileSync(secret, "secret", { mode: 0o600 });
  mkdirSync(own);
  // A hard link into another file system fails, so the file is copied.
  const elsewhere = mkdtempSync(join(process.platform === "linux" ? "/dev/shm" : root, "juno-owners-"));
  t.teardown(() => rmSync(elsewhere, { recursive: true }));
  for (const folder of [own, elsewhere]) chownSync(folder, gatewayUser, gatewayUser);

  symlinkSync(secret, join(own, "checkpoint"));
  linkFile(join(own, "checkpoint"), join(elsewhere, "checkpoint"));
  t.is(lstatSync(join(elsewhere, "checkpoint")).uid, 0);
  linkSync(secret, join(own, "gateway.log"));
  openNodeLog(join(own, "gateway.log"), (error) => t.fail(String(error))).close();
  t.is(lstatSync(secret).uid, 0);
});

test("the gateway's user names a caller, although its files have root's group", async (t) => {
  const { at } = await siteOf(t);
  execFileSync("chgrp", ["-R", "0", at("gateway")]);
  const args = [junoEntry, "gateway", "token", "shop", "--scope", "read", "--config", at("gateway/config.toml")];
  const { status, stderr } = spawnSync(process.execPath, args, as(gatewayUser));
  t.is(status, 0, String(stderr));
});

test("a node and a gateway that cannot read their new keys name the owner, and the node counts as no vote", async (t) => {
  const { dir, at, client, serve } = await siteOf(t);
  const node = serve(nodeUser, "start", "node0");
  const gateway = serve(gatewayUser, "gateway", "gateway");
  const [, url] = await gateway.says(/"url":"(.*?)"/);
  await untilCreated(url, "before");
  const blame = (name: string) =>
    new RegExp(`${name}/key(\\.next)?\\.pem: this user may not read it, since it belongs to root`);
  /** In a folder of root, the new key belongs to root. */
  const rotateForRoot = async (name: string): Promise<void> => {
    for (const file of ["key.pem", "."]) chownSync(at(`${name}/${file}`), 0, 0);
    chmodSync(at(name), 0o755);
    t.like(await runJunoHere(["keys", "rotate", name, "--dir", dir]), { code: 0 });
  };

  await rotateForRoot(client);
  await gateway.says(blame(client));
  t.regex(await (await fetch(`${url}/readyz?verbose`)).text(), blame(client));
  await rotateForRoot("node0");
  await node.says(new RegExp(`does not vote without it: .*${blame("node0").source}`));
  const status = await runJunoHere(["status", "--dir", dir]);
  t.is(status.code, 1);
  t.regex(status.stdout + status.stderr, blame("node0"));
  t.notRegex(status.stdout + status.stderr, /firewall/);
  await node.stop();
  // While a connection seems to work, a command stays pending. Without any, the refusal must name the key and not the validators.
  const refusal = await eventually("a refusal", async () => {
    const answer = await askAt(`${url}/v1/commands?wait=1`, { body: { command: "ObserveAccounts" } });
    return answer.status === 503 ? answer : undefined;
  });
  t.regex(JSON.stringify(refusal), blame(client));
  const again = serve(nodeUser, "start", "node0");
  t.deepEqual(await again.ended, [2, null]);
  await again.says(blame("node0"));
});

test("only a gateway's own user and root use it without a token, and only its owner reads a backup", async (t) => {
  const { root, dir, at, serve } = await siteOf(t);
  serve(nodeUser, "start", "node0");
  const [, url] = await serve(gatewayUser, "gateway", "gateway").says(/"url":"(.*?)"/);
  await untilCreated(url, "First");
  const statusesOf = async (user: number, base: string, ...paths: string[]): Promise<string> => {
    const script = `for (const path of ${JSON.stringify(paths)}) {
      const sent = path === "/v1/commands" ? { method: "POST", body: "CreateAccount Of${user}" } : {};
      process.stdout.write((await fetch("${base}" + path, sent)).status + " ");
    }`;
    return (await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", script], as(user))).stdout;
  };
  const paths = ["/v1/commands", "/v1/accounts", "/v1/entries", "/livez"];
  for (const user of [gatewayUser, 0]) t.is(await statusesOf(user, url, ...paths), "200 200 200 200 ");
  for (const user of [nodeUser, 65_534]) t.is(await statusesOf(user, url, ...paths), "401 401 401 200 ");
  t.deepEqual(
    (await askAt(`${url}/v1/accounts`)).accounts.map(({ name }) => name),
    ["First", "Of0", `Of${gatewayUser}`],
  );

  const [backup, mirror] = [join(root, "monday.sqlite"), join(root, "mirror.sqlite")];
  const before = process.umask(0o022);
  t.teardown(() => void process.umask(before));
  t.like(await runJunoHere(["backup", "node0", backup, "--dir", dir]), { code: 0 });
  t.like(await runJunoHere(["mirror", mirror, "--once", "--dir", dir]), { code: 0 });
  for (const file of [backup, mirror]) t.is(lstatSync(file).mode & 0o777, 0o600);

  const words = ["gateway", "offline", backup, "--genesis", at("genesis.json"), "--port", "0"];
  const offline = spawn(process.execPath, [junoEntry, ...words], { stdio: ["ignore", "pipe", "ignore"] });
  const ended = once(offline, "close");
  t.teardown(() => offline.kill() && ended);
  const offlineUrl = String(await once(offline.stdout, "data")).trim();
  t.is(await statusesOf(0, offlineUrl, "/v1/accounts"), "200 ");
  t.is(await statusesOf(nodeUser, offlineUrl, "/v1/accounts"), "401 ");
});

test("a gateway that runs as nobody says why it refuses its own user", async (t) => {
  const { at, serve } = await siteOf(t);
  const nobody = 65_534;
  execFileSync("chown", ["-R", `--from=${gatewayUser}`, `${nobody}:${nobody}`, at(".")]);
  const [, url] = await serve(nobody, "gateway", "gateway").says(/"url":"(.*?)"/);
  const script = `fetch("${url}/v1/genesis").then((answer) => answer.text()).then(console.log)`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--eval", script], as(nobody));
  t.regex(stdout, /answers only root, since it runs as nobody/);
});
