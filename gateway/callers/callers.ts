/**
 * Finds out who sends a request: a caller that the configuration names, one of the OIDC provider, or the gateway's own user.
 *
 * In    the header Authorization; the configuration file, whenever it has changed
 * Out   the caller, or why there is none
 * Owns  each caller's allowance of requests
 * Rule  only the gateway's own user and root are answered without a token
 * Rule  a gateway that has had a named caller never again answers without a token while it runs
 */
import { setMaxListeners } from "node:events";
import { statSync } from "node:fs";
import { bearerOf, hasToken } from "../../cluster/http/guards.ts";
import type { HttpRequest } from "../../cluster/http/server.ts";
import { type CallerConfig, type GatewayConfig, rateDefault, tokenHash } from "../../config/gateway-config.ts";
import type { Checked } from "../../wire/types.ts";
import { keyPrefixOf } from "../commands/key-owners.ts";
import { callersLookMs } from "../limits.ts";
import type { NoCaller, VerifyToken } from "./oidc.ts";
import { isOwnUser } from "./own-user.ts";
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

type Named = { readonly setting: string; readonly caller: Caller; readonly end: AbortController };

export type Callers = {
  readonly source: ConfigSource | undefined;
  readonly warn: (text: string) => void;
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

const stranger: NoCaller = {
  code: "no-token",
  detail:
    "without a token, this gateway answers only its own user and root, and only on Linux; its operator makes a token with juno gateway token",
};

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

/** `shared` is the token of `tokenFile`, which allows everything. */
export async function identify(
  callers: Callers,
  shared: string | undefined,
  { headers, socket }: HttpRequest,
): Promise<Caller | NoCaller> {
  followFile(callers);
  const isNamed = hasNames(callers);
  if (shared === undefined && !isNamed) {
    if (!(await isOwnUser(socket))) return stranger;
    return { ...nobody, name: ownUser, scopes: "all", revoked: callers.unnamed.signal };
  }
  if (shared !== undefined && hasToken(shared, headers))
    return { ...nobody, name: "(tokenFile)", scopes: "all", keyPrefix: isNamed ? keyPrefixOf("(tokenFile)") : "" };
  const token = bearerOf(headers) ?? "";
  const named = callers.byHash.get(tokenHash(token));
  if (named !== undefined) return named.caller;
  if (callers.oidc === undefined || !token.includes(".")) {
    const which = isNamed ? "a token that this gateway knows" : "the token in the gateway's tokenFile";
    return { code: "no-token", detail: `send Authorization: Bearer, with ${which}` };
  }
  const claims = await callers.oidc.verify(token);
  if ("code" in claims) return claims;
  const { subject, scopes, expiresMs } = claims;
  // No name in the configuration has a colon.
  return { ...callerOf(callers, { name: `oidc:${subject}`, scopes, rate: callers.oidc.rate }, never), expiresMs };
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
