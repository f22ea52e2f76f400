/** The folder `tls` of a new member. Those who approve changes also have the authority's key there. */
import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { unreadable } from "../../config/files/because.ts";
import type { MemberFolders } from "../../config/files/member-folders.ts";
import { readPrivateFile, writePrivateFile } from "../../config/files/private-file.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import type { TlsPaths } from "../../config/settings/tls-setting.ts";
import { addressAt } from "../../transport/address.ts";
import type { Checked } from "../../wire/types.ts";
import { certificatesIn } from "./expiry.ts";
import type { Authority } from "./issue-certificate.ts";
import { certificateDays } from "./limits.ts";

/** The trusted certificates in PEM, and the authority if its key is on this machine. */
export type ClusterTls = { readonly ca: string; readonly authority: Authority | undefined };

type Holder = { readonly name: string; readonly url?: string | undefined; readonly keepsAuthority?: boolean };

/** Relative to a member's folder. */
export const tlsPaths: TlsPaths = { cert: "tls/cert.pem", key: "tls/key.pem", ca: "tls/ca.pem" };

export function authorityKeyFile(caFile: string): string {
  return join(dirname(caFile), "ca-key.pem");
}

export async function newClusterTls(): Promise<ClusterTls> {
  const authority = (await import("./issue-certificate.ts")).createAuthority();
  return { ca: authority.cert, authority };
}

export function tlsPathsIn({
  admins,
  clients,
  nodes,
}: Pick<MemberFolders, "admins" | "clients" | "nodes">): TlsPaths[] {
  return [...admins, ...clients, ...nodes].flatMap(({ tls }) => tls ?? []);
}

/** Undefined if no member uses TLS. */
export function findClusterTls(paths: readonly TlsPaths[]): Checked<ClusterTls | undefined> {
  const files = paths.map(({ ca }) => ca);
  const file = files.find((one) => existsSync(authorityKeyFile(one))) ?? files.find(existsSync) ?? files[0];
  if (file === undefined) return { ok: true, value: undefined };
  try {
    const ca = readTextFile(file);
    const keyFile = authorityKeyFile(file);
    if (!existsSync(keyFile)) return { ok: true, value: { ca, authority: undefined } };
    const text = readPrivateFile(keyFile);
    if (!text.ok) return text;
    const key = createPrivateKey(text.value);
    const cert = certificatesIn(ca)
      .find((one) => one.checkPrivateKey(key))
      ?.toString();
    if (cert === undefined) return { ok: false, reason: `${keyFile}: is not the key of a certificate in ${file}` };
    return { ok: true, value: { ca, authority: { cert, key } } };
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, "the cluster uses TLS: copy this file from an admin") };
  }
}

/** Without the authority, the certificate is self-signed until `juno keys certify` replaces it. Throws if the disk refuses. */
export async function writeMemberTls(folder: string, { ca, authority }: ClusterTls, holder: Holder): Promise<void> {
  const { generateTlsKey, issueCertificate } = await import("./issue-certificate.ts");
  const key = generateTlsKey();
  const address = addressAt(holder.url);
  const hosts = address === undefined || address.scheme === "ipc" ? [] : [address.host];
  const subject = { name: holder.name, hosts, publicKey: createPublicKey(key) };
  const caFile = join(folder, tlsPaths.ca);
  mkdirSync(dirname(caFile));
  writeFileSync(caFile, ca);
  writeFileSync(join(folder, tlsPaths.cert), issueCertificate(authority ?? { key }, subject, certificateDays));
  writeKey(join(folder, tlsPaths.key), key);
  if (holder.keepsAuthority && authority !== undefined) writeKey(authorityKeyFile(caFile), authority.key);
}

export function writeKey(file: string, key: KeyObject): void {
  const written = writePrivateFile(file, key.export({ type: "pkcs8", format: "pem" }).toString());
  if (!written.ok) throw new Error(written.reason);
}

/** The URL for a member with or without TLS. */
export function urlWith(tls: ClusterTls | undefined, url: string): string {
  return tls === undefined ? url : url.replace(/^tcp:/, "tls+tcp:");
}

export function sectionWith(tls: ClusterTls | undefined): { readonly tls?: TlsPaths } {
  return tls === undefined ? {} : { tls: tlsPaths };
}
