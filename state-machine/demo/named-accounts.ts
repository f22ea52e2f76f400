/** Finds accounts by the bytes of their names in a command, so that a usual transfer creates no strings for them. */
import { textOfBytes } from "../../hopper/run/codec/canonical.ts";
import type { Row } from "../../hopper/run/tables/row.ts";
import type { Table } from "../../hopper/run/tables/table.ts";
import { type Padded, paddedOf } from "./put-amount.ts";

export type NamedAccount = {
  readonly name: string;
  /** The name in ASCII. */
  readonly ascii: Padded;
  /** The account's balance; accounts are never removed. */
  readonly row: Row;
};

/** A cache: each account has one place, which it shares with others. */
export type NamedAccounts = { readonly balances: Table; readonly places: (NamedAccount | undefined)[] };

/** A power of two. */
const placesCount = 4096;

export function createNamedAccounts(balances: Table): NamedAccounts {
  return { balances, places: new Array<undefined>(placesCount).fill(undefined) };
}

/** The account whose name is [start, end) of `payload`, in ASCII; undefined if there is none. */
export function accountAt(
  { balances, places }: NamedAccounts,
  payload: Uint8Array,
  start: number,
  end: number,
): NamedAccount | undefined {
  let hash = 0;
  for (let at = start; at < end; at++) hash = (Math.imul(hash, 31) + (payload[at] ?? 0)) | 0;
  const place = hash & (placesCount - 1);
  const known = places[place];
  if (known?.row.isOpen === true && isNamed(known, payload, start, end)) return known;
  const bytes = payload.slice(start, end);
  const name = textOfBytes(bytes);
  const row = balances.row(name);
  if (row === undefined) return undefined;
  const found = { name, ascii: paddedOf(bytes), row };
  places[place] = found;
  return found;
}

function isNamed({ ascii }: NamedAccount, payload: Uint8Array, start: number, end: number): boolean {
  const { bytes, length } = ascii;
  if (length !== end - start) return false;
  for (let i = 0; i < length; i++) if (bytes[i] !== payload[start + i]) return false;
  return true;
}
