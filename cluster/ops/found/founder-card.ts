/** A founder's card: the public keys and addresses that one organisation brings to a new cluster. JSON, with bytes in hex. */

import { X509Certificate } from "node:crypto";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { unreadable } from "../../../config/files/because.ts";
import { type Field, flawOfFields, hexField } from "../../../config/files/json-fields.ts";
import { readTextFile } from "../../../config/files/text-file.ts";
import { juno } from "../../../config/juno-command.ts";
import { parseExactJson } from "../../../hopper/json/exact-json.ts";
import { nobleEngine } from "../../../pools/noble.ts";
import { opensslEngine } from "../../../pools/openssl.ts";
import { checkPublicKey, type KeyPair } from "../../../pools/public-key.ts";
import { parseAddress } from "../../../transport/address.ts";
import type { Checked } from "../../../wire/types.ts";

export const founderRoles = ["node", "admin", "client", "gateway"] as const;
export type FounderRole = (typeof founderRoles)[number];
type ByRole<T> = Readonly<Record<FounderRole, T>>;

/** `authority` is the certificate of its TLS authority, as DER in base64. Cards of version 0.3 have none. */
type Founder = { readonly name: string; readonly peers: string; readonly clients: string; readonly authority?: string };
export type FounderCard = Founder & { readonly publicKeys: ByRole<string>; readonly signatures: ByRole<string> };

/** Leaves room for "-gateway" in a member's name. */
export const founderName: Field = {
  schema: { type: "string", pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,54}$" },
  expects: "1 to 55 letters, digits, dots, dashes or underscores, with a letter or digit first",
};
const address: Field = { schema: { type: "string", pattern: "^tcp://[!-~]+$" }, expects: "tcp://host:port" };
const base64: Field = { schema: { type: "string", pattern: "^[A-Za-z0-9+/]+=*$" }, expects: "a certificate in base64" };
const table: Field = { schema: { type: "object" }, expects: "an object" };
const cardFields = { name: founderName, peers: address, clients: address, publicKeys: table, signatures: table };

export function byRole<T>(make: (role: FounderRole) => T): ByRole<T> {
  return { node: make("node"), admin: make("admin"), client: make("client"), gateway: make("gateway") };
}

/** The name of a founder's member, and of that member's folder. */
export function memberName(founder: string, role: FounderRole): string {
  return role === "node" ? founder : `${founder}-${role}`;
}

/** Has no cluster id, since none exists yet. No field can contain a line end. */
function signedBytes({ name, peers, clients, authority }: Founder, publicKeys: ByRole<string>): Uint8Array {
  return utf8ToBytes(
    [
      "juno/founding",
      name,
      peers,
      clients,
      ...founderRoles.map((role) => publicKeys[role]),
      ...(authority === undefined ? [] : [authority]),
    ].join("\n"),
  );
}

export function signFounderCard(founder: Founder, keys: ByRole<KeyPair>): FounderCard {
  const publicKeys = byRole((role) => bytesToHex(keys[role].publicKey));
  const message = signedBytes(founder, publicKeys);
  return {
    ...founder,
    publicKeys,
    signatures: byRole((role) => bytesToHex(opensslEngine.sign(message, keys[role].secretSeed))),
  };
}

/** Checks the fields and all signatures. */
export function readFounderCard(file: string): Checked<FounderCard> {
  const advice = `ask its owner for the file that ${juno} found card wrote`;
  try {
    const card: FounderCard = parseExactJson(readTextFile(file));
    const flaw =
      flawOfFields("", { ...cardFields, ...(card?.authority !== undefined && { authority: base64 }) }, card) ??
      flawOfFields(
        "publicKeys",
        byRole(() => hexField(32)),
        card.publicKeys,
      ) ??
      flawOfFields(
        "signatures",
        byRole(() => hexField(64)),
        card.signatures,
      ) ??
      flawOfContent(card);
    if (flaw === undefined) return { ok: true, value: card };
    return { ok: false, reason: `${file}: is not a founder's card: ${flaw}; ${advice}` };
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, advice) };
  }
}

/** In PEM; undefined if the card has none. */
export function authorityOf({ authority = "" }: Founder): string | undefined {
  try {
    const certificate = new X509Certificate(Buffer.from(authority, "base64"));
    return certificate.ca ? certificate.toString() : undefined;
  } catch {
    return undefined;
  }
}

function flawOfContent(card: FounderCard): string | undefined {
  for (const field of ["peers", "clients"] as const) {
    if (!parseAddress(card[field]).ok) return `${field} must be ${address.expects}`;
  }
  if (card.authority !== undefined && authorityOf(card) === undefined)
    return "authority is not the certificate of an authority";
  const message = signedBytes(card, card.publicKeys);
  const unsigned = founderRoles.find((role) => {
    const key = hexToBytes(card.publicKeys[role]);
    return !checkPublicKey(key).ok || !nobleEngine.verify(hexToBytes(card.signatures[role]), message, key);
  });
  return unsigned && `signatures.${unsigned} does not match, so the card was changed`;
}
