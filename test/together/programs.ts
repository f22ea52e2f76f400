import { runTogether } from "./run-together.ts";

await runTogether("programs");
