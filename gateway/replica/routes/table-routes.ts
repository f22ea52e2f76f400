/** Lists the rows of contracts' tables, from the gateway's replica. */

import { z } from "zod";
import type { VersionWatch } from "../../../client/contracts/later-versions.ts";
import { namesInJson, warningsOfReplacedKeys } from "../../../hopper/json/member-names.ts";
import { namedMembersOf } from "../../../sdk/named-members.ts";
import { splitTable } from "../../../state-machine/typed-call.ts";
import { problem } from "../../http/problems.ts";
import { type Answer, json, type Route, route } from "../../http/route.ts";
import { anyObject, jsonValueSchema, problemAnswer, staleParameter } from "../../http/schemas.ts";
import { withList } from "../../http/with-list.ts";
import { rowsLookedMax, rowsPerPageMax } from "../../limits.ts";
import { type Freshness, whenFresh } from "../fresh-reads.ts";
import { untilModuleIsCurrent } from "../later-upgrades.ts";
import { firstIndexOf } from "../past-rows.ts";
import { behind } from "../progress.ts";
import type { Replica } from "../replica.ts";
import { cursorForm, Forgotten, findTable, indexOfCursor, type PageRequest, readPage } from "../table-pages.ts";

const pageSchema = z.object({
  index: z.int(),
  rows: z.array(z.object({ key: z.array(jsonValueSchema), value: jsonValueSchema })),
  next: z.string().nullable().describe("The next page's `after`. Only null is the end."),
});

export function tableRoutes(replica: Replica & Freshness, versions: VersionWatch): readonly Route[] {
  return [
    route({
      id: "listRows",
      method: "GET",
      path: "/v1/tables/{table*}",
      scope: ["read"],
      summary: "A page of the rows of a contract's table",
      about: `In the order of their keys' bytes. A request looks at ${rowsLookedMax} rows at most, so a page may be short.`,
      params: { table: z.string().describe("Such as std/money.purse.") },
      query: {
        key: z.array(z.unknown()).optional().describe("The whole key or its first columns, as a JSON array."),
        where: anyObject.optional().describe("Fields and the values that they must have, as a JSON object."),
        limit: z.int().min(1).max(rowsPerPageMax).default(100).describe("The most rows."),
        after: z
          .string()
          .regex(cursorForm, "expected the `next` of a page")
          .optional()
          .describe("The `next` of the previous page. All pages show the state of the first."),
        atLeast: z.int().min(0).default(0).describe("Waits until this entry has taken effect."),
        stale: staleParameter(),
        at: z
          .string()
          .regex(/^(now|\d{1,15})$/, "expected an index, or now")
          .default("now")
          .describe("The rows as of this recent index."),
      },
      answers: {
        200: { about: "`rows`, as of `index`.", schema: pageSchema },
        410: problemAnswer("The state of this listing is no longer known; the earliest one is `first`."),
      },
      handle: async ({ params, query, signal, warnings }) => {
        const names = namesInJson([query.key, query.where]);
        warnings.push(...warningsOfReplacedKeys(namedMembersOf(replica.newest().configuration), names));
        const listed = indexOfCursor(query.after);
        const at = query.at === "now" ? listed : Number(query.at);
        if (listed !== undefined && at !== listed)
          return problem("malformed", `at: this listing shows index ${listed}; leave out at, or start it again`);
        const atLeast = Math.max(query.atLeast, at ?? 0);
        return whenFresh(replica, { signal, atLeast, stale: query.stale }, async () => {
          const answer = await pageAnswer(replica, params.table, query, at);
          // A later entry may bring the table, or the field that `where` names.
          const mayBeTooEarly = answer.status === 404 || (answer.status === 400 && query.where !== undefined);
          if (!mayBeTooEarly) return answer;
          const { path } = splitTable("", params.table);
          if (!(await untilModuleIsCurrent(replica, path, versions, signal))) return behind(replica.progress());
          return pageAnswer(replica, params.table, query, at);
        });
      },
    }),
  ];
}

async function pageAnswer(
  { state: { machine, appliedIndex, past }, newest }: Replica,
  table: string,
  query: PageRequest,
  at: number | undefined,
): Promise<Answer> {
  const found = findTable(machine.contracts, table, namedMembersOf(newest().configuration));
  if (!found.ok) return problem("not-found", found.reason);
  try {
    const page = await readPage(found.value, query, { past, at: at ?? appliedIndex() });
    if (!page.ok) return problem("malformed", page.reason);
    const { rows, ...rest } = page.value;
    return withList(json(rest), "rows", rows, JSON.stringify);
  } catch (error) {
    if (!(error instanceof Forgotten)) throw error;
    const first = firstIndexOf(past, found.value.table);
    const why = first > past.first ? "its module was published or upgraded there" : "it keeps only recent changes";
    const detail = `this gateway knows ${table} from index ${first} on, since ${why}; ${query.after ? "start the listing again" : "ask for a later index"}`;
    return problem("gone", detail, { first });
  }
}
