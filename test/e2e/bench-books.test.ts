/** The verb's smallest size takes minutes, so this calls the benchmark with fewer postings than its flag accepts. */
import test from "ava";
import { benchBooks } from "../../bench/verbs/books.ts";
import { runHere } from "../cli/juno-here.ts";

test("bench books imports both books, reads their statements, and judges the ratios that it prints", async (t) => {
  const { code, stdout, stderr } = await runHere(async (context) => {
    await benchBooks.call(context, { nodes: 1, postings: 20, runs: 1 });
    return Number(context.process.exitCode ?? 0);
  });
  t.regex(stdout, /^4 postings: .*ready batches.*\n20 postings: .*\n200 postings: /, stderr);
  t.regex(stdout, /^in turns: 2 lines of the short book .* 20 of the long one/m);
  const margins = [...stdout.matchAll(/: (\d+\.\d\d) \(at (least|most) ([\d.]+)\)$/gm)].map(
    ([, ratio, side, bound]) => (side === "least" ? 1 : -1) * (Number(ratio) - Number(bound)),
  );
  t.is(margins.length, 3);
  // The ratios are noise at this size, so either verdict can be right. A ratio that rounds to its bound allows both.
  const worst = Math.min(...margins);
  t.true(code === 0 ? worst >= 0 : code === 1 && worst <= 0, stdout);
  const estimate = /^Estimated duration: .*\n/;
  t.regex(stderr, estimate);
  t.is(stderr.replace(estimate, ""), code === 0 ? "" : "A ratio is outside its bound.\n");
});
