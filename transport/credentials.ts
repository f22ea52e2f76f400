/** TLS for links: both sides present a certificate of the same authority, so only members of the cluster can connect. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext, type SecureContext, type Server } from "node:tls";
import type { Address } from "./address.ts";
import { formatAddress } from "./address.ts";

/** All in PEM: our certificate, its private key, and the authority that signs every member's certificate. */
type Credentials = { readonly cert: string; readonly key: string; readonly ca: string };

/** With the paths of their `files`, new connections use renewed credentials. */
export type TlsOptions = Credentials & { readonly files?: Credentials };

type Loaded = { readonly credentials: Credentials; readonly context?: SecureContext; readonly at: number };

const loaded = new WeakMap<TlsOptions, Loaded>();
/** A flood of connections reads the files at most this often. */
const reloadMs = 1_000;

/** The oldest version of TLS that is accepted: 1.2 is the newest that nng 1.5 with Mbed TLS 2.28 supports. */
export const minVersion = "TLSv1.2";

/**
 * The context of a `tls+tcp` address, undefined for the others.
 * Throws one line if options and scheme do not fit together, or certificate and key are not a pair.
 */
export function secureContextFor(address: Address, options: TlsOptions | undefined): SecureContext | undefined {
  const url = formatAddress(address);
  if (address.scheme !== "tls+tcp") {
    if (options === undefined) return undefined;
    throw new Error(
      `${url} would not be encrypted although TLS is configured; write tls+tcp:// or remove the TLS options`,
    );
  }
  if (options === undefined) throw new Error(`${url} needs a certificate; configure cert, key and ca`);
  try {
    return createSecureContext({ cert: options.cert, key: options.key, ca: options.ca, minVersion });
  } catch (error) {
    const what = error instanceof Error ? error.message : String(error);
    throw new Error(`the TLS options of ${url} do not fit (${what}); give PEM texts, with the key of this certificate`);
  }
}

/** The newest credentials that fit together: the same object until the files change. */
export function currentTls(options: TlsOptions): Credentials {
  return reload(options).credentials;
}

/** Undefined until the files change. */
export function renewedContext(options: TlsOptions | undefined): SecureContext | undefined {
  return options && reload(options).context;
}

function reload(options: TlsOptions): Loaded {
  const { files } = options;
  const before = loaded.get(options) ?? { credentials: options, at: Number.NEGATIVE_INFINITY };
  const at = performance.now();
  if (files === undefined || at - before.at < reloadMs) return before;
  let next: Loaded = { ...before, at };
  try {
    const credentials = { cert: readPem(files.cert), key: readPem(files.key), ca: readPem(files.ca) };
    const parts = ["cert", "key", "ca"] as const;
    const isWhole = parts.every((part) => credentials[part].includes("-----END "));
    const isNew = isWhole && parts.some((part) => credentials[part] !== before.credentials[part]);
    // OpenSSL does not compare a certificate with a key of another type.
    if (isNew && new X509Certificate(credentials.cert).checkPrivateKey(createPrivateKey(credentials.key)))
      next = { credentials, context: createSecureContext({ ...credentials, minVersion }), at };
  } catch {
    // The files are replaced one after the other: the old credentials serve until the new ones fit.
  }
  loaded.set(options, next);
  return next;
}

/** Lets a server that was created with these options present renewed credentials. */
export function followRenewals<S extends Server>(server: S, options: TlsOptions): S {
  let used: Credentials = options;
  return server.prependListener("connection", () => {
    const current = currentTls(options);
    if (current !== used) server.setSecureContext({ ...current, minVersion });
    used = current;
  });
}

function readPem(file: string): string {
  return new TextDecoder("utf-8", { fatal: true }).decode(readFileSync(file));
}
