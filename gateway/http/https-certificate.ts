/** Watches the certificate with which the gateway answers HTTPS: warns before it expires, and if a renewed one is of no use. */
import { createPrivateKey } from "node:crypto";
import { certificatesIn } from "../../cluster/tls/expiry.ts";
import { dayMs, warningDays } from "../../cluster/tls/limits.ts";
import { because } from "../../config/files/because.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import type { GatewayConfig } from "../../config/gateway-config.ts";
import type { Checked } from "../../wire/types.ts";
import { certificateLookMs } from "../limits.ts";

type Paths = NonNullable<GatewayConfig["tls"]>;

/** When the first certificate of the chain expires, in milliseconds since 1970; or why the files are of no use. */
export function httpsExpiryOf({ cert, key }: Paths): Checked<number> {
  try {
    const chain = certificatesIn(readTextFile(cert));
    if (chain[0]?.checkPrivateKey(createPrivateKey(readTextFile(key))) !== true)
      return {
        ok: false,
        reason: `[tls] cert: ${cert} is not a certificate for the key in ${key}; replace one of them`,
      };
    return { ok: true, value: Math.min(...chain.map(({ validToDate }) => validToDate.getTime())) };
  } catch (error) {
    return { ok: false, reason: `[tls]: cannot read ${cert} and ${key} as PEM: ${because(error)}` };
  }
}

/** `expiresMs` is of the last files that were of use, as the server keeps those. Each warning is repeated once a day. */
export function watchHttpsCertificate(
  paths: Paths,
  warn: (text: string) => void,
): Disposable & { readonly expiresMs: () => number } {
  let [expiresMs, wasUsable] = [Number.NaN, true];
  const warnedAt = new Map<string, number>();
  const warnDaily = (text: string): void => {
    if (performance.now() - (warnedAt.get(text) ?? -dayMs) < dayMs) return;
    warnedAt.set(text, performance.now());
    warn(text);
  };
  const look = (): void => {
    const read = httpsExpiryOf(paths);
    if (read.ok && !wasUsable) warnedAt.clear();
    if (read.ok) expiresMs = read.value;
    // The files are replaced one after the other, so they may not fit for a moment.
    else if (!wasUsable) warnDaily(`the gateway keeps its old certificate: ${read.reason}`);
    wasUsable = read.ok;
    const leftMs = expiresMs - Date.now();
    if (!(leftMs <= warningDays * dayMs)) return;
    const when = `${leftMs > 0 ? "expires" : "expired"} on ${new Date(expiresMs).toISOString().slice(0, 10)}`;
    warnDaily(`the gateway's certificate for https ${when}; replace ${paths.cert}, which needs no restart`);
  };
  look();
  const timer = setInterval(look, certificateLookMs).unref();
  return { expiresMs: () => expiresMs, [Symbol.dispose]: () => clearInterval(timer) };
}
