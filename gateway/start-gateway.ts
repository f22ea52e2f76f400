/**
 * Starts the HTTP gateway in this process: an ordinary client of the cluster, with a server in front of it.
 *
 *     const config = readGatewayConfig("juno-data/gateway/config.toml", process.env, {});
 *     if (!config.ok) throw new Error(config.reason);
 *     const gateway = await startGateway(config.value, { env: process.env, onNote: console.log });
 *     if (!gateway.ok) throw new Error(gateway.reason);
 *     console.log(gateway.value.url);
 *     await gateway.value.stop();
 */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { openClientOf } from "../client/open-client.ts";
import { observe } from "../cluster/status/histogram.ts";
import { watchExpiry } from "../cluster/tls/expiry.ts";
import { because } from "../config/files/because.ts";
import { isTemporary } from "../config/files/encrypted-key.ts";
import { unreadableKey } from "../config/files/next-key.ts";
import { type GatewayConfig, idleSecondsDefault, keyDefaults } from "../config/gateway-config.ts";
import { formatHttpAddress, parseHttpAddress } from "../config/http-address.ts";
import { flawOfServiceFiles, openFilesLimit } from "../config/open-files.ts";
import type { Environment } from "../config/settings/layers.ts";
import { readTls } from "../config/settings/tls-setting.ts";
import { junoVersion } from "../config/version.ts";
import { makeFolder } from "../ledger/inherit-owner.ts";
import { explain } from "../ledger/sqlite.ts";
import { lockFile } from "../ledger/store/lock.ts";
import { sha256 } from "../pools/sha256.ts";
import { clusterIdOf } from "../wire/genesis.ts";
import type { Checked, ClientId } from "../wire/types.ts";
import { type Callers, type ConfigSource, closeCallers, hasNames, identify, openCallers } from "./callers/callers.ts";
import { type Commands, createCommands } from "./commands/commands.ts";
import { recoverCommands } from "./commands/keyed-commands.ts";
import { closeKeys, forgetOwners, type Keys, openKeys } from "./commands/keys.ts";
import {
  closeRelayedClients,
  createRelayedClients,
  hasWaitingCommands,
  type RelayedClients,
  relayConfig,
} from "./commands/relayed-clients.ts";
import { unlessOff } from "./contracts-off.ts";
import { linkDeals } from "./deals/deals-link.ts";
import type { Access } from "./http/access-log.ts";
import { watchHttpsCertificate } from "./http/https-certificate.ts";
import { openapiRoute } from "./http/openapi.ts";
import { type GatewayServer, type ServerOptions, serve } from "./http/server.ts";
import { restartMs } from "./limits.ts";
import { countRequest, createMetrics } from "./metrics.ts";
import { settleOldCommands, watchClientKey, watchFailure } from "./own-key.ts";
import { type Files, readFiles } from "./read-files.ts";
import { knownIndexOf } from "./replica/fresh-reads.ts";
import { unlessForked } from "./replica/progress.ts";
import { type ReplicaLink, startReplicaThread } from "./replica/replica-link.ts";
import { routesOf } from "./routes-of.ts";
import { type OwnStall, watchOwnStall } from "./watch-own-stall.ts";

type Surroundings = {
  readonly env: Environment;
  /** Gets a line for people. */
  readonly onNote: (level: "info" | "warn", text: string) => void;
  /** Gets a line of the access log. */
  readonly onAccess?: (access: Access) => void;
  /** With it, the gateway follows changes of its callers. */
  readonly source?: ConfigSource;
  /** Ends a start that waits for a version of the application. */
  readonly signal?: AbortSignal;
};

/** The callers and the server outlast the gateway's own restarts. */
type Lasting = Surroundings & { readonly callers: Callers; readonly server: { current?: GatewayServer } };

export type RunningGateway = {
  /** With the real port. */
  readonly url: string;
  readonly stop: () => Promise<void>;
  /** Why its keys or its replica do not work; after a stop, why they did not at the end. */
  readonly failure: () => string | undefined;
};

type Refused = {
  readonly ok: false;
  readonly reason: string;
  /** Whether a change of the configuration helps; otherwise the address cannot be used now. */
  readonly configuration: boolean;
  /** Its checkpoint needs a version of the application that the operator has not added yet. */
  readonly lacksVersion?: true;
};

/** Does not wait for the cluster. Starts again by itself with a new key, after damage to its results, or with the state of nodes that no longer have the whole log. */
export async function startGateway(
  config: GatewayConfig,
  given: Surroundings,
): Promise<{ readonly ok: true; readonly value: RunningGateway } | Refused> {
  const lack = flawOfServiceFiles(openFilesLimit());
  if (lack !== undefined) return { ok: false, reason: lack, configuration: true };
  const callers = await openCallers(config, given.source, (text) => given.onNote("warn", text));
  const surroundings: Lasting = { ...given, callers, server: {} };
  const start = (): Promise<Attempt> => startOnce(config, surroundings);
  const started = await startUntilItWorks(start, ({ lacksVersion }) => lacksVersion === true, given);
  if (!started.ok) {
    closeCallers(callers);
    return started;
  }
  const { url } = started.value;
  const stopping = new AbortController();
  let current = Promise.resolve(started.value);
  let newest = started.value;
  const startAgain = async (old: StartedGateway): Promise<StartedGateway> => {
    if (stopping.signal.aborted) return old;
    await surroundings.server.current?.pause();
    await old.stop();
    if (stopping.signal.aborted) return old;
    const next = await startUntilItWorks(
      () => start().catch((error: unknown) => ({ ok: false, reason: because(error), configuration: false })),
      () => true,
      { ...given, signal: stopping.signal },
    );
    if (!next.ok) return old;
    newest = next.value;
    void newest.restart.then(onRestart);
    return newest;
  };
  const onRestart = (what: string): void => {
    surroundings.onNote("info", `starting again with ${what}`);
    current = current.then(startAgain);
  };
  void started.value.restart.then(onRestart);
  const stop = async (): Promise<void> => {
    stopping.abort();
    closeCallers(callers);
    await surroundings.server.current?.close();
    await (await current).stop();
  };
  return { ok: true, value: { url, stop, failure: () => newest.failure() } };
}

type Attempt = { readonly ok: true; readonly value: StartedGateway } | Refused;

/** Returns the last attempt, which has failed if `mayRetry` or the signal ends them. Reports each new reason for a retry. */
async function startUntilItWorks(
  start: () => Promise<Attempt>,
  mayRetry: (refused: Refused) => boolean,
  { onNote, signal }: Pick<Surroundings, "onNote" | "signal">,
): Promise<Attempt> {
  for (let reported = ""; ;) {
    const next = await start();
    if (next.ok || !mayRetry(next)) return next;
    if (next.reason !== reported)
      onNote("warn", `the gateway does not serve, and tries again every ${restartMs / 1000} s: ${next.reason}`);
    reported = next.reason;
    await sleep(restartMs, undefined, { signal }).catch(() => undefined);
    if (signal?.aborted) return next;
  }
}

/** `restart` resolves with what the gateway has got that needs a new start. */
type StartedGateway = RunningGateway & { readonly restart: Promise<string> };

async function startOnce(config: GatewayConfig, { env, onNote, onAccess, callers, server }: Lasting): Promise<Attempt> {
  const files = readFiles(config, env);
  if (!files.ok) return { ...files, configuration: !isTemporary(files) };
  // Closes everything in reverse order if a step fails, and otherwise in `stop`.
  await using opened = new AsyncDisposableStack();
  const keys = openFolder(config.gateway, hasNames(callers), opened);
  if (!keys.ok) return { ...keys, configuration: false };
  const client = await openClientOf(config.gateway.client, env, { checksIdleLinks: true });
  if (!client.ok) return { ...client, configuration: true };
  opened.use(client.value.client);
  const replica = await startReplicaThread({
    client: files.value.client,
    gateway: config.gateway,
    onNote,
    query: client.value.client.query,
    askMembersIndex: async () => (await client.value.client.currentConfiguration()).index,
  });
  if (!replica.ok) return { ...replica, configuration: false };
  opened.defer(replica.value.close);
  await settleOldCommands(keys.value, replica.value, files.value.identity, client.value.client.id as ClientId);
  const restart = whenToRestart(files.value, replica.value, opened);
  const keyFailure = (): string | undefined => unreadableKey(files.value.client.client.key);
  opened.defer(watchFailure(keyFailure, (text) => onNote("warn", text)));
  const relayedClients = createRelayedClients(await relayConfig(files.value, replica.value.newest));
  opened.defer(watchCertificate(files.value, onNote));
  opened.defer(() => closeRelayedClients(relayedClients));
  const metrics = createMetrics();
  const stopping = new AbortController();
  opened.defer(() => stopping.abort());
  const cluster = clusterIdOf(sha256, files.value.genesis);
  const commands = createCommands({
    client: client.value.client,
    cluster,
    keys: keys.value,
    keyFailure,
    searchLog: replica.value.searchLog,
    progress: replica.value.progress,
    relayLimits: config.gateway,
    stopped: stopping.signal,
    onSettled: ({ latencyMs }) => observe(metrics.commands, latencyMs),
  });
  recoverCommands(commands);
  const warn = (text: string): void => onNote("warn", text);
  const deals = linkDeals({
    ...config.gateway,
    identity: files.value.identity,
    commands,
    replica: replica.value,
    warn,
  });
  opened.defer(deals.close);
  const streams = () => server.current?.streams() ?? 0;
  const https = opened.use(config.tls && watchHttpsCertificate(config.tls, warn));
  const routes = routesOf({
    config,
    files: files.value,
    commands,
    relayedClients,
    deals,
    replica: replica.value,
    metrics,
    streams,
    https,
    stall: opened.use(watchCommands(files.value, commands, relayedClients, replica.value)),
  }).map((route) => unlessForked(unlessOff(route, files.value.genesis), replica.value.progress));
  const serving: ServerOptions = {
    ...placeOf(config),
    cluster: Buffer.from(commands.cluster).toString("hex"),
    identify: async (request) => deals.identify(request.headers) ?? identify(callers, files.value.token, request),
    onAccess: (access) => void ((config.gateway.accessLog ?? hasNames(callers)) && onAccess?.(access)),
    routes: [...routes, ...replica.value.routes, openapiRoute(routes, replica.value.describe, junoVersion())],
    onAnswered: ({ route, status, ms }) => countRequest(metrics, route, status, ms),
    onFailure: (error) => onNote("warn", `a request failed: ${because(error)}`),
  };
  server.current?.resume(serving);
  try {
    server.current ??= await serve(serving);
  } catch (error) {
    return { ok: false, reason: flawOfListening(config.gateway.listen, error), configuration: false };
  }
  const running = opened.move();
  const url = formatHttpAddress(server.current.address).replace(
    /^http:/,
    config.tls === undefined ? "http:" : "https:",
  );
  const failure = (): string | undefined => failureOf(keys.value, replica.value);
  return { ok: true, value: { url, restart, failure, stop: () => running.disposeAsync() } };
}

function failureOf(keys: Keys, replica: ReplicaLink): string | undefined {
  return keys.failure ?? replica.progress().failure;
}

function whenToRestart(
  { client, identity }: Files,
  replica: ReplicaLink,
  opened: AsyncDisposableStack,
): Promise<string> {
  return new Promise((resolve) => {
    void replica.restart.then(resolve);
    opened.defer(watchClientKey(client, identity, replica.newest, () => resolve("its new key")));
  });
}

function watchCommands(
  { client }: Files,
  commands: Commands,
  relayedClients: RelayedClients,
  replica: ReplicaLink,
): OwnStall {
  // `underWay` includes commands that are not signed yet. A flood bypasses it, and shows only in `inFlight`.
  const isWaiting = (): boolean =>
    commands.underWay > 0 || commands.client.status().inFlight > 0 || hasWaitingCommands(relayedClients);
  return watchOwnStall(
    () => ({ commitIndex: knownIndexOf(replica), isWaiting: isWaiting() }),
    client.client.timeoutScale,
  );
}

function watchCertificate({ client }: Files, onNote: Surroundings["onNote"]): () => void {
  const tls = client.tls && readTls(client.tls);
  return watchExpiry(tls?.ok ? tls.value : undefined, (text) => onNote("warn", text));
}

/** Locks the gateway's folder, and opens the commands that it has written there. */
function openFolder(
  gateway: GatewayConfig["gateway"],
  hasCallers: boolean,
  opened: AsyncDisposableStack,
): Checked<Keys> {
  const { data: folder, keyHours, keyBytesMax } = { ...keyDefaults, ...gateway };
  try {
    makeFolder(folder, 0o700);
    const lock = lockFile(join(folder, "gateway.lock"));
    if (lock === "held") return { ok: false, reason: `${folder} is in use by a running gateway; stop that one first` };
    opened.defer(lock.release);
    const keys = openKeys(folder, { keyHours, keyBytesMax });
    opened.defer(() => closeKeys(keys));
    if (!hasCallers) forgetOwners(keys);
    return { ok: true, value: keys };
  } catch (error) {
    return { ok: false, reason: explain(error, folder) };
  }
}

/** Where the server listens, and for whom. */
function placeOf({
  gateway: { listen, hosts, origins, idleSeconds = idleSecondsDefault },
  tls,
}: GatewayConfig): Pick<ServerOptions, "address" | "guards" | "tls" | "idleMs"> {
  const parsed = parseHttpAddress(listen.replace(/^https:/, "http:"));
  if (!parsed.ok) throw new Error(`assert: ${listen} was checked`);
  const { host } = parsed.address;
  return {
    address: parsed.address,
    guards: { host, scheme: tls === undefined ? "http" : "https", hosts, origins },
    idleMs: idleSeconds * 1000,
    tls,
  };
}

function flawOfListening(url: string, error: unknown): string {
  const isTaken = error instanceof Error && "code" in error && error.code === "EADDRINUSE";
  return `[gateway] listen: cannot listen on ${url}: ${isTaken ? "the port is taken; choose another one" : because(error)}`;
}
