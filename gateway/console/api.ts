/** The gateway that this page comes from. */

import { EventSourceParserStream } from "eventsource-parser/stream";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import { booksModule } from "../../sdk/books.ts";
import { type EntryFilter, queryOf } from "../../sdk/events.ts";
import { changesOf } from "../../sdk/http.ts";
import { type Account, type Entry, GatewayError, type HttpLedger } from "../../sdk/index.ts";
import { ledgerAt } from "../../sdk/ledger.ts";
import { pageOf, type RowOptions, type RowPage, searchOf } from "../../sdk/rows.ts";
import { withStaleReads } from "../../sdk/stale-reads.ts";
import type { ModuleSummary, PublishedModule } from "../../sdk/types.ts";
import type { ClusterAnswer } from "./cluster-view.ts";
import type { FloodEvent } from "./flood.ts";
import { type OpenCommands, openCommands } from "./open-commands.ts";
import { openPageGateway, throwNoAnswer } from "./page-gateway.ts";
import type { SavedFile } from "./parts.ts";
import type { Types } from "./typing.ts";

export type Member = {
  readonly role: "validator" | "standby" | "client" | "admin";
  readonly id: number;
  readonly name: string;
  readonly principal: string;
  readonly key?: string;
  readonly former: readonly string[];
};

type BookPart = "balances" | "statement" | "journal";
type Search = Readonly<Record<string, unknown>>;

export type Api = {
  readonly ledger: HttpLedger;
  readonly cluster: () => Promise<ClusterAnswer>;
  readonly flood: (count: number, batched: boolean, signal: AbortSignal) => AsyncGenerator<FloodEvent, void, undefined>;
  readonly modules: () => Promise<readonly ModuleSummary[]>;
  readonly module: (path: string) => Promise<PublishedModule>;
  /** The types of these modules, as of their newest versions. */
  readonly types: (paths: readonly string[]) => Promise<Types>;
  /** The demo's accounts, and whether this client may send its commands. */
  readonly demo: (client: number) => Promise<{ readonly accounts: readonly Account[]; readonly isDemoOn: boolean }>;
  /** One page. The gateway checks the parameters, which come from the address. */
  readonly book: <T>(name: string, part: BookPart, query: Search) => Promise<T>;
  readonly bookFile: (name: string, part: BookPart, query: Search) => Promise<SavedFile>;
  readonly members: () => Promise<readonly Member[]>;
  /** Signed proofs of the changes of the members. */
  readonly changes: () => Promise<readonly string[]>;
  readonly page: (table: string, options: RowOptions) => Promise<RowPage>;
  /** Begins with the gateway's first entry if it no longer has `from`. */
  readonly entriesFrom: HttpLedger["entries"];
  /** The last entries below an index that pass the filter. */
  readonly entriesBefore: (before: number, limit: number, filter: EntryFilter) => Promise<readonly Entry[]>;
  readonly commands: OpenCommands;
};

/** A frozen gateway keeps its connections open. A busy one answers well within this time, after which its threads count as stuck. */
const pollMsMax = 10_000;
/** The log asks for types every second, and modules are rarely upgraded. */
const interfaceKeptMs = 30_000;

/** Reads accept old answers only while `showsLag`, so the page never shows one without saying so. */
export function openApi(token: string | undefined, showsLag: () => boolean): Api {
  const plain = openPageGateway(token);
  // It does not wait for indexes that it has seen: an open page may outlast its cluster, and the next one begins at 1.
  const gateway = withStaleReads(plain, showsLag);
  const ledger = ledgerAt(gateway);
  const commands = openCommands(ledger, token);
  const module: Api["module"] = (path) =>
    gateway.json(`/v1/modules/${path.split("/").map(encodeURIComponent).join("/")}`);
  const interfaceOf = interfaceReader(module);
  const bookPath = (name: string, part: BookPart, query: Search): string =>
    `/v1/books/${encodeURIComponent(name)}/${part}${searchOf(query)}`;
  return {
    ledger,
    module,
    types: async (paths) => {
      const found = (await Promise.all([...new Set(paths)].map(interfaceOf))).flatMap((one) => one ?? []);
      const modules = new Map(found.map((one) => [one.path, one]));
      return { modules, books: modules.has(booksModule) ? (await ledger.books.list()).books : [] };
    },
    demo: (client) => gateway.json(`/v1/accounts?client=${client}`),
    book: (name, part, query) => gateway.json(bookPath(name, part, query)),
    bookFile: async (name, part, query) => {
      const answer = await gateway.request(bookPath(name, part, { format: "csv", bom: 1, ...query }));
      const given = /filename="(.+)"/.exec(answer.headers.get("Content-Disposition") ?? "")?.[1];
      return { name: given ?? `${part}.csv`, content: await answer.blob().catch(throwNoAnswer) };
    },
    commands,
    // Every view needs the names, also before the page knows of a lag.
    members: async () => {
      const { members, removed } = await plain.json<{ members: Member[]; removed: Member[] }>("/v1/members?stale=1");
      return [...members, ...removed];
    },
    changes: () => changesOf(gateway),
    page: (table, options) => pageOf(gateway, table, options),
    entriesFrom: (from, ...rest) =>
      ledger.entries(from, ...rest).catch((error: unknown) => ledger.entries(firstKept(error), ...rest)),
    entriesBefore: async (before, limit, filter) => {
      const path = `/v1/entries${queryOf({ from: -limit, limit }, filter)}&before=${before}`;
      try {
        return (await gateway.json<{ entries: Entry[] }>(path)).entries;
      } catch (error) {
        return (await ledger.entries(firstKept(error), limit, filter)).filter(({ index }) => index < before);
      }
    },
    cluster: () => gateway.json("/v1/cluster", { signal: AbortSignal.timeout(pollMsMax) }),
    flood: async function* (count, batched, signal) {
      const { body } = await gateway.request("/v1/flood", { method: "POST", body: { count, batched }, signal });
      // Safari cannot iterate over a stream.
      const events = body?.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream()).getReader();
      const read = () => events?.read().catch(throwNoAnswer);
      for (let next = await read(); next?.done === false; next = await read())
        yield { [next.value.event ?? "message"]: JSON.parse(next.value.data) };
    },
    modules: async () => (await gateway.json<{ modules: ModuleSummary[] }>("/v1/modules")).modules,
  };
}

/** The gateway's first entry, if the error says that earlier ones are gone. Throws any other error again. */
function firstKept(error: unknown): number {
  if (!(error instanceof GatewayError) || error.code !== "gone") throw error;
  return Number(error.problem.first);
}

/** Resolves with undefined for a path without a module, which a refused call may name. */
function interfaceReader(module: Api["module"]): (path: string) => Promise<ModuleInterface | undefined> {
  const kept = new Map<string, { readonly found: ModuleInterface | undefined; readonly until: number }>();
  return async (path) => {
    const old = kept.get(path);
    if (old !== undefined && old.until > Date.now()) return old.found;
    let keptMs = interfaceKeptMs;
    const found = await module(path).then(
      (published) => published.interface,
      (error: unknown) => {
        if (error instanceof GatewayError && [400, 404, 414].includes(error.status)) return undefined;
        // A gateway that is behind cannot rule a module out.
        if (!(error instanceof GatewayError) || error.code !== "behind") throw error;
        keptMs = 0;
        return old?.found;
      },
    );
    kept.set(path, { found, until: Date.now() + keptMs });
    return found;
  };
}
