/**
 * Finds out who sends a request: a caller that the configuration names, one of the OIDC provider, or the gateway's own user.
 *
 * In    the header Authorization; the configuration file, whenever it has changed
 * Out   the caller, or why there is none
 * Owns  each caller's allowance of requests
 * Rule  only the gateway's own user and root are answered without a token, and only if the request shows no proxy
 * Rule  a gateway that has had a named caller never again answers without a token while it runs
 */
import { setMaxListeners } from "node:events";
import { statSync } from "node:fs";
import { bearerOf, hasToken } from "../../cluster/http/guards.ts";
import type { HttpRequest } from "../../cluster/http/server.ts";
import { type CallerConfig, type GatewayConfig, rateDefault, tokenHash } from "../../config/gateway-config.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { isLoopback } from "../../config/http-address.ts";
import type { Checked } from "../../wire/types.ts";
import { keyPrefixOf } from "../commands/key-owners.ts";
import { callersLookMs } from "../limits.ts";
import type { NoCaller, VerifyToken } from "./oidc.ts";
import { isOwnUser, ownUsersText } from "./own-user.ts";
import type { Scopes } from "./scopes.ts";

export type Caller = {
  readonly name: string;
  readonly scopes: Scopes;
  /** Stands before its idempotency keys. */
  readonly keyPrefix: string;
  /** Counts requests or commands against its rate. If it is over its limit, counts nothing and returns the seconds to wait; otherwise 0. */
  readonly spend: (count: number, mayOverdraw?: true) => number;
  /** Aborts when its token is revoked, or its settings change. */
  readonly revoked: AbortSignal;
  /** Of a provider's token, in milliseconds since 1970. */
  readonly expiresMs?: number;
};

/** The file of the configuration, and how to read it again. */
export type ConfigSource = { readonly file: string; readonly read: () => Checked<GatewayConfig> };

/** The token that allows everything. A refusal may name `file` to callers on this machine. */
export type SharedToken = { readonly token: string; readonly file: string | undefined };

type Named = { readonly setting: string; readonly caller: Caller; readonly end: AbortController };

export type Callers = {
  readonly source: ConfigSource | undefined;
  readonly warn: (text: string) => void;
  readonly knowsUsers: boolean;
  readonly oidc: { readonly verify: VerifyToken; readonly rate: number } | undefined;
  /** Aborts when the first caller is named. */
  readonly unnamed: AbortController;
  /** By name: the time at which its allowance is whole again, by `performance.now`. */
  readonly restedAt: Map<string, number>;
  readonly timer: NodeJS.Timeout;
  byHash: ReadonlyMap<string, Named>;
  /** Of the file when it was last read. */
  stamp: string;
  /** That read failed, perhaps by a passing fault of the disk. It is repeated, so that no revocation is missed. */
  isUnread: boolean;
};

const never = endOfStreams().signal;

/** The name of the gateway's own user or root, on a gateway without tokens. */
export const ownUser = "(own user)";

/** The standard headers of proxies (RFC 7239, 9110 and 8586), and those of common proxies, tunnels and CDNs. */
const proxyHeader =
  /^(via|cdn-loop|(x-(original-)?)?forwarded(-.+)?|.+-(real|client|connecting)-ip|x-envoy-.+|tailscale-.+)$/;

/** The caller of open routes. */
export const nobody: Caller = { name: "", scopes: [], keyPrefix: "", spend: () => 0, revoked: never };

/** A caller may use the allowance of this much time at once. */
const burstMs = 1000;
/** Timers that are longer fire at once. */
const timerMsMax = 2 ** 31 - 1;

export async function openCallers(
  { caller = [], oidc }: Pick<GatewayConfig, "caller" | "oidc">,
  source: ConfigSource | undefined,
  warn: Callers["warn"],
): Promise<Callers> {
  const callers: Callers = {
    source,
    warn,
    knowsUsers: knowsUsers(),
    oidc: oidc && { verify: (await import("./oidc.ts")).tokenVerifier(oidc, warn), rate: oidc.rate ?? rateDefault },
    unnamed: endOfStreams(),
    restedAt: new Map(),
    timer: setInterval(() => tick(callers), callersLookMs).unref(),
    byHash: new Map(),
    stamp: "",
    isUnread: false,
  };
  if (oidc !== undefined) callers.unnamed.abort();
  setNamed(callers, caller);
  return callers;
}

export function closeCallers({ timer }: Callers): void {
  clearInterval(timer);
}

export function hasNames({ unnamed }: Callers): boolean {
  return unnamed.signal.aborted;
}

export async function identify(
  callers: Callers,
  shared: SharedToken | undefined,
  request: HttpRequest,
): Promise<Caller | NoCaller> {
  const { headers } = request;
  followFile(callers);
  const isNamed = hasNames(callers);
  if (shared === undefined && !isNamed) {
    const flaw = await flawWithoutToken(callers, request);
    if (flaw === undefined) return { ...nobody, name: ownUser, scopes: "all", revoked: callers.unnamed.signal };
    return {
      code: "no-token",
      detail: `${flaw}; its operator makes a token with juno gateway token, whose --help has an example`,
    };
  }
  if (shared !== undefined && hasToken(shared.token, headers))
    return { ...nobody, name: "(tokenFile)", scopes: "all", keyPrefix: isNamed ? keyPrefixOf("(tokenFile)") : "" };
  const token = bearerOf(headers) ?? "";
  const named = callers.byHash.get(tokenHash(token));
  if (named !== undefined) return named.caller;
  if (callers.oidc === undefined || !token.includes(".")) {
    const which = isNamed ? "a token from its operator" : `the token in ${tokenPlace(shared?.file, request)}`;
    return {
      code: "no-token",
      detail: `this gateway needs ${which}, which programs send as Authorization: Bearer TOKEN`,
    };
  }
  const claims = await callers.oidc.verify(token);
  if ("code" in claims) return claims;
  const { subject, scopes, expiresMs } = claims;
  // No name in the configuration has a colon.
  return { ...callerOf(callers, { name: `oidc:${subject}`, scopes, rate: callers.oidc.rate }, never), expiresMs };
}

/** Why a gateway without tokens refuses this request. */
async function flawWithoutToken({ knowsUsers }: Callers, request: HttpRequest): Promise<string | undefined> {
  if (!knowsUsers) return "this gateway has no tokens, and cannot see on this system which user has connected";
  // The connection belongs to the proxy's user, who is often root.
  const header = proxyHeaderOf(request);
  if (header !== undefined)
    return `this gateway needs a token behind a proxy, and the request has the header ${header}`;
  return (await isOwnUser(request.socket)) ? undefined : `without a token, this gateway answers only ${ownUsersText()}`;
}

function proxyHeaderOf({ headers }: HttpRequest): string | undefined {
  return Object.keys(headers).find((name) => proxyHeader.test(name));
}

/** A path shows the names of users and folders, which are no business of other machines. */
function tokenPlace(file: string | undefined, request: HttpRequest): string {
  const address = request.socket.remoteAddress?.replace(/^::ffff:/, "") ?? "";
  const isLocal = isLoopback(address) && proxyHeaderOf(request) === undefined;
  return file !== undefined && isLocal ? file : "the file that its setting tokenFile names";
}

export function hasEnded({ revoked, expiresMs = Number.POSITIVE_INFINITY }: Caller): boolean {
  return revoked.aborted || expiresMs <= Date.now();
}

/** Aborts when the caller's streams have to end. */
export function endOf({ revoked, expiresMs }: Caller): AbortSignal {
  if (expiresMs === undefined) return revoked;
  return AbortSignal.timeout(Math.min(Math.max(expiresMs - Date.now(), 0), timerMsMax));
}

function callerOf(callers: Callers, { name, scopes, rate = rateDefault }: CallerConfig, revoked: AbortSignal): Caller {
  const spend: Caller["spend"] = (count, mayOverdraw) => {
    const now = performance.now();
    const owedMs = Math.max((callers.restedAt.get(name) ?? now) - now, 0) + (count * 1000) / rate;
    if (owedMs > burstMs && !mayOverdraw) return Math.ceil((owedMs - burstMs) / 1000);
    callers.restedAt.set(name, now + owedMs);
    return 0;
  };
  return { name, scopes, keyPrefix: keyPrefixOf(name), spend, revoked };
}

function endOfStreams(): AbortController {
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  return end;
}

function setNamed(callers: Callers, settings: readonly CallerConfig[]): void {
  if (settings.length > 0) callers.unnamed.abort();
  const byHash = new Map<string, Named>();
  for (const one of settings) {
    if (one.hash === undefined) continue;
    const [setting, old, end] = [JSON.stringify(one), callers.byHash.get(one.hash), endOfStreams()];
    const isSame = old?.setting === setting;
    byHash.set(one.hash, isSame ? old : { setting, end, caller: callerOf(callers, one, end.signal) });
  }
  for (const [hash, old] of callers.byHash) if (byHash.get(hash) !== old) old.end.abort();
  callers.byHash = byHash;
}

function tick(callers: Callers): void {
  followFile(callers, callers.isUnread);
  const now = performance.now();
  for (const [name, at] of callers.restedAt) if (at <= now) callers.restedAt.delete(name);
}

/** Runs before each request, so that a token is valid, or revoked, as soon as the file says so. */
function followFile(callers: Callers, isRetry = false): void {
  const { source } = callers;
  const stamp = source === undefined ? "" : stampOf(source.file);
  const isNew = stamp !== callers.stamp;
  if (source === undefined || !(isNew || isRetry)) return;
  callers.stamp = stamp;
  const read = source.read();
  callers.isUnread = !read.ok;
  if (read.ok) setNamed(callers, read.value.caller ?? []);
  else if (isNew) callers.warn(`the callers stay as they were, since the configuration cannot be used: ${read.reason}`);
}

function stampOf(file: string): string {
  try {
    const { ino, size, ctimeMs } = statSync(file);
    return `${ino} ${size} ${ctimeMs}`;
  } catch {
    return "unreadable";
  }
}
