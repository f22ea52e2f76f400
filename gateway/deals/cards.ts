/**
 * A party's card, and its folder `deals` next to its client's configuration. `juno deal` writes the folder; a running gateway follows it.
 *
 *     token                       lets `juno deal` use the gateway's deal routes
 *     own/NUMBER.json             its cards, with their TLS keys; the highest number is the newest
 *     partners/FINGERPRINT.json   the cards that it has accepted
 *     contracts/HASH.json         the contracts that it allows
 */
import { hash, X509Certificate } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { because } from "../../config/files/because.ts";
import { type HttpAddress, parseHttpAddress } from "../../config/http-address.ts";
import { hashForm } from "../../deals/items.ts";
import { type DealContract, decodeContract } from "../../deals/private-machine.ts";
import { principalForm } from "../../deals/public-step.ts";
import { nobleEngine } from "../../pools/noble.ts";
import type { Configuration } from "../../wire/types.ts";

export type Card = {
  readonly name: string;
  /** The id of the gateway's client. Its present key signs the party's steps. */
  readonly client: number;
  readonly principal: string;
  /** `host:port` */
  readonly address: string;
  /** Self-signed, as DER in base64. */
  readonly certificate: string;
  /** Of the client's key, in hex. */
  readonly signature: string;
};

/** `bind` is where the gateway listens, and `key` is that of the certificate, in PEM. */
export type OwnCard = { readonly card: Card; readonly bind: string; readonly key: string };
/** `accepted` is a time; the gateway dials the address of a partner's newest card. */
export type PartnerCard = { readonly card: Card; readonly gib: number; readonly accepted: number };

export const nameForm: RegExp = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

export function addressOf(text: string): HttpAddress | undefined {
  const parsed = parseHttpAddress(`http://${text}`);
  return parsed.ok && parsed.address.port > 0 && /:\d+$/.test(text) ? parsed.address : undefined;
}

const address = z.string().refine((text) => addressOf(text) !== undefined, "expected host:port");

export const cardSchema: z.ZodType<Card> = z.strictObject({
  name: z.string().regex(nameForm),
  client: z.int().min(0),
  principal: z.string().regex(principalForm),
  address,
  certificate: z.base64().refine(isCertificate, "expected a certificate"),
  signature: z.string().regex(/^[\da-f]{128}$/),
});

function isCertificate(certificate: string): boolean {
  try {
    return new X509Certificate(Buffer.from(certificate, "base64")).raw.toString("base64") === certificate;
  } catch {
    return false;
  }
}

export function pemOf({ certificate }: Card): string {
  return new X509Certificate(Buffer.from(certificate, "base64")).toString();
}

/** The SHA-256 of the card's certificate. Partners compare it by another channel. */
export function fingerprintOf({ certificate }: Pick<Card, "certificate">): string {
  return hash("sha256", Buffer.from(certificate, "base64"));
}

/** Has no cluster id, so that cards outlast a recovery. No field can contain a line feed. */
export function signedBytesOf({ name, client, principal, address, certificate }: Omit<Card, "signature">): Uint8Array {
  return Buffer.from(["juno/partner", name, client, principal, address, certificate].join("\n"));
}

/** That of the client's first key. Each later key signs for it, so it stays the same through rotations and the loss of all files. */
export function principalOfClient({ clients, retired }: Configuration, id: number): string | undefined {
  const former = retired.filter((one) => one.role === "client" && one.id === id);
  const first = former.toSorted((a, b) => a.lastIndex - b.lastIndex)[0] ?? clients.find((one) => one.id === id);
  return first && `key:${hash("sha256", first.publicKey)}`;
}

/** A card that could name another party's principal would get that party's deals. */
export function flawOfCard(card: Card, configuration: Configuration): string | undefined {
  const key = configuration.clients.find(({ id }) => id === card.client)?.publicKey;
  if (key === undefined) return `the cluster has no client ${card.client}`;
  if (!nobleEngine.verify(Buffer.from(card.signature, "hex"), signedBytesOf(card), key))
    return `it is not signed by the current key of client ${card.client}`;
  return principalOfClient(configuration, card.client) === card.principal
    ? undefined
    : `its principal is not that of client ${card.client}`;
}

export type Filed<T> = T & { readonly file: string; readonly fingerprint: string; readonly expiresMs: number };

export type DealFolder = {
  readonly path: string;
  /** Each list has the newest card first. */
  readonly own: () => readonly Filed<OwnCard>[];
  readonly partners: () => readonly Filed<PartnerCard>[];
  readonly contracts: () => readonly (DealContract & { readonly file: string })[];
};

const ownSchema = z.object({ card: cardSchema, bind: address, key: z.string() });
const partnerSchema = z.object({ card: cardSchema, gib: z.number().min(0), accepted: z.number() });

/** Each call of its functions looks at the files again. A file that is damaged or unreadable counts as missing, with one warning. */
export function openDealFolder(path: string, warn: (text: string) => void): DealFolder {
  const cardIn =
    <T extends { readonly card: Card }>(schema: z.ZodType<T>) =>
    (bytes: Buffer) => {
      const { data } = schema.safeParse(JSON.parse(bytes.toString()));
      const expiresMs = data ? new X509Certificate(pemOf(data.card)).validToDate.getTime() : 0;
      return data && { ...data, fingerprint: fingerprintOf(data.card), expiresMs };
    };
  const own = filesIn(join(path, "own"), /^\d+$/, cardIn(ownSchema), warn);
  const partners = filesIn(join(path, "partners"), hashForm, cardIn(partnerSchema), warn);
  return {
    path,
    own: () => own().sort((a, b) => b.file.localeCompare(a.file, "en", { numeric: true })),
    partners: () => partners().sort((a, b) => b.accepted - a.accepted),
    contracts: filesIn(join(path, "contracts"), hashForm, decodeContract, warn),
  };
}

function filesIn<T extends object>(
  folder: string,
  form: RegExp,
  read: (bytes: Buffer) => T | undefined,
  warn: (text: string) => void,
): () => (T & { readonly file: string })[] {
  const known = new Map<string, { readonly stamp: string; readonly value: T | undefined }>();
  const valueIn = (file: string): T | undefined => {
    const stats = statSync(file, { throwIfNoEntry: false });
    const stamp = `${stats?.ino} ${stats?.size} ${stats?.ctimeMs}`;
    if (stats === undefined || known.get(file)?.stamp === stamp) return stats && known.get(file)?.value;
    let [value, why]: [T | undefined, string] = [undefined, "it is damaged"];
    try {
      value = read(readFileSync(file));
    } catch (error) {
      // The message of a syntax error quotes the file, which may have a key or a contract.
      if (!(error instanceof SyntaxError)) why = because(error);
    }
    if (value === undefined) warn(`${file} is ignored: ${why}`);
    known.set(file, { stamp, value });
    return value;
  };
  const readAll = (): (T & { readonly file: string })[] => {
    const names = statSync(folder, { throwIfNoEntry: false }) === undefined ? [] : readdirSync(folder);
    return names.flatMap((name) => {
      const file = join(folder, name);
      const value = name.endsWith(".json") && form.test(name.slice(0, -".json".length)) ? valueIn(file) : undefined;
      return value === undefined ? [] : [{ ...value, file }];
    });
  };
  let reported = "";
  return () => {
    try {
      return readAll();
    } catch (error) {
      if (because(error) !== reported) warn(`${folder} is ignored: ${because(error)}`);
      reported = because(error);
      return [];
    }
  };
}
