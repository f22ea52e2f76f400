/** Lists the rows of contracts' tables, from the gateway's replica. */
import { z } from "zod";
import { rowsLookedMax, rowsPerPageMax } from "../limits.ts";
import { type Freshness, whenFresh } from "../replica/fresh-reads.ts";
import type { Replica } from "../replica/replica.ts";
import { findTable, readPage } from "../replica/table-pages.ts";
import { problem } from "./problems.ts";
import { json, type Route, route } from "./route.ts";
import { anyObject, jsonValueSchema } from "./schemas.ts";
import { withList } from "./with-list.ts";

const pageSchema = z.object({
  index: z.int(),
  rows: z.array(z.object({ key: z.array(jsonValueSchema), value: jsonValueSchema })),
  next: z.string().nullable().describe("The next page's `after`. Only null is the end."),
});

export function tableRoutes(replica: Replica & Freshness): readonly Route[] {
  const { machine, appliedIndex } = replica.state;
  return [
    route({
      id: "listRows",
      method: "GET",
      path: "/v1/tables/{table*}",
      summary: "A page of the rows of a contract's table",
      about: `In the order of their keys' bytes. A request looks at ${rowsLookedMax} rows at most, so a page may be short.`,
      params: { table: z.string().describe("Such as std/money.purse.") },
      query: {
        key: z.array(z.unknown()).optional().describe("The whole key or its first columns, as a JSON array."),
        where: anyObject.optional().describe("Fields and the values that they must have, as a JSON object."),
        limit: z.int().min(1).max(rowsPerPageMax).default(100).describe("The most rows."),
        after: z
          .string()
          .regex(/^[\w.-]*$/, "expected the `next` of a page")
          .optional()
          .describe("The `next` of the page before."),
        atLeast: z.int().min(0).default(0).describe("Waits until this entry has taken effect."),
      },
      answers: { 200: { about: "`rows`, as of `index`.", schema: pageSchema } },
      handle: ({ params, query, signal }) =>
        whenFresh(replica, { signal, atLeast: query.atLeast }, async () => {
          const found = findTable(machine.contracts, params.table);
          if (!found.ok) return problem("not-found", found.reason);
          const page = await readPage(found.value, query, appliedIndex);
          if (!page.ok) return problem("malformed", page.reason);
          const { rows, ...rest } = page.value;
          return withList(json(rest), "rows", rows, JSON.stringify);
        }),
    }),
  ];
}
