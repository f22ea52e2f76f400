/** The gateway's configuration: where it answers HTTP, whose key it signs with, and where the nodes report their health. */
import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Checked } from "../wire/types.ts";
import { unreadable } from "./files/because.ts";
import { readTextFile } from "./files/text-file.ts";
import { isLoopback, parseHttpAddress } from "./http-address.ts";
import { juno } from "./juno-command.ts";
import type { Environment, Overrides } from "./settings/layers.ts";
import { idMax } from "./settings/node-keys.ts";
import { type Contradiction, readSettings } from "./settings/read-settings.ts";
import { renderSettings } from "./settings/render-settings.ts";
import {
  application,
  path,
  type SectionsOf,
  type Setting,
  shortName,
  texts,
  toggle,
  wholeNumber,
} from "./settings/setting.ts";

/** Without `hash`, the caller is revoked. */
export type CallerConfig = {
  readonly name: string;
  readonly scopes: readonly string[];
  readonly hash?: string;
  readonly rate?: number;
};

export type OidcConfig = {
  readonly issuer: string;
  readonly audience: string;
  readonly jwksUrl: string;
  readonly scopeClaim: string;
  readonly scopePrefix?: string;
  readonly audienceClaim?: string;
  readonly requiredClaims?: readonly string[];
  readonly refusedClaims?: readonly string[];
  readonly rate?: number;
};

/** As in the file; what each key means stands below. */
export type GatewayConfig = {
  readonly gateway: {
    readonly listen: string;
    readonly client: string;
    readonly unsigned: boolean;
    readonly data: string;
    readonly application?: string;
    readonly keepEntries?: number;
    readonly keyHours?: number;
    readonly keyBytesMax?: number;
    readonly flood: boolean;
    readonly tokenFile?: string;
    readonly hosts: readonly string[];
    readonly origins: readonly string[];
    readonly idleSeconds?: number;
    readonly accessLog?: boolean;
    readonly relayCalls?: readonly string[];
    readonly relayBytesMax?: number;
  };
  readonly node: readonly { readonly id: number; readonly http: string; readonly tokenFile?: string }[];
  readonly tls?: { readonly cert: string; readonly key: string };
  readonly oidc?: OidcConfig;
  readonly caller?: readonly CallerConfig[];
};

/** They mark ID tokens, and tokens that are bound to a key (RFC 7800), whose possession the gateway cannot check. */
export const refusedClaimsDefault: readonly string[] = ["at_hash", "c_hash", "cnf"];

/** Requests a second of one caller. */
export const rateDefault = 1_000;
export const rateMax = 1_000_000;
/** Above the 60 s for which nginx and the load balancers of AWS keep an idle connection. */
export const idleSecondsDefault = 75;

/** A token has 256 random bits, so a fast hash without salt protects it. */
export function tokenHash(token: string): string {
  return hash("sha256", token);
}

/** The folder with the cards of a gateway's private deals. They belong to its client, whose config.toml this is. */
export function dealFolderOf(clientConfig: string): string {
  return join(dirname(clientConfig), "deals");
}

/** Deals are on once the party has made its own card. */
export function hasDeals(clientConfig: string): boolean {
  return existsSync(join(dealFolderOf(clientConfig), "own"));
}

/** The scope itself, or `call` for that of a module or a command. Undefined for any other text, such as `read:calendar`. */
export function kindOfScope(scope: string): string | undefined {
  if (/^call:\w+(\/\w+)*(\.\w+)?$/.test(scope)) return "call";
  return /^(read|relay|publish|policy|demo|deal-(read|write|pay|disclose|erase))$/.test(scope) ? scope : undefined;
}

export function flawOfScope(scope: string): string | undefined {
  return kindOfScope(scope) !== undefined
    ? undefined
    : "a scope is read, relay, publish, policy, demo, call:MODULE or call:MODULE.COMMAND; for deals deal-read, deal-write, deal-pay, deal-disclose or deal-erase";
}

const rate: Setting<number> = {
  ...wholeNumber("Requests a second; each command of a batch counts as one.", { min: 1, max: rateMax }),
  sample: rateDefault,
  isOptional: true,
};

export const keyDefaults: { readonly keyHours: number; readonly keyBytesMax: number } = {
  keyHours: 24,
  keyBytesMax: 8 * 2 ** 30,
};

const sections: SectionsOf<GatewayConfig> = {
  gateway: {
    kind: "table",
    about: "The HTTP server. Without tokens, it answers only its own user and root.",
    settings: {
      listen: httpUrl("Where it answers: http://host:port, or https with [tls].", "http://127.0.0.1:10300", [
        "http",
        "https",
      ]),
      client: path("The client's config.toml. Its key signs commands, which is faster if no other program uses it.", {
        sample: "../client2/config.toml",
      }),
      unsigned: toggle(
        "Signs the commands it gets; false: passes on only commands that their sender has signed.",
        true,
      ),
      data: path("Its own folder.", { fallback: "data" }),
      application,
      keepEntries: wholeNumber("Entries to keep in its copy of the log; older ones are deleted. 0 keeps all.", {
        min: 0,
        max: 2 ** 40,
        fallback: 0,
      }),
      keyHours: wholeNumber(
        "How long an Idempotency-Key is remembered after its result, counting only hours in which the gateway runs.",
        {
          min: 1,
          max: 24 * 3660,
          fallback: keyDefaults.keyHours,
        },
      ),
      keyBytesMax: wholeNumber(
        "Space for idempotency keys and their results. When it is used up, new commands are refused.",
        {
          min: 2 ** 16,
          max: 2 ** 50,
          fallback: keyDefaults.keyBytesMax,
        },
      ),
      flood: toggle("Lets the console send thousands of transfers. Only on an address of this machine.", false),
      tokenFile: path("A token that allows everything. Named callers are safer: see juno gateway token.", {
        sample: "token",
        isOptional: true,
      }),
      hosts: texts("Further host names that it answers to, such as a proxy's; * stands for one label. Needs tokens."),
      origins: texts('Origins of other web pages that may call it, as in ["https://books.example.org"].'),
      idleSeconds: {
        ...wholeNumber("How long an idle connection stays open; set it higher than the load balancer's idle timeout.", {
          min: 1,
          max: 7200,
        }),
        sample: idleSecondsDefault,
        isOptional: true,
      },
      relayCalls: {
        ...optionalTexts("Of the commands that end users have signed, it relays only these.", ["std/money.transfer"]),
        check: (calls = []) =>
          calls.every((one) => kindOfScope(`call:${one}`))
            ? undefined
            : "each must be MODULE, MODULE.COMMAND or policy",
      },
      relayBytesMax: {
        ...wholeNumber("The largest command of an end user that it relays, with its signatures.", {
          min: 1,
          max: 2 ** 20,
        }),
        sample: 1024,
        isOptional: true,
      },
      accessLog: {
        about: "Logs each request. By default it is on if the gateway has named callers or [oidc].",
        schema: { type: "boolean" },
        expects: "true or false",
        sample: true,
        isOptional: true,
      },
    },
  },
  node: {
    kind: "list",
    about: "Where each node reports its health: its [listen] http.",
    settings: {
      id: wholeNumber("its id in the genesis.", { min: 0, max: idMax }),
      http: httpUrl("its address.", undefined, ["http"]),
      tokenFile: path("the token that it asks for; needed if it is on another machine.", {
        sample: "token",
        isOptional: true,
      }),
    },
  },
  tls: {
    kind: "optional",
    about: "The certificate for https.",
    settings: {
      cert: path("The certificate, followed by any intermediate certificates.", { sample: "tls/cert.pem" }),
      key: path("Its private key; only its owner may read the file.", { sample: "tls/key.pem" }),
    },
  },
  oidc: {
    kind: "optional",
    about: "Accepts the access tokens of an OIDC provider.",
    settings: {
      issuer: text("Exactly as in the tokens' claim iss.", "https://login.example.org"),
      audience: text("The gateway's name in the tokens' claim aud.", "https://ledger.example.org"),
      jwksUrl: {
        ...text("The address of the provider's public keys.", "https://login.example.org/jwks"),
        check: flawOfKeysUrl,
      },
      scopeClaim: {
        ...text("The claims that have the scopes, separated by spaces; a.b is a nested claim.", ""),
        fallback: "scope",
      },
      scopePrefix: { ...text("Stands before each scope; scopes without it are ignored.", "ledger/"), isOptional: true },
      audienceClaim: { ...text("The claim that has the audience, instead of aud.", "client_id"), isOptional: true },
      requiredClaims: optionalTexts("Tokens without one of these claims are refused.", ["azp"]),
      refusedClaims: optionalTexts("Tokens with one of these claims are refused.", refusedClaimsDefault),
      rate,
    },
  },
  caller: {
    kind: "list",
    about: "The named callers; juno gateway token adds them. A running gateway follows changes of this list.",
    settings: {
      name: { ...shortName("Its name in the access log, and the owner of its idempotency keys."), sample: "shop" },
      scopes: {
        ...texts("What it may do."),
        check: (scopes) => scopes.map(flawOfScope).find((flaw) => flaw !== undefined),
      },
      hash: {
        about: "The SHA-256 of its token. Without it, the caller is revoked.",
        schema: { type: "string", pattern: "^[0-9a-f]{64}$" },
        expects: "64 hex digits",
        sample: "",
        isOptional: true,
      },
      rate,
    },
  },
};

function text(about: string, sample: string): Setting<string> {
  return { about, schema: { type: "string", minLength: 1 }, expects: "a text", sample };
}

function optionalTexts(about: string, sample: readonly string[]): Setting<readonly string[]> {
  const { schema, expects } = texts(about);
  return { about, schema, expects, sample, isOptional: true };
}

/** Anyone who can replace the keys on their way can sign tokens. */
function flawOfKeysUrl(address: string): string | undefined {
  const { protocol, hostname = "" } = URL.parse(address) ?? {};
  const isSafe = protocol === "https:" || (protocol === "http:" && isLoopback(hostname.replace(/^\[|\]$/g, "")));
  return isSafe ? undefined : "must be an address with https://, or with http:// on this machine";
}

function httpUrl(about: string, fallback: string | undefined, schemes: readonly string[]): Setting<string> {
  const expects = schemes.map((scheme) => `${scheme}://host:port`).join(" or ");
  return {
    about,
    schema: { type: "string", minLength: 1 },
    expects,
    sample: "http://127.0.0.1:10200",
    ...(fallback === undefined ? {} : { fallback }),
    check: (url) => {
      const isKnown = schemes.some((scheme) => url.startsWith(`${scheme}://`));
      return isKnown && parseHttpAddress(url.replace(/^https:/, "http:")).ok ? undefined : `must be ${expects}`;
    },
  };
}

/** Reads and checks a gateway's configuration; the reason has one line for each mistake, with the key and how to correct it. */
export function readGatewayConfig(file: string, env: Environment, overrides: Overrides): Checked<GatewayConfig> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, `correct the path, or make a cluster with ${juno} init`) };
  }
  return parseGatewayConfig({ file, text, env, overrides });
}

/** The same for a text that is not yet in its file. */
export function parseGatewayConfig(sources: Parameters<typeof readSettings>[1]): Checked<GatewayConfig> {
  const read = readSettings<GatewayConfig>(sections, sources, contradictions);
  return read.ok ? { ok: true, value: read.value.settings } : read;
}

/** The configuration as a TOML file with a comment for each key; paths may be relative to the file. */
export function renderGatewayConfig(config: GatewayConfig): string {
  return renderSettings<GatewayConfig>("Juno: the configuration of the HTTP gateway.", sections, {
    ...config,
    gateway: { ...keyDefaults, ...config.gateway },
  });
}

/** Whether every caller has to send a token. */
export function hasTokens({ gateway, oidc, caller = [] }: GatewayConfig): boolean {
  return gateway.tokenFile !== undefined || oidc !== undefined || caller.length > 0;
}

function contradictions(config: GatewayConfig): readonly Contradiction[] {
  const { gateway, node, tls, caller = [] } = config;
  const { listen, flood, hosts } = gateway;
  const found: Contradiction[] = [];
  const refuse = (key: string, reason: string) => found.push({ section: "gateway", key, reason });
  if (listen.startsWith("https:") && tls === undefined) {
    refuse("listen", "needs a certificate; add the section [tls] with cert and key");
  }
  if (listen.startsWith("http:") && tls !== undefined) {
    refuse("listen", "would not be encrypted although there is a section [tls]; write https:// or remove [tls]");
  }
  const parsed = parseHttpAddress(listen.replace(/^https:/, "http:"));
  const isOpen = parsed.ok && !isLoopback(parsed.address.host);
  // A proxy that runs as root, or as the gateway's user, would let everyone in.
  if (hosts.length > 0 && !hasTokens(config))
    refuse(
      "hosts",
      `others reach the gateway by these names; name a caller with ${juno} gateway token, or add tokenFile`,
    );
  if (isOpen && !hasTokens(config)) {
    refuse(
      "listen",
      `other machines reach this address; add tokenFile, name a caller with ${juno} gateway token, or listen on 127.0.0.1`,
    );
  }
  if (isOpen && flood) refuse("flood", "must be false where other machines reach the gateway");
  for (const [item, { id }] of node.entries()) {
    if (node.findIndex((other) => other.id === id) === item) continue;
    found.push({ section: "node", item, key: "id", reason: "must not repeat the id of an earlier item" });
  }
  for (const key of ["name", "hash"] as const) {
    const seen = new Set<string | undefined>();
    for (const [item, { [key]: value }] of caller.entries()) {
      if (value !== undefined && seen.has(value))
        found.push({ section: "caller", item, key, reason: `must not repeat the ${key} of an earlier item` });
      seen.add(value);
    }
  }
  return found;
}
