/**
 * The thread of a gateway's deals. Private contracts and the syncs of deals.sqlite thus delay no other request.
 *
 * In    calls by Comlink from start-deals.ts; the messages of partners
 * Out   commands and questions for the ledger, through start-deals.ts; messages to partners
 * Owns  deals.sqlite, the private machines, the port for partners
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose, wrap } from "comlink";
import { healthOf } from "../../cluster/status/health.ts";
import { because } from "../../config/files/because.ts";
import { tryCall } from "../../deals/private-machine.ts";
import type { Decided, Surroundings } from "../../deals/protocol.ts";
import { createParty } from "../../deals/step.ts";
import { explain } from "../../ledger/sqlite.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import type * as Api from "../../sdk/types.ts";
import type { Checked } from "../../wire/types.ts";
import { addressOf, type DealFolder, openDealFolder } from "./cards.ts";
import { disclose } from "./disclose.ts";
import { type Host, inBackground, job, type Ledger, recordFailure, tick } from "./host.ts";
import { tickMs } from "./limits.ts";
import { damageAdvice, isDamage, type Machines, machineAt } from "./machines.ts";
import {
  eraseItem,
  followAll,
  getDeal,
  getDocument,
  listDeals,
  listSteps,
  queryDeal,
  restoreDeals,
} from "./operations.ts";
import { partnerAnswers } from "./partner-answers.ts";
import { closeDialer } from "./partner-dialer.ts";
import { listenToPartners, type PartnerServer } from "./partner-server.ts";
import { partyOf } from "./show.ts";
import { dealsFileIn, openStore, type Store } from "./store.ts";
import { type Asked, type Requests, type Taken, takeStep } from "./take-step.ts";

export type DealsBoot = {
  readonly port: MessagePort;
  /** The folder of the cards, and the gateway's own. */
  readonly folder: string;
  readonly data: string;
  readonly cluster: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly secretSeed: Uint8Array;
  readonly timeoutScale: number;
};

type Served<F> = F extends (host: Host, ...args: infer Args) => infer Result ? (...args: Args) => Result : never;

/** The functions of this thread. */
export type DealsService = {
  readonly open: () => Promise<Checked<void>>;
  readonly party: () => Promise<Decided<Api.DealCard>>;
  readonly take: (asked: Asked) => Promise<Taken>;
  readonly list: Served<typeof listDeals>;
  readonly get: Served<typeof getDeal>;
  readonly steps: Served<typeof listSteps>;
  readonly query: Served<typeof queryDeal>;
  readonly document: Served<typeof getDocument>;
  readonly disclose: Served<typeof disclose>;
  readonly erase: Served<typeof eraseItem>;
  readonly restore: Served<typeof restoreDeals>;
  readonly close: () => Promise<void>;
};

const boot: DealsBoot = workerData;
const endpoint = endpointOf(boot.port);
const ledger: Ledger = wrap<Ledger>(endpoint);
const requests: Requests = { active: new Map(), queues: new Map() };
/** `oldest` is the fingerprint of the oldest own card. `failure` is why the gateway cannot listen at `bind`. */
let listening:
  | {
      readonly bind: string;
      readonly oldest?: string | undefined;
      readonly server?: PartnerServer;
      readonly failure?: string;
    }
  | undefined;
let current: Host | undefined;
let hasFollowedAll = false;

function opened(): Host {
  if (current === undefined) throw new Error("assert: the deals are opened first");
  return current;
}

async function open(): Promise<Checked<void>> {
  const folder = openDealFolder(boot.folder, (text) => void ledger.warn(text));
  const me = folder.own()[0]?.card.principal;
  if (me === undefined) return { ok: false, reason: `${boot.folder} has no valid card; make one with juno deal card` };
  const file = dealsFileIn(boot.data);
  let store: Store;
  try {
    store = openStore(file, me, Buffer.from(boot.cluster).toString("hex"));
  } catch (error) {
    return { ok: false, reason: isDamage(error) ? `${file} is damaged; ${damageAdvice}` : explain(error, file) };
  }
  const machines: Machines = new Map();
  store.allowed = (hash) => folder.contracts().find((one) => one.hash === hash);
  const own = await surroundingsOf(me, folder, store, machines);
  const host: Host = {
    ...{ own, party: createParty(), store, folder, machines, ledger },
    dialer: { folder, lines: new Map(), timeoutScale: boot.timeoutScale },
    ...{ waiting: new Map(), jobs: new Map(), pauses: new Map(), unproven: new Set(), fetched: new Set() },
    isClosed: false,
  };
  current = host;
  await listen(host);
  await report(host);
  setInterval(() => host.isClosed || inBackground(host, onTick(host)), tickMs);
  return { ok: true, value: undefined };
}

async function surroundingsOf(me: string, folder: DealFolder, store: Store, machines: Machines): Promise<Surroundings> {
  const { sign, verify } = await loadEngine("openssl");
  return {
    me,
    cluster: boot.cluster,
    publicKey: boot.publicKey,
    sign: (message) => sign(message, boot.secretSeed),
    verify,
    sha256,
    disk: store,
    partner: (party) => {
      const found = folder.partners().find(({ card }) => card.principal === party);
      return found && { name: found.card.name, bytesMax: Math.floor(found.gib * 2 ** 30) };
    },
    allows: ({ path, hash }, rules) => {
      const copy = store.allowed(hash);
      return copy?.path === path && (rules === undefined || rules === copy.rules);
    },
    tryCall: (deal, call) => tryCall(machineAt(machines, store, deal), call),
  };
}

function report({ folder, failure }: Host): Promise<void> {
  // The newest card of each party counts.
  const cards = [...folder.own(), ...folder.partners()].reverse();
  const ofStore = failure !== undefined && performance.now() < failure.until ? failure.text : undefined;
  return ledger.onReport({
    health: [healthOf("deals", ofStore), healthOf("partners", listening?.failure)],
    expiries: Object.fromEntries(cards.map(({ card, expiresMs }) => [`card of ${card.name}`, expiresMs])),
  });
}

async function onTick(host: Host): Promise<void> {
  void report(host);
  inBackground(host, listen(host));
  await tick(host);
  if (!hasFollowedAll) hasFollowedAll = await job(host, "follow all", () => followAll(host));
}

/** Follows the address of the newest card, ends the connections of a retired one, and tries again while the port is taken. */
function listen(host: Host): Promise<void> {
  return job(host, "listen", async () => {
    const own = host.folder.own();
    const bind = own[0]?.bind ?? "";
    const oldest = own.at(-1)?.fingerprint;
    const isSame = listening?.bind === bind && listening.oldest === oldest;
    const address = addressOf(bind);
    if (address === undefined || (isSame && listening?.server !== undefined)) return;
    await listening?.server?.close();
    const onFailure = (error: unknown): void => inBackground(host, Promise.reject(error));
    try {
      const server = await listenToPartners(address, {
        folder: host.folder,
        answers: partnerAnswers(host),
        timeoutScale: boot.timeoutScale,
        onFailure,
      });
      listening = { bind, oldest, server };
    } catch (error) {
      const failure = `cannot listen for partners on ${bind}: ${because(error)}; juno deal card --listen or --bind changes that`;
      if (failure !== listening?.failure) void ledger.warn(failure);
      listening = { bind, failure };
    }
  });
}

async function party(): ReturnType<DealsService["party"]> {
  const host = opened();
  await listen(host);
  const partners = new Set(host.folder.partners().map(({ card }) => card.principal));
  return {
    ok: true,
    value: {
      ...partyOf(host, host.own.me),
      partners: [...partners].map((one) => partyOf(host, one)),
      contracts: host.folder.contracts().map(({ path, hash }) => ({ path, hash })),
      ...(listening?.failure !== undefined && { failure: listening.failure }),
    },
  };
}

function served<Args extends unknown[], T>(work: (host: Host, ...args: Args) => Promise<T>) {
  return (...args: Args): Promise<T> =>
    work(opened(), ...args).catch((error: unknown) => {
      recordFailure(opened(), error);
      throw error;
    });
}

const service: DealsService = {
  open,
  party,
  take: served((host, asked) => takeStep(host, requests, asked)),
  list: served(listDeals),
  get: served(getDeal),
  steps: served(listSteps),
  query: served(queryDeal),
  document: served(getDocument),
  disclose: served(disclose),
  erase: served(eraseItem),
  restore: served((host) => job(host, "restore", () => restoreDeals(host))),
  close: async () => {
    const host = opened();
    host.isClosed = true;
    await host.jobs.get("listen");
    await listening?.server?.close();
    closeDialer(host.dialer);
    host.store.db.close();
  },
};

expose(service, endpoint);
