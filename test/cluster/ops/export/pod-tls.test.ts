/** The certificates that `juno export k8s` gives to pods, and what it changes in the cluster's folder for that. */
import { createPublicKey, X509Certificate } from "node:crypto";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { certifyFile } from "../../../../cluster/tls/certify-file.ts";
import { generateTlsKey, issueCertificate, subjectOf } from "../../../../cluster/tls/issue-certificate.ts";
import { findClusterTls, tlsPathsIn, writeKey } from "../../../../cluster/tls/member-tls.ts";
import { readMemberFolders } from "../../../../config/files/member-folders.ts";
import { runJunoHere } from "../../../cli/juno-here.ts";
import { accepted } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { secretsIn } from "./exported-cluster.ts";

async function siteOf(t: ExecutionContext, ...flags: string[]) {
  const root = temporaryFolder(t);
  const dir = join(root, "cluster");
  const out = join(root, "deploy");
  const juno = (...args: string[]) => runJunoHere([...args, "--dir", dir]);
  t.like(await juno("init", "--base-port", "20000", ...flags), { code: 0 });
  const at = (file: string): string => join(dir, file);
  const read = (file: string): string => readFileSync(at(file), "utf8");
  const exported = async (code: number, ...more: string[]): Promise<string> => {
    const ended = await juno("export", "k8s", "--out", out, ...more);
    t.is(ended.code, code, ended.stderr);
    return ended.stderr;
  };
  const allFiles = () =>
    globSync("**", { cwd: root })
      .filter((file) => statSync(join(root, file)).isFile())
      .sort()
      .map((file) => [file, readFileSync(join(root, file), "utf8")]);
  const certificateOf = (id: number) => new X509Certificate(secretsIn(out)[`juno-node${id}`]["tls-cert.pem"]);
  const authority = () => accepted(findClusterTls(tlsPathsIn(accepted(readMemberFolders(dir, {}))))).authority;
  return { root, dir, out, juno, at, read, exported, allFiles, certificateOf, authority };
}

test("a cluster without certificates gets them once, and its settings and comments stay", async (t) => {
  const { dir, out, juno, at, read, exported, allFiles, certificateOf } = await siteOf(t);
  appendFileSync(at("node1/config.toml"), "# Ask Ann before a restart.");
  t.regex(await exported(0), /^Turned on TLS.* for admin0, client0, client1, client2, node0, node1, node2, node3$/m);
  t.regex(read("node1/config.toml"), /^# Ask Ann before a restart\.$/m);
  t.deepEqual(globSync("*/tls/ca-key.pem", { cwd: dir }), ["admin0/tls/ca-key.pem"]);
  for (const member of ["admin0", "client0", "node3"]) t.is(statSync(at(`${member}/tls/key.pem`)).mode & 0o777, 0o600);
  for (const member of ["client0", "node3"])
    t.like(await runJunoHere(["config", "check", at(`${member}/config.toml`)]), { code: 0 });
  t.deepEqual(subjectOf(certificateOf(2)).hosts, ["127.0.0.1", "juno-node2-0.juno"]);
  for (const files of Object.values(secretsIn(out)))
    t.notRegex(`${files["config.toml"]}${files["client.toml"]}`, /^[^#\n]*"(tcp:|http:\/\/juno-node)/m);
  const first = allFiles();
  t.regex(await exported(0), /^Next:/);
  t.deepEqual(allFiles(), first);
  t.regex(await exported(2, "--no-tls"), /node0.config\.toml: has a section \[tls\].* leave out --no-tls/);

  t.like(await juno("keys", "renew-authority"), { code: 0 });
  await exported(0);
  t.is(secretsIn(out)["juno-gateway"]["tls-ca.pem"], read("admin0/tls/ca.pem"));
});

test("no Secret has the authority's key or another member's, even if nodes keep it or a file bundles it", async (t) => {
  const { out, at, read, exported } = await siteOf(t, "--admins", "0");
  await exported(0);
  const authorityKey = read("node0/tls/ca-key.pem");
  for (const name of ["ca", "cert", "key"]) appendFileSync(at(`node1/tls/${name}.pem`), authorityKey);
  await exported(0);
  const secrets = Object.entries(secretsIn(out));
  const holdersOf = (key: string) =>
    secrets.filter(([, files]) => Object.values(files).join().includes(key.split("\n")[2])).map(([name]) => name);
  t.deepEqual(holdersOf(authorityKey), []);
  t.deepEqual(holdersOf(read("node1/tls/key.pem")), ["juno-node1"]);
  t.deepEqual(holdersOf(read("client2/tls/key.pem")), ["juno-gateway"]);
  t.deepEqual(holdersOf(read("client0/tls/key.pem")), []);
  copyFileSync(at("node0/tls/ca-key.pem"), at("node2/tls/key.pem"));
  t.regex(await exported(2), /node2.tls.key\.pem: is the authority's key, which no pod may get/);
});

test("a certificate for other hosts also gets the pod's, and keeps its key and its days", async (t) => {
  const { juno, at, read, exported, certificateOf } = await siteOf(t, "--hosts", "a.example,b.example");
  t.like(await juno("keys", "certify", at("node1/tls/cert.pem"), "--days", "90"), { code: 0 });
  const old = new X509Certificate(read("node1/tls/cert.pem"));
  t.regex(await exported(0), /node1.tls.cert\.pem: now also names juno-node1-0\.juno and 127\.0\.0\.1/);
  const signed = certificateOf(1);
  t.deepEqual(subjectOf(signed).hosts, ["b.example", "juno-node1-0.juno", "127.0.0.1"]);
  t.true(signed.publicKey.equals(old.publicKey));
  t.is(Math.round((signed.validToDate - old.validToDate) / 86_400_000), 0);
});

test("without the authority's key, the export names the command for each certificate, and works after them", async (t) => {
  const { root, out, juno, at, exported, certificateOf } = await siteOf(t, "--tls");
  const here = at("admin0/tls/ca-key.pem");
  const elsewhere = join(root, "ca-key.pem");
  renameSync(here, elsewhere);
  const commands = [
    ...(await exported(2)).matchAll(/(node\d).tls.cert\.pem: .* keys certify cert\.pem --hosts (\S+)/g),
  ];
  t.is(commands.length, 4);
  t.false(existsSync(out));
  renameSync(elsewhere, here);
  for (const [, node, hosts] of commands)
    t.like(await juno("keys", "certify", at(`${node}/tls/cert.pem`), "--hosts", hosts), { code: 0 });
  renameSync(here, elsewhere);
  await exported(0);
  t.truthy(certificateOf(3).checkHost("juno-node3-0.juno"));
});

test("a certificate that expires soon gets a warning, and an expired or foreign one is refused", async (t) => {
  const { at, read, exported, authority } = await siteOf(t);
  await exported(0);
  const file = at("client2/tls/cert.pem");
  certifyFile(authority(), file, 10);
  t.regex(await exported(0), /^warning: .*client2.tls.cert\.pem: the TLS certificate .* expires on/);
  certifyFile(authority(), file, -0.5);
  t.regex(await exported(2), /client2.tls.cert\.pem: the TLS certificate .* expired on .* keys certify/);
  const subject = subjectOf(new X509Certificate(read("client2/tls/cert.pem")));
  writeFileSync(file, issueCertificate({ key: generateTlsKey() }, subject, 90));
  t.regex(await exported(2), /client2.tls.cert\.pem: .* the authority has not signed it/);
});

for (const sign of ["an earlier export", "a removed marker"])
  test(`after ${sign}, a plain cluster changes to TLS only with --tls`, async (t) => {
    const { at, exported, allFiles } = await siteOf(t);
    if (sign === "an earlier export") await exported(0, "--no-tls");
    else rmSync(at("node2/key.pem.unused"));
    const before = allFiles();
    t.regex(await exported(2), /add --no-tls to keep its plain links, or --tls to encrypt them/);
    t.deepEqual(allFiles(), before);
    t.notRegex(await exported(0, "--no-tls"), /TLS|delete pod/);
    t.false(existsSync(at("node0/tls")));
    for (const _ of ["first", "again"])
      t.regex(await exported(0, "--tls"), /-k \S+\n +kubectl delete pod -l app\.kubernetes\.io\/name=juno\n/);
    t.notRegex(await exported(0), /delete pod/);
  });

test("a member that was elsewhere gets its certificate later, from its config.toml alone", async (t) => {
  const { root, at, read, exported } = await siteOf(t);
  renameSync(at("client0"), join(root, "client0"));
  await exported(0);
  mkdirSync(at("client0"));
  copyFileSync(join(root, "client0/config.toml"), at("client0/config.toml"));
  t.regex(await exported(0), /^Turned on TLS.* for client0$/m);
  t.true(new X509Certificate(read("client0/tls/cert.pem")).verify(createPublicKey(read("node0/tls/ca.pem"))));
});

test("if one member cannot be changed, none is", async (t) => {
  const { at, read, exported, allFiles } = await siteOf(t);
  const isRefused = async (reason: RegExp): Promise<void> => {
    const before = allFiles();
    t.regex(await exported(2), reason);
    t.deepEqual(allFiles(), before);
  };
  mkdirSync(at("node3/tls"));
  await isRefused(/node3.tls: exists, but .* has no section \[tls\]/);
  writeFileSync(at("node2/config.toml"), read("node2/config.toml").replace(/^peers = .*/m, ""));
  await isRefused(/node2.config\.toml: cannot be changed to TLS; write out every address/);
  rmSync(at("node1"), { recursive: true });
  await isRefused(/the folder of node1 is not here/);
});

test("a gateway with https keeps it in its pod, and so do the probes", async (t) => {
  const { out, at, read, exported } = await siteOf(t);
  const key = generateTlsKey();
  const cert = issueCertificate(
    { key },
    { name: "gateway", hosts: ["juno-gateway"], publicKey: createPublicKey(key) },
    90,
  );
  writeKey(at("gateway/own-key.pem"), key);
  writeFileSync(at("gateway/own.pem"), cert);
  const config = read("gateway/config.toml").replace('listen = "http:', 'listen = "https:');
  writeFileSync(at("gateway/config.toml"), `${config}\n[tls]\ncert = "own.pem"\nkey = "own-key.pem"\n`);
  await exported(0);
  const files = secretsIn(out)["juno-gateway"];
  t.like(files, { "https-cert.pem": cert, "https-key.pem": read("gateway/own-key.pem") });
  t.regex(files["config.toml"], /^listen = "https:\/\/0\.0\.0\.0:10300"$/m);
  const pod = temporaryFolder(t);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(pod, name), text, { mode: 0o600 });
  t.like(await runJunoHere(["config", "check", join(pod, "config.toml")]), { code: 0 });
  t.is(readFileSync(join(out, "juno.json"), "utf8").match(/"scheme": "HTTPS"/g).length, 2);
});
