/** The gateway's own certificate, a private authority at `mirror` and `rows`, and idle connections. */
import { createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import tls from "node:tls";
import test from "ava";
import { listenHttp, plainText } from "../../cluster/http/server.ts";
import { createAuthority, generateTlsKey, issueCertificate } from "../../cluster/tls/issue-certificate.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { askAt, startConfigured, writeConfig } from "./configured-gateway.ts";
import { gatewayTo } from "./running-gateway.ts";
import "./as-own-user.ts";

test("a certificate that expires soon or does not fit is reported, and --ca trusts its authority", async (t) => {
  const cluster = await makeCluster(1);
  t.teardown(() => cluster.dispose());
  cluster.start(0, oneThread);
  const at = (name: string) => join(cluster.layout.dir, name);
  const [authority, key] = [createAuthority(), generateTlsKey()];
  const certify = (own: KeyObject, days: number) => {
    const subject = { name: "gateway", hosts: ["127.0.0.1"], publicKey: createPublicKey(own) };
    writeFileSync(at("cert.pem"), issueCertificate(authority, subject, days));
  };
  writeFileSync(at("key.pem"), key.export({ type: "pkcs8", format: "pem" }), { mode: 0o600 });
  writeFileSync(at("ca.pem"), authority.cert);
  const file = writeConfig(
    at("own"),
    at("client0/config.toml"),
    '[tls]\ncert = "../cert.pem"\nkey = "../key.pem"',
    "https",
  );
  certify(generateTlsKey(), 10);
  await t.throwsAsync(startConfigured(file), { message: /is not a certificate for the key/ });
  certify(key, 10);
  const { url, stop, notes } = await startConfigured(file);
  t.teardown(stop);
  const said = (words: RegExp) => notes.filter((text) => words.test(text)).length;

  const mirror = (...flags: string[]) =>
    runJunoHere(["mirror", at("mirror.sqlite"), "--once", "--gateway", url, ...flags]);
  t.regex((await mirror()).stderr, /with --ca$/m);
  t.regex((await mirror("--ca", at("key.pem"))).stderr, /has no certificate/);
  await eventually("the mirror", async () => (await mirror("--ca", at("ca.pem"))).code === 0 || undefined);
  tls.setDefaultCACertificates(tls.rootCertificates);
  const rows = await runJunoHere(["contract", "rows", "none.rows", "--gateway", url, "--ca", at("ca.pem")]);
  t.regex(rows.stderr, /no (table|module)/);

  const daysLeft = (ms: number) => Math.round((ms - Date.now()) / 86_400_000);
  const servedDays = async () => {
    const socket = tls.connect({ host: "127.0.0.1", port: Number(new URL(url).port) });
    await once(socket, "secureConnect");
    const { valid_to } = socket.getPeerCertificate();
    socket.destroy();
    return daysLeft(Date.parse(valid_to));
  };
  // OpenSSL accepts a certificate next to a key of another type, and then fails every handshake.
  certify(generateKeyPairSync("ed25519").privateKey, 90);
  await eventually(
    "the warning",
    async () => said(/keeps its old certificate.*not a certificate for the key/) || undefined,
  );
  t.is(await servedDays(), 10);
  certify(key, 90);
  await eventually("the renewal", async () => {
    const [, seconds] = /^juno_tls_expiry_timestamp_seconds\S* (\d+)/m.exec((await askAt(`${url}/metrics`)).text) ?? [];
    return (daysLeft(Number(seconds) * 1000) === 90 && (await servedDays()) === 90) || undefined;
  });
  t.deepEqual([said(/certificate for https expires on/), said(/keeps its old/)], [1, 1]);
});

const probe = "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n";

test("an idle connection outlasts the 60 s of a load balancer, or idleSeconds", async (t) => {
  const { url, restart } = await gatewayTo(t, ["honest"]);
  const open = () => connect({ host: "127.0.0.1", port: Number(new URL(url()).port) });
  const socket = open();
  t.teardown(() => socket.destroy());
  socket.write(probe);
  t.regex(String(await once(socket, "data")), /Keep-Alive: timeout=75/);
  await restart({ idleSeconds: 1 });
  const brief = open().resume();
  brief.write(probe);
  t.regex(String(await once(brief, "data")), /Keep-Alive: timeout=1\b/);
  await once(brief, "close");
});

test("idle connections make room for new ones", async (t) => {
  const limits = { connectionsMax: 3, headerBytesMax: 1024, requestMs: 30_000, drainMs: 0, idleMs: 75_000 };
  const server = await listenHttp({
    address: { host: "127.0.0.1", port: 0 },
    limits,
    answer: async () => plainText(""),
  });
  t.teardown(server.close);
  for (let i = 0; i < 10; i++) {
    const socket = connect(server.address);
    socket.write(probe);
    t.regex(String(await once(socket, "data")), /200 OK/);
  }
});
