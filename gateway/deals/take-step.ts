/**
 * Takes the steps that the gateway's own callers ask for.
 *
 * Rule  the steps of one deal go one at a time, so that the gateway's own callers never compete
 * Rule  requests with one key share one attempt
 * Rule  without `after`, a call is bound to its own party's last call before its arrival, however long it waits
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
import { decodeContract, withoutComments } from "../../deals/private-machine.ts";
import { type Decided, type Held, type Refusal, type Request, refusal, type Verdict } from "../../deals/protocol.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import type { Call, DealStep, Effect } from "../../sdk/types.ts";
import { type ContractExpectation, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { encodeExpectation } from "../../state-machine/typed-call.ts";
import { sameBytes } from "../../wire/types.ts";
import { argumentGasMax, callCharactersMax } from "../limits.ts";
import { standardModule } from "../replica/published-sources.ts";
import { waitFor } from "../wait-for.ts";
import { flawOfStanding, followDeal, type Host, handle } from "./host.ts";
import { noticeMs, queueMs, requestBytesMax, requestsMax } from "./limits.ts";
import { machineOf } from "./machines.ts";
import { namesForInput } from "./names.ts";
import { showStep } from "./show.ts";
import { headOfLastCall, itemsOf, partiesOf, stepsFrom } from "./store.ts";

/** Without `deal`, it opens one. */
export type Asked = {
  readonly deal?: string;
  /** The names of the other parties, and the path or the hash of an allowed contract. */
  readonly with?: readonly string[];
  readonly contract?: string;
  readonly call?: Omit<Call, "module">;
  /** The number or the head of the last step that the caller has read. */
  readonly after?: number | string;
  readonly documents: readonly Document[];
  /** The caller's name and its idempotency key, if it gave one. */
  readonly key: readonly [string, string] | undefined;
  /** The hash of the request. It is never stored: it would let anyone guess an erased document. */
  readonly fingerprint: string;
};

type Refused = Omit<Refusal, "code"> & { readonly code: Refusal["code"] | "key-reused" };
export type Taken = { readonly ok: true; readonly value: DealStep } | (Refused & { readonly effect: Effect });

/** `group` names the parties. Each group has limits of its own, so that a silent partner delays only its own deals. */
type Active = {
  readonly fingerprint: string;
  readonly group: string;
  readonly bytes: number;
  readonly taken: Promise<Taken>;
};

export type Requests = {
  /** By key. */
  readonly active: Map<string, Active>;
  /** By deal: the end of the last request in its queue, once all before it have ended too. */
  readonly queues: Map<string, Promise<Taken | undefined>>;
};

const full = refusal(
  "busy",
  `at most ${requestsMax} steps, of ${requestBytesMax} bytes, can be under way with the same parties`,
);
const late = refusal("busy", `the step has waited ${queueMs / 1000} s for earlier steps of its deal`);
const reused = {
  ok: false,
  code: "key-reused",
  reason: "this key belongs to another step; use a new key for each",
} as const;

export async function takeStep(host: Host, { active, queues }: Requests, asked: Asked): Promise<Taken> {
  const { store } = host;
  const { deal: id, fingerprint } = asked;
  if (id !== undefined && store.deal(id) === undefined) await followDeal(host, id);
  const key = hash("sha256", asked.key === undefined ? randomBytes(32) : JSON.stringify(asked.key));
  const running = active.get(key);
  if (running !== undefined)
    return running.fingerprint === fingerprint ? running.taken : { ...reused, effect: "unknown" };
  const parties =
    id === undefined ? partiesNamed(host, asked.with ?? []) : ({ ok: true, value: partiesOf(store, id) } as const);
  if (!parties.ok) return refuse(host, key, asked, parties);
  const bound = { key, parties: parties.value, after: headBefore(host, asked) };
  const [group, bytes] = [parties.value.toSorted().join(), bytesOfItems(asked.documents.map(({ content }) => content))];
  const others = [...active.values()].filter((one) => one.group === group);
  if (others.length >= requestsMax || others.reduce((sum, one) => sum + one.bytes, bytes) > requestBytesMax)
    return { ...full, effect: asked.key === undefined ? "never" : "unknown" };
  const queue = id === undefined || store.stepOfKey(key)?.state === "done" ? key : id;
  const previous = queues.get(queue) ?? Promise.resolve(undefined);
  const taken = waitFor(previous, queueMs).then(async () => {
    const end = await Promise.race([previous, late]);
    // Each step in the queue would wait for the same silent partner in turn.
    const isOver = end?.ok === false && (end === late || end.code === "no-partner");
    if (isOver) return refuse(host, key, asked, end);
    const { names, flaw, doubt } = await namesForInput(host, id, asked.call);
    // A repeated request must equal its first step, so its names decide nothing.
    if (doubt !== undefined && store.stepOfKey(key) === undefined)
      return refuse(host, key, asked, refusal("behind", `the gateway ${doubt}`), -1);
    if (flaw !== undefined && store.stepOfKey(key) === undefined)
      return refuse(host, key, asked, refusal("malformed", flaw));
    return takeNow(host, bound, asked, names);
  });
  const last = previous.then(() => taken).catch(() => undefined);
  active.set(key, { fingerprint, group, bytes, taken });
  queues.set(queue, last);
  void last.then(() => queues.get(queue) === last && queues.delete(queue));
  return taken.finally(() => active.delete(key));
}

/** The `after` of the protocol. Documents alone are bound only if their caller names a step. */
function headBefore({ store, own }: Host, { deal = "", after, call }: Asked): string | undefined {
  if (typeof after === "number") return stepsFrom(store, deal, "done", after, 1)[0]?.head ?? "";
  if (after !== undefined || call === undefined) return after;
  return headOfLastCall(store, deal, own.me) ?? "";
}

/** `now` is the agreed time at which the party had all steps, or -1 if it lacks some: one of those could have this key. */
function refuse({ store }: Host, key: string, asked: Asked, refused: Refused, now = Date.now()): Taken {
  const earlier = store.stepOfKey(key);
  const knowsAll = asked.deal === undefined || now > (store.deal(asked.deal)?.doubtUntil ?? -1);
  const isNew = asked.key === undefined || (earlier === undefined && knowsAll);
  return { ...refused, effect: earlier?.state === "done" ? "done" : isNew ? "never" : "unknown" };
}

type Bound = Pick<Request, "key" | "after"> & { readonly parties: readonly string[] };

async function takeNow(
  host: Host,
  { key, after, parties }: Bound,
  asked: Asked,
  names: readonly NamedMember[],
): Promise<Taken> {
  const { store, ledger, waiting } = host;
  const id = asked.deal;
  const keys = await keysOf(host, parties);
  const view = await (id === undefined ? ledger.readRows({ atLeast: 0 }) : followDeal(host, id));
  if (!view.ok) return refuse(host, key, asked, view, -1);
  const flaw = id === undefined ? undefined : flawOfStanding(host, id, view.value);
  if (flaw !== undefined) return refuse(host, key, asked, flaw, flaw.code === "not-found" ? view.value.now : -1);
  const contents = contentsOf(host, asked, names);
  if (!contents.ok) return refuse(host, key, asked, contents, view.value.now);
  if (!keys.ok) return refuse(host, key, asked, keys, view.value.now);
  const length = positions.documents + asked.documents.length;
  const salts = Array.from({ length }, () => new Uint8Array(randomBytes(saltBytes)));
  const target = id === undefined ? { parties } : { deal: id };
  const request = { key, after, target, ...contents.value, salts, keys: keys.value };
  const earlier = store.stepOfKey(key);
  if (earlier !== undefined && !isSameStep(host, earlier, request))
    return { ...reused, effect: earlier.state === "done" ? "done" : "unknown" };
  const ended = Promise.withResolvers<Verdict>();
  waiting.set(key, ended);
  try {
    handle(host, { kind: "request", request, view: view.value });
    const verdict = await ended.promise;
    if (verdict.effect !== "done") return asked.key === undefined ? { ...verdict, effect: "never" } : verdict;
    const step = store.held(verdict.head);
    if (step === undefined) return { ...refusal("gone", "this party has erased the deal"), effect: "done" };
    const value = showStep(host, step);
    await waitFor(host.jobs.get(`submit ${step.head}`) ?? Promise.resolve(), noticeMs * host.dialer.timeoutScale);
    return { ok: true, value };
  } finally {
    waiting.delete(key);
  }
}

function partiesNamed({ folder, own }: Host, names: readonly string[]): Decided<readonly string[]> {
  const partners = folder.partners();
  const parties = [own.me];
  for (const name of names) {
    const found = partners.find(({ card }) => card.name === name || card.principal === name);
    if (found === undefined)
      return refusal(
        "malformed",
        `with: ${JSON.stringify(name.slice(0, 100))} is not a partner; accept its card with juno deal partner`,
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
  const named = folder.contracts().filter(({ path, hash }) => path === name || hash === name);
  const current = named.filter(({ rules }) => rules === newestRules);
  // A copy that was allowed under older rules opens no deal, but a repeated request still finds the one that it has opened.
  const [found, other] = current.length > 0 ? current : named;
  if (found === undefined)
    return refusal("refused", "this gateway does not allow that contract; allow it with juno deal allow");
  if (other !== undefined)
    return refusal("malformed", "contract: several versions of it are allowed; give the hash of one");
  return { ok: true, value: withoutComments({ ...found, rules: newestRules }, "members") };
}

function callOf(host: Host, id: string, call: Asked["call"], names: readonly NamedMember[]): Decided<Uint8Array> {
  if (call === undefined) return { ok: true, value: new Uint8Array(0) };
  const machine = machineOf(host, id);
  if (!machine.ok) return machine;
  const { expect = [], ...rest } = call;
  if ([call.command, ...expect.filter((one) => typeof one === "string")].join("").length > callCharactersMax)
    return refusal("malformed", `a call has at most ${callCharactersMax} characters`);
  const { module } = machine.value;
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
  const hashOf = (item?: Uint8Array): string | undefined => item && decodeContract(item)?.hash;
  const isEqual = (content: Uint8Array, item: typeof stored): boolean =>
    sameBytes(item?.opened?.content ?? content, content);
  return (
    isSameTarget &&
    others.length === documents.length &&
    ("deal" in target ? isEqual(action, stored) : hashOf(action) === hashOf(stored?.opened?.content)) &&
    documents.every((one, i) => isEqual(one, others[i]))
  );
}
