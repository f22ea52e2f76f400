/** The short form of the history test. `npm run history` is the long one. */
import { testWithoutToken } from "../gateway/running-gateway.ts";
import { runHistory, tallyOf } from "./run-history.ts";

// One of its readers is an EventSource, which cannot send a token.
testWithoutToken(
  "all that payers, readers, feeds, exports and the mirror are told during faults is in the audited log",
  async (t) => {
    const run = { seed: 1, lengthMs: 8_000, waveSize: 25, slowsReader: true };
    const { flaws, log, history, kept } = await runHistory(run, () => undefined);
    t.log(`${log.length} entries; ${tallyOf(history)}`);
    t.deepEqual(flaws.slice(0, 20), [], `kept in ${kept}`);

    const seen = new Set(history.flatMap(({ kind, via }) => [kind, `${kind} via ${via.split(" ")[0]}`]));
    const results = ["library", "sendAll", "gateway", "signer"].map((via) => `result via ${via}`);
    const reads = ["balance via library", "balance via balancer", "entry via SDK", "entry via EventSource"];
    const wanted = [
      ...results,
      ...reads,
      "receipt",
      "balance via receipt",
      "pastReceipt",
      "proof",
      "rows",
      "export",
      "mirror",
      "posted via library",
      "posted via balancer",
      "statement",
    ];
    t.deepEqual(
      wanted.filter((one) => !seen.has(one)),
      [],
    );
    t.is(log.filter(({ kind }) => kind === "publish").length, 2);
  },
);
