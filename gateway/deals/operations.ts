/** What the gateway's callers do with deals, apart from taking steps and disclosing: reading, erasing and restoring. */
import { type Document, decodeDocument, sealOf } from "../../deals/items.ts";
import { type Decided, refusal } from "../../deals/protocol.ts";
import { resolveNames } from "../../hopper/json/member-names.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { DealErasure, DealPage, DealRestoration, DealState, DealStepPage, QueryResult } from "../../sdk/types.ts";
import { answerQuestion } from "../../state-machine/query.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { pageBytesMax } from "../limits.ts";
import { waitFor } from "../wait-for.ts";
import { declare, eraseHere, fetchDocuments, flawOfStanding, followDeal, type Host } from "./host.ts";
import { damaged, machineAt } from "./machines.ts";
import { namesForInput } from "./names.ts";
import type { PublicRows } from "./public-rows.ts";
import { showDeal, showStep } from "./show.ts";
import { dealsAfter, isErased, openedAt, placesOf, purge, stepsFrom } from "./store.ts";

/** Also accepts a deal that the party has only in part, or has erased. */
async function viewOf(host: Host, id: string, atLeast: number, withErasures = false): Promise<Decided<PublicRows>> {
  const view = await followDeal(host, id, { atLeast, withErasures });
  const flaw = view.ok ? flawOfStanding(host, id, view.value) : undefined;
  return flaw?.ok === false && flaw.code === "not-found" ? flaw : view;
}

export async function listDeals(host: Host, after: number, limit: number): Promise<Decided<DealPage>> {
  const ready = await host.ledger.readRows({ atLeast: 0 });
  if (!ready.ok) return ready;
  const listed = dealsAfter(host.store, after, limit);
  const deals: DealState[] = [];
  for (const { id, changed } of listed) {
    const view = await followDeal(host, id, { withErasures: true, mayFetch: false });
    if (!view.ok) return view;
    // A deal that has changed meanwhile is listed again on a later page.
    deals.push({ ...showDeal(host, id, view.value), changed });
  }
  return { ok: true, value: { deals, next: listed.at(-1)?.changed ?? null } };
}

export async function getDeal(host: Host, id: string, atLeast: number): Promise<Decided<DealState>> {
  const view = await viewOf(host, id, atLeast, true);
  return view.ok ? { ok: true, value: showDeal(host, id, view.value) } : view;
}

export type StepRange = {
  readonly from: number;
  readonly limit: number;
  readonly atLeast: number;
  readonly lost: boolean;
};

export async function listSteps(host: Host, id: string, range: StepRange): Promise<Decided<DealStepPage>> {
  const { from, limit, atLeast, lost } = range;
  const view = await viewOf(host, id, atLeast);
  if (!view.ok) return view;
  const flaw = flawOfStanding(host, id, view.value);
  if (flaw !== undefined && (!lost || host.store.deal(id)?.isErased)) return flaw;
  const stored = stepsFrom(host.store, id, lost ? "lost" : "done", from, limit + 1);
  const steps = [];
  let bytes = 0;
  for (const one of stored.slice(0, limit)) {
    const step = showStep(host, one);
    steps.push(step);
    bytes += JSON.stringify(step).length;
    if (bytes > pageBytesMax) break;
  }
  return { ok: true, value: { steps, next: stored[steps.length]?.number ?? null } };
}

export async function queryDeal(
  host: Host,
  id: string,
  expression: string,
  atLeast: number,
): Promise<Decided<QueryResult>> {
  const named = resolveNames(await namesForInput(host, expression), expression);
  if (!named.ok) return refusal("malformed", named.reason);
  const view = await followDeal(host, id, { atLeast });
  if (!view.ok) return view;
  const deal = host.store.deal(id);
  const flaw = flawOfStanding(host, id, view.value);
  if (flaw !== undefined) return flaw;
  if (deal?.contract === undefined) return refusal("malformed", "this deal has no contract, and only holds documents");
  const { contracts, module } = machineAt(host.machines, host.store, deal);
  const { ok, text } = answerQuestion(contracts, { module: module.path, expression: named.value }, view.value.now);
  return { ok: true, value: { index: view.value.index, ok, text, ...typedAnswer({ ok, text }) } };
}

export async function getDocument(host: Host, id: string, seal: string): Promise<Decided<Document>> {
  const { store } = host;
  const view = await viewOf(host, id, 0);
  if (!view.ok) return view;
  if (isErased(store, id, seal)) return refusal("gone", "this party has erased the document");
  const place = placesOf(store, id, seal).find(({ head }) => store.held(head)?.state !== "pending");
  if (place === undefined)
    return flawOfStanding(host, id, view.value) ?? refusal("not-found", "the deal has no such document");
  const opened = openedAt(store, place.head, place.position);
  if (opened === undefined) return refusal("gone", "no partner has sent this document; juno deal restore asks again");
  const document = decodeDocument(opened.content);
  if (document === undefined || sealOf(sha256, "document", opened) !== seal)
    throw damaged(id, store.held(place.head)?.number ?? 0);
  return { ok: true, value: document };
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
  if (seal === id && store.pending(id).some(({ key }) => key !== undefined))
    return refusal("busy", "a step of this party is under way; erase the deal when that step has finished");
  eraseHere(host, { id, parties }, seal, false);
  if (!purge(store))
    return refusal("busy", "another program reads deals.sqlite, so the erased bytes are still in its files; ask again");
  let undeclared: string | undefined = "the cluster has not answered yet";
  const declaring = declare(host, id, seal).then((reason) => {
    undeclared = reason;
  });
  await waitFor(
    declaring.catch(() => undefined),
    waitMs,
  );
  return {
    ok: true,
    value: { deal: id, seal, declared: undeclared === undefined, ...(undeclared && { reason: undeclared }) },
  };
}

/** Finds the party's deals in the public table, and fetches all that the party lacks. */
export async function restoreDeals(host: Host): Promise<Decided<DealRestoration>> {
  const deals: DealRestoration["deals"][number][] = [];
  for (let from: string | undefined = ""; from !== undefined; ) {
    const page: Decided<PublicRows> = await host.ledger.readRows({ atLeast: 0, search: { party: host.own.me, from } });
    if (!page.ok) return page;
    for (const id of page.value.found) {
      const view = await followDeal(host, id, { withErasures: true });
      if (!view.ok) return view;
      const { state, steps } = showDeal(host, id, view.value);
      deals.push({ id, state, steps, missingDocuments: state === "open" ? await fetchDocuments(host, id) : 0 });
    }
    from = page.value.next;
  }
  return { ok: true, value: { deals } };
}

/** After a start: a store from a backup may lack steps and erasures, and a recovery may have undone steps. False if it has to be repeated. */
export async function followAll(host: Host): Promise<boolean> {
  for (const { id } of dealsAfter(host.store, 0, Number.MAX_SAFE_INTEGER))
    if (!host.compared.has(id) && !(await followDeal(host, id)).ok) return false;
  return true;
}
