/** Reads the posting in an outcome of `std/books`. The admins may upgrade that module, so anything unexpected counts as no posting. */
import { showOutcome } from "../../../client/shown-outcome.ts";
import { dayMs } from "../../../hopper/core/calendar.ts";
import { type JsonValue, memberOf } from "../../../hopper/json/interface.ts";
import { booksModule } from "../../../sdk/books.ts";
import { typedOutcome, typedRows } from "../../../state-machine/typed-outcome.ts";
import { firstDay, lastDay } from "./days.ts";

export type Posting = {
  readonly ref: string;
  readonly day: number;
  readonly memo: string;
  readonly reverses: string | null;
  /** Amounts are in the smallest unit. */
  readonly legs: readonly (readonly [account: string, amount: string])[];
  /** As `key:HASH`. Version 0.4 did not store them. */
  readonly signers?: readonly string[];
  /** The entry's time in milliseconds, stored before the entry is pruned. */
  readonly recorded?: number;
};

export type PostedEntry = {
  readonly entry: number;
  /** By `keyOfBook`. */
  readonly book: string;
  readonly posting: Posting;
  /** The latest day of an account's lines before this entry; `lastDay` if the outcome does not show it. */
  readonly latestBefore: (account: string) => number;
};

const mark = Buffer.from(`\n${booksModule}.Posted `);

export function keyOfBook(name: unknown, keeper: unknown): string {
  return JSON.stringify([name, keeper]);
}

/** The value in a Maybe. */
export function justOf(maybe: JsonValue | undefined): string | undefined {
  const value = memberOf(maybe ?? "", "0");
  return typeof value === "string" ? value : undefined;
}

export function postedIn(
  entry: number,
  outcome: Uint8Array | undefined,
  signers: () => readonly string[],
): PostedEntry | undefined {
  if (outcome === undefined || !Buffer.from(outcome.buffer, outcome.byteOffset, outcome.length).includes(mark))
    return undefined;
  const { ok, text, diff } = showOutcome(outcome);
  const [head, ...lines] = (typedOutcome({ ok, text }).events ?? []).filter(({ module }) => module === booksModule);
  const { book = "", ref, day: time, memo, reverses } = head?.fields ?? {};
  const day = Number(time) / dayMs;
  if (head?.name !== "Posted" || typeof ref !== "string" || typeof memo !== "string") return undefined;
  if (!Number.isInteger(day) || day < firstDay || day > lastDay) return undefined;
  const legs = lines.flatMap(({ fields: { account, amount } }) =>
    typeof account === "string" && typeof amount === "string" && /^-?\d+$/.test(amount)
      ? [[account, amount] as const]
      : [],
  );
  let rows: ReturnType<typeof typedRows>["rows"] | undefined;
  return {
    entry,
    book: keyOfBook(memberOf(book, "name"), memberOf(book, "keeper")),
    posting: { ref, day, memo, reverses: justOf(reverses) ?? null, legs, signers: signers() },
    latestBefore: (account) => {
      rows ??= typedRows(diff).rows;
      const row = rows.find(({ table, key }) => table === "accounts" && key[1] === account);
      const latest = justOf(memberOf(row?.before ?? "", "latest"));
      return latest === undefined ? lastDay : Number(latest) / dayMs;
    },
  };
}
