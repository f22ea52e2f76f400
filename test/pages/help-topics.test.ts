import { existsSync } from "node:fs";
import test from "ava";
import { briefs, helpText } from "../../cli/verb-list.ts";
import { examplesOf, labelledExamples, topics } from "./help/examples.ts";

test("every verb has examples, and a test file that has to run them", async (t) => {
  const verbs = Object.values(topics).flat();
  t.deepEqual(Object.keys(briefs).sort(), verbs.toSorted());
  for (const topic of Object.keys(topics)) t.true(existsSync(new URL(`help/${topic}.test.ts`, import.meta.url)), topic);
  const examples = await examplesOf(verbs);
  for (const line of [...labelledExamples(helpText()), "juno bench first --quick", "juno books list"])
    t.true(examples.includes(line), line);
});
