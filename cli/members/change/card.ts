/**
 * A card: what an admin needs to know of a new member, or of a member's new key. Its owner makes it on the machine that keeps the
 * private key, and sends it to an admin. JSON, with bytes in hex.
 */

import { writeFileSync } from "node:fs";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { unreadable } from "../../../config/files/because.ts";
import { type Field, flawOfFields, hexField } from "../../../config/files/json-fields.ts";
import { readTextFile } from "../../../config/files/text-file.ts";
import { juno } from "../../../config/juno-command.ts";
import { isTable } from "../../../config/settings/layers.ts";
import { idMax } from "../../../config/settings/node-keys.ts";
import { parseExactJson } from "../../../hopper/json/exact-json.ts";
import { type SigningKey, signWith } from "../../../pools/signing-key.ts";
import { consentInput, type Put, possessionInput, type Role } from "../../../wire/change.ts";
import { type Checked, type Digest, sameBytes } from "../../../wire/types.ts";
import type { Node } from "./steps.ts";

const noBytes = new Uint8Array();

/** The signed card of a member with a new key. `old` is the key that it replaces, if its owner agrees. */
export function signCard(
  cluster: Digest,
  role: Role,
  member: Omit<Node, "publicKey">,
  key: SigningKey,
  old?: SigningKey,
): Put {
  const { publicKey } = key;
  const possession = signWith(key, possessionInput(cluster, publicKey));
  const put: Put = { role, member: { ...member, publicKey }, possession, consent: noBytes };
  if (old === undefined) return put;
  return { ...put, consent: signWith(old, consentInput(cluster, put)) };
}

/** With the flag "wx" it refuses to overwrite a file. */
export function writeCard(
  file: string,
  cluster: Digest,
  { role, member, possession, consent }: Put,
  flag: "w" | "wx" = "wx",
): Checked<void> {
  if (member === undefined) throw new Error("assert: a card names its member");
  const { publicKey, ...shown } = member;
  const card = {
    role,
    ...shown,
    publicKey: bytesToHex(publicKey),
    possession: bytesToHex(possession),
    consent: bytesToHex(consent),
    clusterId: bytesToHex(cluster),
  };
  try {
    writeFileSync(file, `${JSON.stringify(card, undefined, 2)}\n`, { flag });
    return { ok: true, value: undefined };
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, "remove it, or choose another folder") };
  }
}

/** A reason is one line that names the file and says how to correct it. Signatures are checked with the change. */
export function readCard(file: string, cluster: Digest): Checked<Put> {
  let card: ReturnType<typeof parseCard>;
  try {
    card = parseCard(parseExactJson(readTextFile(file)));
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, `correct the path, or make a card with ${juno} member card`) };
  }
  if (typeof card === "string")
    return {
      ok: false,
      reason: `${file}: is not a card: ${card}; make one with ${juno} member card, client card or admin card`,
    };
  if (!sameBytes(card.cluster, cluster))
    return { ok: false, reason: `${file}: is for another cluster; make it again with this cluster's genesis.json` };
  return { ok: true, value: card.put };
}

const text: Field = { schema: { type: "string" }, expects: "a text" };
const hex: Field = {
  schema: { type: "string", pattern: "^([0-9a-f]{2})*$" },
  expects: "pairs of hex digits in lower case",
};
const cardFields = {
  role: text,
  id: { schema: { type: "integer", minimum: 0, maximum: idMax }, expects: `a whole number from 0 to ${idMax}` },
  name: text,
  peers: text,
  clients: text,
  publicKey: hexField(32),
  possession: hexField(64),
  consent: hex,
  clusterId: hexField(32),
} as const;
type CardFile = { readonly id: number } & Readonly<Record<Exclude<keyof typeof cardFields, "id">, string>>;

/** Returns the flaw if it is no card. Further fields are ignored. */
function parseCard(file: unknown): { readonly cluster: Uint8Array; readonly put: Put } | string {
  const card = isTable(file)
    ? Object.fromEntries(Object.entries(file).filter(([key]) => Object.hasOwn(cardFields, key)))
    : file;
  const flaw = flawOfFields("", cardFields, card);
  if (flaw !== undefined) return flaw;
  const { role, id, name, peers, clients, publicKey, possession, consent, clusterId } = card as CardFile;
  const member = { id, name, publicKey: hexToBytes(publicKey), peers, clients };
  return {
    cluster: hexToBytes(clusterId),
    put: { role, member, possession: hexToBytes(possession), consent: hexToBytes(consent) },
  };
}
