/** Names, files and texts as people give them. */

import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { readCard, signCard, writeCard } from "../../cli/members/change/card.ts";
import { describeChange } from "../../cli/members/change/describe.ts";
import { waitingFor } from "../../cli/waiting-notice.ts";
import { successorMembers } from "../../cluster/ops/recover/successor-members.ts";
import { readPrivateFile } from "../../config/files/private-file.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { LogIndex } from "../../wire/types.ts";
import { reasonOf } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { cluster, genesis } from "../ledger/signed-cluster.ts";
import { runJunoHere } from "./juno-here.ts";

test.serial("a name that a genesis cannot have is refused before anything is written", async (t) => {
  const dir = join(temporaryFolder(t), "new");
  for (const [verb, name] of [
    ["up", "My Bank"],
    ["init", "Zürich"],
    ["init", "a".repeat(64)],
  ] as const) {
    const { code, stderr } = await runJunoHere([verb, "--name", name, "--dir", dir, "--base-port", "0"]);
    t.regex(stderr, /name must be 1 to 63 letters/);
    t.deepEqual([code, existsSync(dir)], [2, false]);
  }
});

test.serial("a new member's name is refused before its folder is made", async (t) => {
  const root = temporaryFolder(t);
  const dir = join(root, "cluster");
  await runJunoHere(["init", "--dir", dir]);
  const before = readdirSync(root, { recursive: true });
  for (const [kind, name] of [
    ["client", "My Shop"],
    ["admin", "../ada"],
    ["member", "a".repeat(64)],
  ] as const) {
    const host = kind === "member" ? ["--host", "127.0.0.1"] : [];
    const { code, stderr } = await runJunoHere([kind, "card", "--name", name, ...host, "--dir", dir]);
    t.regex(stderr, /must be 1 to 63 letters/);
    t.is(code, 2);
  }
  t.deepEqual(readdirSync(root, { recursive: true }), before);
});

test("a successor renames members that could not have a folder of their own", (t) => {
  const named = (...names: string[]) => names.map((name, id) => ({ id, name, publicKey: generateKeyPair().publicKey }));
  const clients = named("My Shop", "node0", "ada", "gateway", "client0", "till");
  const old = { ...configurationOf(genesis), clients, admins: named("ada") };
  const { members, warnings } = successorMembers(old, 1 as LogIndex, { nodes: 1 });
  const names = ["client0-2", "node0", "client2", "client3", "client0", "till"];
  t.deepEqual(
    members.clients,
    clients.map((one, i) => ({ ...one, name: names[i] })),
  );
  t.deepEqual([members.admins, warnings.length], [old.admins, 3]);
  t.like(members.validators, [{ name: "node0-2" }]);
  const withAdmin = successorMembers({ ...old, clients: named("admin1") }, 1 as LogIndex, { nodes: 1, admins: 1 });
  t.like(withAdmin.members, { clients: [{ name: "admin1" }], admins: [{ name: "admin1-2" }] });
});

test.serial("a damaged file of a member that joined later is named", async (t) => {
  const dir = temporaryFolder(t);
  await runJunoHere(["init", "--dir", dir]);
  await runJunoHere(["client", "card", "--name", "shop", "--dir", dir]);
  writeFileSync(join(dir, "shop/config.toml"), '[client]\nname = "shop');
  const { code, stderr } = await runJunoHere(["export", "systemd", "--dir", dir, "--out", join(dir, "out")]);
  t.regex(stderr, /^\S+shop.config\.toml:2:\d+: not TOML: .*\n$/);
  t.is(code, 2);
});

test.serial("config check knows each kind of file with a byte-order mark, and refuses UTF-16", async (t) => {
  const dir = temporaryFolder(t);
  await runJunoHere(["init", "--dir", dir]);
  for (const member of ["node0", "client0", "admin0", "gateway"]) {
    const file = join(dir, member, "config.toml");
    writeFileSync(file, `\ufeff${readFileSync(file, "utf8").replaceAll("\n", "\r\n")}`);
    t.like(await runJunoHere(["config", "check", file]), { code: 0, stderr: "" });
    writeFileSync(file, readFileSync(file, "utf8"), "utf16le");
    const { code, stderr } = await runJunoHere(["config", "check", file]);
    t.regex(stderr, /config\.toml: line 1 is not UTF-8; save the file as UTF-8\n$/);
    t.is(code, 2);
  }
});

test.serial("escape codes in a read-only reason or a refusal do not reach the terminal", async (t) => {
  const reason = "\u001b[2Jaudit\u009b";
  const steps = [{ step: { $case: "readOnly", value: reason } }] as const;
  const idle = { validators: [], preferred: 0, inFlight: 0, waiting: 0, repeated: 0, silentRounds: 0, rejected: {} };
  const texts = [
    ...describeChange(configurationOf(genesis), { base: 0, steps, approvals: [] }),
    waitingFor({ ...idle, readOnly: reason }),
    (await runJunoHere(["config", "check", reason])).stderr,
  ];
  for (const text of texts) t.true(text.includes("\\u{1b}[2Jaudit\\u{9b}"), text);
});

test("a client whose key is refused learns that, even while one validator is down", (t) => {
  const idle = { preferred: 0, inFlight: 0, waiting: 0, repeated: 0, silentRounds: 0, rejected: {}, readOnly: "" };
  const link = { connected: false, queuedBytes: 0, late: 0, disagreed: 0 };
  const notice = (...failures: string[]): string =>
    waitingFor({ ...idle, validators: failures.map((lastFailure, id) => ({ ...link, id, lastFailure })) });
  t.regex(notice("peerClosed", "peerClosed", "peerClosed", "socket"), /whether they know this client/);
  t.regex(notice("peerClosed", "peerClosed", "socket", "socket"), /is the cluster running/);
});

test("a wrong card is refused with the name of its field", (t) => {
  const file = join(temporaryFolder(t), "shop.card");
  writeCard(
    file,
    cluster,
    signCard(cluster, "client", { id: 7, name: "shop", peers: "", clients: "" }, generateKeyPair()),
  );
  t.true(readCard(file, cluster).ok);
  const card = JSON.parse(readFileSync(file, "utf8"));
  for (const field of Object.keys(card)) {
    for (const value of [undefined, -1]) {
      writeFileSync(file, JSON.stringify({ ...card, [field]: value }));
      t.regex(reasonOf(readCard(file, cluster)), new RegExp(`is not a card: ${field} (is missing|must be)`));
    }
  }
});

test("the mode of a secret does not count on Windows", (t) => {
  const file = join(temporaryFolder(t), "key.pem");
  writeFileSync(file, "secret");
  chmodSync(file, 0o666);
  t.deepEqual([readPrivateFile(file, "win32").ok, readPrivateFile(file, "linux").ok], [true, false]);
});
