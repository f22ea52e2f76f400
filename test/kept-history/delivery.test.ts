import test from "ava";
import { createDelivery, patienceMs, splitGaps } from "../../gateway/replica/history/delivery.ts";

const early = { first: 1, last: 10 };
const late = { first: 21, last: 50 };

test("a gap is reported only if the nodes refuse it, cannot have it, or do not deliver it", (t) => {
  const delivery = createDelivery(0);
  const all = [early, late];
  t.deepEqual(splitGaps(delivery, all, 0, 1), { gaps: [], history: { first: 51, fetched: 0, missing: 40 } });
  const onlyLate = { gaps: [early], history: { first: 51, fetched: 20, missing: 30 } };
  t.deepEqual(splitGaps({ ...delivery, refused: [{ first: 1, last: 8 }] }, all, 0, 1), onlyLate);
  t.deepEqual(splitGaps(delivery, all, early.last, 1), onlyLate, "before a recovery");
  t.deepEqual(splitGaps({ ...delivery, current: late }, all, 0, patienceMs + 1), { gaps: all });
});
