/** Opens the gateway of a verb that reads the ledger over HTTP, and interprets its failures. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import tls from "node:tls";
import { flawOfToken } from "../cluster/http/guards.ts";
import { certificatesIn } from "../cluster/tls/expiry.ts";
import { readClientConfig } from "../config/client-config.ts";
import { because, unreadable } from "../config/files/because.ts";
import { type Founding, readGenesisFile } from "../config/files/genesis-file.ts";
import { readTextFile } from "../config/files/text-file.ts";
import { readGatewayConfig } from "../config/gateway-config.ts";
import { GatewayError } from "../sdk/errors.ts";
import { type Gateway, openGateway } from "../sdk/http.ts";
import { withStaleReads } from "../sdk/stale-reads.ts";
import type { Checked } from "../wire/types.ts";
import { exitCodes } from "./exit-codes.ts";
import { NoRoom } from "./mirror/spool.ts";
import { visible } from "./print-data.ts";
import { Stop } from "./stop.ts";

export type GatewayFlags = {
  readonly dir: string;
  readonly gateway?: string;
  readonly tokenFile?: string;
  readonly ca?: string;
  readonly stale?: boolean;
};

/** The gateway did not answer, or not yet: a later attempt may succeed. */
export class Unavailable extends Error {}

/** The gateway answers, but its copy of the ledger is not current. */
export class Behind extends Unavailable {}

/** The gateway no longer has the entries or rows that were asked for. */
export function isGone(error: unknown): error is GatewayError & { readonly code: "gone" } {
  return error instanceof GatewayError && error.code === "gone";
}

/** The message and exit code for a failure while reading from a gateway. Throws any other error again. */
export function stopOf(error: unknown): Stop {
  if (error instanceof Stop) return error;
  if (error instanceof GatewayError) return new Stop(error.message, isGone(error) ? exitCodes.failed : exitCodes.usage);
  if (error instanceof Behind) return new Stop(error.message, exitCodes.pending);
  if (error instanceof Unavailable || error instanceof NoRoom) return new Stop(error.message, exitCodes.failed);
  throw error;
}

const retryMs = 250;
const answerMs = 60_000;
/** The least time between two warnings that answers may be old. */
const warningMs = 60_000;

type Stderr = { readonly write: (text: string) => unknown };

/** Its `json` rejects with `Unavailable`, or with the `GatewayError` of a request that is wrong. It warns if answers may be old. */
export function gatewayOf(flags: GatewayFlags, stderr: Stderr, stop?: AbortSignal): Checked<Gateway> {
  const found = findGateway(flags, stderr, stop);
  return found.ok && flags.stale ? { ok: true, value: withStaleReads(found.value) } : found;
}

function findGateway(
  { dir, gateway, tokenFile, ca }: GatewayFlags,
  stderr: Stderr,
  stop?: AbortSignal,
): Checked<Gateway> {
  const flaw = ca === undefined ? undefined : trustOnly(ca);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  if (gateway !== undefined) return openAt(gateway, tokenFile, stderr, stop);
  const file = join(dir, "gateway", "config.toml");
  if (!existsSync(file))
    return {
      ok: false,
      reason: `${file} does not exist; name a gateway with --gateway, or its cluster's folder with --dir`,
    };
  const config = readGatewayConfig(file, {}, {});
  if (!config.ok) return config;
  const own = config.value.gateway;
  const client = readClientConfig(own.client, {}, {});
  const founding = client.ok ? readGenesisFile(client.value.client.genesis) : client;
  if (!founding.ok) return founding;
  const opened = openAt(own.listen, tokenFile ?? own.tokenFile, stderr, stop);
  const refusal = `the gateway at ${own.listen} serves another cluster than the one in ${dir}; name its folder with --dir, or its address with --gateway`;
  return opened.ok ? { ok: true, value: onlyFor(founding.value, opened.value, refusal) } : opened;
}

/** Clusters share their default ports, so another one may answer at the address of one that has stopped. */
function onlyFor({ clusterId }: Founding, gateway: Gateway, refusal: string): Gateway {
  const own = Buffer.from(clusterId).toString("hex");
  const check = (): void => {
    if ((gateway.cluster?.() ?? own) !== own) throw new Stop(refusal, exitCodes.failed);
  };
  return { ...gateway, json: <T>(path: string): Promise<T> => gateway.json<T>(path).finally(check) };
}

/** Asks a gateway of `gatewayOf` again after each answer that says "not yet", until `givesUp` returns true for one. */
export async function jsonWithRetries<T>(
  gateway: Gateway,
  path: string,
  givesUp: (refusal: GatewayError) => boolean,
): Promise<T> {
  for (; ; await sleep(retryMs)) {
    try {
      return await gateway.json<T>(path);
    } catch (error) {
      const cause = error instanceof Unavailable ? error.cause : undefined;
      if (!(cause instanceof GatewayError) || givesUp(cause)) throw error;
    }
  }
}

/** Asks again while the gateway is catching up, for this many seconds; 0 waits forever. */
export function jsonWhenReady<T>(gateway: Gateway, path: string, seconds: number): Promise<T> {
  const until = seconds > 0 ? performance.now() + seconds * 1000 : Number.POSITIVE_INFINITY;
  return jsonWithRetries(gateway, path, ({ retryAfter }) => retryAfter === undefined || performance.now() > until);
}

/** The highest index that the gateway knows to be committed; 0 for an offline gateway, which has no cluster. */
export async function commitIndexAt(gateway: Gateway): Promise<number> {
  type Answer = { readonly commitIndex: number | null; readonly gateway?: { readonly commitIndex?: number } };
  try {
    const cluster = await gateway.json<Answer>("/v1/cluster");
    return Math.max(cluster.commitIndex ?? 0, cluster.gateway?.commitIndex ?? 0);
  } catch (error) {
    if (error instanceof GatewayError) return 0;
    throw error;
  }
}

/** Applies to the whole process, since `fetch` has no option for it. Returns why the file is of no use. */
function trustOnly(file: string): string | undefined {
  try {
    const authorities = certificatesIn(readTextFile(file));
    if (authorities.length === 0) return `${file}: has no certificate in PEM; correct --ca`;
    tls.setDefaultCACertificates(authorities.map(String));
    return undefined;
  } catch (error) {
    return unreadable(error, file, "correct --ca");
  }
}

function lagWarner(stderr: Stderr): (warning: string) => void {
  let warnedAt = Number.NEGATIVE_INFINITY;
  return (warning) => {
    if (performance.now() < warnedAt + warningMs) return;
    warnedAt = performance.now();
    stderr.write(`warning: ${visible(warning)}\n`);
  };
}

function openAt(
  url: string,
  tokenFile: string | undefined,
  stderr: Stderr,
  stop: AbortSignal | undefined,
): Checked<Gateway> {
  if (!/^https?:$/.test(URL.parse(url)?.protocol ?? ""))
    return { ok: false, reason: "--gateway: expected an address such as http://localhost:10300" };
  try {
    const token = tokenFile === undefined ? undefined : readTextFile(tokenFile).trim();
    const flaw = token ? flawOfToken(token) : undefined;
    if (flaw !== undefined) return { ok: false, reason: `${tokenFile}: ${flaw}; correct --token-file` };
    const gateway = openGateway(url, token, lagWarner(stderr));
    const json = <T>(path: string): Promise<T> => {
      const signal = AbortSignal.any([AbortSignal.timeout(answerMs), ...(stop === undefined ? [] : [stop])]);
      return gateway.json<T>(path, { signal }).catch((error: Error) => {
        if (error instanceof GatewayError && error.status === 401)
          error.message += "; name the token's file with --token-file";
        if (error instanceof GatewayError && error.status >= 400 && error.status < 500 && error.status !== 429)
          throw error;
        if (error instanceof GatewayError && error.code === "behind")
          throw new Behind(`${url} is not available: ${error.message.replace("add stale=1", "add --stale")}`, {
            cause: error,
          });
        const cause = because(error.cause ?? error);
        const hint = /self.signed|unable to (verify|get)/.test(cause)
          ? "; name its authority's certificate with --ca"
          : "";
        throw new Unavailable(`${url} is not available: ${hint === "" ? cause : cause.split(";")[0]}${hint}`, {
          cause: error,
        });
      });
    };
    return { ok: true, value: { ...gateway, json } };
  } catch (error) {
    return { ok: false, reason: unreadable(error, tokenFile ?? url, "correct --token-file") };
  }
}
