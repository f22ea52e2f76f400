/** The documents of the deal routes that have a name. `npm run api` writes their types to sdk/types.ts, as for schemas.ts. */
import { z } from "zod";
import type * as Api from "../../sdk/types.ts";
import { changedRowSchema, eventSchema, jsonValueSchema } from "../http/schemas.ts";

export const hashSchema: z.ZodString = z.string().regex(/^[\da-f]{64}$/, "expected 64 hex digits in lower case");

const warnings = z.array(z.string()).exactOptional();
const contract = z.object({ path: z.string(), hash: z.string() });

const party = z
  .object({ name: z.string().nullable().describe("Null if this gateway has no card for it."), principal: z.string() })
  .meta({ id: "DealParty", description: "A party of a deal. Contracts know it by its principal." });

export const dealCardSchema: z.ZodType<Api.DealCard> = z
  .object({
    name: z.string().nullable(),
    principal: z.string(),
    partners: z.array(party),
    contracts: z.array(contract).describe("The contracts that it allows."),
    failure: z.string().exactOptional().describe("Why partners cannot reach it."),
  })
  .meta({ id: "DealCard", description: "The party that this gateway is." });

export const dealStateSchema: z.ZodType<Api.DealState> = z
  .object({
    id: z.string(),
    parties: z.array(party),
    contract: contract.nullable(),
    state: z
      .enum(["open", "behind", "erased", "lost"])
      .describe("behind: this gateway lacks steps. erased: by this party. lost: in a recovery of the cluster."),
    steps: z.int().describe("The number of the last step. The opening is step 0."),
    head: z.string().nullable(),
    changed: z.int().describe("When this gateway last changed its copy, in milliseconds since 1970."),
    asOf: z.object({ index: z.int(), time: z.string() }).exactOptional().describe("How recent this is, by the ledger."),
    erasures: z
      .array(z.object({ by: party, seal: z.string(), time: z.string() }))
      .describe("The parties' declarations. The deal's id as `seal` stands for the whole deal."),
    warnings,
  })
  .meta({ id: "DealState", description: "A private deal." });

export const dealPageSchema: z.ZodType<Api.DealPage> = z
  .object({
    deals: z.array(dealStateSchema),
    next: z.int().nullable().describe("The next request's `after`; null if this page is empty."),
    warnings,
  })
  .meta({ id: "DealPage", description: "Deals in the order of their last changes." });

export const dealStepSchema: z.ZodType<Api.DealStep> = z
  .object({
    deal: z.string(),
    step: z.int(),
    head: z.string(),
    by: party,
    time: z.string().describe("The contract saw it as `now`."),
    index: z.int().describe("A log index at which the step had taken effect, for `atLeast`."),
    lost: z.literal(true).exactOptional().describe("A recovery of the cluster has undone the step."),
    call: z.object({ command: z.string(), args: jsonValueSchema }).exactOptional(),
    text: z.string().exactOptional().describe("With `call`, like `gas`, `value`, `events` and `rows`."),
    gas: z.int().exactOptional(),
    value: jsonValueSchema.exactOptional(),
    events: z.array(eventSchema).exactOptional(),
    rows: z.array(changedRowSchema).exactOptional(),
    payments: z
      .array(jsonValueSchema)
      .describe("Public. Each has `u`, `from`, `to` and `n`; `from` names an account of `by`."),
    documents: z.array(
      z.object({
        seal: z.string(),
        state: z.enum(["stored", "erased", "missing"]),
        name: z.string().exactOptional(),
        type: z.string().exactOptional(),
        bytes: z.int().exactOptional(),
      }),
    ),
    seals: z.array(z.string()).describe("Of the documents."),
    warnings,
  })
  .meta({ id: "DealStep", description: "A step of a private deal that the ledger has accepted." });

export const dealStepPageSchema: z.ZodType<Api.DealStepPage> = z
  .object({
    steps: z.array(dealStepSchema),
    next: z.int().nullable().describe("The next page's `from`; null at the end."),
    warnings,
  })
  .meta({ id: "DealStepPage", description: "Steps in their order." });

export const dealChoiceSchema: z.ZodType<Api.DealChoice> = z
  .strictObject({
    step: z.int().min(0).exactOptional(),
    seals: z.array(hashSchema).exactOptional().describe("The seals of the step's documents to show."),
    call: z.boolean().exactOptional().describe("Shows the step's call and outcome, or the contract of step 0."),
    all: z
      .boolean()
      .exactOptional()
      .describe("Instead of the other fields: shows the contract, and all calls and stored documents."),
  })
  .meta({ id: "DealChoice", description: "The items that a disclosure shows." });

export const dealErasureSchema: z.ZodType<Api.DealErasure> = z
  .object({
    deal: z.string(),
    seal: z.string(),
    declared: z.boolean().describe("The ledger has the declaration. Otherwise the gateway keeps trying."),
    reason: z.string().exactOptional().describe("Why the ledger does not have the declaration yet."),
  })
  .meta({ id: "DealErasure", description: "An item that this gateway has erased." });

export const dealRestorationSchema: z.ZodType<Api.DealRestoration> = z
  .object({
    deals: z.array(
      z.object({
        id: z.string(),
        state: z.enum(["open", "behind", "erased", "lost"]),
        steps: z.int(),
        missingDocuments: z.int().describe("The documents that no partner has sent."),
        erasedBy: z.array(party).exactOptional().describe("The other parties, if all have erased what is missing."),
        eraseAgain: z.array(z.string()).exactOptional().describe("Stored seals that this party has declared erased."),
      }),
    ),
  })
  .meta({ id: "DealRestoration", description: "All deals in which the ledger lists this party." });
