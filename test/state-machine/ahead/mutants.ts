/** Each check of running ahead, left out on purpose. */
import type { Mutant } from "../../mutants/mutant.ts";

const record = "state-machine/ahead/call-record.ts";
const pages = "hopper/run/tables/shared-pages.ts";
const rows = "hopper/run/tables/shared-rows.ts";
const machine = "state-machine/state-machine.ts";
const allowed = "save: ignore, reorder: ignore";

const places: readonly (readonly [breaks: string, file: string, find: string, replace: string])[] = [
  ["a record is of the present revision", record, "record.revision !== revision", "false"],
  ["a call has read the present time", record, "!Object.is(view.getFloat64(start, true), now)", "false"],
  ["reading the time is recorded", "hopper/run/execution.ts", "this.hasReadTime = true;", ""],
  ["a new value fits into its place", record, 'written !== "" && written.length !== length', "false"],
  ["a record fits into its room", record, "outcome.length > room.end", "outcome.length < 0"],
  [
    "a page that is shared again has another id",
    pages,
    "id: ++shared.lastId",
    "id: shared.byPage.get(page)?.id ?? ++shared.lastId",
  ],
  ["a page still has the bytes that were read", pages, "page.packed !== packed)", "false)"],
  ["a row is not open", pages, "if (isTaken(packed, place))", "if (false)"],
  ["a row has the value that was read", pages, "if (!isSameRange(", "if (false && !isSameRange("],
  ["a frozen state keeps its rows", pages, "isWritten && !table", "false && !table"],
  ["a call finds its own rows again", rows, "row.table === table && row.bytes === bytes", "false"],
  ["rows of two tables differ", rows, "row.table === table && ", ""],
  [
    "a row that is not found may exist",
    rows,
    "if (place < 0) giveUp();",
    "if (place < 0) { table.remove = () => {}; return new Row(table, bytes, undefined, 0); }",
  ],
  ["a call removes no row", rows, allowed, `${allowed}, remove: ignore`],
  ["a call changes no row's weight", rows, allowed, `${allowed}, keepBorrowed: ignore`],
  ["a call scans no table", rows, allowed, `${allowed}, firstKeyIn: ignore`],
  [
    "half-written bytes are not trusted",
    rows,
    'import { decode } from "../codec/decode.ts";',
    'import { decodeTrusted, readerOf } from "../codec/decode.ts";\nconst decode = (value, shape, shapes) => decodeTrusted(readerOf(shape, shapes), value, 1e6);',
  ],
  ["publications and policies change the revision", "state-machine/contracts.ts", "contracts.revision++;", ";"],
  ["members change the revision", machine, "contracts.revision++;\n      setPayer", "setPayer"],
  ["rules change the revision", machine, "contracts.revision++;\n      changeContractRules", "changeContractRules"],
  ["validators send no calls", machine, "!present.members.validators.has(client)", "true"],
  ["a call's gas counts towards checkpoints", machine, "lastGas = gasIn(record);", ""],
  [
    "borrowed rows return before a record is checked",
    machine,
    "home.openRows.trim();\n      setPayer",
    "if (!record) home.openRows.trim();\n      setPayer",
  ],
  ["the threads have the policies", "hopper/run/tables/freeze.ts", "table === only", "false"],
];

export const aheadMutants: readonly Mutant[] = places.map(([breaks, file, find, replace], i) => ({
  name: `ahead-${i}`,
  breaks,
  file,
  find,
  replace,
}));
