/** The processor time of checking signatures. */
import test from "ava";
import { usableProcessors } from "../../bench/testbed/cpu-mask.ts";
import { measured } from "../e2e/bench-measured.ts";
import { runBench } from "../e2e/bench-process.ts";
import { rowsOf } from "../e2e/bench-run-file.ts";
import { batchOf } from "../pools/batch-of.ts";
import { engine, honest, wrong } from "../pools/signed-checks.ts";
import { median, medianOf, processorMs } from "./processor-time.ts";

test("garbage costs at most three times what honest signatures do, each: the first batch of it, and the next", (t) => {
  const honestBatch = batchOf(Array.from({ length: 256 }, (_, number) => honest(number)));
  const garbage = batchOf(Array.from({ length: 256 }, (_, number) => wrong(number)));
  const valid = new Uint8Array(256);
  const msOf = (batch: typeof garbage): number => processorMs(() => engine.many?.verify(batch, 0, 256, valid));
  const ratio = medianOf(5, () => {
    const sums = { honest: 0, first: 0, next: 0 };
    for (let round = 0; round < 20; round++) {
      // The first honest one only makes blocks long again.
      msOf(honestBatch);
      sums.honest += msOf(honestBatch);
      sums.first += msOf(garbage);
      sums.next += msOf(garbage);
      t.false(valid.includes(1));
    }
    return Math.max(sums.first, sums.next) / sums.honest;
  });
  t.true(ratio <= 3, `${ratio}`);
});

const withMasks = usableProcessors().ok ? test.serial : test.serial.skip;

withMasks("the pool and independent processes do the same checks (needs taskset)", async (t) => {
  const { rows } = await measured(t, "cores --quick --only pool --cores 1 --runs 3", { run: runBench });
  const alone = rowsOf(rows, "CPU per signature", "independent processes");
  // The machine's speed can double between two measurements.
  const ratios = rowsOf(rows, "CPU per signature", "verifier pool").map(
    ({ value }, i) => value / (alone[i]?.value ?? 0),
  );
  t.true(median(ratios) < 2, `the pool takes ${ratios.join(", ")} times as long`);
});
