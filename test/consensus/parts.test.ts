import test from "ava";
import { routeCases } from "./parts-cases.ts";

for (const [title, run] of Object.entries(routeCases)) test(title, (t) => t.notThrows(run));
