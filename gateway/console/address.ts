/**
 * The address of a view, which follows the `#`: `#/books/trade/Assets:Bank?month=2016-03`. A view keeps all its choices there, so links,
 * Back and reload work.
 */
import type { Book } from "../../sdk/types.ts";

export type Query = Readonly<Record<string, string | undefined>>;
export type Address = { readonly path: readonly string[]; readonly query: Query };

/** Never throws: people edit addresses by hand. */
export function readAddress(hash: string): Address {
  const [path = "", ...search] = hash.replace(/^#\/?/, "").split("?");
  const given = [...new URLSearchParams(search.join("?"))].filter(([, value]) => value !== "");
  return { path: path.split("/").filter(Boolean).map(decoded), query: Object.fromEntries(given) };
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Leaves out empty parameters. */
export function hrefOf(path: readonly (string | number)[], query: Query = {}): string {
  const encoded = (part: string | number): string =>
    encodeURIComponent(String(part).toWellFormed()).replaceAll("%3A", ":");
  const search = Object.entries(query).flatMap(([name, value]) => (value ? `${encoded(name)}=${encoded(value)}` : []));
  return `#/${path.map(encoded).join("/")}${search.length === 0 ? "" : "?"}${search.join("&")}`;
}

/** The same view with other parameters; undefined removes one. */
export function hrefWith({ path, query }: Address, changes: Query): string {
  return hrefOf(path, { ...query, ...changes });
}

/** Names the keeper only if `books` has several books of this name. */
export function hrefOfBook(
  { name, keeper }: Pick<Book, "name" | "keeper">,
  books: readonly Book[],
  account?: string,
  query: Query = {},
): string {
  const isShared = books.filter((one) => one.name === name).length > 1;
  const written = typeof keeper === "string" ? keeper : JSON.stringify(keeper);
  const path = ["books", name, ...(account === undefined ? [] : [account])];
  return hrefOf(path, { keeper: isShared ? written : undefined, ...query });
}

/** A log index as people write it, also with commas; undefined for any other text. */
export function readIndex(text: string | undefined): number | undefined {
  const isIndex = /^(\d{1,15}|\d{1,3}(,\d{3}){1,4})$/.test(text ?? "");
  return (isIndex && Number(text?.replaceAll(",", ""))) || undefined;
}
