/** Verifies the access tokens of an OIDC provider, which are JWTs (RFC 9068), against the keys that it publishes. */
import { setTimeout as sleep } from "node:timers/promises";
import { createRemoteJWKSet, errors, type JWTPayload, type JWTVerifyGetKey, jwtVerify } from "jose";
import { because } from "../../config/files/because.ts";
import { type OidcConfig, refusedClaimsDefault } from "../../config/gateway-config.ts";
import {
  providerKeysMs,
  providerOutageMs,
  providerPauseMs,
  providerSkewSeconds,
  providerTimeoutMs,
} from "../limits.ts";

type Claims = { readonly subject: string; readonly scopes: readonly string[]; readonly expiresMs: number };

export type NoCaller = { readonly code: "no-token" | "no-provider"; readonly detail: string };

export type VerifyToken = (token: string) => Promise<Claims | NoCaller>;

/** A token does not choose its algorithm freely: with `none` or HMAC, anyone who has the public keys could sign. */
const algorithms = [
  "RS256",
  "RS384",
  "RS512",
  "PS256",
  "PS384",
  "PS512",
  "ES256",
  "ES384",
  "ES512",
  "EdDSA",
  "Ed25519",
];

class ProviderDown extends Error {}

export function tokenVerifier(config: OidcConfig, warn: (text: string) => void): VerifyToken {
  const { issuer, scopeClaim, scopePrefix = "" } = config;
  const keyOf = keyFinder(config.jwksUrl, warn);
  const requiredClaims = ["exp", "sub", ...(config.requiredClaims ?? [])];
  const options = { issuer, algorithms, requiredClaims, clockTolerance: providerSkewSeconds };
  const refuse = (reason: string): NoCaller => ({ code: "no-token", detail: `the token is not valid: ${reason}` });
  return async (token) => {
    try {
      const { payload } = await jwtVerify(token, keyOf, options);
      const { sub: subject, exp = 0 } = payload;
      const flaw = flawOfUse(config, payload);
      if (flaw !== undefined) return refuse(flaw);
      // The tolerance is for tokens from a clock that runs ahead; it does not make any last longer.
      if (exp * 1000 <= Date.now()) return refuse("it has expired");
      if (typeof subject !== "string" || subject === "") return refuse('its "sub" claim is not a valid name');
      const scopes = scopeClaim
        .split(" ")
        .flatMap((path) => scopesAt(payload, path))
        .flatMap((one) => (one.startsWith(scopePrefix) ? one.slice(scopePrefix.length) : []));
      return { subject, scopes, expiresMs: Math.ceil(exp * 1000) };
    } catch (error) {
      if (error instanceof ProviderDown) return { code: "no-provider", detail: error.message };
      // This message quotes the token's header, which must not get into the access log.
      if (error instanceof errors.JOSENotSupported) return refuse("its header has an unsupported parameter");
      return refuse(error instanceof errors.JWTExpired ? "it has expired" : because(error));
    }
  };
}

/** Why this is not a bearer's access token for this gateway. */
function flawOfUse(config: OidcConfig, payload: JWTPayload): string | undefined {
  const { audience, audienceClaim = "aud", refusedClaims = refusedClaimsDefault } = config;
  if (![payload[audienceClaim]].flat().includes(audience))
    return `its "${audienceClaim}" claim does not name this gateway`;
  // Cognito and Keycloak mark theirs.
  if (payload.token_use === "id" || payload.typ === "ID") return "it is an ID token; send an access token";
  const refused = refusedClaims.find((name) => Object.hasOwn(payload, name));
  return refused && `it has the claim "${refused}"; send an access token that is not bound to a key`;
}

/** A dot leads into a nested claim, but the names of claims may have dots too. */
function scopesAt(claims: unknown, path: string): string[] {
  return Object.entries(Object(claims)).flatMap(([name, value]) => {
    if (name !== path) return path.startsWith(`${name}.`) ? scopesAt(value, path.slice(name.length + 1)) : [];
    return typeof value === "string" ? value.split(" ") : [value].flat().filter((one) => typeof one === "string");
  });
}

/** Fetches the keys again when they are old, or when a token names an unknown one. Warns once for each outage. */
function keyFinder(url: string, warn: (text: string) => void): JWTVerifyGetKey {
  const keys = createRemoteJWKSet(new URL(url), {
    cacheMaxAge: providerOutageMs,
    timeoutDuration: providerTimeoutMs,
    // `refresh` alone decides when an unknown key leads to a fetch.
    cooldownDuration: providerOutageMs,
  });
  let [dueAt, fetchedAt, isDown] = [0, Number.NEGATIVE_INFINITY, false];
  let fetching: Promise<void> | undefined;
  // Waits for its turn instead of refusing, so the first token of a new key is accepted, and forged ones cause no flood of fetches.
  const refresh = async (): Promise<void> => {
    await sleep(Math.max(fetchedAt + providerPauseMs - performance.now(), 0));
    try {
      await keys.reload();
      [dueAt, isDown] = [Date.now() + providerKeysMs, false];
    } catch (error) {
      const cause = because(error instanceof Error ? (error.cause ?? error) : error);
      if (!isDown) warn(`[oidc] jwksUrl: cannot fetch the provider's keys from ${url}: ${cause}`);
      isDown = true;
      throw new ProviderDown("the token cannot be checked now, since the gateway cannot fetch its provider's keys");
    } finally {
      [fetchedAt, fetching] = [performance.now(), undefined];
    }
  };
  return async (header, token) => {
    const known = keys.fresh ? await keys(header, token).catch(() => undefined) : undefined;
    if (known !== undefined && Date.now() < dueAt) return known;
    fetching ??= refresh();
    const fetched = known === undefined ? fetching : fetching.catch(() => undefined);
    // During an outage, a token with a known key does not wait for each further attempt.
    if (known === undefined || !isDown) await fetched;
    return keys(header, token);
  };
}
