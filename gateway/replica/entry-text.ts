/** Log entries with their results as JSON, and callers' filters. Each entry is read once, however many callers want it. */

import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import type { Stages } from "../../hopper/core/stages.ts";
import { memberOf } from "../../hopper/json/interface.ts";
import { bytesOfText } from "../../hopper/run/codec/canonical.ts";
import { moduleNamed } from "../../hopper/run/machine.ts";
import { principalOf } from "../../sdk/sign-call.ts";
import { applicationText } from "../../state-machine/application.ts";
import {
  type ContractCommand,
  decodeContractCommand,
  isValidatorCommand,
} from "../../state-machine/contract-command.ts";
import type { Contracts } from "../../state-machine/contracts.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { isPublishedAlready } from "../../state-machine/published-already.ts";
import { type ShownCall, showTypedCall } from "../../state-machine/typed-call.ts";
import { lacksEvents, type TypedOutcome } from "../../state-machine/typed-outcome.ts";
import { changeText } from "../../wire/change-text.ts";
import type { CommandReader } from "../../wire/command-reader.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import type { Configuration } from "../../wire/types.ts";
import { runInSlices } from "../in-slices.ts";
import { typedInSteps } from "../typed-in-steps.ts";
import type { Chunk } from "./chunk.ts";
import { commandText } from "./command-text.ts";
import { rowsThatMayPass } from "./may-pass.ts";
import { rowNameOf } from "./row-history.ts";

/** Callers' choice of entries and fields. An entry has to pass every filter. */
export type Filter = {
  readonly client?: number | undefined;
  /** Only entries that changed this row, such as an account of the demo. */
  readonly account?: string | undefined;
  /** Matches the call, a publication, an event or a row. */
  readonly module?: string | undefined;
  /** `std/money.Moved`, or the name alone. */
  readonly event?: string | undefined;
  /** `std/money.purse`. */
  readonly table?: string | undefined;
  /** The names of one row. */
  readonly row?: readonly string[] | undefined;
  /** Without the validators' reports of their clocks and states. */
  readonly hidesReports?: boolean;
  /** Only entries whose time is decided: the reader waits for the others. */
  readonly isTimed?: boolean;
  /** The earliest and the latest time, in milliseconds since 1970. An entry without a time passes neither. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** With the results' texts for people. */
  readonly withText: boolean;
  readonly isTyped?: boolean;
};

export type WrittenEntry = { readonly index: number; readonly json: string };

export type EntrySources = {
  readonly contracts: Contracts;
  readonly hasApplication?: boolean;
  readonly reader: CommandReader;
  /** The configuration that decides about an entry. */
  readonly configurationAt: (index: number) => Pick<Configuration, "clients" | "rules">;
  /** Version 0.2 stored the entries up to here, and may have left out rows and events. */
  readonly cutUpTo: () => number;
  readonly timeOf: (index: number) => number | undefined;
};

type Typed = TypedOutcome & {
  readonly call?: ShownCall;
  readonly signers?: readonly string[];
  readonly published?: string;
  /** Events are missing, or one has a shortened field. */
  readonly cutEvents?: true;
};

type Read = {
  readonly head: {
    readonly index: number;
    readonly term: number | undefined;
    readonly client: number;
    readonly request: number;
  };
  readonly payload: Uint8Array;
  /** Undefined for a repeat. */
  readonly outcome: Outcome | undefined;
  /** Computed for the first caller that needs them. */
  json?: string;
  typed?: Typed;
};

export type EntryWriter = {
  /** The entries of a chunk with indexes in [from, to] that pass the filter. */
  readonly write: (chunk: Chunk, from: number, filter: Filter, to?: number) => Promise<WrittenEntry[]>;
};

export function createEntryWriter(sources: EntrySources): EntryWriter {
  const known = new WeakMap<Chunk, (Read | undefined)[]>();
  function* write(chunk: Chunk, from: number, filter: Filter, to: number): Stages<WrittenEntry[]> {
    const all = known.get(chunk) ?? [];
    known.set(chunk, all);
    const written: WrittenEntry[] = [];
    // Read first: the chunk may be pruned during a pause.
    const [start, end] = [Math.max(0, from - chunk.first), Math.min(chunk.commands.length, to - chunk.first + 1)];
    const rows = rowsThatMayPass(chunk, { start, end }, filter, sources.contracts);
    const times = rows.map((row) => sources.timeOf(chunk.first + row));
    for (const [i, row] of rows.entries()) {
      const time = times[i];
      const entry = all[row] ?? readEntry(chunk, row, sources.reader);
      all[row] = entry;
      if (passesTime(time, filter) && passes(entry, filter) && (yield* passesTyped(sources, entry, filter)))
        written.push({ index: entry.head.index, json: yield* jsonOf(sources, entry, filter, time) });
      yield;
    }
    return written;
  }
  return { write: (chunk, from, filter, to = Number.POSITIVE_INFINITY) => runInSlices(write(chunk, from, filter, to)) };
}

function readEntry({ first, terms, commands, outcomes }: Chunk, row: number, reader: CommandReader): Read {
  const command = commands[row] ?? new Uint8Array(0);
  if (!reader.read(command, 0, command.length)) throw new Error("results.sqlite is damaged: a command cannot be read");
  const { client, request, payloadStart, payloadEnd } = reader;
  const outcome = outcomes[row];
  const head = { index: first + row, term: terms[row], client, request };
  return { head, payload: command.subarray(payloadStart, payloadEnd), outcome: outcome && showOutcome(outcome) };
}

function passesTime(time: number | undefined, { since, until }: Filter): boolean {
  if (time === undefined) return since === undefined && until === undefined;
  return time >= (since ?? time) && time <= (until ?? time);
}

function passes({ head, outcome }: Read, { client, account, row, hidesReports }: Filter): boolean {
  const changes = outcome?.diff ?? [];
  return (
    (client === undefined || head.client === client) &&
    (hidesReports !== true || head.client < validatorClientsFrom) &&
    (account === undefined || changes.some(({ key }) => key === account)) &&
    (row === undefined || changes.some(({ key }) => row.includes(rowNameOf(key))))
  );
}

function* passesTyped(sources: EntrySources, entry: Read, { module, event, table }: Filter): Stages<boolean> {
  if (module === undefined && event === undefined && table === undefined) return true;
  const { call, published, events = [], rows = [] } = yield* typedOf(sources, entry);
  const isWanted = (one: (typeof events)[number]): boolean =>
    event === `${one.module}.${one.name}` || (event === one.name && (module ?? one.module) === one.module);
  // The events that the nodes left out may be any module's.
  const mayHaveAny = lacksEvents(entry.outcome?.text ?? "");
  return (
    (module === undefined ||
      mayHaveAny ||
      published === module ||
      [call, ...events, ...rows].some((one) => one?.module === module)) &&
    (event === undefined || events.some(isWanted) || mayHaveAny) &&
    (table === undefined || rows.some((one) => `${one.module}.${one.table}` === table))
  );
}

function* jsonOf(
  sources: EntrySources,
  entry: Read,
  { withText, isTyped, module, event }: Filter,
  time: number | undefined,
): Stages<string> {
  const { head, payload, outcome } = entry;
  const isOpaque = sources.hasApplication && head.client < validatorClientsFrom;
  entry.json ??= JSON.stringify({
    ...head,
    command:
      changeText(head.client, payload) ??
      (isOpaque ? applicationText(payload) : commandText(payload, sources.contracts.machine)),
    ...(outcome === undefined ? { repeat: true } : { ok: outcome.ok, changes: outcome.diff }),
  });
  const showsCuts = head.index <= sources.cutUpTo() || module !== undefined || event !== undefined;
  const { cut, cutEvents } = showsCuts ? yield* typedOf(sources, entry) : { cut: undefined, cutEvents: undefined };
  const more = JSON.stringify({
    ...(time !== undefined && { time: new Date(time).toISOString() }),
    ...(withText && { text: outcome?.text }),
    ...(isTyped ? yield* typedOf(sources, entry) : { cut, cutEvents }),
  });
  return more === "{}" ? entry.json : `${entry.json.slice(0, -1)},${more.slice(1)}`;
}

function* typedOf(sources: EntrySources, entry: Read): Stages<Typed> {
  entry.typed ??= yield* readTyped(sources, entry);
  return entry.typed;
}

function* readTyped(sources: EntrySources, entry: Read): Stages<Typed> {
  const { head, payload, outcome } = entry;
  const command = sources.hasApplication ? undefined : decodeContractCommand(payload);
  if (outcome === undefined || command === undefined || isValidatorCommand(command)) return {};
  const inner = command.kind === "signed" ? command.inner : command;
  const typed: Typed = {
    signers: signersOf(sources, entry, command),
    ...(yield* typedInSteps({ ...outcome, changes: outcome.diff })),
    ...(outcome.ok && head.index <= sources.cutUpTo() && { cut: true }),
  };
  if (inner.kind === "publish" && outcome.text.startsWith("Published ") && !isPublishedAlready(outcome.text))
    return { published: inner.path, ...typed };
  if (inner.kind !== "call") return typed;
  const { machine, checked } = sources.contracts;
  const module = checked.get(moduleNamed(machine, inner.module)?.ir.hash ?? "");
  const call = showTypedCall(inner, module && interfaceOfModule(module));
  const cutEvents = typed.cut && (head.index <= sources.cutUpTo() || lacksEvents(outcome.text) || hasCutField(typed));
  return { call: { ...call, module: module?.path ?? call.module }, ...typed, ...(cutEvents && { cutEvents }) };
}

function hasCutField({ events = [] }: TypedOutcome): boolean {
  const parts = events.flatMap(({ fields }) => [fields, ...Object.values(fields)]);
  return parts.some((part) => memberOf(part, "$cut") !== undefined);
}

/** The keys whose authority the command had. After an error, as for a wrong signature, the listed keys are not named. */
function signersOf(
  { configurationAt }: EntrySources,
  { head, outcome }: Read,
  command: ContractCommand,
): readonly string[] {
  const { clients, rules } = configurationAt(head.index);
  const isSigned = command.kind === "signed";
  const own =
    isSigned && rules >= 3 ? [] : clients.filter(({ id }) => id === head.client).map(({ publicKey }) => publicKey);
  const listed = isSigned && !outcome?.text.startsWith("Error:") ? command.keys.map(bytesOfText) : [];
  return [...own, ...listed].map((key) => principalOf(key));
}
