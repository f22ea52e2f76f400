/** Follows the page on keys and TLS with one node. */
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { existsSync, globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { blocksOf, run } from "../package/follow-page.ts";
import {
  ask,
  bring,
  edit,
  followSection,
  inText,
  namesOf,
  otherMachine,
  pathOf,
  read,
  start,
  untilVoting,
} from "./operator.ts";
import { dismiss, newReader } from "./reader.ts";

const page = "keys-and-tls.md";
const admin = newReader();
test.after.always(() => dismiss(admin));

const certificate = (file: string) => new X509Certificate(read(admin, file));

test.serial("creates a cluster with TLS for several hosts", async (t) => {
  const site = otherMachine(admin);
  await followSection(t, site, [page, "TLS"]);
  t.is(globSync("juno-data/node?/tls/{cert,key,ca}.pem", { cwd: site.folder }).length, 12);
  t.deepEqual(globSync("**/ca-key.pem", { cwd: site.folder }), ["juno-data/admin0/tls/ca-key.pem"]);
});

test.serial("encrypts a node's key, and starts the node", async (t) => {
  await run(admin, "juno init -n 1 --tls");
  const machine = otherMachine(admin, "genesis.json", "node0");
  const setting = blocksOf(pathOf(page), "toml", "Encrypted key files").join("").replace("vault", "echo");
  edit(machine, "juno-data/node0/config.toml", /^key = .*\n/m, `$&${setting}`);
  await followSection(t, machine, [page, "Encrypted key files"]);
  t.regex(read(machine, "juno-data/node0/key.pem"), /BEGIN ENCRYPTED PRIVATE KEY/);
  await start(t, machine, "node0");
  await untilVoting(machine, "node0");
  t.regex(await ask(admin, "contract", "publish", "std/money"), /^Published/m);
});

test.serial("replaces a key on the admin's machine, and then by a card", async (t) => {
  const [reader, client, key] = [{ ...admin }, otherMachine(admin, "genesis.json"), "juno-data/client0/key.pem"];
  const keys = new Set([read(admin, key)]);
  const counts = await followSection(t, reader, [page, "Replace a key"], (step) => {
    if (keys.size === 1) bring(admin, client, "juno-data/client0");
    const hasCard = step.includes("exits with 4");
    if (hasCard) bring(client, admin, "juno-data/client0-key.card", "client0-key.card");
    reader.folder = (hasCard ? admin : client).folder;
    return keys.add(read(client, key)).size;
  });
  t.deepEqual(counts, [2, 2, 2, 3]);
  t.regex(await ask(client, "send", "CreateAccount a"), /Created Account/);
  bring(client, admin, "juno-data/client0");
  t.regex(await run(admin, `${inText(page, "juno keys rotate gateway")} # exits with 2`), /client2/);
});

test.serial("adds a client by its card, and ends the policies of its stolen key", async (t) => {
  const shop = otherMachine(admin, "genesis.json", "configuration.json", "admin0/config.toml", "admin0/tls/ca.pem");
  await run(shop, inText("members.md", "juno client card"));
  bring(shop, admin, "juno-data/shop.card", "shop.card");
  await run(admin, inText("members.md", "juno client add shop.card"));
  bring(shop, admin, "juno-data/shop/tls/cert.pem", "cert.pem");
  const hosts = await followSection(t, admin, [page, "Sign or renew a certificate"], () =>
    certificate("cert.pem").checkIP("127.0.0.1"),
  );
  t.deepEqual(hosts, [undefined, "127.0.0.1"]);
  bring(admin, shop, "cert.pem", "juno-data/shop/tls/cert.pem");

  const stolen = (await ask(shop, "contract", "who")).trim();
  await run(shop, `juno contract policy 'role(${stolen}, "teller")' @client1`);
  bring(shop, admin, "juno-data/shop");
  t.regex(await run(admin, inText(page, "juno keys rotate NAME --stolen").replace("NAME", "shop")), /teller/);
  t.regex(await run(admin, inText(page, "juno keys reclaim").replace("NAME", "shop")), /teller/);
  await followSection(t, admin, [page, "Policies that stay"]);
  t.notRegex(await run(admin, inText("members.md", "juno client remove")), /teller/);
  t.is(await namesOf(admin, "client"), "client0 client1 client2");
});

// test/e2e/protected-keys.test.ts runs the page's own program, which needs SoftHSM.
test.serial("signs with a key that another program holds", async (t) => {
  const { privateKey, publicKey } = generateKeyPairSync("ed25519");
  const hex = publicKey.export({ type: "spki", format: "der" }).subarray(-32).toString("hex");
  const pem = JSON.stringify(privateKey.export({ type: "pkcs8", format: "pem" }));
  const sign = `process.stdout.write(crypto.sign(null, fs.readFileSync(0), ${pem}))`;
  const program = `#!/bin/sh\nif [ $1 = sign ]; then NODE_OPTIONS= node -e '${sign}'; else echo ${hex}; fi\n`;
  writeFileSync(join(admin.folder, "hsm"), program, { mode: 0o700 });
  const ann = (await run(admin, "juno contract who --signer ./hsm")).trim();
  await run(
    admin,
    `juno contract call std/money 'issue(Unit(${ann}, "USD"), main(${ann}), 5)' --keys ${hex} --until 5000 --out pay.json`,
  );
  await followSection(t, admin, [page, "Hardware modules"], async (step) => {
    if (!step.includes("admin card")) return;
    await run(admin, "juno admin add juno-data/ann.card");
    const client = otherMachine(admin, "genesis.json", "client1");
    await ask(client, "readonly", "on", "drill", "--file", join(admin.folder, "change-7.json"));
  });
  t.false(existsSync(join(admin.folder, "juno-data/ann/key.pem")));
  t.regex(await ask(admin, "change", "show", join(admin.folder, "change-7.json")), /approvals: .*ann/);
  await t.notThrowsAsync(run(admin, "juno contract submit pay.json"));
});

test.serial("renews the authority, and then gives it a new key", async (t) => {
  const file = "juno-data/client0/tls/ca.pem";
  const first = certificate(file);
  await followSection(t, admin, [page, "Renew the authority"]);
  t.not(certificate(file).fingerprint256, first.fingerprint256);
  t.regex(await ask(admin, "send", "CreateAccount b"), /Created Account/);
  await run(admin, inText(page, "juno keys renew-authority --new-key"));
  await run(admin, `${inText(page, "juno keys certify")} juno-data/*/tls/cert.pem`);
  await run(admin, inText(page, "juno keys renew-authority --drop-old"));
  const renewed = certificate("juno-data/node0/tls/cert.pem");
  t.deepEqual(
    [first, certificate(file)].map(({ publicKey }) => renewed.verify(publicKey)),
    [false, true],
  );
});
