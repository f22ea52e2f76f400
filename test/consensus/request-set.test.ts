import test from "ava";
import { hasRequest, type RequestSet, setRequests } from "../../consensus/pacing/request-set.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const bases = fc.constantFrom(1, 2 ** 31 - 40, 2 ** 32 - 40, 1.8e15, Number.MAX_SAFE_INTEGER - 99);
const changes = fc.array(fc.tuple(fc.array(fc.nat(99), { maxLength: 60 }), fc.nat(3), fc.boolean()));

test("it has the same members as a Set, and keeps nothing once they are gone", async (t) => {
  await fc.assert(
    fc.property(bases, changes, (base, all) => {
      const [set, model] = [new Map() as RequestSet, new Set<number>()];
      const ids = Array.from({ length: 100 }, (_, i) => base + i);
      for (const [offsets, from, isMember] of all) {
        const requests = offsets.map((offset) => base + offset);
        setRequests(set, requests, { from, to: requests.length - 1 }, isMember);
        for (const request of requests.slice(from, -1)) model[isMember ? "add" : "delete"](request);
        t.deepEqual(
          ids.filter((id) => hasRequest(set, id)),
          ids.filter((id) => model.has(id)),
        );
      }
      setRequests(set, ids, { from: 0, to: ids.length }, false);
      t.is(set.size, 0);
    }),
    seededRuns(100),
  );
});
