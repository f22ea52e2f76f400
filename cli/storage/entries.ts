/** `juno entries`: lists the commands in the log with their times and results, from a gateway. */

import { commandLine } from "../../config/juno-command.ts";
import { type CsvCell, csvOf } from "../../gateway/csv.ts";
import { entriesPerPageMax, pageBytesMax } from "../../gateway/limits.ts";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import { GatewayError } from "../../sdk/errors.ts";
import { type EntryFilter, queryOf } from "../../sdk/events.ts";
import type { Gateway } from "../../sdk/http.ts";
import type { ListedMember } from "../../sdk/named-members.ts";
import { currencyIn, readableCall, readableResult } from "../../sdk/readable-outcome.ts";
import type { Entry, PublishedModule } from "../../sdk/types.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, printPieces, visible } from "../print-data.ts";
import { Behind, type GatewayFlags, gatewayOf, isGone, stopOf, Unavailable } from "../with-gateway.ts";

export type EntriesFlags = GatewayFlags & {
  readonly from?: number;
  readonly since?: string;
  readonly until?: string;
  readonly module?: string;
  readonly event?: string;
  readonly bom: boolean;
  readonly output: OutputForm | "csv";
};

/** Such an entry does not show that its command has run: the request may have been below the client's window. */
const withoutOutcome = "no effect: repeated or too late";

type Page = { entries: Entry[]; last: number; next: number; timedUpTo?: number; warnings?: string[] };

type Named = Entry & { readonly clientName?: string | undefined };

const titles = ["index", "time", "client", "command", "ok", "result", "client_name"];

/** Prints each page as it arrives. */
export async function listEntries(this: Context, flags: EntriesFlags): Promise<void> {
  const { stdout, stderr } = this.process;
  const gateway = gatewayOf(flags, stderr);
  if (!gateway.ok) return fail(this, exitCodes.usage, gateway.reason);
  const { output, bom } = flags;
  let hasBegun = false;
  let count = 0;
  const warned = new Set<string>();
  try {
    const show = output === "csv" || output === "table" ? await readableEntries(gateway.value) : undefined;
    for await (const { entries: listed, warnings = [] } of pagesOf(gateway.value, flags)) {
      const entries: Named[] = [];
      for (const entry of listed) entries.push((await show?.(entry)) ?? entry);
      for (const warning of warnings) warned.add(warning);
      const pieces =
        output === "csv"
          ? [hasBegun ? "" : csvOf([titles], bom), csvOf(entries.map(cellsOf), false)]
          : entries.map((entry) => textOf(entry, output, count++ === 0));
      await printPieces(stdout, output, [pieces.join("")]);
      hasBegun = true;
    }
    if (output === "json") stdout.write(count === 0 ? "[]\n" : "\n]\n");
  } catch (error) {
    // Otherwise a saved listing would look complete. The line is no JSON, so programs fail on it too.
    if (hasBegun) stdout.write(`${output === "json" ? "\n" : ""}INCOMPLETE: the listing failed here\n`);
    const { code, message } = stopOf(error);
    return fail(this, code, `${message}${remedyOf(error, flags)}`);
  }
  for (const warning of warned) stderr.write(`warning: ${visible(warning)}\n`);
}

function remedyOf(error: unknown, { since, until, stale }: EntriesFlags): string {
  if (isGone(error)) return "; start there with --from, or ask another gateway";
  if (error instanceof Behind && stale)
    return `; try again later. If the validators stay down, ${commandLine("gateway", "offline")} serves a node's ledger`;
  const cause = error instanceof Unavailable ? error.cause : undefined;
  const lacksTimes = cause instanceof GatewayError && cause.code === "no-quorum";
  if (!lacksTimes) return "";
  if ((since ?? until) === undefined) return "; add --stale to list them without";
  return "; give an earlier --until, or list them without times: use --stale and --from instead of --since and --until";
}

/** Gives the texts of a contract's entry dates, members' names and decimals. */
async function readableEntries(gateway: Gateway): Promise<(entry: Entry) => Promise<Named>> {
  const { members } = await gateway.json<{ members: ListedMember[] }>("/v1/members");
  const { modules } = await gateway.json<{ modules: { path: string }[] }>("/v1/modules");
  const unread = new Set(modules.map(({ path }) => path));
  const interfaces = new Map<string, ModuleInterface>();
  const clients = new Map(members.flatMap(({ role, id, name }) => (role === "client" ? [[id, name] as const] : [])));
  return async (entry) => {
    const named = { ...entry, clientName: clients.get(entry.client) };
    const { ok = false, text = "" } = entry;
    const outcome = typedOutcome({ ok, text });
    if (outcome.gas === undefined) return named;
    const { module = "", command = "" } = entry.call ?? {};
    for (const path of [module, ...(outcome.events ?? []).map((one) => one.module)])
      if (unread.delete(path))
        interfaces.set(path, (await gateway.json<PublishedModule>(`/v1/modules/${path}`)).interface);
    const reader = { members, find: (path: string) => interfaces.get(path), currency: currencyIn(outcome) };
    const result = ok ? readableResult(reader, text, { module, command }) : text;
    return { ...named, command: readableCall(reader, entry), text: result };
  };
}

/** Up to the index that the gateway has now, once it has read the log itself. */
async function* pagesOf(gateway: Gateway, { from = 1, ...flags }: EntriesFlags): AsyncGenerator<Page> {
  const { index: end } = await gateway.json<{ index: number }>("/v1/modules");
  // The newest entries get their times only while a quorum runs.
  const filter = { ...flags, text: true, timed: !flags.stale, reports: false, typed: true };
  if (from < 0) return yield* await newestPages(gateway, -from, filter);
  for (let next = from; ;) {
    const page = await gateway.json<Page>(`/v1/entries${queryOf({ from: next, limit: entriesPerPageMax }, filter)}`);
    yield page;
    // A page does not move on if only validators' reports are left, which may have no time yet.
    if (page.next > end || (page.next === next && page.last >= end)) return;
    next = page.next;
  }
}

/** Oldest first. The gateway stops reading backwards when its answer is large enough, so there may be several. */
async function newestPages(gateway: Gateway, count: number, filter: EntryFilter, before?: number): Promise<Page[]> {
  const range = `${queryOf({ from: -count, limit: count }, filter)}${before === undefined ? "" : `&before=${before}`}`;
  const page = await gateway.json<Page>(`/v1/entries${range}`);
  const { entries } = page;
  if (entries.length === count || JSON.stringify(entries).length <= pageBytesMax) return [page];
  return [...(await newestPages(gateway, count - entries.length, filter, entries[0]?.index)), page];
}

function cellsOf({ index, time, client, command, ok, text, clientName }: Named): CsvCell[] {
  return [index, time ?? null, client, command, ok ?? null, text ?? withoutOutcome, clientName ?? null];
}

function textOf(entry: Entry, output: OutputForm, isFirst: boolean): string {
  if (output === "ndjson") return `${JSON.stringify(entry)}\n`;
  if (output === "json") return `${isFirst ? "[" : ","}\n${JSON.stringify(entry)}`;
  const { index, time = "no time", command, ok, text = withoutOutcome } = entry;
  const result = `${ok === false ? "REFUSED: " : ""}${text.split("\n", 1)[0]}`;
  return `${visible(`${String(index).padStart(8)}  ${time}  ${command}  ->  ${result}`)}\n`;
}
