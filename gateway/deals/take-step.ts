/**
 * Takes the steps that the gateway's own callers ask for.
 *
 * Rule  the steps of one deal go one at a time, so that the gateway's own callers never compete
 * Rule  requests with one key share one attempt
 */
import { hash, randomBytes } from "node:crypto";
import { encodeCall, moduleOfExpectation, readAsTyped } from "../../client/contracts/encode-call.ts";
import { interfaceOfModule, readWrittenExpectation } from "../../client/contracts/written-call.ts";
import {
  bytesOfItems,
  type Document,
  encodeDocument,
  flawOfLabel,
  flawOfSize,
  positions,
  saltBytes,
} from "../../deals/items.ts";
import { encodeContract } from "../../deals/private-machine.ts";
import { type Decided, type Held, type Refusal, type Request, refusal, type Verdict } from "../../deals/protocol.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import type { Call, DealStep, Effect } from "../../sdk/types.ts";
import { type ContractExpectation, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { encodeExpectation } from "../../state-machine/typed-call.ts";
import { sameBytes } from "../../wire/types.ts";
import { argumentGasMax, callCharactersMax } from "../limits.ts";
import { standardModule } from "../replica/published-sources.ts";
import { waitFor } from "../wait-for.ts";
import { flawOfStanding, followDeal, type Host, handle } from "./host.ts";
import { noticeMs, requestBytesMax, requestsMax } from "./limits.ts";
import { machineAt } from "./machines.ts";
import { namesForInput } from "./names.ts";
import { showStep } from "./show.ts";
import { itemsOf, partiesOf, storedStep } from "./store.ts";

/** Without `deal`, it opens one. */
export type Asked = {
  readonly deal?: string;
  /** The names of the other parties, and the path or the hash of an allowed contract. */
  readonly with?: readonly string[];
  readonly contract?: string;
  readonly call?: Omit<Call, "module">;
  readonly documents: readonly Document[];
  /** The caller's name and its idempotency key, if it gave one. */
  readonly key: readonly [string, string] | undefined;
  /** The hash of the request. It is never stored: it would let anyone guess an erased document. */
  readonly fingerprint: string;
};

export type Taken =
  | { readonly ok: true; readonly value: DealStep }
  | (Omit<Refusal, "code"> & { readonly code: Refusal["code"] | "key-reused"; readonly effect: Effect });

export type Requests = {
  /** By key. */
  readonly active: Map<string, { readonly fingerprint: string; readonly taken: Promise<Taken> }>;
  /** By deal: the last request in its queue. */
  readonly queues: Map<string, Promise<unknown>>;
  bytes: number;
};

const reused = {
  ok: false,
  code: "key-reused",
  reason: "this key belongs to another step; use a new key for each",
} as const;

export function takeStep(host: Host, requests: Requests, asked: Asked): Promise<Taken> {
  const { active, queues } = requests;
  const key = hash("sha256", asked.key === undefined ? randomBytes(32) : JSON.stringify(asked.key));
  const running = active.get(key);
  if (running !== undefined)
    return running.fingerprint === asked.fingerprint
      ? running.taken
      : Promise.resolve({ ...reused, effect: "unknown" });
  const bytes = bytesOfItems(asked.documents.map(({ content }) => content));
  if (active.size >= requestsMax || requests.bytes + bytes > requestBytesMax) {
    const full = refusal("busy", `at most ${requestsMax} steps, of ${requestBytesMax} bytes, can be under way`);
    return Promise.resolve({ ...full, effect: asked.key === undefined ? "never" : "unknown" });
  }
  const queue = asked.deal ?? key;
  const run = (): Promise<Taken> => takeNow(host, key, asked);
  const taken = (queues.get(queue) ?? Promise.resolve()).then(run, run).finally(() => {
    active.delete(key);
    requests.bytes -= bytes;
    if (queues.get(queue) === taken) queues.delete(queue);
  });
  active.set(key, { fingerprint: asked.fingerprint, taken });
  queues.set(queue, taken);
  requests.bytes += bytes;
  return taken;
}

async function takeNow(host: Host, key: string, asked: Asked): Promise<Taken> {
  const { store, waiting } = host;
  const prepared = await prepare(host, key, asked);
  const earlier = store.stepOfKey(key);
  if (!prepared.ok) {
    const isNew = asked.key === undefined || (earlier === undefined && prepared.knowsAll);
    return { ...prepared.refused, effect: earlier?.state === "done" ? "done" : isNew ? "never" : "unknown" };
  }
  if (earlier !== undefined && !isSameStep(host, earlier, prepared.event.request))
    return { ...reused, effect: earlier.state === "done" ? "done" : "unknown" };
  const ended = Promise.withResolvers<Verdict>();
  waiting.set(key, ended);
  try {
    handle(host, prepared.event);
    const verdict = await ended.promise;
    if (verdict.effect !== "done") return asked.key === undefined ? { ...verdict, effect: "never" } : verdict;
    const step = storedStep(store, verdict.head);
    if (step === undefined) return { ...refusal("gone", "this party has erased the deal"), effect: "done" };
    const value = showStep(host, step);
    await waitFor(host.jobs.get(`submit ${step.head}`)?.catch(() => undefined) ?? Promise.resolve(), noticeMs);
    return { ok: true, value };
  } finally {
    waiting.delete(key);
  }
}

/** `knowsAll`: no step that the party lacks can have this key. */
type Prepared =
  | { readonly ok: true; readonly event: Extract<Parameters<typeof handle>[1], { kind: "request" }> }
  | { readonly ok: false; readonly refused: Refusal; readonly knowsAll: boolean };

async function prepare(host: Host, key: string, asked: Asked): Promise<Prepared> {
  const { store, ledger } = host;
  const id = asked.deal;
  const refuse = (refused: Refusal, knowsAll: boolean): Prepared => ({ ok: false, refused, knowsAll });
  if (id !== undefined && store.deal(id) === undefined) await followDeal(host, id);
  const parties: Decided<readonly string[]> =
    id === undefined ? partiesNamed(host, asked.with ?? []) : { ok: true, value: store.deal(id)?.parties ?? [] };
  if (!parties.ok) return refuse(parties, true);
  const keys = await keysOf(host, parties.value);
  const names = await namesForInput(host, asked.call);
  const view = await (id === undefined ? ledger.readRows({ atLeast: 0 }) : followDeal(host, id));
  if (!view.ok) return refuse(view, id === undefined);
  const flaw = id === undefined ? undefined : flawOfStanding(host, id, view.value);
  if (flaw?.ok === false) return refuse(flaw, flaw.code === "not-found");
  const knowsAll = id === undefined || view.value.now > (store.deal(id)?.doubtUntil ?? -1);
  const contents = contentsOf(host, asked, names);
  if (!contents.ok) return refuse(contents, knowsAll);
  if (!keys.ok) return refuse(keys, knowsAll);
  const salts = Array.from(
    { length: positions.documents + asked.documents.length },
    () => new Uint8Array(randomBytes(saltBytes)),
  );
  const target = id === undefined ? { parties: parties.value } : { deal: id };
  const request = { key, target, ...contents.value, salts, keys: keys.value };
  return { ok: true, event: { kind: "request", request, view: view.value } };
}

function partiesNamed({ folder, own }: Host, names: readonly string[]): Decided<readonly string[]> {
  const partners = folder.partners();
  const parties = [own.me];
  for (const name of names) {
    const found = partners.find(({ card }) => card.name === name || card.principal === name);
    if (found === undefined)
      return refusal(
        "malformed",
        `with: ${JSON.stringify(name)} is not a partner; accept its card with juno deal partner`,
      );
    parties.push(found.card.principal);
  }
  return { ok: true, value: parties };
}

async function keysOf({ folder, ledger }: Host, parties: readonly string[]): Promise<Decided<readonly Uint8Array[]>> {
  const known = [...folder.own(), ...folder.partners()];
  const cards = parties.map((party) => known.find(({ card }) => card.principal === party)?.card);
  const keys = await ledger.presentKeys(cards.map((card) => card?.client ?? -1));
  const lacking = keys.indexOf(undefined);
  if (lacking < 0) return { ok: true, value: keys.filter((key) => key !== undefined) };
  const name = cards[lacking]?.name;
  return name === undefined
    ? refusal(
        "refused",
        `this gateway has no card for the party ${parties[lacking]}; accept one with juno deal partner`,
      )
    : refusal("refused", `the client of ${name} is no longer a member of the cluster`);
}

function contentsOf(
  host: Host,
  asked: Asked,
  names: readonly NamedMember[],
): Decided<Pick<Request, "action" | "documents" | "limits">> {
  const flaw = asked.documents.map(flawOfLabel).find((one) => one !== undefined);
  if (flaw !== undefined) return refusal("malformed", flaw);
  const documents = asked.documents.map(encodeDocument);
  const size = flawOfSize(documents);
  if (size !== undefined) return refusal("too-large", size);
  const action =
    asked.deal === undefined ? contractOf(host, asked.contract) : callOf(host, asked.deal, asked.call, names);
  if (!action.ok) return action;
  const limits = limitsOf(asked.call?.expect ?? [], names);
  return limits.ok ? { ok: true, value: { action: action.value, documents, limits: limits.value } } : limits;
}

/** Callers name a contract and never send one: a contract of their own could pay out all the gateway's money. */
function contractOf({ folder }: Host, name: string | undefined): Decided<Uint8Array> {
  if (name === undefined) return { ok: true, value: new Uint8Array(0) };
  const [found, other] = folder.contracts().filter(({ path, hash }) => path === name || hash === name);
  if (found === undefined)
    return refusal("refused", "this gateway does not allow that contract; allow it with juno deal allow");
  if (other !== undefined)
    return refusal("malformed", "contract: several versions of it are allowed; give the hash of one");
  return { ok: true, value: encodeContract(found) };
}

function callOf(
  { store, machines }: Host,
  id: string,
  call: Asked["call"],
  names: readonly NamedMember[],
): Decided<Uint8Array> {
  const deal = store.deal(id);
  if (call === undefined) return { ok: true, value: new Uint8Array(0) };
  if (deal?.contract === undefined)
    return refusal("malformed", "call: this deal has no contract, and only holds documents");
  const { expect = [], ...rest } = call;
  if ([call.command, ...expect.filter((one) => typeof one === "string")].join("").length > callCharactersMax)
    return refusal("malformed", `a call has at most ${callCharactersMax} characters`);
  const { module } = machineAt(machines, store, deal);
  const encoded = encodeCall({ ...rest, module: module.path }, () => module, argumentGasMax, names);
  return encoded.ok ? { ok: true, value: encodeContractCommand(encoded.value) } : refusal("malformed", encoded.reason);
}

function limitsOf(
  wanted: NonNullable<Call["expect"]>,
  names: readonly NamedMember[],
): Decided<readonly ContractExpectation[]> {
  const limits: ContractExpectation[] = [];
  for (const one of wanted) {
    const money = standardModule("std/money");
    if (money === undefined || moduleOfExpectation(money.path, one) !== money.path)
      return refusal("malformed", "expect: a step has limits only on the public table std/money.purse");
    const read =
      typeof one === "string"
        ? readAsTyped(one, names, (text) => readWrittenExpectation(money, text, argumentGasMax))
        : encodeExpectation(money.path, one, () => interfaceOfModule(money), names);
    if (!read.ok) return refusal("malformed", `expect: ${read.reason}`);
    limits.push(read.value);
  }
  return { ok: true, value: limits };
}

/** An erased document is equal to any other. */
function isSameStep({ store }: Host, earlier: Held, { target, action, documents }: Request): boolean {
  const isSameTarget =
    "deal" in target
      ? earlier.deal === target.deal && earlier.number > 0
      : earlier.number === 0 && partiesOf(store, earlier.deal).join() === target.parties.join();
  const [, stored, , ...others] = itemsOf(store, earlier.head, () => true);
  const isEqual = (content: Uint8Array, item: typeof stored): boolean =>
    sameBytes(item?.opened?.content ?? content, content);
  return (
    isSameTarget &&
    others.length === documents.length &&
    isEqual(action, stored) &&
    documents.every((one, i) => isEqual(one, others[i]))
  );
}
