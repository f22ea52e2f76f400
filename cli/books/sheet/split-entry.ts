/** Makes postings of an entry: the rows of a file that share a reference. */
import { limits } from "../limits.ts";
import { withEnding } from "../references.ts";
import { quoted } from "./mistakes.ts";
import { type Leg, type ReadRow, sumOf, Wrong } from "./read-row.ts";
import type { StagedRow } from "./staging.ts";

export type Part = { readonly ref: string; readonly day: string; readonly memo: string; readonly legs: readonly Leg[] };

/** `head` is its first row, and `dated` the first with a day. */
export type Entry = {
  readonly ref: string;
  readonly head: StagedRow;
  readonly dated: { readonly line: number; readonly day: string };
  readonly rows: readonly ReadRow[];
};

function memoOf(rows: readonly ReadRow[]): string {
  return [...new Set(rows.map(({ row }) => row.cells.memo ?? ""))].filter((one) => one !== "").join("; ");
}

function namesBytesOf(legs: readonly Leg[]): number {
  return legs.reduce((sum, { account }) => sum + Buffer.byteLength(account), 0);
}

/** One posting if the entry fits into one. Otherwise it needs `clearing`, an account that balances each part, and ends where it began. */
export function partsOf(entry: Entry, clearing: string | undefined): Part[] {
  const { ref, head, dated, rows } = entry;
  const [legs, memo] = [rows.flatMap((one) => one.legs), memoOf(rows)];
  const other = rows.find(({ day = dated.day }) => day !== dated.day);
  const isLarge = legs.length > limits.legs || namesBytesOf(legs) > limits.namesBytes;
  const isWordy = Buffer.byteLength(memo) > limits.memoBytes;
  if (other === undefined && !isLarge && !isWordy) return [{ ref, day: dated.day, memo, legs }];
  const long = rows.find(({ row }) => Buffer.byteLength(row.cells.memo ?? "") > limits.memoBytes);
  if (long !== undefined)
    throw new Wrong(
      long.row,
      "memo",
      `the memo of ${quoted(ref)} is longer than ${limits.memoBytes} bytes; shorten it`,
    );
  if (clearing !== undefined) return split(entry, clearing);
  const remedy = "add --split ACCOUNT to post it in parts, which that clearing account balances";
  if (isLarge)
    throw new Wrong(
      head,
      "reference",
      `${quoted(ref)} has more than ${limits.legs} legs, or ${limits.namesBytes} bytes of account names; ${remedy}`,
    );
  if (other !== undefined)
    throw new Wrong(
      other.row,
      "date",
      `${quoted(ref)} has the day ${dated.day} in line ${dated.line}; correct the date or the reference, or ${remedy}`,
    );
  throw new Wrong(
    head,
    "memo",
    `the memos of ${quoted(ref)} together are longer than ${limits.memoBytes} bytes; ${remedy}`,
  );
}

/** The parts do not depend on the order of the rows, so a sorted copy of the file gives the same postings. */
function split({ ref, dated, rows }: Entry, clearing: string): Part[] {
  const sorted = rows
    .map(({ row, legs, day = dated.day }) => ({
      row,
      legs,
      day,
      key: [day, legs[0]?.account, legs[0]?.units, row.cells.memo].join("\n"),
    }))
    .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key));
  const groups: {
    readonly day: string;
    readonly rows: ReadRow[];
    readonly memos: Set<string>;
    namesBytes: number;
    memoBytes: number;
  }[] = [];
  for (const one of sorted) {
    const { memo = "" } = one.row.cells;
    let group = groups.at(-1);
    const addedBytes = (): number => (group?.memos.has(memo) ? 0 : Buffer.byteLength(`${memo}; `));
    if (
      group?.day !== one.day ||
      group.rows.length === limits.legs - 1 ||
      group.namesBytes + namesBytesOf(one.legs) > limits.namesBytes - limits.nameBytes ||
      group.memoBytes + addedBytes() > limits.memoBytes
    ) {
      group = { day: one.day, rows: [], memos: new Set(), namesBytes: 0, memoBytes: 0 };
      groups.push(group);
    }
    group.namesBytes += namesBytesOf(one.legs);
    group.memoBytes += addedBytes();
    group.memos.add(memo);
    group.rows.push(one);
  }
  return groups.map(({ day, rows: own }, i) => {
    const legs = own.flatMap((one) => one.legs);
    if (sumOf(legs) !== 0n || legs.length === 1) legs.push({ account: clearing, units: -sumOf(legs) });
    return { ref: i === 0 ? ref : withEnding(ref, `/${i + 1}`), day, memo: memoOf(own), legs };
  });
}
