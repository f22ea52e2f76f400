/** A name keeps its bearer, and a member's present key controls its accounts, through thefts, removals and recoveries. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import test, { type ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { findMembers } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { membersOf, withConfiguration } from "../../sdk/members.ts";
import { configurationOf, decodeConfiguration, encodeConfiguration } from "../../wire/configuration.ts";
import type { Digest, Point } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { localSettings } from "../gateway/local-settings.ts";
import { clusterOf, makeCluster, mostlyIdle, type TestCluster } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

/** Returns all that the verb has printed. */
const verbsIn =
  (t: ExecutionContext, dir: string) =>
  async (code: number, ...words: string[]): Promise<string> => {
    const ran = await runJunoHere([...words, "--dir", dir]);
    t.is(ran.code, code, `${words.join(" ")}: ${ran.stdout}${ran.stderr}`);
    return ran.stdout + ran.stderr;
  };

async function started(t: ExecutionContext, cluster: TestCluster): Promise<TestCluster> {
  t.teardown(() => cluster.dispose());
  cluster.start(0, mostlyIdle);
  await cluster.leader();
  return cluster;
}

function scratch(t: ExecutionContext): string {
  const dir = mkdtempSync(join(tmpdir(), "juno-"));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** As after the loss of the node's disk. */
async function recoverFrom(t: ExecutionContext, old: TestCluster, backup: string) {
  await old.end(0, "SIGTERM");
  rmSync(join(old.layout.nodes[0]?.dir ?? "", "data"), { recursive: true });
  const dir = join(scratch(t), "successor");
  const genesis = ["--genesis", old.layout.genesis];
  const said = await verbsIn(t, dir)(0, "recover", backup, ...genesis, "-n", "1", "--base-port", "0");
  const cluster = await started(t, clusterOf(accepted(findMembers(dir))));
  return { said, cluster, juno: verbsIn(t, dir) };
}

const usd = 'Unit(@client0, "USD")';
const paying = (owner: string, client: number) => [
  ...["contract", "call", "std/money", `transfer(${usd}, main(${owner}), main(@client0), 1)`],
  ...["--client", String(client)],
];

test.serial("an organisation's name is refused once a client of it is gone, and nobody else gets it", async (t) => {
  const dir = scratch(t);
  const juno = verbsIn(t, dir);
  const card = join(dir, "north.card");
  await juno(0, "found", "card", "--name", "north", "--host", "127.0.0.1", "--base-port", "0", "--out", card);
  await juno(0, "found", "join", card, "--name", "trade");
  await started(t, clusterOf(accepted(findMembers(dir))));
  await juno(0, "contract", "publish", "std/money");
  const unit = 'Unit(@north-client, "USD")';
  const balance = (owner: string) => `get purse[${unit}, main(${owner})].amount or 0`;
  await juno(0, "contract", "call", "std/money", `issue(${unit}, main(@north), 1000)`);
  const elsewhere = scratch(t);
  cpSync(join(dir, "genesis.json"), join(elsewhere, "genesis.json"));
  cpSync(join(dir, "north-admin"), join(elsewhere, "north-admin"), { recursive: true });
  t.regex(await verbsIn(t, elsewhere)(2, "client", "add", "north"), /@north belongs to the client north-client with/);

  const removal = await juno(0, "client", "remove", "north-gateway");
  const had = /@north has no meaning after this change; it stands for (.*)/.exec(removal)?.[1] ?? "";
  const refusal = `the name "north" has no meaning since north-gateway was removed; it stood for ${had}`;
  t.true((await juno(2, "contract", "query", "std/money", balance("@north"))).includes(refusal));
  t.true((await juno(2, "contract", "call", "std/money", `issue(${unit}, main(@north), 1)`)).includes(refusal));
  t.regex(await juno(0, "contract", "query", "std/money", balance(had)), /^1000 for/);

  const config = join(dir, "north-client", "config.toml");
  await using ledger = await connect(config);
  await t.throwsAsync(ledger.query("std/money", balance("@north")), { message: (text) => text.includes(refusal) });
  const settings = localSettings({ client: config, data: join(dir, "gateway") });
  const gateway = accepted(await startGateway({ gateway: settings, node: [] }, { env: {}, onNote: () => {} }));
  t.teardown(() => gateway.stop());
  const opening = ["books", "open", "trade", "--currency", "USD", "--gateway", gateway.url, "--keeper"];
  t.true((await juno(2, ...opening, "north")).includes(refusal));
  await juno(0, ...opening, had);
  const args = { u: { issuer: "@north-client", code: "USD" }, to: { owner: "@north", name: "main" }, n: "1" };
  const answer = await askAt(`${gateway.url}/v1/commands`, {
    body: { call: { module: "std/money", command: "issue", args } },
  });
  t.like(answer, { status: 400, effect: "never" });
  t.true(JSON.stringify(answer).includes("since north-gateway was removed"));
  t.like(await askAt(`${gateway.url}/v1/members`), { removed: [{ role: "removed client", name: "north-gateway" }] });

  // Version 0.14 has stored no names of removed members.
  const file = join(dir, "configuration.json");
  const stored = JSON.parse(readFileSync(file, "utf8"));
  const configuration = decodeConfiguration(hexToBytes(stored.configuration));
  const retired = configuration.retired.map((key) => ({ ...key, name: undefined }));
  const nameless = { ...stored, configuration: bytesToHex(encodeConfiguration({ ...configuration, retired })) };
  for (const folder of [dir, join(dir, "north-client")])
    writeFileSync(join(folder, "configuration.json"), JSON.stringify(nameless));
  t.true((await juno(2, "contract", "query", "std/money", balance("@north"))).includes(refusal));
  {
    const cluster = hexToBytes(stored.clusterId) as Uint8Array as Digest;
    const results = openResults(join(scratch(t), "results.sqlite"), cluster);
    const origin = (index: number) => ({ term: 1, index, hash: cluster }) as Point;
    const founded = configurationOf(accepted(readGenesisFile(join(dir, "genesis.json"))).genesis);
    results.addConfiguration({ configuration: founded, origin: origin(0) });
    results.addConfiguration({ configuration: { ...configuration, retired }, origin: origin(stored.index) });
    t.like(results.configurationAfter(stored.index)?.configuration.retired, [{ name: "north-gateway" }]);
    results.close();
  }
  const trusting = withConfiguration(JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8")), nameless);
  const { changes } = await (await fetch(`${gateway.url}/v1/changes`)).json();
  t.is(accepted(membersOf(trusting, changes)).configurations.length, 2);
  rmSync(join(dir, "north-gateway"), { recursive: true });
  for (const kind of ["client", "admin"])
    t.regex(await juno(2, kind, "add", "north-gateway"), /@north-gateway belongs to the removed client north-gateway/);
  await juno(0, "client", "remove", "north-client");
  t.regex(await juno(2, "publishers", "north"), /north-client and north-gateway were removed; it stood for atLeast/);
  t.regex(await juno(0, "keys", "revoke", "north-gateway"), /no policy of its retired keys is left/);
});

test.serial("after a theft, a removed policy and a recovery, only the present keys spend", async (t) => {
  const cluster = await started(t, await makeCluster(1, 6, 1));
  const { dir } = cluster.layout;
  const juno = verbsIn(t, dir);
  await juno(0, "contract", "publish", "std/money");
  for (const id of [1, 3, 4, 5]) await juno(0, "contract", "call", "std/money", `issue(${usd}, main(@client${id}), 9)`);
  const principalOf = async (id: number) => (await juno(0, "contract", "who", "--client", String(id))).trim();
  const [stolen, removed] = [await principalOf(1), await principalOf(5)];
  for (const id of [1, 4, 5]) await juno(0, "contract", "policy", `@client${id}`, "@client2", "--client", String(id));
  await juno(0, ...paying(stolen, 2));
  const backup = join(dir, "monday.sqlite");
  await juno(0, "backup", "node0", backup);

  const rotated = await runJunoHere(["keys", "rotate", "client1", "--stolen", "-o", "json", "--dir", dir]);
  t.is(rotated.code, 0, rotated.stderr);
  t.is(JSON.parse(rotated.stdout).length, 1);
  for (const name of ["client3", "client4"]) await juno(0, "keys", "rotate", name);
  await juno(0, "contract", "policy", "@client3", "@client3", "--client", "3");
  await juno(0, "client", "remove", "client5");
  await juno(0, "keys", "revoke", removed);
  const checkWhoSpends = async (verbs: typeof juno) => {
    t.regex(await verbs(1, ...paying(stolen, 2)), /NotSigned/);
    await verbs(0, ...paying(stolen, 1));
    await verbs(0, ...paying("@client3", 3));
    t.regex(await verbs(1, ...paying("@client4", 4)), /NotSigned/, "a rotation keeps the owner's policy");
    await verbs(0, ...paying("@client4", 2));
    t.regex(await verbs(1, ...paying(removed, 2)), /NotSigned/);
    t.true((await verbs(2, ...paying("@client5", 2))).includes(`it stood for ${removed}`));
  };
  await checkWhoSpends(juno);

  const successor = await recoverFrom(t, cluster, backup);
  t.true(successor.said.includes(`${stolen}, a former key of client1, had a policy`), successor.said);
  t.regex(successor.said, /of client4 keeps a policy.*: juno keys reclaim client4/);
  await checkWhoSpends(successor.juno);
  await successor.juno(0, "contract", "policy", "@client4", "@client4", "--client", "2");
  await successor.juno(0, ...paying("@client4", 4));
  t.regex(await successor.juno(2, ...paying("@node0", 0)), /"node0" is a node/);
  await successor.cluster.end(0, "SIGTERM");
  const ledger = join(successor.cluster.layout.nodes[0]?.dir ?? "", "data");
  await successor.juno(0, "audit", ledger, "--origin", backup);
});

test.serial("a reclaim that needs a further admin, or a writable cluster, waits in a file", async (t) => {
  const cluster = await started(t, await makeCluster(1, 4, 2));
  const { dir } = cluster.layout;
  const other = scratch(t);
  const [juno, atOther] = [verbsIn(t, dir), verbsIn(t, other)];
  await juno(0, "contract", "publish", "std/money");
  await juno(0, "contract", "call", "std/money", `issue(${usd}, main(@client1), 9)`);
  const stolen = (await juno(0, "contract", "who", "--client", "1")).trim();
  await juno(0, "contract", "policy", "@client1", "@client2", "--client", "1");
  const files = join(other, "files");
  mkdirSync(files);
  const before = process.cwd();
  process.chdir(files);
  t.teardown(() => process.chdir(before));
  const reclaims = () => readdirSync(".").filter((name) => name.startsWith("reclaim"));

  await juno(0, "readonly", "on", "stolen key");
  t.regex(await juno(4, "keys", "rotate", "client3", "--stolen"), /read-only\. Next, right after juno readonly off/);
  await juno(0, "readonly", "off");
  for (const file of reclaims()) {
    await juno(0, "contract", "submit", file, "--yes");
    rmSync(file);
  }

  cpSync(cluster.layout.genesis, join(other, "genesis.json"));
  renameSync(join(dir, "admin1"), join(other, "admin1"));
  await juno(4, "keys", "rotate", "client1", "--stolen", "--file", "change.json");
  await atOther(0, "change", "sign", "change.json");
  t.regex(await atOther(4, "change", "submit", "change.json"), /needs the signature of admin0.*a thief's policies/s);
  t.regex(await juno(4, "keys", "rotate", "client1", "--stolen"), /Next, as the admins: juno keys reclaim client1/);
  const [file = ""] = reclaims();
  await juno(0, "contract", "sign", file, "--key", join(dir, "admin0", "key.pem"), "--yes");
  await juno(0, "contract", "submit", file, "--yes");
  t.regex(await juno(1, ...paying(stolen, 2)), /NotSigned/);
  await juno(0, ...paying(stolen, 1));
});

test.serial("going back to a backup accepts no key that a ledger or a member nearby knows as stolen", async (t) => {
  const cluster = await started(t, await makeCluster(1, 2, 1));
  const { dir, genesis } = cluster.layout;
  const juno = verbsIn(t, dir);
  const backup = join(dir, "monday.sqlite");
  await juno(0, "send", "CreateAccount a");
  await juno(0, "backup", "node0", backup);
  await juno(0, "keys", "rotate", "client1", "--stolen");
  await cluster.end(0, "SIGTERM");
  const fresh = (await runJunoHere(["keys", "show", join(dir, "client1", "key.pem")])).stdout.trim();
  // Another founder has submitted the change.
  rmSync(join(dir, "configuration.json"));
  const recover = (code: number) =>
    verbsIn(t, join(scratch(t), "successor"))(code, "recover", backup, "--only-named", "--genesis", genesis, "-n", "1");
  t.true((await recover(0)).includes(fresh));
  rmSync(join(dir, "node0", "data"), { recursive: true });
  const file = /(\S+) has change #\d+, which revokes a key/.exec(await recover(1))?.[1] ?? "";
  cpSync(file, join(dir, "configuration.json"));
  t.true((await recover(0)).includes(fresh));
});
