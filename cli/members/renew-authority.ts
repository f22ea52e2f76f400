/**
 * `juno keys renew-authority`: renews or replaces the cluster's TLS authority in the folders of this machine. At each step, members with
 * the old files and members with the new ones can connect to each other.
 */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { existsSync, lstatSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { certificatesIn } from "../../cluster/tls/expiry.ts";
import { type Authority, createAuthority, renewAuthority } from "../../cluster/tls/issue-certificate.ts";
import { authorityKeyFile, findClusterTls, tlsPathsIn, writeKey } from "../../cluster/tls/member-tls.ts";
import { because } from "../../config/files/because.ts";
import { readMemberFolders } from "../../config/files/member-folders.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { commandLine, juno } from "../../config/juno-command.ts";
import type { TlsPaths } from "../../config/settings/tls-setting.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

export type RenewFlags = { readonly dir: string; readonly newKey: boolean; readonly dropOld: boolean };

/** `keeper` is the `ca` file that has the authority's key next to it, and `ca` its text. */
type Site = {
  readonly members: readonly TlsPaths[];
  readonly keeper: string;
  readonly ca: string;
  readonly authority: Authority;
};

export async function keysRenewAuthority(this: Context, { dir, newKey, dropOld }: RenewFlags): Promise<void> {
  if (newKey && dropOld)
    return fail(this, exitCodes.usage, "give --new-key first, and --drop-old once all members have new certificates");
  const folders = readMemberFolders(dir, this.process.env);
  if (!folders.ok) return fail(this, exitCodes.usage, folders.reason);
  const members = tlsPathsIn(folders.value).filter(({ ca }) => existsSync(ca));
  const tls = findClusterTls(members);
  if (!tls.ok) return fail(this, exitCodes.usage, tls.reason);
  const keeper = members.find(({ ca }) => existsSync(authorityKeyFile(ca)))?.ca;
  if (keeper === undefined || tls.value?.authority === undefined)
    return fail(this, exitCodes.usage, `${dir}: no member here has tls/ca-key.pem; run this on an admin's machine`);
  const site = { members, keeper, ca: tls.value.ca, authority: tls.value.authority };
  try {
    const next = newKey ? addAuthority(site) : dropOld ? dropFormer(site) : renew(site);
    this.process.stdout.write(`${keeper}\n`);
    this.process.stderr.write(`Next: copy it to tls/ca.pem of the members on other machines. ${next}\n`);
  } catch (error) {
    fail(this, exitCodes.failed, because(error));
  }
}

function renew(site: Site): string {
  const renewed = renewAuthority(site.authority);
  if (renewed === undefined)
    throw new Error(`${site.keeper}: Juno did not create this authority; renew it with the tool that did`);
  trust(site, without(site.ca, site.authority.cert) + renewed.cert);
  return "Certificates stay valid, and running programs need no restart";
}

/** The key is replaced last, so that an interrupted run can be repeated. */
function addAuthority(site: Site): string {
  const { cert, key } = createAuthority();
  writeFileSync(formerFile(site), site.authority.cert, { flag: "a" });
  inheritOwner(formerFile(site));
  trust(site, `${site.ca.trimEnd()}\n${cert}`);
  for (const { ca } of site.members) if (holdsKey(site, ca)) replaceKey(authorityKeyFile(ca), key);
  return `After that, renew every certificate with ${juno} keys certify. Finally, run this with --drop-old`;
}

/** Only a member that has an authority's key gets the next one. Any service can create a file or a link of that name in its own folder. */
function holdsKey({ keeper, ca }: Site, caFile: string): boolean {
  if (caFile === keeper) return true;
  try {
    const file = authorityKeyFile(caFile);
    if (!lstatSync(file).isFile()) return false;
    const key = createPrivateKey(readTextFile(file));
    return certificatesIn(ca).some((certificate) => certificate.checkPrivateKey(key));
  } catch {
    return false;
  }
}

function dropFormer(site: Site): string {
  if (!existsSync(formerFile(site)))
    throw new Error("no authority has been replaced here; run this with --new-key first");
  const ca = without(site.ca, readTextFile(formerFile(site)));
  const isSigned = (file: string): boolean =>
    certificatesIn(readTextFile(file)).some((one) => certificatesIn(ca).some(({ publicKey }) => one.verify(publicKey)));
  const old = site.members.map(({ cert }) => cert).filter((file) => existsSync(file) && !isSigned(file));
  if (old.length > 0) throw new Error(`members would be locked out. First: ${commandLine("keys", "certify", ...old)}`);
  trust(site, ca);
  rmSync(formerFile(site));
  return "After that, new connections with certificates of the old authority are refused";
}

function formerFile({ keeper }: Site): string {
  return join(dirname(keeper), "ca-former.pem");
}

/** The certificates of `ca` whose keys are not in `removed`. */
function without(ca: string, removed: string): string {
  const keys = certificatesIn(removed).map(({ publicKey }) => publicKey);
  return certificatesIn(ca)
    .filter(({ publicKey }) => !keys.some((key) => key.equals(publicKey)))
    .join("");
}

function trust({ members }: Site, ca: string): void {
  for (const { ca: file } of members) replace(file, (next) => writeFileSync(next, ca, { flush: true }));
}

function replaceKey(file: string, key: KeyObject): void {
  replace(file, (next) => writeKey(next, key));
}

/** Running programs read the file at any moment. */
function replace(file: string, write: (next: string) => void): void {
  const next = `${file}.next`;
  rmSync(next, { force: true });
  write(next);
  renameFileSync(next, file);
}
