/** actors/applier/disagreement.ts: it takes f+1 differing validators to begin a disagreement, and n-f agreeing ones to end it. */
import test from "ava";
import { addStateReport, compareStates, createComparisons, disagreementOf } from "../../actors/applier/disagreement.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import { faultyMax } from "../../wire/quorum.ts";

for (const count of [4, 7, 10, 16]) {
  test(`of ${count} validators, f that report other states begin no disagreement, and f+1 do`, (t) => {
    const faulty = faultyMax(count);
    const validators = Array.from({ length: count }, (_, id) => ({ id, publicKey: Uint8Array.of(id) }));
    const own = [100, 200].map((index) => ({ index, format: 1, hash: `own ${index}` }));
    const io = { machine: { configuration: () => ({ validators }) } };
    const state = { comparisons: createComparisons(), checkpoints: { own }, io };
    const report = (id, checkpoint) => {
      addStateReport(state, clientIdOf(id), checkpoint);
      compareStates(state);
      return disagreementOf(state.comparisons);
    };
    const other = { ...own[0], hash: "other" };
    const disagreement = { about: "states", index: 100 };
    for (let id = 0; id < faulty; id++) t.is(report(id, other), undefined);
    t.is(report(0, other), undefined, "a validator counts once");
    t.deepEqual(report(faulty, other), disagreement);
    for (let id = 1; id < count - faulty; id++) t.deepEqual(report(id, own[1]), disagreement);
    t.is(report(0, own[1]), undefined);
  });
}
