import test from "ava";
import { reportApplied, timedUpTo } from "../../state-machine/entry-times.ts";
import { faultyMax, quorumOf } from "../../wire/quorum.ts";
import fc from "../properties.ts";

test("a report makes a stamp exactly if it raises the index that a quorum has reported", async (t) => {
  const reports = fc.array(fc.tuple(fc.nat(), fc.nat(6)), { maxLength: 60, size: "max" });
  const property = fc.property(fc.integer({ min: 1, max: 10 }), reports, (count, list) => {
    const rows = new Map();
    const table = {
      row: (key) => rows.get(key),
      set: (key, value) => rows.set(key, { key, value }),
      unsortedRows: () => [...rows.values()],
    };
    const reporters = { faulty: faultyMax(count), quorum: quorumOf(count), since: 0 };
    for (const [entry, [validator, index]] of list.entries()) {
      const before = timedUpTo(table, reporters.quorum);
      const stamp = reportApplied(table, validator % count, { entry, index, time: entry }, reporters);
      const after = timedUpTo(table, reporters.quorum);
      t.is(stamp?.upTo, after === before ? undefined : after);
    }
  });
  await fc.assert(property);
});
