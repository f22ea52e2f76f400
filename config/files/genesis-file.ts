/** `genesis.json`, the genesis in readable form. wire/genesis.ts defines the bytes that the cluster's id is computed from. */

import { newestRules } from "../../hopper/ir/rules.ts";
import { checkPublicKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { clusterIdOf, flawOfGenesis } from "../../wire/genesis.ts";
import { type GenesisFile, genesisOf, type ListedMember, type ListedOrigin } from "../../wire/genesis-json.ts";
import type { Checked, Digest, Genesis, Member, Origin } from "../../wire/types.ts";
import { isTable } from "../settings/layers.ts";
import { idMax } from "../settings/node-keys.ts";
import { namePattern } from "../settings/setting.ts";
import { because, unreadable } from "./because.ts";
import { type Field, flawOfFields, hexField } from "./json-fields.ts";
import { readTextFile } from "./text-file.ts";

/** A checked genesis and the cluster it founds. */
export type Founding = { readonly genesis: Genesis; readonly clusterId: Digest };

/**
 * Versions of the file format, not of the protocol. Files with a threshold, an origin or an application have the second one.
 * Files with rules have the third one.
 */
const [version, versionWithMore, versionWithRules] = [1, 2, 3];
const groups = ["validators", "clients", "admins"] as const;

/** Checking a key takes a square root, so a program that connects a thousand clients must not check all keys for each of them. */
let lastRead: { readonly text: string; readonly parsed: Checked<Founding> } | undefined;

/** Reads and checks the file; a reason says where the mistake is and how to correct it. */
export function readGenesisFile(path: string, otherWay = "correct [node] genesis"): Checked<Founding> {
  let text: string;
  try {
    text = readTextFile(path);
  } catch (error) {
    return {
      ok: false,
      reason: unreadable(error, path, `copy the cluster's genesis.json there, or ${otherWay}`),
    };
  }
  if (lastRead?.text !== text) lastRead = { text, parsed: parseGenesis(text) };
  const { parsed } = lastRead;
  return parsed.ok ? parsed : { ok: false, reason: `${path}: ${parsed.reason}` };
}

/** Reads and checks the text of a genesis file. */
export function parseGenesis(text: string): Checked<Founding> {
  let file: unknown;
  try {
    file = JSON.parse(text);
  } catch (error) {
    return refuse(`not JSON (${because(error)}); copy the file again from another member`);
  }
  const malformed = flawOfFile(file);
  if (malformed !== undefined) return refuse(malformed);
  const claimed = (file as GenesisFile).clusterId;
  const genesis = genesisOf(file as GenesisFile);
  const flaw = flawOfFounding(genesis);
  if (flaw !== undefined) return refuse(flaw);
  const clusterId = clusterIdOf(sha256, genesis);
  const hex = toHex(clusterId);
  if (claimed !== hex) {
    return refuse(
      `clusterId is ${claimed}, but the content has ${hex}: the file was changed; copy it again from another member`,
    );
  }
  return { ok: true, value: { genesis, clusterId } };
}

/** The text of a genesis file; throws if `readGenesisFile` would refuse it. */
export function renderGenesis(genesis: Genesis): string {
  const flaw = flawOfFounding(genesis);
  if (flaw !== undefined) throw new Error(`not a genesis: ${flaw}`);
  const { threshold, origin, rules, application } = genesis;
  const withoutRules = (threshold ?? origin ?? application) === undefined ? version : versionWithMore;
  const file: GenesisFile & { readonly version: number } = {
    version: rules === undefined ? withoutRules : versionWithRules,
    name: genesis.name,
    clusterId: toHex(clusterIdOf(sha256, genesis)),
    validators: genesis.validators.map(listed),
    clients: genesis.clients.map(listed),
    admins: genesis.admins.map(listed),
    ...(threshold === undefined ? {} : { threshold }),
    ...(rules === undefined ? {} : { rules }),
    ...(origin === undefined ? {} : { origin: listedOrigin(origin) }),
    ...(application === undefined ? {} : { application: toHex(application) }),
  };
  return `${JSON.stringify(file, undefined, 2)}\n`;
}

function listed({ id, name, publicKey }: Member): ListedMember {
  return { id, name, publicKey: toHex(publicKey) };
}

function listedOrigin({ cluster, index, hash, root, rules, retired }: Origin): ListedOrigin {
  const keys = retired.map(({ role, id, publicKey, lastIndex, isPrincipal, name, isReclaimed, lostIndex }) => ({
    role,
    id,
    publicKey: toHex(publicKey),
    lastIndex,
    ...(isPrincipal && { isPrincipal }),
    ...(name !== undefined && { name }),
    ...(isReclaimed && { isReclaimed }),
    ...(lostIndex !== undefined && { lostIndex }),
  }));
  return { cluster: toHex(cluster), index, hash: toHex(hash), root: toHex(root), rules, retired: keys };
}

function toHex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

const name: Field = {
  schema: { type: "string", pattern: namePattern },
  expects: "1 to 63 letters, digits, dots, dashes or underscores",
};
const digest = hexField(32);
const id: Field = {
  schema: { type: "integer", minimum: 0, maximum: idMax },
  expects: `a whole number from 0 to ${idMax}`,
};
const list: Field = { schema: { type: "array" }, expects: "a list" };

const fileFields = {
  version: {
    schema: { enum: [version, versionWithMore, versionWithRules] },
    expects: `${version}, ${versionWithMore} or ${versionWithRules}, the versions that this Juno reads`,
  },
  name,
  clusterId: digest,
  validators: list,
  clients: list,
  admins: list,
};
const positive: Field = { schema: { type: "integer", minimum: 1 }, expects: "a whole number from 1 on" };
const role: Field = { schema: { enum: ["node", "client", "admin"] }, expects: "node, client or admin" };
const knownRules: Field = {
  schema: { type: "integer", minimum: 1, maximum: newestRules },
  expects: `1 to ${newestRules}, the rules that this Juno knows`,
};
/** Optional, from the second version on. */
const furtherFields = {
  threshold: positive,
  application: digest,
  origin: { schema: { type: "object" }, expects: "an object" },
} as const;
const originFields = { cluster: digest, index: positive, hash: digest, root: digest, rules: positive, retired: list };
const retiredFields = {
  role,
  id,
  publicKey: digest,
  lastIndex: { ...positive, schema: { type: "integer", minimum: 0 } },
} as const;
const mark: Field = { schema: { enum: [true] }, expects: "true" };
const optionalRetiredFields = {
  isPrincipal: mark,
  name: { schema: { type: "string" }, expects: "a text" },
  isReclaimed: mark,
  lostIndex: positive,
} as const;
const memberFields = { id, name, publicKey: digest };

function flawOfFile(file: unknown): string | undefined {
  const further = Object.entries(furtherFields).filter(
    ([key]) => isTable(file) && file.version !== version && Object.hasOwn(file, key),
  );
  const rules = isTable(file) && file.version === versionWithRules ? { rules: knownRules } : {};
  const flaw = flawOfFields("", { ...fileFields, ...Object.fromEntries(further), ...rules }, file);
  if (flaw !== undefined || !isTable(file)) return flaw;
  const inOrigin = Object.hasOwn(file, "origin") ? flawOfListedOrigin(file.origin) : undefined;
  if (inOrigin !== undefined) return inOrigin;
  for (const group of groups) {
    const members: unknown = file[group];
    if (!Array.isArray(members)) continue;
    for (const [i, member] of members.entries()) {
      const inMember = flawOfFields(`${group}[${i}]`, memberFields, member);
      if (inMember !== undefined) return inMember;
    }
  }
  return undefined;
}

function flawOfListedOrigin(origin: unknown): string | undefined {
  const flaw = flawOfFields("origin", originFields, origin);
  if (flaw !== undefined || !isTable(origin) || !Array.isArray(origin.retired)) return flaw;
  for (const [i, key] of origin.retired.entries()) {
    const given = Object.entries(optionalRetiredFields).filter(([field]) => isTable(key) && Object.hasOwn(key, field));
    const inKey = flawOfFields(`origin.retired[${i}]`, { ...retiredFields, ...Object.fromEntries(given) }, key);
    if (inKey !== undefined) return inKey;
  }
  return undefined;
}

/** Validators' commands stand in the log under client ids from `validatorClientsFrom` on, which end at 2^32 - 1. */
const validatorIdMax = 0xffff_ffff - validatorClientsFrom;

/** Checks the cluster's name, and the members: weak keys, ids that are too high, and names that two members share. */
export function flawOfFounding(genesis: Genesis): string | undefined {
  const flaw = flawOfFields("", { name }, { name: genesis.name }) ?? flawOfGenesis(genesis);
  if (flaw !== undefined) return flaw;
  const above = genesis.validators.find(({ id }) => id > validatorIdMax);
  if (above !== undefined) {
    return `validators: the id of "${above.name}" is ${above.id}; it must be at most ${validatorIdMax}, or the node could not put its time and checkpoints into the log`;
  }
  for (const group of groups) {
    const names = new Set<string>();
    for (const member of genesis[group]) {
      const verdict = checkPublicKey(member.publicKey);
      if (!verdict.ok)
        return `${group}: publicKey of "${member.name}": ${verdict.reason}; its owner must make a new key`;
      if (names.has(member.name)) return `${group}: two members are called "${member.name}"; rename one of them`;
      names.add(member.name);
    }
  }
  return undefined;
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
