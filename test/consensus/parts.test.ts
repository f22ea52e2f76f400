import test from "ava";
import { fullLinkCases } from "./full-link-cases.ts";
import { routeCases } from "./parts-cases.ts";

for (const [title, run] of Object.entries({ ...routeCases, ...fullLinkCases })) test(title, (t) => t.notThrows(run));
