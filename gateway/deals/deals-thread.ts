/**
 * The thread of a gateway's deals. Private contracts and the syncs of deals.sqlite thus delay no other request.
 *
 * In    calls by Comlink from start-deals.ts; the messages of partners
 * Out   commands and questions for the ledger, through start-deals.ts; messages to partners
 * Owns  deals.sqlite, the private machines, the port for partners
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose, wrap } from "comlink";
import { because } from "../../config/files/because.ts";
import type { Document } from "../../deals/items.ts";
import { openMachine, tryCall } from "../../deals/private-machine.ts";
import type { Decided, Surroundings } from "../../deals/protocol.ts";
import { createParty } from "../../deals/step.ts";
import { explain, resultCodeOf } from "../../ledger/sqlite.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Disclosure } from "../../sdk/check-disclosure.ts";
import type * as Api from "../../sdk/types.ts";
import type { Checked } from "../../wire/types.ts";
import { addressOf, type DealFolder, openDealFolder } from "./cards.ts";
import { disclose } from "./disclose.ts";
import { type Host, inBackground, job, type Ledger, tick } from "./host.ts";
import { tickMs } from "./limits.ts";
import { type Machines, machineAt } from "./machines.ts";
import {
  eraseItem,
  followAll,
  getDeal,
  getDocument,
  listDeals,
  listSteps,
  queryDeal,
  restoreDeals,
  type StepRange,
} from "./operations.ts";
import { partnerAnswers } from "./partner-answers.ts";
import { closeDialer } from "./partner-dialer.ts";
import { listenToPartners, type PartnerServer } from "./partner-server.ts";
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
};

/** The functions of this thread. */
export type DealsService = {
  readonly open: () => Promise<Checked<void>>;
  readonly party: () => Promise<Decided<Api.DealCard>>;
  readonly take: (asked: Asked) => Promise<Taken>;
  readonly list: (after: number, limit: number) => Promise<Decided<Api.DealPage>>;
  readonly get: (deal: string, atLeast: number) => Promise<Decided<Api.DealState>>;
  readonly steps: (deal: string, range: StepRange) => Promise<Decided<Api.DealStepPage>>;
  readonly query: (deal: string, expression: string, atLeast: number) => Promise<Decided<Api.QueryResult>>;
  readonly document: (deal: string, seal: string) => Promise<Decided<Document>>;
  readonly disclose: (deal: string, choice: Api.DealChoice) => Promise<Decided<Disclosure>>;
  readonly erase: (deal: string, seal: string, waitMs: number) => Promise<Decided<Api.DealErasure>>;
  readonly restore: () => Promise<Decided<Api.DealRestoration>>;
  readonly close: () => Promise<void>;
};

const boot: DealsBoot = workerData;
const endpoint = endpointOf(boot.port);
const ledger: Ledger = wrap<Ledger>(endpoint);
const requests: Requests = { active: new Map(), queues: new Map(), bytes: 0 };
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
    const isDamaged = [11, 26].includes(resultCodeOf(error) ?? 0);
    const advice = "is damaged; stop the gateway, move the file away, and run juno deal restore";
    return { ok: false, reason: isDamaged ? `${file} ${advice}` : explain(error, file) };
  }
  const machines: Machines = new Map();
  const host: Host = {
    ...{
      own: await surroundingsOf(me, folder, store, machines),
      party: createParty(),
      store,
      folder,
      machines,
      ledger,
    },
    dialer: { folder, lines: new Map() },
    ...{ waiting: new Map(), jobs: new Map(), pauses: new Map(), compared: new Set(), fetched: new Set() },
    isClosed: false,
  };
  current = host;
  await listen(host);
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
    allows: (hash) => folder.contracts().some((one) => one.hash === hash),
    flawOfContract: (item) => {
      const machine = openMachine(sha256, item);
      return machine.ok ? undefined : machine.reason;
    },
    tryCall: (deal, call) => tryCall(machineAt(machines, store, deal), call),
  };
}

async function onTick(host: Host): Promise<void> {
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
      const server = await listenToPartners(address, { folder: host.folder, answers: partnerAnswers(host), onFailure });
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
  const nameOf = ({ card: { name, principal } }: { readonly card: Api.DealParty }): Api.DealParty => ({
    name,
    principal,
  });
  const partners = new Map(host.folder.partners().map((one) => [one.card.principal, nameOf(one)]));
  return {
    ok: true,
    value: {
      name: host.folder.own()[0]?.card.name ?? null,
      principal: host.own.me,
      partners: [...partners.values()],
      contracts: host.folder.contracts().map(({ path, hash }) => ({ path, hash })),
      ...(listening?.failure !== undefined && { failure: listening.failure }),
    },
  };
}

const service: DealsService = {
  open,
  party,
  take: (asked) => takeStep(opened(), requests, asked),
  list: (after, limit) => listDeals(opened(), after, limit),
  get: (deal, atLeast) => getDeal(opened(), deal, atLeast),
  steps: (deal, range) => listSteps(opened(), deal, range),
  query: (deal, expression, atLeast) => queryDeal(opened(), deal, expression, atLeast),
  document: (deal, seal) => getDocument(opened(), deal, seal),
  disclose: (deal, choice) => disclose(opened(), deal, choice),
  erase: (deal, seal, waitMs) => eraseItem(opened(), deal, seal, waitMs),
  restore: () => job(opened(), "restore", () => restoreDeals(opened())),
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
