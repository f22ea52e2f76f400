/** Every liar on the simulator is observed as the table says. */
import { readFileSync } from "node:fs";
import test from "ava";
import { isQuickTier } from "../search-size.ts";
import { rows } from "./registry.ts";
import { runInTests } from "./run-row.ts";
import { liarsPage } from "./table.ts";

/** Lies about entries, elections, certificates, answers and members. The slow tier runs all rows. */
const quickRows = ["B01", "B09", "B17", "B23", "A5", "A19", "A28"];

for (const row of rows) {
  if (row.how !== "simulator" || (isQuickTier && !quickRows.includes(row.id))) continue;
  test(`${row.id}: ${row.name}`, async (t) => {
    const { failure, schedules } = await runInTests(row);
    t.is(failure, undefined);
    t.true(schedules > 0);
  });
}

test("the quick tier's rows run on the simulator", (t) => {
  for (const id of quickRows)
    t.like(
      rows.find((row) => row.id === id),
      { how: "simulator" },
      id,
    );
});

test("ids are unique, and README.md is up to date", (t) => {
  t.is(new Set(rows.map(({ id }) => id)).size, rows.length);
  t.is(readFileSync(new URL("README.md", import.meta.url), "utf8"), liarsPage(), "node test/liars/write-table.ts");
});
