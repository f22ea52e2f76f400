import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { setUpNode } from "../../../../cluster/node/node-setup.ts";
import { initCluster } from "../../../../cluster/ops/init/init-cluster.ts";
import { readAdminConfig } from "../../../../config/admin-config.ts";
import { readClientConfig } from "../../../../config/client-config.ts";
import { readGenesisFile } from "../../../../config/files/genesis-file.ts";
import { readAdminIdentity, readNodeIdentity } from "../../../../config/identity.ts";
import { readNodeConfig } from "../../../../config/node-config.ts";
import { temporaryFolder } from "../../temporary-folder.ts";

async function made(t: ExecutionContext, nodes: number) {
  const dir = mkdtempSync(join(tmpdir(), "juno-init-"));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const result = await initCluster({ dir, nodes, clients: 2, basePort: 12_000 });
  if (!result.ok) throw new Error(result.reason);
  return result.value;
}

for (const nodes of [1, 4, 64]) {
  test(`a cluster of ${nodes} nodes: every configuration reads back, every key is in the genesis`, async (t) => {
    const layout = await made(t, nodes);
    const founding = readGenesisFile(layout.genesis);
    if (!founding.ok) return t.fail(founding.reason);
    t.is(founding.value.genesis.validators.length, nodes);
    for (const node of layout.nodes) {
      const config = readNodeConfig(node.config, {}, {});
      if (!config.ok) return t.fail(config.reason);
      t.is(config.value.peers.length, nodes - 1);
      const identity = readNodeIdentity(config.value);
      t.true(identity.ok);
      t.is(statSync(config.value.node.key).mode & 0o077, 0, "the key is its owner's only");
      const setup = setUpNode(config.value);
      t.is(setup.ok ? setup.value.peers.size : 0, nodes - 1);
    }
    for (const client of layout.clients) t.true(readClientConfig(client.config, {}, {}).ok);
    return undefined;
  });
}

test("a cluster spread over machines: each node finds the others at their hosts, and so do clients", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "juno-init-"));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const result = await initCluster({ dir, nodes: 2, clients: 1, hosts: ["a.example", "b.example"] });
  if (!result.ok) throw new Error(result.reason);
  const config = readNodeConfig(result.value.nodes[0]?.config ?? "", {}, {});
  t.deepEqual(config.ok && [config.value.listen.peers, config.value.peers], [
    "tls+tcp://0.0.0.0:10000",
    [{ id: 1, url: "tls+tcp://b.example:10000", clients: "tls+tcp://b.example:10100" }],
  ]);
  const client = readClientConfig(result.value.clients[0]?.config ?? "", {}, {});
  t.deepEqual(client.ok && client.value.nodes.map(({ url }) => url), [
    "tls+tcp://a.example:10100",
    "tls+tcp://b.example:10100",
  ]);
  const places = [{ host: "10.0.0.1" }, { host: "[::1]" }, {}, { hosts: ["a.example"], tls: false }];
  const encrypted = [];
  for (const [i, place] of places.entries()) {
    await initCluster({ dir: join(dir, `place${i}`), nodes: 1, clients: 0, ...place });
    encrypted.push(readFileSync(join(dir, `place${i}/node0/config.toml`), "utf8").includes('peers = "tls+tcp:'));
  }
  t.deepEqual(encrypted, [true, false, false, false]);
  const wrong = await initCluster({ dir: join(dir, "x"), nodes: 3, clients: 1, hosts: ["a.example"] });
  t.regex(wrong.ok ? "" : wrong.reason, /must be 1, the number of hosts; is 3/);
});

test("admins have a folder each, and a genesis with their threshold", async (t) => {
  const dir = temporaryFolder(t);
  const result = await initCluster({ dir, nodes: 2, clients: 0, admins: 3, threshold: 2, basePort: 12_000 });
  if (!result.ok) throw new Error(result.reason);
  const config = readAdminConfig(result.value.admins[2]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  t.deepEqual(config.value.node[1], { id: 1, url: "tcp://127.0.0.1:12101", peers: "tcp://127.0.0.1:12001" });
  const identity = readAdminIdentity(config.value);
  t.is(identity.ok ? identity.value.genesis.threshold : identity.reason, 2);
  const wrong = await initCluster({ dir: join(dir, "x"), nodes: 1, clients: 0, admins: 1, threshold: 2 });
  t.regex(wrong.ok ? "" : wrong.reason, /^threshold: 2 of 1 admins cannot approve a change; give/);
});

test("numbers of nodes outside of 1 to 64 are refused, and so is a folder with a cluster", async (t) => {
  const { dir } = await made(t, 1);
  for (const nodes of [0, 65]) {
    const result = await initCluster({ dir: join(dir, "other"), nodes, clients: 1 });
    t.regex(result.ok ? "" : result.reason, /64/);
  }
  const again = await initCluster({ dir, nodes: 1, clients: 1 });
  t.regex(again.ok ? "" : again.reason, /already exists; choose another folder/);
});

test("a typo, a wrong value and a contradiction each name the key and the remedy", async (t) => {
  const { nodes } = await made(t, 4);
  const file = nodes[0]?.config ?? "";
  const text = readFileSync(file, "utf8");
  const reasonFor = (changed: string): string => {
    t.not(changed, text);
    writeFileSync(file, changed);
    const result = readNodeConfig(file, {}, {});
    return result.ok ? "" : result.reason;
  };
  t.regex(reasonFor(text.replace("heartbeatMs", "heartbeatsMs")), /heartbeatsMs.*heartbeatMs/s);
  t.regex(reasonFor(text.replace(/heartbeatMs = \d+/, "heartbeatMs = 900")), /heartbeatMs.*less than half of/s);
  t.regex(reasonFor(text.replace(/engine = "\w+"/, 'engine = "rsa"')), /engine.*sodium/s);
  t.regex(reasonFor(text.replace(/tickMs = \d+/, 'tickMs = "ten"')), /tickMs/);
});

test("a key that others can read is refused, with the command that corrects it", async (t) => {
  const { nodes } = await made(t, 1);
  const config = readNodeConfig(nodes[0]?.config ?? "", {}, {});
  if (!config.ok) return t.fail(config.reason);
  chmodSync(config.value.node.key, 0o644);
  const setup = setUpNode(config.value);
  t.regex(setup.ok ? "" : setup.reason, /chmod 600/);
  return undefined;
});

test("a genesis with a changed byte is refused by every reader", async (t) => {
  const { genesis } = await made(t, 4);
  const text = readFileSync(genesis, "utf8");
  const key = /[0-9a-f]{64}/.exec(text)?.[0] ?? "";
  const changed = key.startsWith("0") ? `1${key.slice(1)}` : `0${key.slice(1)}`;
  writeFileSync(genesis, text.replace(key, changed));
  t.false(readGenesisFile(genesis).ok);
});

test("small-order public keys are refused at registration", async (t) => {
  const { genesis } = await made(t, 4);
  const { validators } = JSON.parse(readFileSync(genesis, "utf8"));
  const key: string = validators[0].publicKey;
  writeFileSync(genesis, readFileSync(genesis, "utf8").replace(key, `01${"00".repeat(31)}`));
  const result = readGenesisFile(genesis);
  t.regex(result.ok ? "" : result.reason, /order/);
});
