/** Tokens of a real OIDC provider on loopback. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { mock } from "node:test";
import test from "ava";
import { decodeJwt, decodeProtectedHeader, SignJWT, UnsecuredJWT } from "jose";
import "./as-own-user.ts";
// @ts-expect-error The package has no types.
import Provider from "oidc-provider";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { providerKeysMs, providerOutageMs } from "../../gateway/limits.ts";
import { temporaryFolder, writeClientFiles } from "../cli/juno-process.ts";
import { startTestCluster } from "../client/test-cluster.ts";
import { reasonOf } from "../cluster/reason-of.ts";
import { askAt, openStream, startConfigured, writeConfig } from "./configured-gateway.ts";

const audience = "https://ledger.example.org";
let [answer, fetches, seconds]: [RequestListener, number, number] = [() => undefined, 0, 600];
const server = createServer((request, response) => {
  if (request.url === "/jwks") fetches++;
  response.setHeader("Connection", "close");
  answer(request, response);
});
await once(server.listen(0, "127.0.0.1"), "listening");
const { port } = server.address() as AddressInfo;
const issuer = `http://127.0.0.1:${port}`;

/** From now on the provider signs with a new key, and publishes only that one. */
function rotate(as = issuer) {
  const pair = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const client = { client_secret: "s", grant_types: ["client_credentials"], response_types: [], redirect_uris: [] };
  const getResourceServerInfo = (_: unknown, resource: string) => ({
    scope: "read demo",
    audience: resource,
    accessTokenFormat: "jwt",
    jwt: { sign: { alg: "ES256" } },
  });
  answer = new Provider(as, {
    jwks: { keys: [pair.privateKey.export({ format: "jwk" })] },
    clients: ["ann", "bob"].map((id) => ({ ...client, client_id: id, id_token_signed_response_alg: "ES256" })),
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: { enabled: true, getResourceServerInfo },
    },
    ttl: { ClientCredentials: () => seconds },
    extraTokenClaims: () => ({ roles: ["read"] }),
  }).callback();
  return pair;
}

async function issue(scope: string, client = "ann", resource = audience): Promise<string> {
  const body = new URLSearchParams({ grant_type: "client_credentials", scope, resource });
  const headers = { Authorization: `Basic ${btoa(`${client}:s`)}` };
  const text = await (await fetch(`${issuer}/token`, { method: "POST", headers, body })).text();
  return JSON.parse(text).access_token ?? Promise.reject(new Error(text));
}

const cluster = await startTestCluster(["honest"]);
const folder = temporaryFolder();
const client = writeClientFiles(folder.path, cluster);
const section = (keys: string) => `[oidc]\nissuer = "${issuer}"\naudience = "${audience}"\njwksUrl = "${keys}"\n`;
const config = (more = "") => writeConfig(join(folder.path, "own"), client, section(`${issuer}/jwks`) + more);
let gateway = await startConfigured(config());
const read = (token?: string) => askAt(`${gateway.url}/v1/members?stale=1`, { token });

test.after.always(async () => {
  await gateway.stop();
  server.close();
  await cluster.close();
  folder.remove();
});

test.serial("scopes come from the claim, and keys belong to the subject", async (t) => {
  rotate();
  const send = (token: string) => askAt(`${gateway.url}/v1/commands`, { token, body: "CreateAccount a", key: "k" });
  const [reader, sender] = [await issue("read"), await issue("demo")];
  t.like([await read(), await read(reader), await read(sender)], [{ status: 401 }, { status: 200 }, { status: 403 }]);
  t.like(gateway.accesses.at(-1), { caller: "oidc:ann", status: 403 });
  t.is((await send(reader)).status, 403);
  const { request } = await send(sender);
  t.like(await send(await issue("read demo")), { status: 200, request });
  t.like(await send(await issue("demo", "bob")), { status: 422, detail: "Account Already Exists" });
});

test.serial("a new key is accepted at once, and a withdrawn one is refused from then on", async (t) => {
  const old = await issue("read");
  t.is((await read(old)).status, 200);
  rotate();
  t.is((await read(await issue("read"))).status, 200);
  const [before, startedAt] = [fetches, performance.now()];
  for (const { status } of await Promise.all(Array.from({ length: 20 }, () => read(old)))) t.is(status, 401);
  t.true(fetches - before <= 1 + (performance.now() - startedAt) / 1000);
});

test.serial("another audience, issuer or algorithm, and a token without an end are refused", async (t) => {
  const { privateKey, publicKey } = rotate("https://other.example.org");
  const foreign = await issue("read");
  const claims = { ...decodeJwt(foreign), iss: issuer };
  const { exp: _, ...endless } = claims;
  const signed = (payload: object) => new SignJWT({ ...payload }).setProtectedHeader({ alg: "ES256" }).sign(privateKey);
  const secret = publicKey.export({ type: "spki", format: "der" });
  for (const [token, detail] of [
    [foreign, /"iss"/],
    [
      await issue("read", "ann", "https://mail.example.org")
        .then(decodeJwt)
        .then(({ aud }) => signed({ ...claims, aud })),
      /"aud"/,
    ],
    [await signed(endless), /"exp"/],
    [new UnsecuredJWT(claims).encode(), /"alg"/],
    [await new SignJWT(claims).setProtectedHeader({ alg: "HS256" }).sign(secret), /"alg"/],
    ["a.b.c", /not valid/],
  ] as const) {
    const refused = await read(token);
    t.is(refused.status, 401);
    t.regex(refused.detail, detail);
  }
  t.is((await read(await signed(claims))).status, 200);
});

/** Signs tokens with these claims by the provider's new key, as other providers would issue them. */
function signer(): (claims: object) => Promise<string> {
  const { privateKey } = rotate();
  return async (claims) => {
    const { kid = "" } = decodeProtectedHeader(await issue("read"));
    const token = new SignJWT({ iss: issuer, sub: "ann", aud: audience, ...claims });
    return token.setExpirationTime("2h").setProtectedHeader({ alg: "ES256", kid }).sign(privateKey);
  };
}

test.serial("only whole scopes count", async (t) => {
  const sign = signer();
  const routes: Record<string, [path: string, body?: string]> = {
    read: ["/v1/members?stale=1"],
    demo: ["/v1/commands", "ObserveAccounts"],
    "deal-read": ["/v1/deals"],
    "deal-erase": [`/v1/deals/${"0".repeat(64)}/erasures`, "{}"],
  };
  for (const [whole, [path, body]] of Object.entries(routes))
    for (const scope of [whole, `${whole}:calendar`, `${whole}:`, `x:${whole}`, `${whole}.all`, `${whole}\n`, "call"]) {
      const token = await sign({ scope: `openid ${scope}` });
      const { code } = await askAt(gateway.url + path, { token, ...(body && { body }) });
      t.is(code === "no-scope", scope !== whole, scope);
    }
});

test.serial("a token expires, and its stream ends with it", async (t) => {
  rotate();
  t.is((await read(await issue("read"))).status, 200);
  seconds = 3;
  const token = await issue("read");
  seconds = 600;
  t.true(await (await openStream(gateway.url, token)).ended);
  t.like(await read(token), { status: 401, detail: "the token is not valid: it has expired" });
});

test.serial("without its provider, a gateway uses the keys that it has, or answers 503 until it is back", async (t) => {
  const token = await issue("demo");
  await once(server.close(), "close");
  t.is((await read(token)).status, 403);
  await gateway.stop();
  gateway = await startConfigured(config('scopeClaim = "roles"'));
  t.like([await read(token), await read(token)], Array(2).fill({ status: 503, code: "no-provider" }));
  t.is(gateway.notes.filter((text) => text.includes("cannot fetch the provider's keys")).length, 1);
  await once(server.listen(port, "127.0.0.1"), "listening");
  t.is((await read(token)).status, 200);
});

test.serial(
  "the documented settings accept the tokens of common providers, and no ID token or bound one",
  async (t) => {
    const sign = signer();
    const cognito = { aud: undefined, client_id: audience, token_use: "access", scope: "ledger/read" };
    const marks = [{ at_hash: "x" }, { cnf: { jkt: "x" } }, { typ: "ID" }, { token_use: "id" }, { azp: undefined }];
    const expected: Record<string, Record<number, object[]>> = {
      'audienceClaim = "client_id"\nscopePrefix = "ledger/"': {
        200: [cognito],
        401: [{ ...cognito, client_id: "mail" }],
        403: [{ ...cognito, scope: "read others/read" }],
      },
      [`scopeClaim = "scp roles resource_access.${audience}.roles"\nrequiredClaims = ["azp"]`]: {
        200: [{ scp: "read" }, { roles: ["read"] }, { resource_access: { [audience]: { roles: ["read"] } } }],
        401: marks.map((mark) => ({ roles: ["read"], ...mark })),
        403: [{ scope: "read", resource_access: { mail: { roles: ["read"] } } }],
      },
    };
    const errors: Record<string, string> = { 401: "invalid_token", 403: "insufficient_scope" };
    for (const [settings, byStatus] of Object.entries(expected)) {
      await gateway.stop();
      gateway = await startConfigured(config(settings));
      for (const [wanted, tokens] of Object.entries(byStatus))
        for (const claims of tokens) {
          const { status, headers, detail } = await read(await sign({ azp: "app", ...claims }));
          t.is(`${status}`, wanted, JSON.stringify(claims));
          t.is(
            headers.get("WWW-Authenticate"),
            status === 200 ? null : `Bearer realm="juno", error="${errors[wanted]}"`,
          );
          t.is(gateway.accesses.at(-1)?.refusal, detail);
        }
    }
    t.is((await read()).headers.get("WWW-Authenticate"), 'Bearer realm="juno"');
  },
);

test.serial("old keys serve through an outage of an hour, and no longer than the outage", async (t) => {
  const token = await signer()({ azp: "app", scp: "read" });
  t.is((await read(token)).status, 200);
  const [start, working] = [Date.now(), answer];
  t.teardown(() => mock.timers.reset());
  mock.timers.enable({ apis: ["Date"], now: start });
  const statusAfter = async (ms: number) => {
    mock.timers.setTime(start + ms);
    return (await read(token)).status;
  };
  answer = (_, response) => response.writeHead(502).end();
  t.deepEqual([await statusAfter(providerKeysMs), await statusAfter(providerOutageMs - 60_000)], [200, 200]);
  t.is(await statusAfter(providerOutageMs), 503);
  answer = working;
  t.is(await statusAfter(providerOutageMs), 200);
  rotate();
  t.is(await statusAfter(providerOutageMs + providerKeysMs), 401);
});

test("keys are not fetched in plain text from another machine", (t) => {
  const file = writeConfig(join(folder.path, "plain"), client, section("http://login.example.org/jwks"));
  t.regex(reasonOf(readGatewayConfig(file, {}, {})), /jwksUrl: must be an address with https/);
});
