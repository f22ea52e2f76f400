/** `juno deal` and the verbs below it. Each verb's code is loaded when it is called. */
import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import type { Context } from "../context.ts";
import { dirFlag, outputFlag, pathOf, textOf, timeoutFlag, wholeNumberIn } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { AllowFlags, CardFlags, PartnerFlags } from "./set-up.ts";
import type { CallFlags, DiscloseFlags, EraseFlags, OpenFlags, ReadFlags, ShowFlags, StepFlags } from "./use-deal.ts";

function flag<Value>(parse: (text: string) => Value, placeholder: string, brief: string) {
  return { kind: "parsed", parse, placeholder, brief, optional: true } as const;
}

function repeated(parse: (text: string) => string, placeholder: string, brief: string) {
  return { ...flag(parse, placeholder, `${brief}; may be repeated`), variadic: true } as const;
}

function toggle(brief: string) {
  return { kind: "boolean", brief, optional: true, withNegated: false } as const;
}

function argument(placeholder: string, brief: string, parse = textOf) {
  return { placeholder, brief, parse };
}

const party = { dir: dirFlag, config: flag(pathOf, "file", "The gateway's config.toml, instead of --dir") };
const remote = {
  ...party,
  gateway: flag(textOf, "url", "The gateway's address, if its folder is on another machine"),
  tokenFile: flag(pathOf, "file", "With --gateway: the file with a token that has the deal scopes"),
  ca: flag(pathOf, "file", "The certificate of the authority that signed the gateway's certificate"),
};
const reading = { ...remote, output: outputFlag };
const stepping = {
  ...reading,
  key: flag(textOf, "text", "An idempotency key: a step that is repeated with the same key takes effect once"),
  timeout: { ...timeoutFlag, brief: "Seconds to wait for the step; 0 waits forever" },
};
const attachFlag = repeated(pathOf, "file", "A document for this step");
const after = flag(
  wholeNumberIn(0, 2 ** 31),
  "step",
  "The last step that you have read. A call needs it after each step of a partner",
);
const aliases = { o: "output" } as const;
const id = argument("id", "The deal's id, or at least its first 8 digits");
const document = argument("document", "A document's name or seal");
const stepNumber = wholeNumberIn(0, Number.MAX_SAFE_INTEGER);

const [setUp, useDeal] = [() => import("./set-up.ts"), () => import("./use-deal.ts")];

const card = buildCommand<CardFlags, [], Context>({
  loader: async () => (await setUp()).card,
  parameters: {
    flags: {
      ...party,
      listen: flag(textOf, "host:port", "The address that partners connect to; the first card needs it"),
      bind: flag(
        textOf,
        "host:port",
        "Where the gateway listens; default: that port on all interfaces, or on loopback",
      ),
      name: flag(textOf, "name", "This party's name for its partners; default: its client's name"),
      out: flag(pathOf, "file", "Default: NAME.partner"),
      renew: toggle("Make a new TLS key; the old one stays in use until --retire"),
      retire: toggle("Delete all TLS keys but the newest"),
    },
  },
  docs: {
    brief: "Turn deals on, and write the card that partners need",
    customUsage: [
      { input: "--name north --listen north.example:10400", brief: "writes north.partner, which contains no secret" },
    ],
  },
});

const partner = buildCommand<PartnerFlags, string[], Context>({
  loader: async () => (await setUp()).partner,
  parameters: {
    flags: {
      ...party,
      remove: flag(textOf, "name", "Remove all cards of a partner, or the one with this fingerprint"),
      gib: flag(wholeNumberIn(0, 2 ** 20), "count", "How many GiB of this partner's steps the gateway stores"),
      output: outputFlag,
    },
    aliases,
    positional: {
      kind: "array",
      parameter: argument("card", "Partners' cards; without any, it lists the accepted ones", pathOf),
    },
  },
  docs: {
    brief: "Accept, list or remove the cards of partners",
    customUsage: [{ input: "east.partner", brief: "compare the printed fingerprint over another channel" }],
  },
});

const allow = buildCommand<AllowFlags, string[], Context>({
  loader: async () => (await setUp()).allow,
  parameters: {
    flags: {
      ...party,
      remove: flag(textOf, "path", "Stop signing calls of the contract with this path or hash"),
      output: outputFlag,
    },
    aliases,
    positional: {
      kind: "array",
      parameter: argument("file", "Contracts; without any, it lists the allowed ones", pathOf),
    },
  },
  docs: {
    brief: "Accept deals under a contract",
    customUsage: [{ input: "supply.hop", brief: "the gateway then signs each step that this contract permits" }],
  },
});

const open = buildCommand<OpenFlags, [string?], Context>({
  loader: async () => (await useDeal()).open,
  parameters: {
    flags: { ...stepping, with: repeated(textOf, "name", "Another party"), attach: attachFlag },
    aliases,
    positional: {
      kind: "tuple",
      parameters: [
        { ...argument("file", "The contract; without one, the deal only holds documents", pathOf), optional: true },
      ],
    },
  },
  docs: {
    brief: "Open a deal, and print its id",
    customUsage: [{ input: "supply.hop --with east", brief: "also allows the contract at this gateway" }],
  },
});

const call = buildCommand<CallFlags, [string, string], Context>({
  loader: async () => (await useDeal()).call,
  parameters: {
    flags: {
      ...stepping,
      args: flag(textOf, "json", "The arguments by name, as JSON or in a file"),
      gas: flag(wholeNumberIn(1, Number.MAX_SAFE_INTEGER), "count", "The most gas that the call may use"),
      expect: repeated(textOf, "limit", "As in 'purse[UNIT, ACCOUNT] >= -30', for each account that pays"),
      attach: attachFlag,
      after,
    },
    aliases,
    positional: {
      kind: "tuple",
      parameters: [
        id,
        argument(
          "command",
          "Its name, or without --args a call in Hopper's notation, where @NAME is a party or a member",
        ),
      ],
    },
  },
  docs: {
    brief: "Call a deal's contract",
    customUsage: [
      { input: "ID offer --args offer.json --attach terms.pdf", brief: "one step with a call and a document" },
    ],
    fullDescription:
      "Exits with 0 if the step is done, with 1 or 2 if it is refused, and with 4 if the time is up: it may still take effect then.",
  },
});

const attach = buildCommand<Omit<StepFlags, "attach">, string[], Context>({
  loader: async () => (await useDeal()).attach,
  parameters: {
    flags: { ...stepping, after },
    aliases,
    positional: {
      kind: "array",
      minimum: 2,
      parameter: argument("id-and-files", "The deal's id, and then the documents", pathOf),
    },
  },
  docs: {
    brief: "Add documents to a deal",
    customUsage: [{ input: "ID address.txt", brief: "prints the document's seal" }],
  },
});

const list = buildCommand<ReadFlags, [], Context>({
  loader: async () => (await useDeal()).list,
  parameters: { flags: reading, aliases },
  docs: {
    brief: "List this party's deals",
    customUsage: [{ input: "", brief: "the most recently changed deal comes last" }],
  },
});

const show = buildCommand<ShowFlags, [string], Context>({
  loader: async () => (await useDeal()).show,
  parameters: {
    flags: { ...reading, from: flag(stepNumber, "step", "The first step to show") },
    aliases,
    positional: { kind: "tuple", parameters: [id] },
  },
  docs: {
    brief: "Show a deal's steps and declared erasures",
    customUsage: [{ input: "ID", brief: "the opening is step 0" }],
  },
});

const query = buildCommand<ReadFlags, [string, string], Context>({
  loader: async () => (await useDeal()).query,
  parameters: {
    flags: reading,
    aliases,
    positional: { kind: "tuple", parameters: [id, argument("expression", "In the contract's language")] },
  },
  docs: {
    brief: "Evaluate an expression over a deal's rows",
    customUsage: [{ input: `ID 'get orders["tea"].price or 0'`, brief: "changes nothing" }],
  },
});

const get = buildCommand<Omit<ReadFlags, "output">, [string, string], Context>({
  loader: async () => (await useDeal()).get,
  parameters: { flags: remote, positional: { kind: "tuple", parameters: [id, document] } },
  docs: {
    brief: "Write a document to stdout",
    customUsage: [{ input: "ID terms.pdf > terms.pdf", brief: "by its name" }],
  },
});

const disclose = buildCommand<DiscloseFlags, [string], Context>({
  loader: async () => (await useDeal()).disclose,
  parameters: {
    flags: {
      ...remote,
      step: flag(stepNumber, "step", "Show this step: its call, its result and its documents"),
      only: repeated(textOf, "document", "Show only this document of the step"),
      all: toggle("Show the whole deal; juno verify then replays its contract"),
    },
    positional: { kind: "tuple", parameters: [id] },
  },
  docs: {
    brief: "Write a proof of some items for a third party",
    customUsage: [
      { input: "ID --step 1 --only terms.pdf > proof.json", brief: "juno verify checks it with the genesis alone" },
    ],
  },
});

const erase = buildCommand<EraseFlags, [string, string?], Context>({
  loader: async () => (await useDeal()).erase,
  parameters: {
    flags: { ...remote, all: toggle("Erase the whole deal, which ends it permanently") },
    positional: { kind: "tuple", parameters: [id, { ...document, optional: true }] },
  },
  docs: {
    brief: "Erase a document or a deal here, and declare that on the ledger",
    customUsage: [{ input: "ID address.txt", brief: "each partner has to erase its own copy" }],
  },
});

const restore = buildCommand<ReadFlags, [], Context>({
  loader: async () => (await useDeal()).restore,
  parameters: { flags: reading, aliases },
  docs: {
    brief: "Fetch this party's missing steps and documents from its partners",
    customUsage: [{ input: "", brief: "after losing a disk or restoring a backup" }],
  },
});

export const dealRoutes: RouteMap<Context> = buildRouteMap({
  routes: { card, partner, allow, open, call, attach, list, show, query, get, disclose, erase, restore },
  docs: {
    brief: briefs.deal,
    fullDescription:
      "Only the parties' gateways store a deal. All members see its parties, the times of its steps, and every payment.",
  },
});
