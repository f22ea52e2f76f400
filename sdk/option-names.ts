/** The options of `juno-bft/http`, for `checkOptions`. The compiler reports an option that is missing here. */
import { commandGuards, kinds, noReceipts } from "./check-options.ts";
import type { EntryFilter, EventOptions } from "./events.ts";
import type { LedgerOptions, ResultOptions } from "./ledger.ts";
import type { RowOptions } from "./rows.ts";
import type { SendOptions } from "./send.ts";
import type { Fits, Names } from "./unknown-names.ts";

type Known<Options> = Readonly<Record<keyof Options, Fits>>;

const { text, number, object } = kinds;
const time: Fits = (value) => text(value) || value instanceof Date;

/** Without its `signer` or `genesis`, a ledger would trust the gateway unnoticed. */
export const ledgerNames: Names = {
  known: {
    staleReads: kinds.switch,
    token: (value) => text(value) || kinds.function(value),
    signer: object,
    genesis: object,
    interface: object,
  } satisfies Known<LedgerOptions>,
  strict: ["signer", "genesis", "interface"],
  guarded: { key: commandGuards.key ?? "" },
};

const ofBatch = { signal: object, key: text, interface: object, short: kinds.switch };

export const sendNames: Names = {
  known: { ...ofBatch, receipt: kinds.switch } satisfies Known<SendOptions>,
  guarded: commandGuards,
  elsewhere: { signer: "it is an option of openLedger", wait: "use a signal to stop waiting" },
};

export const batchNames: Names = { ...sendNames, known: ofBatch, elsewhere: { ...sendNames.elsewhere, ...noReceipts } };

export const resultNames: Names = {
  known: { wait: number, receipt: kinds.switch } satisfies Known<ResultOptions>,
  isRead: true,
};

const filter: Known<EntryFilter> = {
  client: number,
  account: text,
  text: kinds.switch,
  typed: kinds.switch,
  module: text,
  event: text,
  table: text,
  key: object,
  reports: kinds.switch,
  timed: kinds.switch,
  since: time,
  until: time,
};

export const filterNames: Names = {
  known: filter,
  isRead: true,
  guarded: { where: "is not supported here; filter by module, event, table, key, client or account" },
  elsewhere: { from: "it is the first argument", limit: "it is the second argument" },
};

export const eventNames: Names = {
  ...filterNames,
  known: { ...filter, from: number, signal: object } satisfies Known<EventOptions>,
  elsewhere: { limit: "leave the loop to end it" },
};

/** A contract's `events` sets these two itself. */
const { event: _event, typed: _typed, ...ofTypedEvents } = eventNames.known;
export const typedEventNames: Names = { ...eventNames, known: ofTypedEvents };

export const rowNames: Names = {
  known: {
    key: object,
    where: object,
    limit: number,
    after: text,
    atLeast: number,
    at: (value) => value === "now" || number(value),
  } satisfies Known<RowOptions>,
  isRead: true,
  guarded: { where: "", atLeast: "", at: "" },
};
