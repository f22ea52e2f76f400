/** Changes of the configuration in a cluster of real processes, under load and with crashes. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import anyTest, { type TestFn } from "ava";
import { connect, type JunoClient } from "../../client/client.ts";
import { ReadOnly } from "../../client/job.ts";
import { readAdminConfig } from "../../config/admin-config.ts";
import { generateKeyFile, readKeyFile } from "../../config/files/key-file.ts";
import { readAdminIdentity } from "../../config/identity.ts";
import { audit } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { consentInput, encodeChange, possessionInput, type Step } from "../../wire/change.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Genesis } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";
import { clientsEntries } from "./clients-entries.ts";
import { makeCluster, oneThread, type TestCluster } from "./cluster-processes.ts";
import { changeAndKill, startWatched, switchSteps } from "./switch-steps.ts";

type Context = { cluster: TestCluster; genesis: Genesis; admin: JunoClient; client: JunoClient };
const test = anyTest as TestFn<Context>;

test.before(async (t) => {
  const cluster = await makeCluster(4, 1, 1);
  t.context = { cluster } as Context;
  for (let node = 0; node < 4; node++) startWatched(cluster, node);
  const config = readAdminConfig(cluster.layout.admins[0]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const identity = readAdminIdentity(config.value);
  if (!identity.ok) throw new Error(identity.reason);
  const { genesis, secretSeed } = identity.value;
  await cluster.leader();
  const admin = await connect({ genesis, secretSeed, client: changerIdOf(0), urls: config.value.node });
  const client = await cluster.client();
  await client.send("CreateAccount a");
  t.context = { cluster, genesis, admin, client };
});

test.after.always(async ({ context: { cluster, admin, client } }) => {
  await Promise.all([admin?.close(), client?.close()]);
  await cluster.dispose();
});

/** A change by the only admin; returns the text of its result. */
async function change({ cluster, admin }: Context, ...steps: readonly Step[]): Promise<string> {
  const base = (await eventually("a node's status", () => cluster.status(0))).configurationIndex ?? 0;
  const payload = encodeChange({ base, steps: steps.map((step) => ({ step })), approvals: [] });
  const outcome = decodeOutcome((await admin.send(payload)).outcome);
  return outcome.ok ? outcome.outcome.text : outcome.reason;
}

/** A step that adds a client with a new key. */
function newClient(genesis: Genesis, id: number): Step {
  const { publicKey, secretSeed } = generateKeyPair();
  const possession = nobleEngine.sign(possessionInput(clusterIdOf(sha256, genesis), publicKey), secretSeed);
  const member = { id, name: `client${id}`, publicKey, peers: "", clients: "" };
  return { $case: "put", value: { role: "client", member, possession, consent: new Uint8Array() } };
}

/** Adds 1 to an account, with `width` commands at a time, until `stop`; returns how many were acknowledged. */
function startFlood(client: JunoClient, width = 200): { readonly stop: () => Promise<number> } {
  let isStopped = false;
  const flood = (async () => {
    let sent = 0;
    for (; !isStopped; sent += width)
      await Promise.all(client.sendBatch(Array.from({ length: width }, () => "AdjustAccount a 1%1")));
    return sent;
  })();
  return {
    stop: () => {
      isStopped = true;
      return flood;
    },
  };
}

/** What the account should hold. */
let total = 0;

async function checkAccount({ client }: Context): Promise<string> {
  const { outcome } = await client.send("ObserveAccount a");
  const read = decodeOutcome(outcome);
  return read.ok ? read.outcome.text : read.reason;
}

test.serial("under a flood, the configuration changes several times, and each command takes effect once", async (t) => {
  const { cluster, client, genesis } = t.context;
  const flood = startFlood(client);
  for (let id = 10; id < 13; id++)
    t.regex(await change(t.context, newClient(genesis, id)), /^Configuration \d+ is in force$/);
  total += await flood.stop();
  t.regex(await checkAccount(t.context), new RegExp(`\\b${total}\\b`));
  t.true(((await cluster.agreement()).configurationIndex ?? 0) > 0);
});

test.serial("kill -9 at steps between a change's commit and the next configuration loses nothing", async (t) => {
  const { cluster, client, genesis } = t.context;
  // Each start of a node takes seconds; `npm run chaos -- --members` kills at all steps, one node at a time.
  const steps = switchSteps.filter((step) => !/^(consensus|receiver|sender) tells 1$/.test(step));
  for (let from = 0; from < steps.length; from += 4) {
    const victims = new Map(steps.slice(from, from + 4).map((step, node) => [node, step]));
    const flood = startFlood(client, 5);
    t.teardown(flood.stop);
    const addClient = async () =>
      t.regex(await change(t.context, newClient(genesis, 20 + from)), /^Configuration \d+ is in force$/);
    // Only a node that has to die again needs the many threads of a watched one.
    const isLast = from + 4 >= steps.length;
    const restart = (node: number) => (isLast ? cluster.start(node, oneThread) : startWatched(cluster, node));
    await changeAndKill(cluster, victims, addClient, restart);
    total += await flood.stop();
    // The next change is built on the configuration of one node, which may still lack this one.
    await cluster.agreement();
  }
  t.regex(await checkAccount(t.context), new RegExp(`\\b${total}\\b`));
  await cluster.agreement();
});

test.serial("in read-only mode only the configuration can change", async (t) => {
  const { cluster, client } = t.context;
  const before = await clientsEntries(cluster);
  await change(t.context, { $case: "readOnly", value: "a stolen key" });
  await t.throwsAsync(client.send("AdjustAccount a 1%1"), { instanceOf: ReadOnly, message: /a stolen key/ });
  t.like(await cluster.agreement(), { readOnly: "a stolen key" });
  t.is((await clientsEntries(cluster)).length, before.length);
  await change(t.context, { $case: "readOnly", value: "" });
  await client.send("AdjustAccount a 1%1");
  total++;
  t.regex(await checkAccount(t.context), new RegExp(`\\b${total}\\b`));
});

test.serial("a running node goes on with its new key", async (t) => {
  const { cluster, client, genesis } = t.context;
  const id = clusterIdOf(sha256, genesis);
  const { dir = "" } = cluster.layout.nodes[2] ?? {};
  const [old, fresh] = [readKeyFile(join(dir, "key.pem")), generateKeyFile(join(dir, "key.next.pem"), "node2")];
  if (!old.ok || !fresh.ok) return t.fail("no keys");
  const member = { id: 2, name: "node2", publicKey: fresh.value.publicKey, peers: "", clients: "" };
  const unsigned = { role: "validator", member, possession: new Uint8Array(), consent: new Uint8Array() };
  const possession = nobleEngine.sign(possessionInput(id, member.publicKey), fresh.value.secretSeed);
  const consent = nobleEngine.sign(consentInput(id, unsigned), old.value.secretSeed);
  await change(t.context, { $case: "put", value: { ...unsigned, possession, consent } });
  await eventually("its new start", async () => cluster.processes[2]?.output.includes("new key") || undefined);
  // A quorum now needs its votes.
  await cluster.end(3, "SIGKILL");
  t.false(existsSync(join(dir, "key.next.pem")));
  await cluster.end(2, "SIGKILL");
  cluster.start(2, oneThread);
  await client.send("AdjustAccount a 1%1");
  total++;
  t.truthy(await cluster.agreement());
  return undefined;
});

test.serial("an audit names each change and who approved it", async (t) => {
  const { cluster, genesis } = t.context;
  const { configurationIndex } = await cluster.agreement();
  const file = join(cluster.layout.nodes[1]?.dir ?? "", "data", "ledger.sqlite");
  const { verify } = await loadEngine("simd");
  const report = audit({ file, genesis, verify });
  if (!report.ok) return t.fail(report.reason);
  t.is(report.changes.length, 9, "the change of the rules in entry 1, and eight of these tests");
  t.like(report.changes.at(-1), {
    index: configurationIndex,
    approvedBy: ["admin0"],
    steps: ['put validator 2 "node2"'],
  });
  return undefined;
});
