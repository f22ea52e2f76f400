/** Lists the rows of a contract's table. */
import type { JsonRow } from "../hopper/json/columns.ts";
import { type Warned, warned } from "./check-options.ts";
import type { Gateway } from "./http.ts";
import { toJson } from "./native-values.ts";

export type RowOptions = {
  /** The whole key, or its first columns. */
  readonly key?: readonly unknown[] | undefined;
  /** Fields, and the values that they must have. */
  readonly where?: Readonly<Record<string, unknown>> | undefined;
  /** The most rows of one page: 100 by default, and up to 1,000. */
  readonly limit?: number | undefined;
  /** The `next` of the page before. */
  readonly after?: string | undefined;
  /** Waits until this entry has taken effect. */
  readonly atLeast?: number | undefined;
  /** The rows as of this recent index. Fails with `gone` if the gateway no longer knows that state. */
  readonly at?: number | "now" | undefined;
};

/** The rows as of `index`. A page may be short or empty: only a `next` of null is the end. */
export type RowPage = {
  readonly index: number;
  readonly rows: readonly JsonRow[];
  readonly next: string | null;
  readonly warnings?: readonly string[];
};

/** The query part of an address. Undefined values are left out, and all but texts are JSON. */
export function searchOf(values: Readonly<Record<string, unknown>>): string {
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return `?${new URLSearchParams(given.map(([name, value]): [string, string] => [name, typeof value === "string" ? value : JSON.stringify(toJson(value))]))}`;
}

/** `table` is written as `std/money.purse`. */
export async function pageOf(gateway: Gateway, table: string, options: RowOptions = {}): Promise<RowPage> {
  const path = table.split("/").map(encodeURIComponent).join("/");
  return await gateway.json<RowPage>(`/v1/tables/${path}${searchOf(options)}`);
}

/** All pages show one state. Rejects with `gone` if the gateway forgets it before the last one. */
export async function* pagesOf(
  gateway: Gateway,
  table: string,
  options: RowOptions = {},
): AsyncGenerator<RowPage, void, undefined> {
  let page = await pageOf(gateway, table, options);
  yield page;
  while (page.next !== null) {
    page = await pageOf(gateway, table, { ...options, after: page.next });
    yield page;
  }
}

/** Each row has the warnings of its page. */
export async function* rowsOf(
  gateway: Gateway,
  table: string,
  options?: RowOptions,
): AsyncGenerator<JsonRow & Warned, void, undefined> {
  for await (const { rows, warnings = [] } of pagesOf(gateway, table, options))
    for (const row of rows) yield warned(row, warnings);
}
