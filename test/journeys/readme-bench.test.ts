/** The benchmarks at the top of the README, at their smallest sizes. Their figures depend on the machine, so only the files count. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { usableProcessors } from "../../bench/testbed/cpu-mask.ts";
import { patient } from "../e2e/cluster-processes.ts";
import { blocksOf, run } from "../package/follow-page.ts";
import { dismiss, newReader } from "../pages/reader.ts";

/** These flags replace the README's. */
const smallest: Readonly<Record<string, readonly string[]>> = {
  throughput: ["--nodes 4", "--commands 64"],
  cores: ["--cores 1", "--commands 64"],
  flood: ["--nodes 1", "--open 1,8", "--commands 64"],
  recovery: ["--rate 50"],
};

const [top = ""] = blocksOf("README.md", "sh");
const lines = [...top.matchAll(/^\.\/scripts\/juno\.sh (bench (\w+) .*)/gm)];

test("each of the README's first benchmarks has a smallest size", (t) => {
  t.deepEqual(
    lines.map(([, , verb]) => verb),
    Object.keys(smallest),
  );
});

for (const [, command, verb] of lines) {
  const runs = verb !== "cores" || usableProcessors().ok ? test.serial : test.serial.skip;
  runs(`${command} writes its figures and its picture`, async (t) => {
    const reader = newReader();
    reader.env.JUNO_CONSENSUS_TIMEOUT_SCALE = patient.JUNO_CONSENSUS_TIMEOUT_SCALE;
    t.teardown(() => dismiss(reader));
    const withoutSizes = command.replaceAll(/ --(nodes|open|seconds|runs) \S+/g, "");
    await run(reader, `juno ${withoutSizes} ${smallest[verb].join(" ")} --quick --runs 1 --warm-up 0 --out results`);
    const files = readdirSync(join(reader.folder, "results"));
    for (const extension of ["json", "csv", "svg", "png"]) t.true(files.includes(`${verb}.${extension}`), `${files}`);
  });
}
