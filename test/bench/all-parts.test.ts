import { relative } from "node:path";
import test from "ava";
import { defaultParts, mayShareProcesses } from "../../bench/all.ts";
import { publishedParts } from "../../bench/harness/flags.ts";
import { publishedFolder } from "../../bench/report/write-pages.ts";

test("bench all measures cores too, except for the pages", (t) => {
  for (const out of [undefined, "results"])
    t.deepEqual(defaultParts(out, undefined).toSorted(), [...publishedParts, "cores"].toSorted());
  t.deepEqual(defaultParts(relative(".", publishedFolder), undefined), publishedParts);
  t.is(defaultParts(undefined, "../older").at(-1), "against");
});

test("bench all shares processes unless a layout needs threads", (t) => {
  t.true(mayShareProcesses([], {}));
  t.true(mayShareProcesses(["threads.layout=single"], { JUNO_THREADS_LAYOUT: "spread" }));
  t.false(mayShareProcesses(["threads.layout=spread"], {}));
  t.false(mayShareProcesses([], { JUNO_THREADS_LAYOUT: "spread" }));
  t.false(mayShareProcesses(["threads.layout=unknown"], {}));
});
