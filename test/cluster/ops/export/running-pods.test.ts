/** Real nodes and a real gateway, started from exported manifests by the steps of juno-README.md. */
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import test, { type ExecutionContext } from "ava";
import { hostOf, ports } from "../../../../cluster/ops/export/pod-files.ts";
import { findCluster } from "../../../../config/files/cluster-layout.ts";
import { encodeHello, helloBytes, parseHello } from "../../../../transport/hello.ts";
import { runJunoHere } from "../../../cli/juno-here.ts";
import { testWith, unpackReleased } from "../../../upgrades/released.ts";
import { lastRelease } from "../../../upgrades/releases.ts";
import { accepted } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { secretsIn } from "./exported-cluster.ts";
import { podsOf } from "./running-pods.ts";
import "../../../gateway/as-own-user.ts";

const allPods = ["juno-node0", "juno-node1", "juno-node2", "juno-node3", "juno-gateway"];

async function siteOf(t: ExecutionContext) {
  const root = temporaryFolder(t);
  const dir = join(root, "cluster");
  const out = join(root, "deploy");
  const juno = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runJunoHere([...args, "--dir", dir]);
    t.is(code, 0, stderr);
    return stdout + stderr;
  };
  await juno("init", "--base-port", "0");
  const pods = await podsOf(t, dir, out);
  const ask = async (path: string, body?: string) => {
    const headers = { authorization: `Bearer ${secretsIn(out)["juno-gateway"].token.trim()}` };
    const url = `http://127.0.0.1:${pods.portOf("juno-gateway", ports.gateway)}${path}`;
    const response = await fetch(url, { headers, ...(body && { method: "POST", body }) });
    const text = await response.text();
    t.is(response.status, 200, text);
    return text;
  };
  const removeMarkers = () => {
    for (const node of accepted(findCluster(dir)).nodes) rmSync(join(node.dir, "key.pem.unused"), { force: true });
  };
  const exportPods = (...flags: string[]) => juno("export", "k8s", "--out", out, ...flags);
  return { root, dir, out, juno, pods, ask, removeMarkers, exportPods };
}

/** Sends a hello without TLS, and reads until the node answers or closes the connection. */
async function getsHello(id: number, port: number): Promise<boolean> {
  const socket = connect({ host: hostOf(id), port });
  socket.write(encodeHello(port === ports.peers ? "push" : "pair0"));
  await once(socket, "connect");
  let answer = Buffer.alloc(0);
  for await (const bytes of socket) {
    answer = Buffer.concat([answer, bytes]);
    if (answer.length >= helloBytes) break;
  }
  return parseHello(answer.subarray(0, helloBytes)).ok;
}

/** Connects to a node as the admin, and returns the node's certificate. Rejects unless that is valid for `servername`. */
async function certificateOf(dir: string, id: number, servername = hostOf(id)): Promise<X509Certificate> {
  const [cert, key, ca] = ["cert", "key", "ca"].map((name) => readFileSync(join(dir, `admin0/tls/${name}.pem`)));
  const socket = connectTls({ host: hostOf(id), port: ports.peers, servername, cert, key, ca });
  await once(socket, "secureConnect");
  const certificate = socket.getPeerX509Certificate();
  socket.destroy();
  return certificate;
}

test.serial("the pods of a default export commit over TLS, renew a certificate, and take in a new node", async (t) => {
  const { dir, juno, pods, ask, removeMarkers, exportPods } = await siteOf(t);
  await exportPods();
  await pods.restart(...allPods);
  removeMarkers();
  t.regex(await ask("/v1/commands?wait=60", "CreateAccount Ann"), /Created Account/);
  t.regex(await ask("/v1/cluster"), /node3/);
  t.regex(await juno("send", "CreateAccount Bob"), /Created Account/, "a client behind forwarded ports");
  for (const id of [0, 1, 2, 3]) {
    t.deepEqual([await getsHello(id, ports.peers), await getsHello(id, ports.clients)], [false, false]);
    t.is((await certificateOf(dir, id)).subject, `CN=node${id}`);
  }
  await t.throwsAsync(certificateOf(dir, 0, hostOf(1)), { code: "ERR_TLS_CERT_ALTNAME_INVALID" });

  const file = join(dir, "node1/tls/cert.pem");
  const old = await certificateOf(dir, 1);
  await juno("keys", "certify", file);
  await exportPods();
  await pods.restart("juno-node1");
  const renewed = await certificateOf(dir, 1);
  t.not(renewed.serialNumber, old.serialNumber);
  t.is(renewed.serialNumber, new X509Certificate(readFileSync(file)).serialNumber);

  for (const id of [0, 1, 2, 3]) {
    const at = (port: number) => `tls+tcp://${hostOf(id)}:${port}`;
    await juno("member", "update", `node${id}`, "--peers", at(ports.peers), "--clients", at(ports.clients));
  }
  await juno("member", "replace", "node2", "--host", hostOf(4));
  t.notRegex(await exportPods(), /member update/);
  await pods.restart("juno-node4");
  t.regex(await juno("member", "list", "--wait"), /^validator +4 +node4 /m);
  t.is((await certificateOf(dir, 4)).checkIP("127.0.0.1"), "127.0.0.1");
  t.regex(await ask("/v1/commands?wait=60", "CreateAccount Cy"), /Created Account/);
});

const { version, commit } = lastRelease;
testWith(
  commit,
  `a cluster that ${version} has exported keeps its plain links, and then switches to TLS`,
  async (t) => {
    const { root, dir, out, juno, pods, ask, removeMarkers, exportPods } = await siteOf(t);
    const released = unpackReleased(commit, join(root, "released"));
    execFileSync(process.execPath, [released, "export", "k8s", "--no-tls", "--dir", dir, "--out", out], {
      stdio: "pipe",
    });
    const before = secretsIn(out);
    await pods.restart(...allPods);
    removeMarkers();
    t.regex(await ask("/v1/commands?wait=60", "CreateAccount Ann"), /Created Account/);
    for (const id of [0, 1, 2, 3]) {
      const at = (port: number) => `tcp://${hostOf(id)}:${port}`;
      await juno("member", "update", `node${id}`, "--peers", at(ports.peers), "--clients", at(ports.clients));
    }
    await exportPods("--no-tls");
    const settingsOf = (secrets) =>
      allPods.map((pod) => `${secrets[pod]["config.toml"]}${secrets[pod]["client.toml"]}`.match(/^[^#\n].*/gm));
    t.deepEqual(settingsOf(secretsIn(out)), settingsOf(before));
    t.true(await getsHello(0, ports.peers));

    const steps = await exportPods("--tls");
    await pods.restart(...allPods);
    t.false(await getsHello(0, ports.peers));
    t.regex(await ask("/v1/commands?wait=60", "AdjustAccount Ann 5%1"), /Adjusted/);
    const updates = steps.match(/member update .*(?= --dir)/g);
    t.is(updates.length, 4);
    for (const update of updates) await juno(...update.split(" "));
    t.notRegex(await exportPods(), /member update|delete pod/);
    t.regex(await juno("send", "ObserveAccount Ann"), /5 % 1/);
  },
);
