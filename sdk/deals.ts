/**
 * The private deals of a gateway. The ledger needs a token with the scopes of deals.
 *
 *     const deal = await ledger.deals.open(supply, { with: ["east"] });        // `supply` is from `juno hopper types`
 *     const { step, seals } = await deal.call.offer({ name, order }, { attach: [terms], key });
 *     const proof = await deal.disclose({ step, seals });                      // for `checkDisclosure`
 */

import { base64 } from "@scure/base";
import type { ModuleInterface } from "../hopper/json/interface.ts";
import type { Disclosure } from "./check-disclosure.ts";
import { checkOptions, commandGuards, kinds, queryNames, type Warned, warned } from "./check-options.ts";
import type { Contract, ContractTypes } from "./contract.ts";
import { copyOf } from "./copy-of.ts";
import type { Gateway } from "./http.ts";
import type { Call } from "./ledger.ts";
import { fromJson, toJson } from "./native-values.ts";
import { beginSending, type SendOptions, sendOnce } from "./send.ts";
import type * as Api from "./types.ts";
import type { Fits, Names } from "./unknown-names.ts";

/** A text is attached as UTF-8. Default type: `application/octet-stream`, or `text/plain` for a text. */
export type Attachment = { readonly name: string; readonly type?: string; readonly content: Uint8Array | string };

export type StepOptions = Pick<SendOptions, "key" | "signal"> & {
  readonly attach?: readonly Attachment[];
  /** The number or head of the last step that you have read. A call needs it after each step of a partner, or it is `stale`. */
  readonly after?: number | string | undefined;
};
/** `with` has the names of the other parties. */
export type OpenOptions = Omit<StepOptions, "after"> & { readonly with?: readonly string[] };
/** A call that pays needs an `expect` for each account that pays. */
export type DealCallOptions = StepOptions & Pick<Call, "gas" | "expect">;

/**
 * A step rejects with `StillPending` if its effect is unknown, and otherwise with a `GatewayError`, which has the `effect`. Its `code` is
 * `stale` if another party's step came first, and `refused` if the contract, a partner or the ledger has refused.
 */
export type Deal<Types extends ContractTypes = ContractTypes> = Warned & {
  readonly id: string;
  readonly call: {
    readonly [Name in keyof Types["commands"]]: (
      args: Types["commands"][Name]["args"],
      options?: DealCallOptions,
    ) => Promise<Omit<Api.DealStep, "value"> & { readonly value: Types["commands"][Name]["result"] }>;
  };
  /** A call without generated types. Without `args`, `command` is a call in Hopper's notation. */
  readonly send: (call: Omit<Call, "module">, options?: StepOptions) => Promise<Api.DealStep>;
  readonly attach: (documents: readonly Attachment[], options?: Omit<StepOptions, "attach">) => Promise<Api.DealStep>;
  readonly state: () => Promise<Api.DealState>;
  /** From this number to the present last step. The opening is step 0. */
  readonly steps: (from?: number) => AsyncGenerator<Api.DealStep, void, undefined>;
  readonly query: (
    expression: string,
    options?: { readonly atLeast?: number; readonly signal?: AbortSignal },
  ) => Promise<Api.QueryResult>;
  readonly document: (seal: string) => Promise<Uint8Array>;
  readonly disclose: (choice: Api.DealChoice) => Promise<Disclosure>;
  /** Erases the document with this seal at this party. The deal's id stands for the whole deal. */
  readonly erase: (seal: string) => Promise<Api.DealErasure>;
};

export type Deals = {
  /** This gateway and each partner have to allow the contract (`juno deal allow`). With null, the deal only holds documents. */
  readonly open: <Types extends ContractTypes>(
    contract: Contract<Types> | null,
    options?: OpenOptions,
  ) => Promise<Deal<Types> & { readonly opening: Api.DealStep }>;
  /** Rejects if the deal has another contract than this one. */
  readonly get: <Types extends ContractTypes>(id: string, contract?: Contract<Types>) => Promise<Deal<Types>>;
  /** Those that have changed after `after`, which is the `changed` of one that was listed before. */
  readonly list: (after?: number) => AsyncGenerator<Api.DealState, void, undefined>;
  /** This gateway's principal, and those of its partners. */
  readonly party: () => Promise<Api.DealCard>;
  readonly restore: () => Promise<Api.DealRestoration>;
};

const { text, number, object } = kinds;
const ofSending = { key: text, signal: object, after: (value: unknown) => number(value) || text(value) };
const attachNames: Names = { known: ofSending, guarded: commandGuards, strict: ["after"] };
const ofStep = { ...ofSending, attach: object } satisfies Record<keyof StepOptions, Fits>;
const stepNames: Names = { known: ofStep, guarded: commandGuards, strict: ["attach", "after"] };
const openNames: Names = { ...stepNames, known: { ...ofStep, with: object }, strict: ["attach", "with"] };
const callNames: Names = { ...stepNames, known: { ...ofStep, gas: number, expect: object } };
const askNames: Names = { ...queryNames, known: { atLeast: number, signal: object } };

/** The types follow from the same shapes as the conversions here. */
export function dealsOf(gateway: Gateway): Deals;
export function dealsOf(gateway: Gateway): unknown {
  const { json } = gateway;
  return {
    open: async (given: ModuleInterface | null, options: OpenOptions = {}) => {
      const contract = copyOf(given);
      if (contract !== null && !text(contract?.hash))
        throw new TypeError("contract: expected the output of juno hopper types, or null");
      const opening = await openDeal(gateway, contract?.hash, options);
      return warned({ ...dealOf(gateway, opening.deal, contract ?? undefined), opening }, opening.warnings ?? []);
    },
    get: async (id: string, given?: ModuleInterface) => {
      const contract = copyOf(given);
      const deal = dealOf(gateway, id, contract);
      const { hash } = (await deal.state()).contract ?? {};
      if (contract !== undefined && hash !== contract.hash)
        throw new TypeError(`the deal's contract is not this version of ${contract.path}`);
      return deal;
    },
    list: async function* (after = 0) {
      for (let next: number | null = after; next !== null;) {
        const page: Api.DealPage = await json(`/v1/deals?after=${next}`);
        yield* page.deals;
        next = page.next;
      }
    },
    party: () => json("/v1/deals/party"),
    restore: async () => {
      for (;;) {
        const response = await gateway.request("/v1/deals/restorations?wait=30", { method: "POST" });
        const answer = await response.json();
        if (response.status !== 202) return answer;
      }
    },
  };
}

/** Asks the gateway nothing yet. */
export function dealOf(gateway: Gateway, id: string, contract?: ModuleInterface): Deal {
  const { json } = gateway;
  const path = `/v1/deals/${encodeURIComponent(id)}`;
  const calls = (contract?.commands ?? []).map(({ name: command, result }) => {
    const call = async (args: Record<string, unknown>, options: DealCallOptions = {}) => {
      const body = { call: toJson({ command, args, gas: options.gas, expect: options.expect }) };
      const step = await takeStep(gateway, `${path}/steps`, body, options, callNames);
      return { ...step, value: fromJson(step.value, result, contract?.shapes ?? []) };
    };
    return [command, call] as const;
  });
  return {
    id,
    call: Object.fromEntries(calls),
    send: (call, options = {}) => takeStep(gateway, `${path}/steps`, { call: toJson(call) }, options, stepNames),
    attach: (documents, options = {}) => takeStep(gateway, `${path}/steps`, {}, options, attachNames, documents),
    state: () => json(path),
    steps: async function* (from = 0) {
      for (let next: number | null = from; next !== null;) {
        const page: Api.DealStepPage = await json(`${path}/steps?from=${next}`);
        yield* page.steps.map((step) => warned(step, page.warnings ?? []));
        next = page.next;
      }
    },
    query: async (expression, options = {}) => {
      const warnings = checkOptions(options, askNames);
      const { atLeast, signal } = options;
      return warned(
        await json<Api.QueryResult>(`${path}/query`, { method: "POST", body: { expression, atLeast }, signal }),
        warnings,
      );
    },
    document: async (seal) =>
      new Uint8Array(await (await gateway.request(`${path}/documents/${encodeURIComponent(seal)}`)).arrayBuffer()),
    disclose: (body) => json(`${path}/disclosures`, { method: "POST", body }),
    erase: (seal) => json(`${path}/erasures`, { method: "POST", body: { seal } }),
  };
}

/** The gateway opens the deal with `contract`, which is the hash or the path of one that it allows. */
export function openDeal(gateway: Gateway, contract: string | undefined, options: OpenOptions): Promise<Api.DealStep> {
  return takeStep(gateway, "/v1/deals", { with: copyOf(options.with), contract }, options, openNames);
}

async function takeStep(
  gateway: Gateway,
  path: string,
  body: object,
  options: StepOptions,
  names: Names,
  documents: readonly Attachment[] = options.attach ?? [],
): Promise<Api.DealStep> {
  const warnings = checkOptions(options, names);
  const attach = documents.map(({ name, type, content }) => {
    if (typeof content !== "string" && !(content instanceof Uint8Array))
      throw new TypeError("attach: a content is a Uint8Array or a text");
    return typeof content === "string"
      ? { name, type: type ?? "text/plain; charset=utf-8", content: base64.encode(new TextEncoder().encode(content)) }
      : { name, type, content: base64.encode(content) };
  });
  const sending = beginSending({ key: options.key, ...(options.signal && { signal: options.signal }) });
  return warned(
    await sendOnce<Api.DealStep>(gateway, path, { ...body, after: options.after, attach }, sending),
    warnings,
  );
}
