/** Short answers: what they leave out, and that no client takes one for a whole result. */
import test from "ava";
import { addJob, calmMs, createLengthWish, updateWish } from "../../client/core/answer-length.ts";
import { createJob } from "../../client/core/command.ts";
import type { Pump } from "../../client/core/pump.ts";
import { decodeOutcome, encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { encodeTrailer, tagAt, trailerOf } from "../../wire/answer-trailer.ts";
import { claimIn, type ReadAnswer } from "../../wire/claim.ts";
import { sealInPlace } from "../../wire/envelope.ts";
import { encodeRefusal } from "../../wire/refusal.ts";
import { createResponseReader } from "../../wire/response-reader.ts";
import { putResult, responseToSeal } from "../../wire/results.ts";
import { shortClaimIn, shortOutcome, shortResults } from "../../wire/short-answers.ts";
import type { ClientId, Digest, LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const [cluster, leaf, otherLeaf] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte)) as [Digest, Digest, Digest];
const line = fc.string({ unit: "grapheme", maxLength: 100 });
const outcomes = fc
  .record({
    ok: fc.boolean(),
    first: line,
    gas: fc.option(fc.nat()),
    more: fc.array(line, { maxLength: 3 }),
    rows: fc.nat(3),
  })
  .map(({ ok, first, gas, more, rows }) => {
    const head = gas === null ? `${first}.` : `${first} for ${gas} gas`;
    const diff = Array.from({ length: ok ? rows : 0 }, (_, i) => ({ key: `m.t[${i}]`, before: null, after: "1" }));
    const text = [head, ...more].join("\n");
    return { whole: { ok, text, diff }, short: { ok, text: ok && gas !== null ? head : text, diff: [] } };
  });

/** A node's answer with one result, for the command with this leaf. */
function answerWith(index: number, outcome: Uint8Array, of: Digest, shorten: typeof shortResults): ReadAnswer {
  const room = new Uint8Array(outcome.length + 100);
  const results = shorten(room.subarray(0, putResult(room, 0, 5 as RequestId, index as LogIndex, outcome)));
  const unsealed = responseToSeal(
    cluster,
    0 as NodeId,
    1 as ClientId,
    results,
    false,
    encodeTrailer(undefined, [tagAt(of, 0)]),
  );
  const frame = sealInPlace(unsealed, new Uint8Array(64));
  const reader = createResponseReader(cluster);
  if (!reader.read(frame)) throw new Error("not an answer");
  return { reader, frame, trailer: trailerOf(reader, frame) };
}

test("a short outcome lacks just the rows and events", async (t) => {
  await fc.assert(
    fc.property(outcomes, ({ whole, short }) => {
      const bytes = shortOutcome(encodeOutcome(whole));
      t.deepEqual(decodeOutcome(bytes), { ok: true, outcome: short });
      t.is(shortOutcome(bytes), bytes);
      const [all, some] = [typedAnswer(whole), typedAnswer(short)];
      t.deepEqual([some.value, some.gas, some.fault], [all.value, all.gas, all.fault]);
    }),
    seededRuns(200),
  );
});

test("short and whole answers give one claim, and a command that needs the whole result never gets less", async (t) => {
  await fc.assert(
    fc.property(outcomes, fc.integer({ min: 1, max: 2 ** 48 - 1 }), ({ whole, short }, index) => {
      const bytes = encodeOutcome(whole);
      for (const shorten of [shortResults, (results: Uint8Array) => results]) {
        const answer = answerWith(index, bytes, leaf, shorten);
        t.deepEqual(shortClaimIn(answer, 0, leaf), { index, outcome: encodeOutcome(short), refusal: undefined });
        t.deepEqual(claimIn(answer, 0, leaf)?.outcome ?? bytes, bytes);
        t.is(shortClaimIn(answer, 0, otherLeaf)?.refusal, "void");
      }
    }),
    seededRuns(200),
  );
  const refusal = answerWith(0, encodeRefusal(leaf, "old"), leaf, shortResults);
  t.is(shortClaimIn(refusal, 0, leaf)?.refusal, "old");
  t.is(shortClaimIn(refusal, 0, otherLeaf), undefined);
});

test("the wish ends at once for a command that needs a whole answer, and returns after a calm", (t) => {
  const wish = createLengthWish();
  const pump = { queue: new Set(), numbered: new Map(), blocked: [] } as unknown as Pump;
  const [short, whole] = [createJob([], false, false, true), createJob([], false, false)];
  const after = (job: typeof short, now: number) => {
    addJob(wish, job, now);
    return updateWish(wish, pump, now) && wish.asked;
  };
  t.deepEqual([after(whole, 0), after(short, calmMs), after(short, calmMs)], [false, "short", false]);
  t.deepEqual([after(whole, 2 * calmMs), after(short, 3 * calmMs - 1)], ["whole", false]);
  pump.queue.add(whole);
  t.false(after(short, 3 * calmMs));
  pump.queue.clear();
  t.is(after(short, 4 * calmMs), "short");
});
