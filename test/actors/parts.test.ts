import test from "ava";
import { bulkCases } from "./bulk-cases.ts";
import { partsCases } from "./parts-cases.ts";

for (const [title, run] of Object.entries({ ...partsCases, ...bulkCases })) test(title, (t) => t.notThrows(run));
