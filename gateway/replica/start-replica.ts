/** Starts the gateway's replica with the key and the addresses of its client. */

import type { Prover } from "../../client/receipts/with-receipt.ts";
import type { ClientConfig } from "../../config/client-config.ts";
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
import { healthOf } from "../health.ts";
import type { Route } from "../http/route.ts";
import { type BooksIndex, closeBooksIndex, openBooksIndex } from "./books/books-index.ts";
import { type Changes, openChanges } from "./changes.ts";
import { type Checker, closeChecker, createChecker } from "./checker-link.ts";
import { createEntryWriter } from "./entry-text.ts";
import type { Freshness } from "./fresh-reads.ts";
import { type InterimOption, openReplica, type Replica } from "./replica.ts";
import { booksRoutes } from "./routes/books-routes.ts";
import { changesRoutes } from "./routes/changes-routes.ts";
import { logRoutes } from "./routes/log-routes.ts";
import { receiptRoutes } from "./routes/receipt-routes.ts";
import { stateRoutes } from "./routes/state-routes.ts";
import { tableRoutes } from "./routes/table-routes.ts";

export type StartedReplica = Replica &
  Freshness & { readonly changes: Changes; readonly checker: Checker; readonly books: BooksIndex };

/** Keeps its files in the folder `data`. */
export async function startReplica(
  config: ClientConfig,
  {
    data: folder,
    keepEntries = 0,
    fetchedHistory,
  }: Pick<GatewayConfig["gateway"], "data" | "keepEntries"> & InterimOption,
  onNote: (level: "info" | "warn", text: string) => void,
): Promise<Checked<StartedReplica>> {
  const identity = readClientIdentity(config);
  if (!identity.ok) return identity;
  const tls = config.tls === undefined ? undefined : readTls(config.tls);
  if (tls?.ok === false) return tls;
  const { genesis, secretSeed } = identity.value;
  const engine = await loadEngine("openssl");
  try {
    const asker = {
      genesis,
      client: config.client.id as ClientId,
      sign: (message: Uint8Array) => engine.sign(message, secretSeed),
      signWithNextKey: nextKeySigner(config.client),
      verify: engine.verify,
      urls: new Map(config.nodes.map(({ id, url }) => [id as NodeId, url])),
      ...(tls === undefined ? {} : { tls: tls.value }),
    };
    const replica = openReplica({ ...asker, folder, keepEntries, onNote, ...(fetchedHistory && { fetchedHistory }) });
    const changes = openChanges(asker, replica.newest);
    const checker = createChecker(replica.state.machine);
    const cluster = Buffer.from(clusterIdOf(sha256, genesis)).toString("hex");
    const books = openBooksIndex({ replica, cluster, warn: (text) => onNote("warn", text) }, folder);
    const close = async (): Promise<void> => {
      closeBooksIndex(books);
      await Promise.all([changes.close(), closeChecker(checker), replica.close()]);
    };
    const progress: Replica["progress"] = () => {
      const own = replica.progress();
      return { ...own, health: [...(own.health ?? []), healthOf("books", books.failure, "degraded")] };
    };
    return { ok: true, value: { ...replica, progress, changes, checker, books, written: { index: 0 }, close } };
  } catch (error) {
    return { ok: false, reason: because(error) };
  }
}

/** All routes that read from the replica. */
export function replicaRoutes(replica: StartedReplica, prover: Prover): readonly Route[] {
  const { machine, genesis } = replica.state;
  const { contracts } = machine;
  const first = configurationOf(genesis);
  const entries = createEntryWriter({
    contracts,
    reader: createCommandReader(clusterIdOf(sha256, genesis)),
    configurationAt: (index) => replica.results.configurationAfter((index - 1) as LogIndex)?.configuration ?? first,
    cutUpTo: () => replica.results.cutUpTo,
    timeOf: replica.results.timeOf,
  });
  return [
    ...logRoutes({ origin: genesis.origin?.index, replica, entries, contracts, newest: replica.newest }),
    ...receiptRoutes(replica),
    ...tableRoutes(replica),
    ...booksRoutes(replica),
    ...changesRoutes(replica),
    ...stateRoutes(replica, prover),
  ];
}
