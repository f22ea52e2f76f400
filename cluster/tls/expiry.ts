/** Finds out until when a member's certificates are valid, and warns in time. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { because, unreadable } from "../../config/files/because.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { juno } from "../../config/juno-command.ts";
import { currentTls, type TlsOptions } from "../../transport/credentials.ts";
import type { Checked } from "../../wire/types.ts";
import { dayMs, warningDays } from "./limits.ts";

export function certificatesIn(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

/** When the member's certificate or its authority's expires, in milliseconds since 1970; or why they are of no use. */
export function expiryOf(options: TlsOptions): Checked<number> {
  const { cert, key, ca } = currentTls(options);
  const refuse = (reason: string): Checked<never> => ({ ok: false, reason: `[tls] cert: ${reason}` });
  try {
    const chain = certificatesIn(cert);
    if (chain[0]?.checkPrivateKey(createPrivateKey(key)) !== true) return refuse("is not a certificate for this key");
    const issuers = certificatesIn(ca).filter(({ publicKey }) => chain.some((one) => one.verify(publicKey)));
    if (issuers.length === 0)
      return refuse(`the authority has not signed it. Next, on an admin's machine: ${juno} keys certify cert.pem`);
    const endOf = ({ validToDate }: X509Certificate): number => validToDate.getTime();
    return { ok: true, value: Math.min(...chain.map(endOf), Math.max(...issuers.map(endOf))) };
  } catch (error) {
    return refuse(`the files are not PEM: ${because(error)}`);
  }
}

/** Undefined while there is time. */
export function expiryWarning(expiresMs: number): string | undefined {
  const leftMs = expiresMs - Date.now();
  if (!(leftMs <= warningDays * dayMs)) return undefined;
  const when = `${leftMs > 0 ? "expires" : "expired"} on ${new Date(expiresMs).toISOString().slice(0, 10)}`;
  return `the TLS certificate or its authority ${when}. Next, on an admin's machine: ${juno} keys certify cert.pem`;
}

/** Why new connections do not use the files as they are now. Undefined if they do. */
function whyNotRenewed(options: TlsOptions): string | undefined {
  if (options.files === undefined) return undefined;
  const used = currentTls(options);
  const changed: string[] = [];
  for (const part of ["cert", "key", "ca"] as const) {
    const file = options.files[part];
    try {
      if (readTextFile(file) !== used[part]) changed.push(file);
    } catch (error) {
      return unreadable(error, file, "put a readable file there");
    }
  }
  return changed[0] && `${changed[0]} does not fit the other files, or is not PEM. Next: ${juno} config check`;
}

/** Warns now and once a day. Returns a function that stops it. */
export function watchExpiry(options: TlsOptions | undefined, warn: (text: string) => void): () => void {
  if (options === undefined) return () => undefined;
  const look = (): void => {
    const expiry = expiryOf(options);
    const text = expiry.ok ? expiryWarning(expiry.value) : expiry.reason;
    if (text !== undefined) warn(text);
    const reason = whyNotRenewed(options);
    if (reason !== undefined) warn(`[tls]: the old certificate stays in use: ${reason}`);
  };
  look();
  const timer = setInterval(look, dayMs).unref();
  return () => clearInterval(timer);
}
