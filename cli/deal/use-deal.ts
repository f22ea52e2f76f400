/** The verbs of `juno deal` that ask the party's gateway. */

import { basename, extname } from "node:path";
import { unreadable } from "../../config/files/because.ts";
import { readFileUpTo, readTextFile } from "../../config/files/text-file.ts";
import { juno } from "../../config/juno-command.ts";
import { hashForm } from "../../deals/items.ts";
import { stepBytesMax } from "../../deals/limits.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";
import { type JsonValue, memberOf } from "../../hopper/json/interface.ts";
import { type NamedMember, namesFor } from "../../hopper/json/member-names.ts";
import { type Attachment, type Deal, dealOf, dealsOf, openDeal, type StepOptions } from "../../sdk/deals.ts";
import type { Gateway } from "../../sdk/http.ts";
import type { DealParty, DealState, DealStep, DealStepPage } from "../../sdk/types.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems, visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { dealGateway, partyFiles, type RemoteFlags, type Verb, verb } from "./party-folder.ts";

export type ReadFlags = RemoteFlags & { readonly output: OutputForm };
export type StepFlags = ReadFlags & {
  readonly key?: string;
  readonly after?: number;
  readonly timeout: number;
  readonly attach?: readonly string[];
};

const mediaTypes: ReadonlyMap<string, string> = new Map([
  [".pdf", "application/pdf"],
  [".json", "application/json"],
  [".xml", "application/xml"],
  [".txt", "text/plain"],
  [".csv", "text/csv"],
  [".png", "image/png"],
  [".jpg", "image/jpeg"],
]);

function readAttachment(file: string): Attachment {
  try {
    const content = readFileUpTo(file, stepBytesMax);
    if (content === undefined) throw new Stop(`${file}: a step has at most ${stepBytesMax} bytes`);
    const type = mediaTypes.get(extname(file).toLowerCase()) ?? "application/octet-stream";
    return { name: basename(file), type, content };
  } catch (error) {
    throw error instanceof Stop ? error : new Stop(unreadable(error, file, "correct the path"));
  }
}

function optionsOf({ key, after, timeout, attach = [] }: StepFlags): StepOptions {
  const signal = timeout === 0 ? new AbortController().signal : AbortSignal.timeout(timeout * 1000);
  return { key, after, signal, attach: attach.map(readAttachment) };
}

/** `id` may be the start of a deal's id. It asks the gateway in any case, so that a stopped one is reported before a step is sent. */
async function findDeal(gateway: Gateway, id: string): Promise<Deal> {
  if (!/^[\da-f]{8,64}$/.test(id)) throw new Stop(`${id}: expected a deal's id, or at least its first 8 digits`);
  await gateway.request("/livez");
  if (hashForm.test(id)) return dealOf(gateway, id);
  const found = new Set<string>();
  for await (const one of dealsOf(gateway).list()) if (one.id.startsWith(id)) found.add(one.id);
  const [only] = found;
  if (only === undefined || found.size > 1)
    throw new Stop(`${found.size} deals begin with ${id}; ${juno} deal list shows all`);
  return dealOf(gateway, only);
}

function nameOf({ name, principal }: DealParty): string {
  return name ?? principal;
}

export function paymentLine(payment: JsonValue, members: readonly NamedMember[] = []): string {
  const named = (principal: JsonValue = ""): JsonValue => namesFor(members)(principal) ?? principal;
  const [unit, to] = [memberOf(payment, "u"), memberOf(payment, "to")];
  const [code, issuer, from, name, owner] = [
    memberOf(unit, "code"),
    named(memberOf(unit, "issuer")),
    memberOf(payment, "from"),
    memberOf(to, "name"),
    named(memberOf(to, "owner")),
  ].map((one) => JSON.stringify(one));
  return `  paid      ${memberOf(payment, "n")} ${code} of ${issuer} from its account ${from} to the account ${name} of ${owner}`;
}

export function resultLines(text: string | undefined): string[] {
  return (text?.split("\n") ?? []).map((line, i) => `  ${i === 0 ? "result" : "event "}    ${line}`);
}

function stepLines({ step, by, time, lost, call, text, payments, documents }: DealStep): string[] {
  return [
    `step ${step} by ${nameOf(by)} at ${time}${lost ? ", LOST in a recovery of the cluster" : ""}`,
    ...(call === undefined ? [] : [`  call      ${call.command} ${JSON.stringify(call.args)}`]),
    ...resultLines(text),
    ...payments.map((one) => paymentLine(one)),
    ...documents.map(
      ({ seal, state, name, bytes }) =>
        `  document  ${state === "stored" ? `${name}, ${bytes} bytes` : state}, seal ${seal}`,
    ),
  ];
}

function print<Item>(
  { process }: Context,
  { output }: ReadFlags,
  items: readonly Item[],
  linesOf: (item: Item) => string[],
): void {
  process.stdout.write(renderItems(output, items, (all) => all.flatMap(linesOf).map(visible).join("\n")));
}

export type OpenFlags = Omit<StepFlags, "after"> & { readonly with?: readonly string[] };

export const open: Verb<OpenFlags, [string?]> = verb(async (context, flags, file) => {
  const gateway = dealGateway(context, flags);
  const { allowContract, readContract } = await import("./set-up.ts");
  const contract = file === undefined ? undefined : readContract(file);
  const options = { ...optionsOf(flags), with: (flags.with ?? []).flatMap((names) => names.split(",")) };
  await gateway.request("/livez");
  if (contract !== undefined && flags.gateway === undefined)
    allowContract(context, partyFiles(context, flags).folder, contract);
  print(context, flags, [await openDeal(gateway, contract?.hash, options)], ({ deal }) => [deal]);
});

export type CallFlags = StepFlags & {
  readonly args?: string;
  readonly gas?: number;
  readonly expect?: readonly string[];
};

export const call: Verb<CallFlags, [string, string]> = verb(async (context, flags, id, command) => {
  const { args, gas, expect } = flags;
  const values = args === undefined ? (/^\w+$/.test(command) ? {} : undefined) : readArguments(args);
  const options = optionsOf(flags);
  const gateway = dealGateway(context, flags);
  const deal = await findDeal(gateway, id);
  const asked = {
    command,
    ...(values && { args: values }),
    ...(gas !== undefined && { gas }),
    ...(expect && { expect }),
  };
  print(context, flags, [await deal.send(asked, options)], stepLines);
});

/** The JSON itself, or a file with it. */
function readArguments(given: string): Record<string, unknown> {
  try {
    return parseExactJson(given.trimStart().startsWith("{") ? given : readTextFile(given));
  } catch (error) {
    throw new Stop(unreadable(error, "--args", "give a JSON object, or a file with one"));
  }
}

export const attach: Verb<Omit<StepFlags, "attach">, string[]> = verb(async (context, flags, id = "", ...files) => {
  const { attach: documents = [], ...options } = optionsOf({ ...flags, attach: files });
  const deal = await findDeal(dealGateway(context, flags), id);
  print(context, flags, [await deal.attach(documents, options)], stepLines);
});

function summaryOf({ id, parties, contract, state, steps }: DealState): string {
  const kind = state === "open" ? (contract?.path ?? "documents") : state.toUpperCase();
  return `${id}  ${kind}  ${parties.map(nameOf).join(", ")}  last step ${steps}`;
}

export const list: Verb<ReadFlags, []> = verb(async (context, flags) => {
  const deals = new Map<string, DealState>();
  for await (const one of dealsOf(dealGateway(context, flags)).list()) deals.set(one.id, one);
  print(context, flags, [...deals.values()], (one) => [
    summaryOf(one) + (one.erasures.length > 0 ? `  erasures declared: ${one.erasures.length}` : ""),
  ]);
});

export type ShowFlags = ReadFlags & { readonly from?: number };

export const show: Verb<ShowFlags, [string]> = verb(async (context, flags, id) => {
  const gateway = dealGateway(context, flags);
  const deal = await findDeal(gateway, id);
  const state = await deal.state();
  const history: DealStep[] = [];
  if (state.state === "open" || (state.state === "behind" && state.changed > 0))
    for await (const step of deal.steps(flags.from)) history.push(step);
  for (let from = state.state === "erased" ? null : (flags.from ?? 0); from !== null;) {
    const page: DealStepPage = await gateway.json(`/v1/deals/${deal.id}/steps?lost=1&from=${from}`);
    history.push(...page.steps);
    from = page.next;
  }
  print(context, flags, [{ ...state, history }], () => [
    summaryOf(state),
    ...history.flatMap(stepLines),
    ...state.erasures.map(
      ({ by, seal, time }) =>
        `erased by ${nameOf(by)} at ${time}: ${seal === deal.id ? "the whole deal" : `seal ${seal}`}`,
    ),
  ]);
});

export const query: Verb<ReadFlags, [string, string]> = verb(async (context, flags, id, expression) => {
  const gateway = dealGateway(context, flags);
  const answer = await (await findDeal(gateway, id)).query(expression);
  if (!answer.ok) throw new Stop(answer.text, exitCodes.failed);
  print(context, flags, [answer], ({ text }) => [text.replace(/ for \d+ gas$/, "")]);
});

/** `wanted` is a seal, or a name that one stored document has. */
async function sealOf(steps: AsyncIterable<DealStep> | readonly DealStep[], wanted: string): Promise<string> {
  if (hashForm.test(wanted)) return wanted;
  const seals = new Set<string>();
  for await (const { documents } of steps) for (const { name, seal } of documents) if (name === wanted) seals.add(seal);
  const [only] = seals;
  if (only === undefined) throw new Stop(`no stored document has the name ${wanted}; ${juno} deal show lists them`);
  if (seals.size > 1)
    throw new Stop(
      `${seals.size} documents have the name ${wanted}; give one of their seals: ${[...seals].join(", ")}`,
    );
  return only;
}

export const get: Verb<RemoteFlags, [string, string]> = verb(async (context, flags, id, document) => {
  const { stdout } = context.process;
  if (stdout.isTTY)
    throw new Stop("a partner's document could contain terminal control codes; redirect it to a file with >");
  const deal = await findDeal(dealGateway(context, flags), id);
  stdout.write(await deal.document(await sealOf(deal.steps(), document)));
});

export type DiscloseFlags = RemoteFlags & {
  readonly step?: number;
  readonly only?: readonly string[];
  readonly all?: boolean;
};

export const disclose: Verb<DiscloseFlags, [string]> = verb(async (context, flags, id) => {
  const { step, only, all = false } = flags;
  if (all === (step !== undefined) || (all && only !== undefined))
    throw new Stop("give either --step, with or without --only, or --all");
  const deal = await findDeal(dealGateway(context, flags), id);
  const shown = step === undefined ? undefined : (await deal.steps(step).next()).value;
  if (step !== undefined && shown === undefined) throw new Stop(`the deal has no step ${step}`);
  const stored = shown?.documents.filter(({ state }) => state === "stored").map(({ seal }) => seal) ?? [];
  const seals = only === undefined ? stored : await Promise.all(only.map((name) => sealOf(shown ? [shown] : [], name)));
  const proof = await deal.disclose(step === undefined ? { all } : { step, seals, call: only === undefined });
  context.process.stdout.write(`${JSON.stringify(proof)}\n`);
});

export type EraseFlags = RemoteFlags & { readonly all?: boolean };

export const erase: Verb<EraseFlags, [string, string?]> = verb(async (context, flags, id, document) => {
  if ((flags.all === true) === (document !== undefined))
    throw new Stop("name a document, or give --all to erase the whole deal permanently");
  const deal = await findDeal(dealGateway(context, flags), id);
  const seal = document === undefined ? deal.id : await sealOf(deal.steps(), document);
  if (document !== undefined && seal === deal.id) throw new Stop("that is the deal's id; --all erases the whole deal");
  const { declared, reason } = await deal.erase(seal);
  const erased = `Erased ${document === undefined ? "the whole deal" : `the document with the seal ${seal}`} here`;
  if (!declared)
    throw new Stop(`${erased}. The gateway keeps trying to declare that on the ledger: ${reason}`, exitCodes.pending);
  context.process.stdout.write(`${erased}, and declared that on the ledger. Partners and backups keep their copies.\n`);
});

export const restore: Verb<ReadFlags, []> = verb(async (context, flags) => {
  const { deals } = await dealsOf(dealGateway(context, flags)).restore();
  const lacking = deals.filter(({ state, missingDocuments }) => state === "behind" || missingDocuments > 0);
  print(context, flags, deals, ({ id, state, steps, missingDocuments, erasedBy = [], eraseAgain = [] }) => {
    const missing = state === "behind" ? "its steps" : missingDocuments > 0 && `${missingDocuments} of its documents`;
    const why =
      erasedBy.length > 0
        ? `${erasedBy.map(nameOf).join(" and ")} ${erasedBy.length > 1 ? "have" : "has"} erased`
        : "no partner has sent";
    const again = (seal: string): string =>
      `  declared as erased by this party, but stored here; to erase it: ${juno} deal erase ${id} ${seal === id ? "--all" : seal}`;
    const standing = missing ? `INCOMPLETE: ${why} ${missing}` : state === "open" ? "complete" : state;
    return [`${id}  last step ${steps}  ${standing}`, ...eraseAgain.map(again)];
  });
  const advice = lacking.every(({ erasedBy }) => erasedBy !== undefined)
    ? "only a backup can have what is missing"
    : "accept the cards of their parties, and try again when those parties are online";
  if (lacking.length > 0)
    throw new Stop(`${lacking.length} of ${deals.length} deals are incomplete; ${advice}`, exitCodes.failed);
  if (deals.length === 0) context.process.stderr.write("The ledger lists no deal for this party.\n");
});
