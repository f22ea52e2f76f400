/** A founder's card: the public keys and addresses that one organisation brings to a new cluster. JSON, with bytes in hex. */

import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { parseExactJson } from "../../../hopper/json/exact-json.ts";
import { nobleEngine } from "../../../pools/noble.ts";
import { opensslEngine } from "../../../pools/openssl.ts";
import { checkPublicKey, type KeyPair } from "../../../pools/public-key.ts";
import { parseAddress } from "../../../transport/address.ts";
import type { Checked } from "../../../wire/types.ts";
import { unreadable } from "../../files/because.ts";
import { type Field, flawOfFields, hexField } from "../../files/json-fields.ts";
import { readTextFile } from "../../files/text-file.ts";
import { juno } from "../../juno-command.ts";

export const founderRoles = ["node", "admin", "client", "gateway"] as const;
export type FounderRole = (typeof founderRoles)[number];
type ByRole<T> = Readonly<Record<FounderRole, T>>;

type Founder = { readonly name: string; readonly peers: string; readonly clients: string };
export type FounderCard = Founder & { readonly publicKeys: ByRole<string>; readonly signatures: ByRole<string> };

/** Leaves room for "-gateway" in a member's name. */
export const founderName: Field = {
  schema: { type: "string", pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,54}$" },
  expects: "1 to 55 letters, digits, dots, dashes or underscores, with a letter or digit first",
};
const address: Field = { schema: { type: "string", pattern: "^tcp://[!-~]+$" }, expects: "tcp://host:port" };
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
function signedBytes({ name, peers, clients }: Founder, publicKeys: ByRole<string>): Uint8Array {
  return utf8ToBytes(
    ["juno/founding", name, peers, clients, ...founderRoles.map((role) => publicKeys[role])].join("\n"),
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
      flawOfFields("", cardFields, card) ??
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

function flawOfContent(card: FounderCard): string | undefined {
  for (const field of ["peers", "clients"] as const) {
    if (!parseAddress(card[field]).ok) return `${field} must be ${address.expects}`;
  }
  const message = signedBytes(card, card.publicKeys);
  const unsigned = founderRoles.find((role) => {
    const key = hexToBytes(card.publicKeys[role]);
    return !checkPublicKey(key).ok || !nobleEngine.verify(hexToBytes(card.signatures[role]), message, key);
  });
  return unsigned && `signatures.${unsigned} does not match, so the card was changed`;
}
