/** Starts the gateway's replica with the key and the addresses of its client. */

import { createVersionWatch } from "../../client/contracts/later-versions.ts";
import { publishedModules } from "../../client/contracts/published-modules.ts";
import type { Prover } from "../../client/receipts/with-receipt.ts";
import { healthOf } from "../../cluster/status/health.ts";
import type { ClientConfig } from "../../config/client-config.ts";
import { loadBoundApplication, loadVersion, MissingApplication } from "../../config/files/application-file.ts";
import { addedVersions, missingText, versionPath } from "../../config/files/application-versions.ts";
import { because } from "../../config/files/because.ts";
import { nextKeySigner } from "../../config/files/next-key.ts";
import type { GatewayConfig } from "../../config/gateway-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { readTls } from "../../config/settings/tls-setting.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Checked, ClientId, LogIndex, NodeId } from "../../wire/types.ts";
import { unlessOff } from "../contracts-off.ts";
import { type MemberSource, withCurrentMembers } from "../current-members.ts";
import type { Route } from "../http/route.ts";
import { atLeastMs, lagMs } from "../limits.ts";
import { type BooksIndex, closeBooksIndex, openBooksIndex } from "./books/books-index.ts";
import { booksRoutes } from "./books/books-routes.ts";
import { keptTimeOf } from "./books/earlier-postings.ts";
import { type Changes, openChanges } from "./changes.ts";
import { type Checker, closeChecker, createChecker } from "./checker-link.ts";
import { createEntryWriter, type EntryWriter } from "./entry-text.ts";
import { type Freshness, waitForReplica } from "./fresh-reads.ts";
import { createDelivery, type Delivery } from "./history/delivery.ts";
import { gapsText } from "./history/gaps-text.ts";
import { closeHistory, findVolumes, type History, openHistory, volumesWith } from "./history/history.ts";
import { joinedResults, Missing } from "./history/joined-results.ts";
import { keepHistory, progressOfGaps } from "./history/keep-history.ts";
import { reportingLag, reportingLagIfStale, stillFetching } from "./progress.ts";
import { openReplica, type Replica, type ReplicaOptions } from "./replica.ts";
import type { Results } from "./results.ts";
import { changesRoutes } from "./routes/changes-routes.ts";
import { logRoutes } from "./routes/log-routes.ts";
import { receiptRoutes } from "./routes/receipt-routes.ts";
import { stateRoutes } from "./routes/state-routes.ts";
import { tableRoutes } from "./routes/table-routes.ts";

export type StartedReplica = Replica &
  Freshness & {
    readonly changes: Changes;
    readonly checker: Checker;
    readonly books: BooksIndex;
    readonly history: History;
    readonly delivery: Delivery;
    /** It has no nodes to ask. */
    readonly isOffline: boolean;
  };

/** Keeps its files in the folder `data`. */
export async function startReplica(
  config: ClientConfig,
  {
    data: folder,
    keepEntries = 0,
    application,
  }: Pick<GatewayConfig["gateway"], "data" | "keepEntries" | "application">,
  onNote: (level: "info" | "warn", text: string) => void,
): Promise<Checked<StartedReplica> & { readonly lacksVersion?: true }> {
  const identity = readClientIdentity(config);
  if (!identity.ok) return identity;
  const tls = config.tls === undefined ? undefined : readTls(config.tls);
  if (tls?.ok === false) return tls;
  const { genesis, secretSeed } = identity.value;
  const loaded = await loadBoundApplication(genesis, application, "[gateway] application");
  if (!loaded.ok) return loaded;
  // The checkpoint and the volumes may begin under any version.
  for (const file of addedVersions(application)) await loadVersion(file);
  const engine = await loadEngine("openssl");
  try {
    const asker = {
      genesis,
      client: config.client.id as ClientId,
      sign: (message: Uint8Array) => engine.sign(message, secretSeed),
      signWithNextKey: nextKeySigner(config.client),
      verify: engine.verify,
      timeoutScale: config.client.timeoutScale,
      urls: new Map(config.nodes.map(({ id, url }) => [id as NodeId, url])),
      ...(tls === undefined ? {} : { tls: tls.value }),
    };
    const options = { ...asker, folder, application, onNote };
    return { ok: true, value: startReplicaWith(options, keepEntries) };
  } catch (error) {
    if (error instanceof MissingApplication && application !== undefined)
      return {
        ok: false,
        reason: `the checkpoint needs ${versionPath(application, error.hash)}: ${missingText(error.hash)}`,
        lacksVersion: true,
      };
    return { ok: false, reason: because(error) };
  }
}

/** Throws one line that says what to correct. */
export function startReplicaWith(options: ReplicaOptions, keepEntries = 0): StartedReplica {
  const { genesis, folder: data, onNote } = options;
  const warn = (text: string): void => onNote("warn", text);
  const replica = openReplica(options);
  const history = openHistory({ data, genesis, live: replica.results, warn });
  const changes = openChanges(options, replica.newest);
  const checker = createChecker(replica.state.machine);
  const cluster = Buffer.from(clusterIdOf(sha256, genesis)).toString("hex");
  const books = openBooksIndex({ replica, history, cluster, warn });
  const stopping = new AbortController();
  const delivery = createDelivery(performance.now(), replica.timeoutScale);
  const keeping = { history, delivery, replica, books, keepEntries, onNote, signal: stopping.signal };
  const isOffline = options.follow !== undefined;
  const kept = isOffline ? undefined : keepHistory(keeping);
  const close = async (): Promise<void> => {
    stopping.abort();
    closeBooksIndex(books);
    await Promise.all([changes.close(), closeChecker(checker), replica.close(), kept]);
    closeHistory(history);
  };
  const progress: Replica["progress"] = () => {
    const past = isOffline ? { gaps: [] } : progressOfGaps(keeping);
    const health = [healthOf("books", books.failure, "degraded"), healthOf("history", gapsText(past.gaps), "degraded")];
    const fault = replica.state.fault();
    if (fault !== undefined) health.push(healthOf("state", fault));
    return { ...replica.progress(), ...past, health };
  };
  return {
    ...replica,
    progress,
    changes,
    checker,
    books,
    history,
    delivery,
    isOffline,
    written: { index: 0 },
    close,
  };
}

/** Reads each entry with the id and the members of its own cluster. */
function entryWriterOf({ results, history, state }: StartedReplica): EntryWriter {
  const writers = new WeakMap<Results, EntryWriter>();
  return {
    write: (chunk, from, ...rest) => {
      const index = Math.max(chunk.first, from);
      const [volume] = index < history.live.first ? volumesWith(history, index) : [];
      const { results: own = history.live, genesis = history.genesis } = volume ?? {};
      const writer =
        writers.get(own) ??
        createEntryWriter({
          contracts: state.machine.contracts,
          hasApplication: genesis.application !== undefined,
          reader: createCommandReader(clusterIdOf(sha256, genesis)),
          configurationAt: (at) =>
            own.configurationAfter((at - 1) as LogIndex)?.configuration ?? configurationOf(genesis),
          cutUpTo: () => own.cutUpTo,
          timeOf: results.timeOf,
        });
      writers.set(own, writer);
      return writer.write(chunk, from, ...rest);
    },
  };
}

function refusingGaps(route: Route, replica: StartedReplica): Route {
  const { history, delivery, progress } = replica;
  const handle: Route["handle"] = async (call) => {
    const { volumes } = history;
    const wasFetching = progress().history !== undefined;
    const answer = await route
      .handle(call)
      .catch((error) => (error instanceof Missing ? error.answer : Promise.reject(error)));
    if (answer.status !== 410) return answer;
    if (wasFetching || progress().history !== undefined) {
      const isOver = (): boolean => progress().history === undefined;
      await waitForReplica(replica, () => isOver() || delivery.refused !== undefined, atLeastMs, call.signal);
      await waitForReplica(replica, isOver, lagMs, call.signal);
      return stillFetching(progress()) ?? handle(call);
    }
    // An import may have ended a moment ago.
    findVolumes(history);
    return history.volumes === volumes ? answer : handle(call);
  };
  return { ...route, handle };
}

/** The replica, with results that include the entries of its volumes. */
export function withVolumes(started: StartedReplica): StartedReplica {
  return { ...started, results: joinedResults(started.history, (index) => keptTimeOf(started.books, index)) };
}

/** All routes that read from the replica and its volumes. */
export function replicaRoutes(
  started: StartedReplica,
  prover: Prover,
  askMembersIndex: MemberSource["askMembersIndex"],
): readonly Route[] {
  const replica = { ...withVolumes(started), askMembersIndex };
  const { machine, genesis } = replica.state;
  const { contracts } = machine;
  const entries = entryWriterOf(replica);
  const versions = createVersionWatch((question) => publishedModules(prover, question));
  // Their 410 is about earlier states, which no fetched entry brings back.
  const tables = tableRoutes(replica, versions);
  const ofState = [...tables, ...booksRoutes(replica), ...stateRoutes(replica, prover, versions)];
  const ofLog = [
    ...logRoutes({ origin: genesis.origin?.index, replica, entries, contracts, newest: replica.newest }),
    ...receiptRoutes(replica),
    ...changesRoutes(replica),
  ];
  const guarded = (route: Route): Route =>
    withCurrentMembers(unlessOff(tables.includes(route) ? route : refusingGaps(route, replica), genesis), replica);
  return [
    ...ofLog.map((route) => reportingLag(guarded(route), replica.progress)),
    ...ofState.map((route) => reportingLagIfStale(guarded(route), replica.progress)),
  ];
}
