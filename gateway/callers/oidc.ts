/** Verifies the access tokens of an OIDC provider, which are JWTs (RFC 9068), against the keys that it publishes. */
import { setTimeout as sleep } from "node:timers/promises";
import { createRemoteJWKSet, errors, type JWTVerifyGetKey, jwtVerify } from "jose";
import { because } from "../../config/files/because.ts";
import type { OidcConfig } from "../../config/gateway-config.ts";
import { providerKeysMs, providerPauseMs, providerSkewSeconds, providerTimeoutMs } from "../limits.ts";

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
  const { issuer, audience, scopeClaim } = config;
  const keyOf = keyFinder(config.jwksUrl, warn);
  const options = { issuer, audience, algorithms, requiredClaims: ["exp", "sub"], clockTolerance: providerSkewSeconds };
  const refuse = (reason: string): NoCaller => ({ code: "no-token", detail: `the token is not valid: ${reason}` });
  return async (token) => {
    try {
      const { sub: subject, exp = 0, [scopeClaim]: claim } = (await jwtVerify(token, keyOf, options)).payload;
      // The tolerance is for tokens from a clock that runs ahead; it does not make any last longer.
      if (exp * 1000 <= Date.now()) return refuse("it has expired");
      if (typeof subject !== "string" || subject === "") return refuse('its "sub" claim is not a valid name');
      const listed: unknown[] = typeof claim === "string" ? claim.split(" ") : [claim].flat();
      return { subject, scopes: listed.filter((one) => typeof one === "string"), expiresMs: Math.ceil(exp * 1000) };
    } catch (error) {
      if (error instanceof ProviderDown) return { code: "no-provider", detail: error.message };
      return refuse(error instanceof errors.JWTExpired ? "it has expired" : because(error));
    }
  };
}

/** Fetches the keys again when they are old, or when a token names an unknown one. Warns once for each outage. */
function keyFinder(url: string, warn: (text: string) => void): JWTVerifyGetKey {
  const keys = createRemoteJWKSet(new URL(url), {
    cacheMaxAge: providerKeysMs,
    timeoutDuration: providerTimeoutMs,
    // `refresh` alone decides when an unknown key leads to a fetch.
    cooldownDuration: providerKeysMs,
  });
  let [fetchedAt, isDown] = [Number.NEGATIVE_INFINITY, false];
  let fetching: Promise<void> | undefined;
  // Waits for its turn instead of refusing, so the first token of a new key is accepted, and forged ones cause no flood of fetches.
  const refresh = async (): Promise<void> => {
    await sleep(Math.max(fetchedAt + providerPauseMs - performance.now(), 0));
    try {
      await keys.reload();
      isDown = false;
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
    if (known !== undefined) return known;
    fetching ??= refresh();
    await fetching;
    return keys(header, token);
  };
}
