import test from "ava";
import { publishedParts } from "../../bench/data/axes.ts";
import { defaultParts, mayShareProcesses } from "../../bench/verbs/all.ts";

test("bench all measures the published parts, and compares if it has another checkout", (t) => {
  t.deepEqual(defaultParts(undefined), publishedParts);
  t.is(defaultParts("../older").at(-1), "against");
});

test("bench all shares processes unless a layout needs threads", (t) => {
  t.true(mayShareProcesses([], {}));
  t.true(mayShareProcesses(["threads.layout=single"], { JUNO_THREADS_LAYOUT: "spread" }));
  t.false(mayShareProcesses(["threads.layout=spread"], {}));
  t.false(mayShareProcesses([], { JUNO_THREADS_LAYOUT: "spread" }));
  t.false(mayShareProcesses(["threads.layout=unknown"], {}));
});
