import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { parseGenesis, readGenesisFile, renderGenesis } from "../../../config/files/genesis-file.ts";
import { generateKeyPair } from "../../../pools/public-key.ts";
import { readGenesis } from "../../../sdk/genesis.ts";
import type { Genesis } from "../../../wire/types.ts";
import { accepted, reasonOf } from "../reason-of.ts";
import { temporaryFolder } from "../temporary-folder.ts";

const member = (id: number, name: string) => ({ id, name, publicKey: generateKeyPair().publicKey });
const genesis: Genesis = {
  name: "test",
  validators: [member(0, "node0"), member(1, "node1"), member(7, "node7")],
  clients: [member(0, "client0")],
  admins: [member(5, "root")],
};
const text = renderGenesis(genesis);

type Listed = { id: unknown; name: unknown; publicKey: unknown };
type File = Record<string, unknown> & { validators: Listed[]; clients: Listed[] };
const changed = (change: (file: File) => void): string => {
  const file: File = JSON.parse(text);
  change(file);
  return JSON.stringify(file);
};
const first = (file: File): Listed => file.validators[0] ?? { id: 0, name: "", publicKey: "" };

test("what is rendered reads back equal", (t) => {
  const founding = accepted(parseGenesis(text));
  t.deepEqual(founding.genesis, genesis);
  t.is(Buffer.from(founding.clusterId).toString("hex"), JSON.parse(text).clusterId);
});

test("a threshold is part of the cluster's id, and raises the file's version", (t) => {
  const shared = renderGenesis({ ...genesis, threshold: 1 });
  t.like(JSON.parse(shared), { version: 2, threshold: 1 });
  t.is(accepted(parseGenesis(shared)).genesis.threshold, 1);
  t.not(JSON.parse(shared).clusterId, JSON.parse(text).clusterId);
  t.is(JSON.parse(text).version, 1);
});

test("an origin names the cluster before, and the keys that no longer count", (t) => {
  const retired = [1, 2].map((id) => ({ role: "node", id, publicKey: new Uint8Array(32).fill(id), lastIndex: 9 * id }));
  const [cluster, hash, root] = [3, 4, 5].map((byte) => new Uint8Array(32).fill(byte)) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  const origin = { cluster, index: 1000, hash, root, rules: 2, retired };
  const successor = renderGenesis({ ...genesis, origin });
  t.is(JSON.parse(successor).version, 2);
  const read = accepted(parseGenesis(successor));
  t.deepEqual(read.genesis.origin, origin);
  const bySdk = readGenesis(JSON.parse(successor));
  t.deepEqual(accepted(bySdk).cluster, read.clusterId);
  t.throws(() => renderGenesis({ ...genesis, origin: { ...origin, index: 0 } }), {
    message: /does not name a log entry/,
  });
  t.throws(() => renderGenesis({ ...genesis, origin: { ...origin, retired: retired.toReversed() } }), {
    message: /not ascending/,
  });
  const [first] = genesis.validators;
  const own = [{ role: "node", id: 1, publicKey: first?.publicKey ?? new Uint8Array(), lastIndex: 9 }];
  t.throws(() => renderGenesis({ ...genesis, origin: { ...origin, retired: own } }), { message: /has a retired key/ });
  const file = JSON.parse(successor);
  t.regex(
    reasonOf(parseGenesis(JSON.stringify({ ...file, origin: { ...file.origin, root: "ab" } }))),
    /^origin.root must be 64 hex/,
  );
});

test("order and blanks of the JSON do not matter, since the cluster's id is of the content", (t) => {
  const { name, clients, ...rest } = JSON.parse(text);
  t.deepEqual(parseGenesis(JSON.stringify({ clients, ...rest, name })), parseGenesis(text));
});

const flaws: readonly (readonly [string, string, RegExp])[] = [
  ["nothing", "", /^not JSON \(.*\); copy the file again from another member$/],
  ["cut JSON", text.slice(0, -5), /^not JSON \(.*\); copy/],
  ["TOML", 'version = 1\nname = "test"\n', /^not JSON \(.*\); copy/],
  ["a list", "[]", /^the file must be an object with version, name, clusterId, validators, clients, admins$/],
  ["null", "null", /^the file must be an object with/],
  [
    "another version",
    changed((it) => {
      it.version = 4;
    }),
    /^version must be 1, 2 or 3, the versions that this Juno reads; is 4$/,
  ],
  [
    "a threshold in a file of the first version",
    changed((it) => {
      it.threshold = 1;
    }),
    /^threshold is unknown/,
  ],
  [
    "more approvals than admins",
    changed((it) => {
      Object.assign(it, { version: 2, threshold: 2 });
    }),
    /^2 of 1 admins cannot approve a change$/,
  ],
  [
    "a key left out",
    changed((it) => {
      Reflect.deleteProperty(it, "clients");
    }),
    /^clients is missing; must be a list$/,
  ],
  [
    "a typo in a key",
    changed((it) => {
      it.validator = [];
    }),
    /^validator is unknown; the fields are version, name/,
  ],
  [
    "a typo in a member",
    changed((it) => {
      Object.assign(first(it), { pubkey: "" });
    }),
    /^validators\[0\]\.pubkey is unknown; the fields are id, name, publicKey$/,
  ],
  [
    "validators that are no list",
    changed((it) => {
      Object.assign(it, { validators: {} });
    }),
    /^validators must be a list; is \{\}$/,
  ],
  [
    "a member that is no object",
    changed((it) => {
      Object.assign(it, { clients: [7] });
    }),
    /^clients\[0\] must be an object with id, name, publicKey$/,
  ],
  [
    "a short key",
    changed((it) => {
      first(it).publicKey = "ab".repeat(31);
    }),
    /^validators\[0\]\.publicKey must be 64 hex digits in lower case; is "ab/,
  ],
  [
    "a long key",
    changed((it) => {
      first(it).publicKey = "ab".repeat(33);
    }),
    /^validators\[0\]\.publicKey must be 64 hex digits/,
  ],
  [
    "a key in capitals",
    changed((it) => {
      first(it).publicKey = "AB".repeat(32);
    }),
    /^validators\[0\]\.publicKey must be 64 hex digits in lower case/,
  ],
  [
    "a key that is no hex",
    changed((it) => {
      first(it).publicKey = "xy".repeat(32);
    }),
    /^validators\[0\]\.publicKey must be 64 hex digits/,
  ],
  [
    "a key that is no point",
    changed((it) => {
      first(it).publicKey = `02${"00".repeat(31)}`;
    }),
    /^validators: publicKey of "node0": .*; its owner must make a new key$/,
  ],
  [
    "an id that is a text",
    changed((it) => {
      first(it).id = "0";
    }),
    /^validators\[0\]\.id must be a whole number from 0 to 4294967295; is "0"$/,
  ],
  [
    "an id below 0",
    changed((it) => {
      first(it).id = -1;
    }),
    /^validators\[0\]\.id must be a whole number/,
  ],
  [
    "an id above 32 bits",
    changed((it) => {
      first(it).id = 2 ** 32;
    }),
    /^validators\[0\]\.id must be .*; is 4294967296$/,
  ],
  [
    "a duplicate id",
    changed((it) => {
      first(it).id = 1;
    }),
    /^ids are not ascending at "node1"$/,
  ],
  [
    "a duplicate name",
    changed((it) => {
      first(it).name = "node1";
    }),
    /^validators: two members are called "node1"; rename one of them$/,
  ],
  [
    "a duplicate key",
    changed((it) => {
      first(it).publicKey = it.clients[0]?.publicKey;
    }),
    /^one public key is given to two members$/,
  ],
  [
    "a name that is a path",
    changed((it) => {
      first(it).name = "../x";
    }),
    /^validators\[0\]\.name must be 1 to 63 letters, digits/,
  ],
  [
    "no validators",
    changed((it) => {
      it.validators = [];
    }),
    /^no validators$/,
  ],
  [
    "another cluster's id",
    changed((it) => {
      it.clusterId = "00".repeat(32);
    }),
    /^clusterId is 0{64}, but the content has [0-9a-f]{64}: the file was changed; copy it again/,
  ],
  [
    "a changed name",
    changed((it) => {
      it.name = "prod";
    }),
    /^clusterId is .* the file was changed/,
  ],
  [
    "a member taken out",
    changed((it) => {
      it.clients = [];
    }),
    /^clusterId is .* the file was changed/,
  ],
];

for (const [what, given, expected] of flaws) {
  test(`${what}: refused with its place`, (t) => t.regex(reasonOf(parseGenesis(given)), expected));
}

test("a file that is missing, a folder, or wrong is named with its path", (t) => {
  const folder = temporaryFolder(t);
  const path = join(folder, "genesis.json");
  const remedy = "copy the cluster's genesis.json there, or correct [node] genesis";
  t.is(reasonOf(readGenesisFile(path)), `${path}: there is no such file or folder; ${remedy}`);
  t.is(reasonOf(readGenesisFile(folder)), `${folder}: it is a folder; ${remedy}`);
  writeFileSync(path, "{}");
  t.is(
    reasonOf(readGenesisFile(path)),
    `${path}: version is missing; must be 1, 2 or 3, the versions that this Juno reads`,
  );
  writeFileSync(path, text);
  t.true(readGenesisFile(path).ok);
});

test("a validator's id has room for the id of its own commands", (t) => {
  const found = (id: number) => ({ ...genesis, validators: [member(id, "far")] });
  t.notThrows(() => renderGenesis(found(0xffff)));
  t.throws(() => renderGenesis(found(0x1_0000)), { message: /the id of "far" is 65536; it must be at most 65535/ });
});

test("a byte-order mark changes nothing", (t) => {
  const file = join(temporaryFolder(t), "genesis.json");
  writeFileSync(file, `\ufeff${text}`);
  t.deepEqual(accepted(readGenesisFile(file)), accepted(parseGenesis(text)));
});

test("what could not be read back is not rendered", (t) => {
  const [node] = genesis.validators;
  if (node === undefined) return t.fail();
  const twice = { ...genesis, validators: [node, { ...node, id: 1 }] };
  t.throws(() => renderGenesis(twice), { message: /^not a genesis: one public key/ });
  t.throws(() => renderGenesis({ ...genesis, validators: [] }), { message: "not a genesis: no validators" });
  return undefined;
});
