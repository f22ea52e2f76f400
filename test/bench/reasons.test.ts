/** The reason that a benchmark gives for an incomplete run. */
import test from "ava";
import { reasonOf } from "../../bench/experiment/session.ts";
import { StillPending } from "../../client/job.ts";

test("a node's end is named before the commands that it left pending", (t) => {
  const pending = new StillPending([7], new Error("node2 ended by itself"));
  t.is(reasonOf(pending), "node2 ended by itself; request 7 may still take effect");
});
