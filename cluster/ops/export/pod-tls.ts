/**
 * Makes a cluster's folder fit for pods with TLS. Certificates live in that folder, and an export only copies them. So each export gives
 * the same Secrets, admins can reach the pods, and `keys certify` and `keys renew-authority` work as for any cluster.
 */
import { X509Certificate } from "node:crypto";
import { checkServerIdentity } from "node:tls";
import { because } from "../../../config/files/because.ts";
import { readMemberFolders } from "../../../config/files/member-folders.ts";
import { commandLine } from "../../../config/juno-command.ts";
import { readTls, type TlsPaths } from "../../../config/settings/tls-setting.ts";
import type { Checked } from "../../../wire/types.ts";
import { addTls } from "../../tls/add-tls.ts";
import { certifyFile } from "../../tls/certify-file.ts";
import { expiryOf, expiryWarning } from "../../tls/expiry.ts";
import { type Authority, subjectOf } from "../../tls/issue-certificate.ts";
import { dayMs } from "../../tls/limits.ts";
import { findClusterTls, newClusterTls, tlsPathsIn } from "../../tls/member-tls.ts";
import type { PodMember } from "./pod-files.ts";

/** Where `kubectl port-forward` listens. */
const forwardedHost = "127.0.0.1";

/** Gives all members in the folder TLS, if they lack it. Returns a line for people if it has changed any. */
export async function encryptLinks(dir: string): Promise<Checked<readonly string[]>> {
  const folders = readMemberFolders(dir, {});
  if (!folders.ok) return folders;
  const found = findClusterTls(tlsPathsIn(folders.value));
  if (!found.ok) return found;
  const tls = found.value ?? (await newClusterTls());
  if (tls.authority === undefined) return { ok: true, value: [] };
  const changed = await addTls(folders.value, tls);
  if (!changed.ok || changed.value.length === 0) return changed;
  const line = `Turned on TLS, with a folder tls/ and tls+tcp:// in config.toml, for ${changed.value.join(", ")}`;
  return { ok: true, value: [line] };
}

/** Checks the pods' certificates, and adds the hosts that they lack. Returns lines for people; a reason has one for each member. */
export function certifyPods(dir: string, members: readonly PodMember[]): Checked<readonly string[]> {
  const folders = readMemberFolders(dir, {});
  const found = folders.ok ? findClusterTls(tlsPathsIn(folders.value)) : folders;
  if (!found.ok) return found;
  const results = members.map(({ config, tls, host }): Checked<readonly string[]> => {
    if (tls !== undefined) return certifyPod(tls, host, found.value?.authority);
    const reason = `${config}: has no section [tls], unlike other members; put its folder and an admin's, with tls/ca-key.pem, into ${dir}`;
    return { ok: false, reason };
  });
  const refused = results.filter((result) => !result.ok);
  if (refused.length > 0) return { ok: false, reason: refused.map(({ reason }) => reason).join("\n") };
  return { ok: true, value: results.filter((result) => result.ok).flatMap(({ value }) => value) };
}

function certifyPod(
  paths: TlsPaths,
  host: string | undefined,
  authority: Authority | undefined,
): Checked<readonly string[]> {
  const file = paths.cert;
  const tls = readTls(paths);
  if (!tls.ok) return tls;
  const expiry = expiryOf(tls.value);
  if (!expiry.ok) return { ok: false, reason: `${file}: ${expiry.reason}` };
  const warning = expiryWarning(expiry.value);
  const daysLeft = Math.ceil((expiry.value - Date.now()) / dayMs);
  if (daysLeft <= 0) return { ok: false, reason: `${file}: ${warning}` };
  const lines = warning === undefined ? [] : [`warning: ${file}: ${warning}`];
  if (host === undefined) return { ok: true, value: lines };

  const certificate = new X509Certificate(tls.value.cert);
  const missing = [host, forwardedHost].filter((name) => !isValidFor(certificate, name));
  const hosts = [...subjectOf(certificate).hosts, ...missing];
  if (authority === undefined && missing.includes(host)) {
    const command = commandLine("keys", "certify", "cert.pem", "--hosts", hosts.join(","));
    const reason = `${file}: does not name its pod, and tls/ca-key.pem is not here; bring it to an admin, run ${command} there, and put it back`;
    return { ok: false, reason };
  }
  // An authority of the user's own may refuse to sign a loopback address, which the pods do not need.
  if (authority === undefined || missing.length === 0) return { ok: true, value: lines };
  try {
    certifyFile(authority, file, daysLeft, hosts);
  } catch (error) {
    return { ok: false, reason: because(error, file) };
  }
  return { ok: true, value: [...lines, `${file}: now also names ${missing.join(" and ")}`] };
}

/** By the check that a dialer makes, which is stricter about wildcards than OpenSSL's. */
function isValidFor(certificate: X509Certificate, host: string): boolean {
  return checkServerIdentity(host, certificate.toLegacyObject()) === undefined;
}
