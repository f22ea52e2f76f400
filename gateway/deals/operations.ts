/** What the gateway's callers do with deals, apart from taking steps and disclosing: reading, erasing and restoring. */

import { type Document, decodeDocument, sealOf } from "../../deals/items.ts";
import { stepLifeMs } from "../../deals/limits.ts";
import { type Decided, refusal } from "../../deals/protocol.ts";
import { resolveNames } from "../../hopper/json/member-names.ts";
import { sha256 } from "../../pools/sha256.ts";
import { oldAnswerWarning } from "../../sdk/old-answers.ts";
import type { DealErasure, DealPage, DealRestoration, DealState, DealStepPage, QueryResult } from "../../sdk/types.ts";
import { answerQuestion } from "../../state-machine/query.ts";
import { adviceOnAnswer } from "../../state-machine/query-advice.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { lagMs, pageBytesMax } from "../limits.ts";
import { waitFor } from "../wait-for.ts";
import { declare, fetchDocuments, flawOfStanding, followDeal, type Host } from "./host.ts";
import { damaged, machineOf } from "./machines.ts";
import { namesForInput } from "./names.ts";
import type { PublicRows } from "./public-rows.ts";
import { showDeal, showStep } from "./show.ts";
import { dealsAfter, erase, isErased, missingDocuments, openedAt, placesOf, purge, stepsFrom } from "./store.ts";

/** With a `warning`, the answer comes from a copy that may be out of date, or a name has two meanings. */
export type Read<T> = Decided<T> & { readonly warning?: string | undefined };

/** The deal's public row; without the ledger, the row as the party last saw it. Also accepts a partial, lost or erased deal. */
async function viewOf(host: Host, id: string, atLeast = 0, mayWait = true): Promise<Read<PublicRows>> {
  const isConnected = await host.ledger.isConnected();
  const isEnough = atLeast <= (host.store.deal(id)?.index ?? -1);
  const patience = isEnough && { waitMs: isConnected && mayWait ? lagMs : 0 };
  const view = await followDeal(host, id, { atLeast, withErasures: true, mayFetch: mayWait, ...patience });
  const deal = host.store.deal(id);
  const flaw = view.ok ? flawOfStanding(host, id, view.value) : view;
  if (deal === undefined) return flaw?.code === "not-found" ? flaw : view;
  if (view.ok && isConnected && flaw?.code !== "behind") return view;
  if (flaw !== undefined && !isEnough) return flaw;
  const { parties, steps, head, index, time: now } = deal;
  const why = isConnected ? flaw?.reason : "the cluster does not answer";
  const warning = `this party's copy of ${id.slice(0, 8)} ends with step ${steps} of ${new Date(now).toISOString()}, and may be out of date: ${why}`;
  const row = head === undefined ? undefined : { parties, steps, head };
  return { ok: true, value: view.ok ? view.value : { index, now, row, erasures: [] }, warning };
}

/** The same for a deal of which the party has steps. */
export async function readCopy(host: Host, id: string, atLeast = 0): Promise<Read<PublicRows>> {
  const view = await viewOf(host, id, atLeast);
  return !view.ok || host.store.held(id)?.state === "done" ? view : (flawOfStanding(host, id, view.value) ?? view);
}

export async function listDeals(host: Host, after: number, limit: number): Promise<Read<DealPage>> {
  const listed = dealsAfter(host.store, after, limit);
  const deals: DealState[] = [];
  let warning: string | undefined;
  for (const { id, changed } of listed) {
    const view = await viewOf(host, id, 0, false);
    if (!view.ok) return view;
    warning = view.warning ?? warning;
    // A deal that has changed meanwhile is listed again on a later page.
    deals.push({ ...showDeal(host, id, view.value), changed });
  }
  return { ok: true, value: { deals, next: listed.at(-1)?.changed ?? null }, warning };
}

export async function getDeal(host: Host, id: string, atLeast: number): Promise<Read<DealState>> {
  const view = await viewOf(host, id, atLeast);
  return view.ok ? { ...view, value: showDeal(host, id, view.value) } : view;
}

type StepRange = { readonly from: number; readonly limit: number; readonly atLeast: number; readonly lost: boolean };

export async function listSteps(host: Host, id: string, range: StepRange): Promise<Read<DealStepPage>> {
  const { from, limit, atLeast, lost } = range;
  const view = await (lost && !host.store.deal(id)?.isErased ? viewOf : readCopy)(host, id, atLeast);
  if (!view.ok) return view;
  const stored = stepsFrom(host.store, id, lost ? "lost" : "done", from, limit + 1);
  const steps = [];
  let bytes = 0;
  for (const one of stored.slice(0, limit)) {
    const step = showStep(host, one);
    steps.push(step);
    bytes += JSON.stringify(step).length;
    if (bytes > pageBytesMax) break;
  }
  return { ...view, value: { steps, next: stored[steps.length]?.number ?? null } };
}

export async function queryDeal(
  host: Host,
  id: string,
  expression: string,
  atLeast: number,
): Promise<Read<QueryResult>> {
  const view = await readCopy(host, id, atLeast);
  if (!view.ok) return view;
  const { names, flaw, doubt } = await namesForInput(host, id, expression);
  if (flaw !== undefined) return refusal("malformed", flaw);
  const named = resolveNames(names, expression);
  if (!named.ok) return refusal("malformed", named.reason);
  const machine = machineOf(host, id);
  if (!machine.ok) return machine;
  const { contracts, module } = machine.value;
  const { index } = (view.warning && host.store.deal(id)) || view.value;
  const { ok, text } = answerQuestion(contracts, { module: module.path, expression: named.value }, view.value.now);
  const warning = view.warning ?? (doubt && oldAnswerWarning(doubt)) ?? adviceOnAnswer(text)[0];
  return { ...view, warning, value: { index, ok, text, ...typedAnswer({ ok, text }) } };
}

export async function getDocument(host: Host, id: string, seal: string): Promise<Read<Document>> {
  const { store } = host;
  const view = await viewOf(host, id, 0);
  if (!view.ok) return view;
  if (isErased(store, id, seal)) return refusal("gone", "this party has erased the document");
  const place = placesOf(store, id, seal).find(({ head }) => store.held(head)?.state !== "pending");
  if (place === undefined)
    return flawOfStanding(host, id, view.value) ?? refusal("not-found", "the deal has no such document");
  const opened = openedAt(store, place.head, place.position);
  if (opened === undefined) return refusal("gone", "no partner has sent this document; juno deal restore says why");
  const document = decodeDocument(opened.content);
  if (document === undefined || sealOf(sha256, "document", opened) !== seal)
    throw damaged(id, store.held(place.head)?.number ?? 0);
  return { ...view, value: document };
}

/** `seal` is the deal's id for the whole deal. A party that has the deal erases at once, even while the cluster is down. */
export async function eraseItem(host: Host, id: string, seal: string, waitMs: number): Promise<Decided<DealErasure>> {
  const { store } = host;
  const isHere = (): boolean => (seal === id ? store.deal(id) !== undefined : isErased(store, id, seal) || isStored());
  const isStored = (): boolean => placesOf(store, id, seal).some(({ head }) => store.held(head)?.state !== "pending");
  const view = isHere() ? undefined : await viewOf(host, id, 0);
  if (view?.ok === false) return view;
  const parties = store.deal(id)?.parties ?? view?.value.row?.parties ?? [];
  if (view !== undefined && seal !== id && !isHere())
    return flawOfStanding(host, id, view.value) ?? refusal("not-found", "the deal has no such document");
  const pending = seal === id ? store.pending(id) : [];
  if (pending.some(({ key, time }) => key !== undefined && Date.now() < time + stepLifeMs))
    return refusal("busy", "a step of this party is under way; erase the deal in two minutes");
  erase(store, { id, parties }, seal);
  if (seal === id) host.machines.delete(id);
  for (const { key = "" } of pending)
    host.waiting.get(key)?.resolve({ ...refusal("gone", "this party has erased the deal"), effect: "unknown" });
  if (!purge(store))
    return refusal("busy", "another program reads deals.sqlite, so the erased bytes are still in its files; ask again");
  const patienceMs = (await host.ledger.isConnected()) ? waitMs : 0;
  const declaring = declare(host, id, seal);
  await waitFor(declaring, patienceMs);
  const reason = await Promise.race([declaring, "the cluster has not answered yet"]);
  return { ok: true, value: { deal: id, seal, declared: reason === undefined, ...(reason && { reason }) } };
}

/** Finds the party's deals in the public table, and fetches all that the party lacks. */
export async function restoreDeals(host: Host): Promise<Decided<DealRestoration>> {
  const deals: DealRestoration["deals"][number][] = [];
  for (let from: string | undefined = ""; from !== undefined;) {
    const page: Decided<PublicRows> = await host.ledger.readRows({ atLeast: 0, search: { party: host.own.me, from } });
    if (!page.ok) return page;
    for (const id of page.value.found ?? []) {
      const view = await followDeal(host, id, { withErasures: true });
      if (!view.ok) return view;
      await fetchDocuments(host, id);
      deals.push(restorationOf(host, showDeal(host, id, view.value)));
    }
    from = page.value.next;
  }
  return { ok: true, value: { deals } };
}

function restorationOf({ store, own }: Host, deal: DealState): DealRestoration["deals"][number] {
  const { id, steps, parties, erasures } = deal;
  const declared = new Set(erasures.map(({ by, seal }) => by.principal + seal));
  const others = parties.filter(({ principal }) => principal !== own.me);
  const isGone = (seal: string): boolean =>
    others.every(({ principal }) => declared.has(principal + seal) || declared.has(principal + id));
  const absent = deal.state === "behind" ? [id] : missingDocuments(store, id);
  // An item that all parties have erased is not missing.
  const missing = absent.filter((seal) => !(isGone(seal) && declared.has(own.me + seal)));
  const state = missing.length === 0 && store.deal(id) === undefined ? "erased" : deal.state;
  const isBack = (seal: string): boolean =>
    !isErased(store, id, seal) &&
    (seal === id ? store.deal(id) !== undefined : !absent.includes(seal) && placesOf(store, id, seal).length > 0);
  return {
    ...{ id, state, steps, missingDocuments: state === "open" ? missing.length : 0 },
    ...(missing.length > 0 && missing.every(isGone) && { erasedBy: others }),
    eraseAgain: erasures.filter(({ by, seal }) => by.principal === own.me && isBack(seal)).map(({ seal }) => seal),
  };
}

/** After a start: a store from a backup may lack steps and receipts, and a recovery may have undone steps. False if it has to be repeated. */
export async function followAll(host: Host): Promise<boolean> {
  for (const { id } of dealsAfter(host.store, 0, Number.MAX_SAFE_INTEGER))
    if (!(await followDeal(host, id)).ok) return false;
  return true;
}
