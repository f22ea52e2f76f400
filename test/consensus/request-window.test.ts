import test from "ava";
import {
  createRequestWindow,
  mark,
  type RequestWindow,
  requestWindowWidth,
  standingOf,
  tookNoEffect,
} from "../../consensus/request-window.ts";
import type { RequestId } from "../../wire/types.ts";
import fc from "../properties.ts";

/** The window as docs/internals/requests.md has it: every id ever marked, and the highest. */
function model() {
  const marked = new Set<number>();
  let highest = 0;
  return {
    marked,
    mark: (id: number) => {
      marked.add(id);
      highest = Math.max(highest, id);
    },
    standing: (id: number) => {
      if (id <= highest - requestWindowWidth) return "stale";
      return marked.has(id) ? "repeat" : "fresh";
    },
  };
}

test("each request is new, a repeat or stale, after any sequence of requests", async (t) => {
  // Steps within the window, across its end, by exactly its width, and far beyond.
  const step = fc.oneof(
    fc.integer({ min: -requestWindowWidth - 5, max: 50 }),
    fc.integer({ min: 1, max: requestWindowWidth + 2 }),
    fc.constantFrom(requestWindowWidth - 1, requestWindowWidth, requestWindowWidth + 1, 2 ** 40),
  );
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 2 ** 50 }), fc.array(step, { maxLength: 60 }), (start, steps) => {
      const window = createRequestWindow();
      const expected = model();
      const asked = [start];
      let id = start;
      for (const by of steps) {
        id = Math.max(1, id + by);
        asked.push(id);
        t.is(standingOf(window, id as RequestId), expected.standing(id));
        if (expected.standing(id) !== "fresh") continue;
        mark(window, id as RequestId);
        expected.mark(id);
        for (const other of asked) {
          for (const near of [other, other + 1, other - requestWindowWidth, other + requestWindowWidth]) {
            if (near < 1) continue;
            t.is(standingOf(window, near as RequestId), expected.standing(near), `${near}`);
            if (expected.standing(near) === "stale") {
              t.is(tookNoEffect(window, near as RequestId), !expected.marked.has(near), `effect of ${near}`);
            }
          }
        }
      }
    }),
    { numRuns: 150 },
  );
});

function markAll(window: RequestWindow, requests: Iterable<number>): void {
  for (const request of requests) mark(window, request as RequestId);
}

test("a stale request with an unknown outcome is never reported as without effect", (t) => {
  const restored = createRequestWindow(100_000);
  const below = 100_000 - requestWindowWidth;
  t.false(tookNoEffect(restored, below as RequestId));
  markAll(restored, [100_000, 200_000]);
  t.false(tookNoEffect(restored, below as RequestId), "it left the window before the checkpoint");
  t.true(tookNoEffect(restored, (below + 1) as RequestId));

  // Every second one, which makes the most runs there can be.
  const window = createRequestWindow();
  markAll(
    window,
    Array.from({ length: 20_000 }, (_, i) => 2 * i + 1),
  );
  t.false(tookNoEffect(window, 2 as RequestId), "too long ago");
  const latest = (window.highest - requestWindowWidth) as RequestId;
  t.is(latest % 2, 1);
  t.false(tookNoEffect(window, latest));
  t.true(tookNoEffect(window, (latest - 1) as RequestId));
  t.true(window.runs.length <= requestWindowWidth + 4096);
});
