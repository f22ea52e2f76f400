/** Runs the protocol of deals (deals/step.ts) in a gateway: reads the ledger, performs the effects, and fetches what the party lacks. */
import { because } from "../../config/files/because.ts";
import { isAtHead } from "../../deals/draft.ts";
import { sealOf } from "../../deals/items.ts";
import {
  type Decided,
  type Effect,
  type Event,
  type Refusal,
  refusal,
  type Surroundings,
  type Verdict,
  type View,
  type Wanted,
} from "../../deals/protocol.ts";
import { eraseCommand } from "../../deals/public-step.ts";
import { type Party, step } from "../../deals/step.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { resultCodeOf } from "../../ledger/sqlite.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Receipt } from "../../sdk/check-receipt.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { DealFolder } from "./cards.ts";
import { retryMs, tickMs } from "./limits.ts";
import { damageAdvice, isDamage, type Machines } from "./machines.ts";
import { askPartner, type Dialer } from "./partner-dialer.ts";
import type { PublicRows, RowQuestion } from "./public-rows.ts";
import type { Report } from "./start-deals.ts";
import {
  addDocument,
  dealsWithPendingSteps,
  missingDocuments,
  partiesOf,
  purge,
  receiptOf,
  type Store,
  saveReceipt,
  setDeclared,
  undeclaredErasures,
  write,
} from "./store.ts";

/** The functions of the thread that answers HTTP. */
export type Ledger = {
  readonly readRows: (question: RowQuestion) => Promise<Decided<PublicRows>>;
  /** Of the clients with these ids; undefined for one that is no member any more. */
  readonly presentKeys: (clients: readonly number[]) => Promise<readonly (Uint8Array | undefined)[]>;
  readonly members: () => Promise<readonly NamedMember[]>;
  /** Waits a while for the latest change of the members. Says why `members` may lack it, in words that continue "the gateway". */
  readonly doubtAboutMembers: (use: "read" | "step") => Promise<string | undefined>;
  /** Sends a command as the gateway's client. Undefined if its result is unknown. */
  readonly send: (payload: Uint8Array) => Promise<{ index: number; ok: boolean; text: string } | undefined>;
  /** The validators' receipt for a deal's row; undefined if they do not answer. */
  readonly prove: (
    deal: string,
    atLeast: number,
  ) => Promise<{ index: number; head: string; receipt: Receipt } | undefined>;
  readonly isConnected: () => Promise<boolean>;
  readonly onReport: (report: Report) => Promise<void>;
  readonly warn: (text: string) => Promise<void>;
};

export type Host = {
  readonly own: Surroundings;
  readonly party: Party;
  readonly store: Store;
  readonly folder: DealFolder;
  readonly machines: Machines;
  readonly dialer: Dialer;
  readonly ledger: Ledger;
  /** By key: requests that wait for their verdict. */
  readonly waiting: Map<string, PromiseWithResolvers<Verdict>>;
  /** Work under way, by a name that says what it is, so that none of it runs twice at once. */
  readonly jobs: Map<string, Promise<unknown>>;
  /** By the name of a job: when it may be tried again, by `performance.now`. */
  readonly pauses: Map<string, number>;
  /** Deals whose last step has no stored receipt. */
  readonly unproven: Set<string>;
  /** Deals whose steps are being fetched. Their documents follow once the steps are complete. */
  readonly fetched: Set<string>;
  /** Of the store, until this time by `performance.now`. */
  failure?: { readonly text: string; readonly until: number };
  isClosed: boolean;
};

/** Damage lasts until the file is replaced. Another failure, such as a full disk, counts for `retryMs`. */
export function recordFailure(host: Host, error: unknown): void {
  if (isDamage(error)) host.failure = { text: `deals.sqlite is damaged; ${damageAdvice}`, until: Infinity };
  else if (resultCodeOf(error) !== undefined && host.failure?.until !== Infinity)
    host.failure = { text: `deals.sqlite: ${because(error)}`, until: performance.now() + retryMs };
}

/** Joins the job of this name, or starts it. */
export function job<T>({ jobs }: Host, name: string, work: () => Promise<T>): Promise<T> {
  // Jobs of one name have one type.
  const running = (jobs.get(name) as Promise<T> | undefined) ?? work().finally(() => jobs.delete(name));
  jobs.set(name, running);
  return running;
}

/** For work that nobody awaits. A failure, as of the disk, is logged at most once in `retryMs`. */
export function inBackground(host: Host, work: Promise<unknown>): void {
  work.catch((error: unknown) => {
    recordFailure(host, error);
    if (!host.isClosed && isDue(host, "warn")) void host.ledger.warn(`deals: ${because(error)}`);
  });
}

function startJob(host: Host, name: string, work: () => Promise<unknown>): void {
  if (!host.jobs.has(name)) inBackground(host, job(host, name, work));
}

/** True at most once in this time for each name. */
function isDue({ pauses }: Host, name: string, ms = retryMs): boolean {
  const now = performance.now();
  if (now < (pauses.get(name) ?? 0)) return false;
  pauses.set(name, now + ms);
  return true;
}

/** Performs the effects of an event, and returns them. If a write throws, the later effects do not happen. */
export function handle(host: Host, event: Event): readonly Effect[] {
  const effects = step(host.party, event, host.own);
  for (const effect of effects) {
    if (effect.kind === "write") write(host.store, effect.write);
    else if (effect.kind === "answer") host.waiting.get(effect.key)?.resolve(effect.verdict);
    else if (effect.kind === "propose") inBackground(host, propose(host, effect));
    else if (effect.kind === "submit") startJob(host, `submit ${effect.head}`, () => submit(host, effect));
  }
  return effects;
}

async function propose(host: Host, { to, head, proposal }: Extract<Effect, { kind: "propose" }>): Promise<void> {
  const answer = await askPartner(host.dialer, to, "propose", proposal);
  const key = host.party.attempts.get(head)?.key ?? "";
  try {
    handle(host, { kind: "signature", head, from: to, answer });
  } catch (error) {
    host.waiting.get(key)?.reject(error);
  }
}

async function submit(host: Host, { deal, head, command }: Extract<Effect, { kind: "submit" }>): Promise<void> {
  const result = await host.ledger.send(command);
  if (result === undefined) return;
  const { index, ok, text } = result;
  const others = ok ? partiesOf(host.store, deal).filter((one) => one !== host.own.me) : [];
  const notices = others.map((one) => askPartner(host.dialer, one, "settled", { deal, index }));
  const view = await followDeal(host, deal, { atLeast: index });
  if (view.ok && !ok) handle(host, { kind: "refused", head, index, text, view: view.value });
  await Promise.all(notices);
  // Each further try would be another entry in the log.
  if (!ok && host.store.held(head)?.state === "pending")
    await new Promise((resolve) => setTimeout(resolve, retryMs).unref());
}

export type Following = Partial<Pick<RowQuestion, "atLeast" | "waitMs" | "withErasures">> & {
  readonly mayFetch?: boolean;
};

/** Reads the deal's row, and brings the store to its head if that is possible. Use the view before anything else is awaited. */
export async function followDeal(host: Host, id: string, options: Following = {}): Promise<Decided<PublicRows>> {
  const { store } = host;
  const { mayFetch = true, ...asked } = options;
  for (let isStuck = false; ;) {
    const atLeast = Math.max(asked.atLeast ?? 0, store.deal(id)?.index ?? 0);
    const read = await host.ledger.readRows({ ...asked, atLeast, deal: id });
    if (!read.ok) return read;
    const view = read.value;
    if (view.index < (store.deal(id)?.index ?? 0)) continue;
    const effects = handle(host, { kind: "follow", deal: id, view });
    const wanted = effects.find((effect) => effect.kind === "fetch")?.wanted;
    if (wanted === undefined && host.fetched.delete(id)) inBackground(host, fetchDocuments(host, id));
    const { step: proven, isFormer } = receiptOf(store, id) ?? {};
    if (store.held(view.row?.head ?? "")?.state === "done" && (isFormer || proven !== view.row?.steps)) {
      host.unproven.add(id);
      proveAll(host);
    }
    if (wanted === undefined || isStuck || !mayFetch) return read;
    isStuck = !(await job(host, `fetch ${id}`, () => fetchSteps(host, wanted)));
  }
}

/** Stores a new receipt, so that the party can disclose without the cluster. False if the validators do not answer. */
export async function proveDeal(host: Host, id: string): Promise<boolean> {
  const { store, ledger } = host;
  const proven = await ledger.prove(id, store.deal(id)?.index ?? 0);
  if (proven === undefined) return false;
  // The validators may have answered after a further step.
  if (store.held(proven.head)?.state === "pending")
    await followDeal(host, id, { atLeast: proven.index, mayFetch: false });
  saveReceipt(store, proven.head, JSON.stringify(proven.receipt));
  return true;
}

/** Starts at most one round in `tickMs`, so that a quick series of steps shares one receipt. */
function proveAll(host: Host): void {
  const work = async (): Promise<void> => {
    for (const id of [...host.unproven]) {
      host.unproven.delete(id);
      if (!(await proveDeal(host, id))) return void host.unproven.add(id);
    }
  };
  if (host.unproven.size > 0 && isDue(host, "prove", tickMs)) startJob(host, "prove", work);
}

/** Goes back until it meets a step that the party has. False if no partner sends the next one. */
async function fetchSteps(host: Host, first: Wanted): Promise<boolean> {
  const { store, own, dialer } = host;
  const { deal, parties } = first;
  const sources = parties.filter((one) => one !== own.me);
  host.fetched.add(deal);
  let wanted = first;
  for (let [source] = sources; source !== undefined; [source] = sources) {
    const answer = await askPartner(dialer, source, "steps", { deal, head: wanted.head });
    const [effect] = answer.ok ? handle(host, { kind: "fetched", wanted, steps: answer.value }) : [];
    const last = effect?.kind === "write" && effect.write.kind === "hold" ? effect.write.steps.at(-1) : undefined;
    if (last === undefined) sources.shift();
    else if (last.before === undefined || store.held(last.before) !== undefined) return true;
    else wanted = { ...first, head: last.before, number: last.number - 1 };
  }
  return false;
}

/** Asks each partner for the documents that the party has neither stored nor erased. */
export function fetchDocuments(host: Host, deal: string): Promise<void> {
  const { store, own, dialer } = host;
  return job(host, `documents ${deal}`, async () => {
    for (const source of partiesOf(store, deal).filter((one) => one !== own.me)) {
      for (const seal of missingDocuments(store, deal)) {
        const answer = await askPartner(dialer, source, "document", { deal, seal });
        if (answer.ok && sealOf(sha256, "document", answer.value) === seal)
          addDocument(store, deal, seal, answer.value);
        else if (answer.ok || answer.code === "no-partner") break;
      }
    }
  });
}

/** Fails unless the party has the whole deal at this view. */
export function flawOfStanding({ store, own }: Host, id: string, view: View): Refusal | undefined {
  const deal = store.deal(id);
  if (deal?.isErased) return refusal("gone", "this party has erased the deal");
  if (!view.row?.parties.includes(own.me))
    return deal === undefined
      ? refusal("not-found", "this party has no such deal")
      : refusal("gone", "the deal was lost when the cluster was recovered");
  return isAtHead(deal, view)
    ? undefined
    : refusal("behind", "this gateway lacks steps of the deal, and no partner has sent them; see juno deal restore");
}

/** Says on the ledger that the party has erased an item. The reason if the ledger does not have that yet. */
export function declare(host: Host, deal: string, seal: string): Promise<string | undefined> {
  const name = `declare ${deal} ${seal}`;
  isDue(host, name);
  return job(host, name, async () => {
    const view = await host.ledger.readRows({ atLeast: 0 });
    if (!view.ok) return view.reason;
    const result = await host.ledger.send(
      encodeContractCommand(eraseCommand(deal, host.own.me, seal, view.value.module)),
    );
    if (result === undefined) return "the cluster has not answered";
    if (!result.ok && !/^Fault (ErasedBefore|NoDeal)\b/.test(result.text)) return result.text;
    setDeclared(host.store, deal, seal);
    return undefined;
  });
}

/** Goes on with all that no request waits for: pending steps, receipts, declarations, and the emptying of the write-ahead log. */
export async function tick(host: Host): Promise<void> {
  const { store, pauses } = host;
  for (const id of dealsWithPendingSteps(store))
    startJob(host, `follow ${id}`, () => followDeal(host, id, { mayFetch: isDue(host, `fetch ${id}`) }));
  proveAll(host);
  for (const { deal, seal } of undeclaredErasures(store))
    if (isDue(host, `declare ${deal} ${seal}`)) inBackground(host, declare(host, deal, seal));
  for (const [name, until] of pauses) if (until < performance.now()) pauses.delete(name);
  if (!pauses.has("purge") && !purge(store)) isDue(host, "purge");
}
