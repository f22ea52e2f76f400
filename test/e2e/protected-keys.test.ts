/** Encrypted key files, a hardware module and a renewed authority, in one running cluster with TLS. */
import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { certificatesIn } from "../../cluster/tls/expiry.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { isInPath } from "../cluster/ops/export/exported-cluster.ts";
import { accepted, reasonOf } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { clusterOf, oneThread } from "./cluster-processes.ts";

const softHsm = "/usr/lib/softhsm/libsofthsm2.so";
const withOpenssl = isInPath("openssl") ? test.serial : test.serial.skip;
const withModule = existsSync(softHsm) && isInPath("pkcs11-tool") ? test.serial : test.serial.skip;

const dir = mkdtempSync(join(tmpdir(), "juno-e2e-"));
const options = { dir, nodes: 1, clients: 1, admins: 1, rules: newestRules, basePort: 0, threads: 1, tls: true };
const cluster = clusterOf(accepted(await initCluster(options)));
test.after.always(cluster.dispose);

const at = (path: string) => join(dir, path);
const read = (path: string) => readFileSync(at(path), "utf8");
const command = "cat ../passphrase";

async function juno(t: ExecutionContext, code: number, ...args: string[]): Promise<string> {
  const ended = await runJunoHere(args);
  t.is(ended.code, code, `${args.join(" ")}: ${ended.stderr}`);
  return ended.stdout + ended.stderr;
}
const inCluster = (t: ExecutionContext, code: number, ...args: string[]) => juno(t, code, ...args, "--dir", dir);

test.serial("a key file is replaced only by one that opens again", async (t) => {
  const [file, before] = [at("node0/key.pem"), read("node0/key.pem")];
  t.regex(await juno(t, 2, "keys", "encrypt", file), /set passphraseCommand/);
  for (const [bad, reason] of [
    ["echo secret; exit 3", /exit code 3/],
    ["echo", /printed no passphrase/],
    ["echo $$", /passphrase is wrong/],
  ] as const) {
    const said = await juno(t, 1, "keys", "encrypt", file, "--passphrase-command", bad);
    t.regex(said, reason);
    t.notRegex(said, /secret/);
    t.is(read("node0/key.pem"), before);
  }
});

test.serial("members run with encrypted keys, and rotation keeps them encrypted", async (t) => {
  writeFileSync(at("passphrase"), "grüne Äpfel\n");
  for (const name of ["node0", "client0", "admin0"]) {
    const config = `${name}/config.toml`;
    writeFileSync(at(config), read(config).replace(/^# passphraseCommand = .*/m, `passphraseCommand = "${command}"`));
    await juno(t, 0, "keys", "encrypt", at(`${name}/key.pem`));
  }
  t.regex(reasonOf(readKeyFile(at("node0/key.pem"), "echo pears")), /passphrase is wrong/);
  // A supervisor tries again after 1, and gives up after 2.
  t.is(await cluster.start(0, { JUNO_NODE_PASSPHRASE_COMMAND: "false" }).exited, 1);
  cluster.start(0, oneThread);
  await cluster.leader();
  for (const name of ["client0", "node0"]) {
    const before = await juno(t, 0, "keys", "show", at(`${name}/key.pem`));
    await inCluster(t, 0, "keys", "rotate", name, "--force");
    t.not(await juno(t, 0, "keys", "show", at(`${name}/key.pem`)), before);
    t.regex(read(`${name}/key.pem`), /BEGIN ENCRYPTED PRIVATE KEY/);
  }
  await inCluster(t, 0, "send", "CreateAccount a", "--timeout", "60");
});

test.serial("a recovery keeps the keys of clients and admins encrypted, and warns of the nodes'", async (t) => {
  const successor = join(temporaryFolder(t), "successor");
  await inCluster(t, 0, "backup", "node0", at("backup.sqlite"));
  await cluster.end(0, "SIGTERM");
  const recover = ["recover", at("backup.sqlite"), "--genesis", at("genesis.json"), "--dir", successor, "-n", "1"];
  t.regex(await juno(t, 1, ...recover), /passphraseCommand ended .* absolute paths/);
  writeFileSync(join(successor, "passphrase"), read("passphrase"));
  t.regex(await juno(t, 0, ...recover), /the new nodes' keys are not encrypted/);
  cluster.start(0, oneThread);
  await cluster.leader();
  for (const name of ["client0", "admin0"]) {
    const [old, carried] = [at(`${name}/key.pem`), join(successor, name, "key.pem")];
    t.regex(readFileSync(carried, "utf8"), /BEGIN ENCRYPTED PRIVATE KEY/);
    t.is(await juno(t, 0, "keys", "show", carried), await juno(t, 0, "keys", "show", old));
  }
});

withOpenssl("OpenSSL opens the keys, and accepts the certificates in its strict mode", (t) => {
  const openssl = (args: string) => spawnSync("openssl", args.split(" "), { cwd: dir, encoding: "utf8" });
  t.is(openssl("pkey -in node0/key.pem -passin file:passphrase -noout").status, 0);
  t.like(openssl("verify -x509_strict -CAfile node0/tls/ca.pem node0/tls/cert.pem"), { status: 0, stderr: "" });
});

test.serial("the authority is renewed, and then replaced, while the node runs", async (t) => {
  const connects = async () => {
    // The node reads its files at most once a second.
    await sleep(1_100);
    await inCluster(t, 0, "member", "list");
  };
  const [first, oldCertificate] = [read("node0/tls/ca.pem"), read("client0/tls/cert.pem")];
  await inCluster(t, 0, "keys", "renew-authority");
  t.not(read("node0/tls/ca.pem"), first);
  await connects();
  t.regex(await inCluster(t, 1, "keys", "renew-authority", "--drop-old"), /--new-key first/);
  await inCluster(t, 0, "keys", "renew-authority", "--new-key");
  t.regex(await inCluster(t, 1, "keys", "renew-authority", "--drop-old"), /would be locked out/);
  await inCluster(t, 0, "keys", "certify", at("admin0/tls/cert.pem"));
  await connects();
  await inCluster(t, 0, "keys", "certify", ...globSync(at("*/tls/cert.pem")));
  await inCluster(t, 0, "keys", "renew-authority", "--drop-old");
  await connects();
  const trusted = certificatesIn(read("node0/tls/ca.pem"));
  t.deepEqual(
    trusted.map(({ publicKey }) => certificatesIn(oldCertificate)[0]?.verify(publicKey)),
    [false],
  );
});

withModule("an admin and an end user sign in SoftHSM, by the program of the page", async (t) => {
  mkdirSync(at("tokens"));
  writeFileSync(at("softhsm.conf"), `directories.tokendir = ${at("tokens")}\n`);
  const variables = `SOFTHSM2_CONF=${at("softhsm.conf")} MODULE=${softHsm} PIN=1234`;
  const shell = (line: string) => execFileSync("sh", ["-c", `${variables} ${line}`], { stdio: "pipe" });
  shell("softhsm2-util --init-token --free --label juno --pin 1234 --so-pin 5678");
  shell(`pkcs11-tool --module ${softHsm} --login --pin 1234 --keypairgen --key-type EC:edwards25519 --id 01`);
  const page = readFileSync(new URL("../../docs/operating/keys-and-tls.md", import.meta.url), "utf8");
  writeFileSync(at("hsm"), /```sh\n(.*?)```/s.exec(page)?.[1] ?? "");
  chmodSync(at("hsm"), 0o700);
  const signer = ["--signer", `${variables} ${at("hsm")} 2>/dev/null`];

  t.regex(await inCluster(t, 1, "readonly", "on", "why", ...signer), /its key does not belong to an admin/);
  await inCluster(t, 0, "admin", "card", "--name", "ann", ...signer);
  t.false(existsSync(at("ann/key.pem")));
  await inCluster(t, 0, "admin", "add", at("ann.card"));
  await inCluster(t, 0, "admin", "remove", "admin0", "--force", ...signer);
  await inCluster(t, 4, "demo", "off", "--file", at("off.json"));
  await inCluster(t, 0, "contract", "sign", at("off.json"), "--yes", ...signer);
  await inCluster(t, 0, "contract", "submit", at("off.json"), "--yes");

  // Now the module has the only key on this machine.
  for (const file of globSync(at("*/key.pem"))) rmSync(file);
  t.regex(await inCluster(t, 0, "readonly", "on", "why", ...signer), /in force/);
  const { publicKey } = JSON.parse(read("ann.card"));
  const liar = `f() { if [ $1 = sign ]; then printf %0128d 0; else echo ${publicKey}; fi; }; f`;
  t.regex(await inCluster(t, 1, "readonly", "off", "--signer", liar), /no Ed25519 signature of its public key/);
  t.regex(await inCluster(t, 2, "contract", "who", "--signer", "echo"), /no Ed25519 public key/);
});
