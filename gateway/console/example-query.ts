/** Finds a query that a person can run as it is: it reads the first row of a table. */
import { constructorsOf } from "../../hopper/json/columns.ts";
import { fieldsOf, keyColumnsOf, type ModuleInterface, type TableInterface } from "../../hopper/json/interface.ts";
import { withMemberNames } from "../../hopper/json/member-names.ts";
import { notationOf } from "../../hopper/json/readable.ts";
import type { Api, Member } from "./api.ts";

/** Undefined if the table is empty, or the contract refuses each attempt. */
export async function exampleQuery(
  api: Api,
  members: readonly Member[],
  { path, shapes }: ModuleInterface,
  table: TableInterface,
): Promise<string | undefined> {
  const [row] = (await api.page(`${path}.${table.name}`, { limit: 1 })).rows;
  if (row === undefined) return undefined;
  const key = keyColumnsOf(table).map(({ shape }, i) => notationOf(row.key[i], shape, shapes));
  const whole = `get ${table.name}[${key.join(", ")}]`;
  // A query cannot return an asset, only one of its fields.
  const fields = constructorsOf(table.value, shapes).flatMap(fieldsOf);
  for (const expression of [whole, ...fields.slice(0, 2).map(({ name }) => `${whole}.${name}`)]) {
    const answer = await api.ledger.query(path, expression).catch(() => undefined);
    if (answer?.ok === true) return withMemberNames(members, expression);
  }
  return undefined;
}
