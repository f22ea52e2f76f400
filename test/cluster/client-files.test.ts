/** Files of a client. */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { type ClientConfig, readClientConfig, renderClientConfig } from "../../config/client-config.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { generateKeyFile, writeKeyFile } from "../../config/files/key-file.ts";
import {
  configurationIn,
  readKnownConfiguration,
  writeKnownConfiguration,
} from "../../config/files/known-configuration.ts";
import { readClientIdentity, readNodeIdentity } from "../../config/identity.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { LogIndex, Term } from "../../wire/types.ts";
import { accepted, reasonOf } from "./reason-of.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const head = '[client]\nid = 0\nname = "client0"\n';
const node = (id: number, url: string) => `[[node]]\nid = ${id}\nurl = "${url}"\n`;

test("what is rendered reads back equal", (t) => {
  const folder = temporaryFolder(t);
  const file = join(folder, "config.toml");
  const config: ClientConfig = {
    client: { id: 4_294_967_295, name: "c.1_-", genesis: join(folder, "g"), key: join(folder, "k") },
    nodes: [
      { id: 0, url: "tls+tcp://[::1]:65535" },
      { id: 1, url: "ipc:///tmp/x.sock" },
    ],
    tls: { cert: join(folder, "c"), key: join(folder, "t"), ca: join(folder, "a") },
  };
  writeFileSync(file, renderClientConfig(config));
  t.deepEqual(accepted(readClientConfig(file, {}, {})), config);
});

test("paths are of the file's folder, and variables of a node do not matter to a client", (t) => {
  const folder = temporaryFolder(t);
  const file = join(folder, "config.toml");
  writeFileSync(file, head + node(0, "tcp://h:1"));
  const { client } = accepted(readClientConfig(file, { JUNO_LOG_LEVEL: "loud", JUNO_NODE_ID: "x" }, {}));
  t.is(client.key, join(folder, "key.pem"));
  t.is(client.genesis, join(folder, "..", "genesis.json"));
});

const flaws: readonly (readonly [string, string, string])[] = [
  ["no nodes", head, "[node] url: must appear at least once; write [[node]] with id and url"],
  [
    "two nodes with one id",
    head + node(0, "tcp://h:1") + node(0, "tcp://h:2"),
    "[[node]] number 2: id: must not repeat the id of an earlier item; is 0",
  ],
  [
    "two nodes with one address",
    head + node(0, "tcp://h:1") + node(1, "tcp://h:1"),
    "[[node]] number 2: url: must not repeat the url of an earlier item; is",
  ],
  [
    "an address nobody can dial",
    head + node(0, "tcp://0.0.0.0:1"),
    "[[node]] number 1: url: cannot connect to 0.0.0.0; write the address of that machine; is",
  ],
  [
    "a port nobody can dial",
    head + node(0, "tcp://h:0"),
    "[[node]] number 1: url: cannot connect to port 0; write the port it listens on; is",
  ],
  [
    "encrypted links without [tls]",
    head + node(0, "tls+tcp://h:1"),
    "[[node]] number 1: url: needs a certificate; add the section [tls]",
  ],
  [
    "an id above 32 bits",
    head.replace("id = 0", "id = 4294967296") + node(0, "tcp://h:1"),
    "[client] id: must be a whole number from 0 to 4294967295; is 4294967296",
  ],
  ["a node's file", "[node]\nid = 0\n", "this is the configuration of a node; give that of a client"],
  ["a section of a node", `${head}[consensus]\n`, "[consensus]: unknown section; the choices are client, node, tls"],
];

for (const [what, text, expected] of flaws) {
  test(`${what}: refused`, (t) => {
    const file = join(temporaryFolder(t), "config.toml");
    writeFileSync(file, text);
    const reason = reasonOf(readClientConfig(file, {}, {}));
    t.true(reason.includes(`${file}: ${expected}`), reason);
  });
}

test("no file: one line with the remedy", (t) => {
  const file = join(temporaryFolder(t), "config.toml");
  t.is(
    reasonOf(readClientConfig(file, {}, {})),
    `${file}: there is no such file or folder; correct the path, or make a cluster with juno init`,
  );
});

async function made(t: ExecutionContext) {
  const dir = temporaryFolder(t);
  const layout = accepted(await initCluster({ dir, nodes: 4, clients: 2, basePort: 13_000 }));
  const node = accepted(readNodeConfig(layout.nodes[1]?.config ?? "", {}, {}));
  const client = accepted(readClientConfig(layout.clients[1]?.config ?? "", {}, {}));
  const founding = accepted(readGenesisFile(layout.genesis));
  return { dir, layout, node, client, founding };
}

test("a node and a client have the key that the genesis gives them, and its cluster id", async (t) => {
  const { node, client, founding } = await made(t);
  const [itsNode, itsClient] = [accepted(readNodeIdentity(node)), accepted(readClientIdentity(client))];
  t.deepEqual(itsNode.publicKey, founding.genesis.validators[1]?.publicKey);
  t.deepEqual(itsClient.publicKey, founding.genesis.clients[1]?.publicKey);
  t.deepEqual([itsNode.clusterId, itsClient.clusterId], [founding.clusterId, founding.clusterId]);
});

test("an id that the genesis does not have, and another's name", async (t) => {
  const { node, client, layout } = await made(t);
  t.is(
    reasonOf(readNodeIdentity({ ...node, node: { ...node.node, id: 4 } })),
    `[node] id: 4 is not in ${layout.genesis}; must be one of 0, 1, 2, 3`,
  );
  t.is(
    reasonOf(readNodeIdentity({ ...node, node: { ...node.node, name: "node2" } })),
    `[node] name: must be "node1" as in ${layout.genesis}; is "node2"`,
  );
  t.is(
    reasonOf(readClientIdentity({ ...client, client: { ...client.client, id: 9 } })),
    `[client] id: 9 is not in ${layout.genesis}; must be one of 0, 1`,
  );
});

test("a node with an id and a key of its own joins later, and needs nodes from which it gets the log", async (t) => {
  const { dir, node } = await made(t);
  const key = join(dir, "later.pem");
  t.true(writeKeyFile(key, new Uint8Array(32).fill(7), "node4").ok);
  const later = { ...node, node: { ...node.node, id: 4, name: "node4", key } };
  t.true(readNodeIdentity(later).ok);
  t.regex(
    reasonOf(readNodeIdentity({ ...later, peers: later.peers.map(({ id, url }) => ({ id, url })) })),
    /^\[\[peer\]\]: node4 joins after the genesis and needs nodes from which it gets the log; add /,
  );
  t.regex(reasonOf(readNodeIdentity({ ...later, node: { ...later.node, id: 2 } })), /^\[node\] name: must be "node2"/);
});

test("two nodes with their keys exchanged are refused, with both public keys and no secret", async (t) => {
  const { dir, node, founding } = await made(t);
  const [zero, one, spare] = ["node0/key.pem", "node1/key.pem", "spare"].map((name) => join(dir, name));
  renameSync(one ?? "", spare ?? "");
  renameSync(zero ?? "", one ?? "");
  renameSync(spare ?? "", zero ?? "");
  const [have, want] = [0, 1].map((i) => Buffer.from(founding.genesis.validators[i]?.publicKey ?? []).toString("hex"));
  t.is(
    reasonOf(readNodeIdentity(node)),
    `[node] key: ${one} has public key ${have}; the genesis has ${want} for node1; use the file of that key`,
  );
});

test("the peers must be all the other validators", async (t) => {
  const { node } = await made(t);
  const [first, ...rest] = node.peers;
  t.is(reasonOf(readNodeIdentity({ ...node, peers: rest })), "[[peer]]: node0 is missing; add an item with id = 0");
  const url = first?.url ?? "";
  t.true(readNodeIdentity({ ...node, peers: [...node.peers, { id: 4, url }] }).ok, "a later member");
});

test("a client may know some of the nodes, and later ones", async (t) => {
  const { client } = await made(t);
  t.true(readClientIdentity({ ...client, nodes: client.nodes.slice(1) }).ok);
  t.true(readClientIdentity({ ...client, nodes: [{ id: 8, url: "tcp://h:1" }] }).ok);
});

test("a client's key is checked with the newest configuration known here, if it has one", async (t) => {
  const { dir, client, founding } = await made(t);
  const key = join(dir, "rotated", "key.pem");
  mkdirSync(dirname(key));
  const pair = accepted(generateKeyFile(key, "client1"));
  const rotated = { ...client, client: { ...client.client, key } };
  t.regex(reasonOf(readClientIdentity(rotated)), /^\[client\] key: .* has public key/);
  const { genesis, clusterId } = founding;
  const clients = genesis.clients.map((one) => (one.id === 1 ? { ...one, publicKey: pair.publicKey } : one));
  const configuration = { ...configurationOf(genesis), index: 7, clients };
  const newest = { configuration, origin: { term: 2 as Term, index: 7 as LogIndex, hash: clusterId } };
  writeKnownConfiguration(configurationIn(dirname(key)), clusterId, newest);
  t.deepEqual(readKnownConfiguration(configurationIn(dirname(key)), clusterId), newest);
  t.true(readClientIdentity(rotated).ok);
  t.false(readClientIdentity({ ...rotated, client: { ...rotated.client, id: 77 } }).ok);
  writeFileSync(configurationIn(dirname(key)), "{}");
  t.false(readClientIdentity(rotated).ok);
});
