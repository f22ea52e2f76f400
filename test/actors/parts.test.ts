import test from "ava";
import { partsCases } from "./parts-cases.ts";

for (const [title, run] of Object.entries(partsCases)) test(title, (t) => t.notThrows(run));
