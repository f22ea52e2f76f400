/** Computes every result and every state from the log, by the bank's rules in TypeScript. It runs no code of the product. */
import { accountCount, largeAmount, openingBalance, type Payment, rateOf } from "../bank.ts";
import type { LogEntry } from "./audited-log.ts";

export type Account = { readonly balance: number; readonly serial: number; readonly version: number };

/** A payment's result, in the JSON form of docs/clients/javascript.md. */
export type Result = {
  readonly ok: boolean;
  readonly value?: string;
  readonly fault?: string;
  readonly events: readonly { readonly module: string; readonly name: string; readonly fields: object }[];
  readonly rows: readonly ChangedRow[];
};

type ChangedRow = {
  readonly module: string;
  readonly table: string;
  readonly key: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
};

export type Truth = {
  /** The entry with index i is at i - 1. */
  readonly log: readonly LogEntry[];
  /** By the index of each payment. */
  readonly results: Map<number, Result>;
  /** For each account, its rows in the order of the log. */
  readonly accounts: readonly { readonly index: number; readonly row: Account | undefined }[][];
  /** The index at which each serial number and each version began. Serial number 0 is the opening of the accounts. */
  readonly serials: number[];
  readonly versions: number[];
};

export function replay(log: readonly LogEntry[]): Truth {
  const accounts = Array.from({ length: accountCount }, () => []);
  const truth: Truth = { log, results: new Map(), accounts, serials: [], versions: [0] };
  for (const entry of log) {
    const { index } = entry;
    if (entry.kind === "pay") truth.results.set(index, pay(truth, index, entry.payment));
    if (entry.kind === "open") {
      truth.serials.push(index);
      const row = { balance: openingBalance, serial: 0, version: truth.versions.length - 1 };
      for (const rows of truth.accounts) rows.push({ index, row });
    }
    if (entry.kind === "publish") {
      const version = truth.versions.push(index) - 1;
      for (const [n, old] of tableAt(truth, index))
        truth.accounts[n]?.push({ index, row: { ...old, balance: old.balance + 1, version } });
    }
  }
  return truth;
}

function pay(truth: Truth, index: number, { memo, from, to, amount }: Payment): Result {
  if (amount > (accountAt(truth, from, index)?.balance ?? 0))
    return { ok: false, fault: "Insufficient", events: [], rows: [] };
  const [module, serial, version] = ["bank", truth.serials.push(index) - 1, truth.versions.length - 1];
  const add = (n: number, change: number): ChangedRow => {
    const before = accountAt(truth, n, index);
    const balance = (before?.balance ?? 0) + change;
    const row = balance === 0 ? undefined : { balance, serial, version };
    truth.accounts[n]?.push({ index, row });
    return { module, table: "account", key: [`${n}`], before: jsonOf(before), after: jsonOf(row) };
  };
  const counter = { module, table: "counter", key: ["0"], before: serial > 1 ? `${serial - 1}` : null };
  const paid = { module, name: "Paid", fields: { memo, serial: `${serial}` } };
  const large = { module, name: "Large", fields: { amount: `${amount}` } };
  return {
    ok: true,
    value: `${serial}`,
    events: amount >= largeAmount ? [paid, large] : [paid],
    rows: [add(from, -amount), add(to, amount), { ...counter, after: `${serial}` }],
  };
}

export function accountAt({ accounts }: Truth, n: number, index: number): Account | undefined {
  return accounts[n]?.findLast((one) => one.index <= index)?.row;
}

/** The rows after the entry `index`, by their account's number. */
export function tableAt(truth: Truth, index: number): (readonly [number, Account])[] {
  return truth.accounts.flatMap((_, n) => {
    const row = accountAt(truth, n, index);
    return row === undefined ? [] : [[n, row] as const];
  });
}

export function jsonOf(row: Account | undefined): object | null {
  if (row === undefined) return null;
  const { field, exact } = rateOf(row.version);
  return { $: "Account", balance: `${row.balance}`, serial: `${row.serial}`, [field]: exact };
}
