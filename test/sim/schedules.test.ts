/** Simulated schedules of fixed seeds. `npm run sim` runs more. */
import test from "ava";
import { runSchedules, sum } from "./run-schedules.ts";

test("25 schedules keep every invariant and heal", async (t) => {
  const reports = await runSchedules(1, 25);
  // The faults really happened: a simulator without them would keep every invariant too.
  t.true(sum(reports, (report) => report.faults.crashes) > 60);
  t.true(sum(reports, (report) => report.network.lost ?? 0) > 400);
  t.true(reports.some((report) => report.terms > 4));
  t.true(sum(reports, (report) => report.commands) > 900);
});
