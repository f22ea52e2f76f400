/** Private deals. These routes only check requests and pass them on; deals-link.ts loads the code that answers. */
import { hash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { z } from "zod";
import type { Effect } from "../../sdk/types.ts";
import { questionBytesMax } from "../../wire/limits.ts";
import { hasKind, lackOf } from "../callers/scopes.ts";
import type { Flaw } from "../http/check-request.ts";
import { keyOf } from "../http/key-of.ts";
import { type ProblemCode, problem } from "../http/problems.ts";
import { type Answer, type Call, json, type RawCall, type Route, route } from "../http/route.ts";
import {
  anyObject,
  atLeastParameter,
  base64,
  expectSchema,
  problemAnswer,
  queryResultSchema,
  waitParameter,
} from "../http/schemas.ts";
import { dealBodyBytesMax, keyCharactersMax, waitDefault } from "../limits.ts";
import { waitFor } from "../wait-for.ts";
import * as schemas from "./deal-schemas.ts";
import type { DealsLink } from "./deals-link.ts";
import type { RunningDeals } from "./start-deals.ts";
import type { Asked, Taken } from "./take-step.ts";

type Service = RunningDeals["service"];
type Refused = { readonly ok: false; readonly code: ProblemCode; readonly reason: string };

const reading = { method: "GET", scope: ["deal-read"], needsToken: true } as const;
const posting = { method: "POST", needsToken: true } as const;
const params = { deal: schemas.hashSchema };
const freshness = { atLeast: atLeastParameter() };

async function serviceOf(link: DealsLink): Promise<{ readonly ok: true; readonly value: Service } | Refused> {
  const running = await link.running();
  if (running?.ok) return { ok: true, value: running.value.service };
  if (running !== undefined) return { ...running, code: "internal" };
  return { ok: false, code: "off", reason: "this gateway has no deals; juno deal card turns them on" };
}

async function answerBy<T>(
  link: DealsLink,
  warnings: string[],
  ask: (
    service: Service,
  ) => Promise<{ readonly ok: true; readonly value: T; readonly warning?: string | undefined } | Refused>,
  show: (value: T) => Answer = json,
): Promise<Answer> {
  const service = await serviceOf(link);
  const result = service.ok ? await ask(service.value) : service;
  if (result.ok && result.warning) warnings.push(result.warning);
  return result.ok ? show(result.value) : problem(result.code, result.reason);
}

/** With `unsigned`, which says why, the gateway takes no steps for its callers. */
export function dealRoutes(link: DealsLink, unsigned: string | undefined): readonly Route[] {
  return [...partyRoutes(link), ...stepRoutes({ ...link, unsigned }), ...readRoutes(link), ...itemRoutes(link)];
}

function partyRoutes(link: DealsLink): readonly Route[] {
  return [
    route({
      ...reading,
      id: "getDealParty",
      path: "/v1/deals/party",
      summary: "This gateway's principal, partners and allowed contracts",
      answers: { 200: { about: "The party.", schema: schemas.dealCardSchema } },
      handle: () => answerBy(link, [], (deals) => deals.party()),
    }),
    route({
      ...posting,
      id: "restoreDeals",
      path: "/v1/deals/restorations",
      scope: ["deal-write"],
      onlyReads: true,
      summary: "Fetches from partners all steps and documents that this gateway lacks",
      about: "It continues if the caller stops waiting, and a further request joins it.",
      query: { wait: waitParameter(waitDefault) },
      answers: {
        200: { about: "It has ended.", schema: schemas.dealRestorationSchema },
        202: { about: "It is under way; ask again.", schema: pendingSchema },
      },
      handle: (call) =>
        answerInTime(
          call,
          answerBy(link, [], (deals) => deals.restore()),
        ),
    }),
  ];
}

const pendingSchema = z.object({ pending: z.literal(true) });

async function answerInTime({ query, signal }: Call<{ wait: number }>, answering: Promise<Answer>): Promise<Answer> {
  await waitFor(answering, query.wait * 1000, signal);
  return Promise.race([answering, json({ pending: true }, 202)]);
}

const documentsSchema = z
  .array(z.object({ name: z.string(), type: z.string().default("application/octet-stream"), content: base64 }))
  .default([])
  .describe("Documents, each with a file name and a media type.");

const callSchema = z.object({
  command: z.string().describe("With `args`, the command's name. Without, a call in Hopper's notation."),
  args: anyObject.exactOptional(),
  gas: z.int().min(1).exactOptional(),
  expect: expectSchema.exactOptional().describe("Limits on rows of std/money.purse. Each account that pays needs one."),
});

const afterSchema = z
  .union([z.int().min(0), schemas.hashSchema])
  .describe(
    "The number or head of the last step that you have read. Default for a call: your party's last call, or its opening.",
  );

function effectIfUnread(headers: IncomingHttpHeaders): Effect {
  return keyOf(headers) === undefined ? "never" : "unknown";
}

type Taker = DealsLink & { readonly unsigned: string | undefined };

function stepRoutes(link: Taker): readonly Route[] {
  const stepping = {
    ...posting,
    scope: ["deal-write"],
    headers: { "Idempotency-Key": "Any text, new for each step. A repeated request with this key takes effect once." },
    query: { wait: waitParameter(waitDefault) },
    bodyBytesMax: dealBodyBytesMax,
    effectIfUnread,
    onMalformed: async ({ reason }: Flaw, { headers }: RawCall) =>
      problem("malformed", reason, { effect: effectIfUnread(headers) }),
    answers: {
      200: { about: "Done: the ledger has accepted the step.", schema: schemas.dealStepSchema },
      202: { about: "Unknown: the step is under way. Repeat the request with the same key.", schema: pendingSchema },
      409: problemAnswer("`stale`: another party's step came first."),
      422: problemAnswer("The contract, a partner or the ledger has refused the step."),
      503: problemAnswer("`no-partner`: a party does not answer."),
    },
  } as const;
  return [
    route({
      ...stepping,
      id: "openDeal",
      path: "/v1/deals",
      summary: "Opens a private deal",
      body: {
        about: "The other parties, the contract if it has one, and first documents.",
        schema: z.strictObject({
          with: z.array(z.string()).default([]).describe("The names of partners."),
          contract: z.string().exactOptional().describe("The hash or the path of a contract that this gateway allows."),
          attach: documentsSchema,
        }),
      },
      handle: (call) => {
        const { attach, ...opening } = call.body;
        return takeStep(link, call, opening, attach);
      },
    }),
    route({
      ...stepping,
      id: "takeStep",
      path: "/v1/deals/{deal}/steps",
      params,
      summary: "Calls a deal's contract, attaches documents, or both",
      about: "A call with `expect` can pay, and needs the scope deal-pay too.",
      body: {
        about: "The step.",
        schema: z
          .strictObject({
            after: afterSchema.exactOptional(),
            call: callSchema.exactOptional(),
            attach: documentsSchema,
          })
          .refine(({ call, attach }) => call !== undefined || attach.length > 0, "expected call, attach or both"),
      },
      handle: (call) => {
        const { attach, ...step } = call.body;
        return takeStep(link, call, { ...call.params, ...step }, attach);
      },
    }),
  ];
}

async function takeStep(
  link: Taker,
  call: Call<{ wait: number }>,
  step: Omit<Asked, "documents" | "key" | "fingerprint">,
  attach: z.output<typeof documentsSchema>,
): Promise<Answer> {
  const { headers, caller, bytes, onIndexes } = call;
  const refuse = (code: ProblemCode, reason: string): Answer =>
    problem(code, reason, { effect: effectIfUnread(headers) });
  if (link.unsigned !== undefined) return refuse("unsigned", link.unsigned);
  if (call.warnings.some((text) => /\bafter\b/.test(text)))
    return refuse("malformed", "write after in the body, next to call");
  const key = keyOf(headers);
  if (key === "" || (key?.length ?? 0) > keyCharactersMax)
    return refuse("malformed", `an Idempotency-Key has 1 to ${keyCharactersMax} characters`);
  if ((step.call?.expect?.length ?? 0) > 0 && !hasKind(caller.scopes, ["deal-pay"]))
    return refuse("no-scope", lackOf(["deal-pay"]));
  const decoded = attach.map(({ content }) => Buffer.from(content, "base64"));
  // Node skips what is not base64, and would attach other bytes than the caller meant.
  const wrong = attach.findIndex(({ content }, i) => decoded[i]?.toString("base64") !== content);
  if (wrong >= 0) return refuse("malformed", `attach[${wrong}].content: expected base64 on one line, with its padding`);
  const service = await serviceOf(link);
  if (!service.ok) return refuse(service.code, service.reason);
  const taking = service.value.take({
    ...step,
    documents: attach.map(({ name, type }, i) => ({ name, type, content: new Uint8Array(decoded[i] ?? []) })),
    key: key === undefined ? undefined : [caller.name, key],
    fingerprint: `${step.deal} ${hash("sha256", bytes)}`,
  });
  const show = (taken: Taken): Answer => {
    if (!taken.ok) return problem(taken.code, taken.reason + adviceOn[taken.effect], { effect: taken.effect });
    onIndexes([taken.value.index]);
    return json(taken.value);
  };
  return answerInTime(call, taking.then(show));
}

const adviceOn: Readonly<Record<Effect, string>> = {
  never: "",
  done: "; an earlier request with this key has taken effect",
  unknown: "; an earlier request with this key may have taken effect, or still may",
};

function readRoutes(link: DealsLink): readonly Route[] {
  const limit = z.int().min(1).max(1000).default(100).describe("The most items.");
  return [
    route({
      ...reading,
      id: "listDeals",
      path: "/v1/deals",
      summary: "This party's deals, in the order of their last changes",
      query: {
        after: z
          .int()
          .min(0)
          .default(0)
          .describe("The `next` of an earlier page: lists those that have changed since."),
        limit,
      },
      answers: { 200: { about: "A page.", schema: schemas.dealPageSchema } },
      handle: ({ query, warnings }) => answerBy(link, warnings, (deals) => deals.list(query.after, query.limit)),
    }),
    route({
      ...reading,
      id: "getDeal",
      path: "/v1/deals/{deal}",
      summary: "A deal's parties, head and declared erasures",
      params,
      query: freshness,
      answers: { 200: { about: "The deal.", schema: schemas.dealStateSchema } },
      handle: ({ params: { deal }, query, warnings }) =>
        answerBy(link, warnings, (deals) => deals.get(deal, query.atLeast)),
    }),
    route({
      ...reading,
      id: "listSteps",
      path: "/v1/deals/{deal}/steps",
      summary: "A deal's steps, with their calls, results and documents",
      params,
      query: {
        from: z.int().min(0).default(0).describe("The number of the first step."),
        limit,
        lost: z.int().min(0).max(1).default(0).describe("1 lists the steps that a recovery of the cluster has undone."),
        ...freshness,
      },
      answers: { 200: { about: "A page.", schema: schemas.dealStepPageSchema } },
      handle: ({ params: { deal }, query, warnings }) =>
        answerBy(link, warnings, (deals) => deals.steps(deal, { ...query, lost: query.lost === 1 })),
    }),
    route({
      ...reading,
      id: "queryDeal",
      method: "POST",
      path: "/v1/deals/{deal}/query",
      onlyReads: true,
      summary: "Evaluates an expression over the state of a deal's contract",
      params,
      body: {
        about: "An expression of the contract's language.",
        schema: z.object({ expression: z.string().max(questionBytesMax), ...freshness }),
      },
      answers: { 200: { about: "The value.", schema: queryResultSchema } },
      handle: ({ params: { deal }, body, warnings }) =>
        answerBy(link, warnings, (deals) => deals.query(deal, body.expression, body.atLeast)),
    }),
  ];
}

function itemRoutes(link: DealsLink): readonly Route[] {
  return [
    route({
      ...reading,
      id: "getDocument",
      path: "/v1/deals/{deal}/documents/{seal}",
      summary: "The bytes of a document",
      params: { ...params, seal: schemas.hashSchema },
      isFile: true,
      answers: {
        200: { about: "With the media type and the name that its author gave.", type: "*/*" },
        410: problemAnswer("This party has erased it, or no partner has sent it."),
      },
      handle: ({ params: { deal, seal }, warnings }) =>
        answerBy(link, warnings, (deals) => deals.document(deal, seal), downloadOf),
    }),
    route({
      ...posting,
      id: "discloseDeal",
      path: "/v1/deals/{deal}/disclosures",
      scope: ["deal-disclose"],
      onlyReads: true,
      isFile: true,
      summary: "Proves to a third party who submitted some items, and who received them",
      params,
      body: { about: "The items.", schema: schemas.dealChoiceSchema },
      answers: { 200: { about: "A file for `juno verify` and `checkDisclosure`.", schema: anyObject } },
      handle: async ({ params: { deal }, body, warnings }) => {
        const { step, seals = [], call = false, all = false } = body;
        const isChosen = seals.length > 0 || call;
        return (all ? step === undefined && !isChosen : step !== undefined && isChosen)
          ? answerBy(link, warnings, (deals) => deals.disclose(deal, body))
          : problem("malformed", "give step with seals, call or both; or give all alone");
      },
    }),
    route({
      ...posting,
      id: "eraseInDeal",
      path: "/v1/deals/{deal}/erasures",
      scope: ["deal-erase"],
      summary: "Erases a document or a whole deal at this gateway, and declares that on the ledger",
      about: "It can be repeated without harm, so it needs no key.",
      params,
      query: { wait: waitParameter(waitDefault) },
      body: {
        about: "The item.",
        schema: z.strictObject({
          seal: schemas.hashSchema.describe("A document's seal, or the deal's id for the whole deal."),
        }),
      },
      answers: {
        200: { about: "Erased and declared.", schema: schemas.dealErasureSchema },
        202: { about: "Erased, and not declared yet.", schema: schemas.dealErasureSchema },
      },
      handle: ({ params: { deal }, body, query }) =>
        answerBy(
          link,
          [],
          (deals) => deals.erase(deal, body.seal, query.wait * 1000),
          (erased) => json(erased, erased.declared ? 200 : 202),
        ),
    }),
  ];
}

/** A partner chooses the type, so a browser must never show the document as a page of this gateway. */
function downloadOf({ name, type, content }: { name: string; type: string; content: Uint8Array }): Answer {
  const encoded = encodeURIComponent(name).replaceAll(/['()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  const headers = {
    "Content-Disposition": `attachment; filename*=UTF-8''${encoded}`,
    "Content-Security-Policy": "sandbox; default-src 'none'",
  };
  return { status: 200, type, headers, content };
}
