/** `juno keys certify`: signs or renews TLS certificates with the cluster's authority. Their private keys stay where they are. */
import { certifyFile } from "../../cluster/tls/certify-file.ts";
import type { Authority } from "../../cluster/tls/issue-certificate.ts";
import { certificateDays } from "../../cluster/tls/limits.ts";
import { findClusterTls, tlsPathsIn } from "../../cluster/tls/member-tls.ts";
import { unreadable } from "../../config/files/because.ts";
import { readMemberFolders } from "../../config/files/member-folders.ts";
import { formatAddress, parseAddress } from "../../transport/address.ts";
import { plural } from "../../wire/plural.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

export type CertifyFlags = { readonly dir: string; readonly days?: number; readonly hosts?: readonly string[] };

export async function keysCertify(this: Context, flags: CertifyFlags, ...files: readonly string[]): Promise<void> {
  const wrong = flags.hosts?.find((host) => !parseAddress(formatAddress({ scheme: "tcp", host, port: 0 })).ok);
  if (wrong !== undefined)
    return fail(this, exitCodes.usage, `--hosts: ${wrong} is neither a host name nor an IP address`);
  const folders = readMemberFolders(flags.dir, this.process.env);
  const tls = folders.ok ? findClusterTls(tlsPathsIn(folders.value)) : folders;
  if (!tls.ok) return fail(this, exitCodes.usage, tls.reason);
  const authority = tls.value?.authority;
  if (authority === undefined)
    return fail(
      this,
      exitCodes.usage,
      `${flags.dir}: no member here has tls/ca-key.pem; run this on an admin's machine`,
    );
  for (const file of files) {
    try {
      this.process.stdout.write(`${file}: ${certify(authority, file, flags)}\n`);
    } catch (error) {
      return fail(this, exitCodes.usage, unreadable(error, file, "give a member's tls/cert.pem"));
    }
  }
  this.process.stderr.write("Next: put each file at its member's tls/cert.pem. Running programs need no restart\n");
}

function certify(authority: Authority, file: string, { days = certificateDays, hosts }: CertifyFlags): string {
  const subject = certifyFile(authority, file, days, hosts);
  const names = [subject.name, ...subject.hosts].map((name) => JSON.stringify(name));
  return `valid for ${plural(days, "day")}, for ${names.join(", ")}`;
}
