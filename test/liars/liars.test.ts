/** Every liar on the simulator is observed as the table says. */
import { readFileSync } from "node:fs";
import test from "ava";
import { rows } from "./registry.ts";
import { runInTests, runRow } from "./run-row.ts";
import { liarsPage } from "./table.ts";

for (const row of rows) {
  if (row.how !== "simulator") continue;
  test(`${row.id}: ${row.name}`, async (t) => {
    const { failure, schedules, advice } = await runInTests(row);
    for (const line of advice) t.log(line);
    t.is(failure, undefined);
    t.true(schedules > 0);
  });
}

test("a row searches on for an event that its saved seeds miss, and fails if no seed has it", async (t) => {
  const row = rows.find(({ id }) => id === "B17");
  if (row?.how !== "simulator") throw new Error("B17 is no row of the simulator's");
  let runs = 0;
  const observe: typeof row.observe = ({ stage }) => stage.tell(`run ${++runs}`);
  const short = { ...row, nodes: [4], options: { commands: 1, faultMs: 100 }, observe };
  const found = await runRow({ ...short, somewhere: ["run 2"] }, () => [1], 3);
  t.like(found, { failure: undefined, schedules: 2 });
  t.regex(found.advice.join(), /save seed 2 for B17 with 4 nodes$/);
  const missed = await runRow({ ...short, somewhere: ["a miracle"] }, () => [1], 2);
  t.like(missed, { failure: 'B17: "a miracle" was done in no run', schedules: 2 });
});

test("ids are unique, and README.md is up to date", (t) => {
  t.is(new Set(rows.map(({ id }) => id)).size, rows.length);
  t.is(readFileSync(new URL("README.md", import.meta.url), "utf8"), liarsPage(), "node test/liars/write-table.ts");
});
