import { buildApplication, run } from "@stricli/core";
import test from "ava";
import { benchRoutes } from "../../../bench/verbs/run-bench.ts";
import type { Context } from "../../../cli/context.ts";
import { argumentsOf, examplesOf } from "./examples.ts";
import { copyFromCheckout, cover, example, given } from "./terminal.ts";

/** These keep all processors busy, for ten seconds up to an hour. test/e2e and test/bench have small runs instead. */
const measuring =
  /^juno bench (first|throughput|cores|flood|latency|recovery|history|hosts|cluster|micro|gas|hopper|books|check|against|peers|all) /;
const exceptions = (await examplesOf(["bench"])).filter((line) => measuring.test(line));

cover("bench", exceptions);

given("saved runs", () => {
  for (const folder of ["bench/results/first-A", "bench/results/first-B", "before", "after"])
    copyFromCheckout("docs/benchmarks/throughput.json", `${folder}/throughput.json`);
});
example("juno bench compare bench/results/first-A bench/results/first-B", /1\.00/);
example("juno bench plot before after --out both", /\.svg$/m, { effect: "ls both" });

for (const line of exceptions) {
  test(`the parser accepts ${line}`, async (t) => {
    const [, verb = "", ...args] = argumentsOf(line);
    const target = benchRoutes.getRoutingTargetForInput(verb);
    if (target === undefined || !("loader" in target)) return t.fail(`${verb} is not a verb`);
    const parseOnly = { ...target, loader: async () => () => undefined };
    const { stdin, stdout, stderr } = process;
    const context: Context = { process: { stdin, stdout, stderr, env: {} } };
    await run(
      buildApplication<Context>(parseOnly, { name: verb, scanner: { caseStyle: "allow-kebab-for-camel" } }),
      args,
      context,
    );
    return t.is(context.process.exitCode, 0);
  });
}
