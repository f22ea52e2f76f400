/** Times and receipts of past entries, with a lying validator, after pruning, and against forgeries. */
import test from "ava";
import { firstSince, readTime } from "../../gateway/replica/time-range.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import type { LogIndex } from "../../wire/types.ts";
import { accepted, reasonOf } from "../cluster/reason-of.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import {
  append,
  appliedAt,
  beginFromSnapshot,
  check,
  clientCommand,
  clockCommand,
  genesis,
  type ReportedLog,
  receiptOf,
  report,
  reportedLog,
} from "./reported-log.ts";

const start = 1_800_000_000_000;
const create = (log: ReportedLog) => {
  const request = log.applier.appliedIndex + 1;
  return append(log, clientCommand(request, `CreateAccount A${request}`));
};
const round = (log: ReportedLog, time: number) => [0, 1, 2, 3].map((node) => report(log, node, time + node));

test("whatever one validator reports, each entry gets an honest clock's time, and a receipt with that time", async (t) => {
  const step = fc.record({
    node: fc.constantFrom("client", "client", 0, 1, 2, 3, 3),
    lag: fc.nat(3),
    lie: fc.constantFrom(-1e12, -5_000, 0, 5_000, 1e12, 1e15),
    isRootWrong: fc.boolean(),
  });
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 30 }), (steps) => {
    const log = reportedLog(t);
    const clock = () => start + 100 * log.applier.appliedIndex;
    const sent = [create(log)];
    /** For each honest validator, the index and the clock of its reports. */
    const honest: [number, number][][] = [[], [], []];
    const honestly = (node: number, lag: number) => {
      const index = Math.max(1, log.applier.appliedIndex - lag, honest[node]?.at(-1)?.[0] ?? 0);
      honest[node]?.push([index, clock()]);
      report(log, node, clock(), appliedAt(log, index));
    };
    for (const { node, lag, lie, isRootWrong } of steps) {
      if (node === "client") sent.push(create(log));
      else if (node !== 3) honestly(Number(node), lag);
      else {
        const applied = appliedAt(log, Math.max(0, log.applier.appliedIndex + 1 - lag));
        report(log, 3, clock() + lie, isRootWrong ? { ...applied, root: "x".repeat(32) } : applied);
      }
    }
    for (const node of [0, 1, 2]) honestly(node, 0);
    for (const index of sent) {
      const time = log.results.timeOf(index) ?? 0;
      const clocks = honest.map((reports) => reports.find(([applied]) => applied >= index)?.[1] ?? 0);
      t.true(Math.min(...clocks) <= time && time <= Math.max(...clocks), `the time of ${index}`);
      t.like(accepted(check(receiptOf(log, index))), { index, ok: true, time: new Date(time).toISOString() });
      t.true(time >= (log.results.timeOf(index - 1) ?? 0));
      const first = firstSince(log.results, time);
      t.true(first <= index && log.results.timeOf(first) === time && log.results.timeOf(first - 1) !== time);
    }
  });
  await fc.assert(property, seededRuns(5));
});

test("receipts come from a gateway that began at a snapshot, and from one that has pruned", (t) => {
  const log = reportedLog(t);
  const grow = (count: number) => {
    const indexes = Array.from({ length: count }, () => create(log));
    round(log, start + 1_000 * log.applier.appliedIndex);
    return indexes;
  };
  const checkAll = (indexes: number[]) => {
    for (const index of indexes)
      t.like(accepted(check(receiptOf(log, index))), { index, command: `CreateAccount A${index}` });
  };
  grow(297);
  beginFromSnapshot(t, log);
  const later = [...grow(300), ...grow(450)];
  checkAll(later.filter((index, i) => i < 2 || index % 256 < 2));
  while (log.results.prune(900 as LogIndex));
  t.true(log.results.first > 600);
  t.throws(() => receiptOf(log, log.results.first - 1));
  checkAll([log.results.first, 1024, 1025, ...grow(1)]);
  t.is(log.results.timedUpTo, log.results.last, "the reports themselves have a time too");
});

test("a repeat has a receipt that says so", (t) => {
  const log = reportedLog(t);
  create(log);
  const index = append(log, clientCommand(1, "CreateAccount A1"));
  round(log, start);
  t.like(accepted(check(receiptOf(log, index))), { repeat: true, ok: false });
});

test("the receipt of a request below the window does not claim that it ran before", (t) => {
  const log = reportedLog(t);
  append(log, clientCommand(6_000_000, "CreateAccount A1"));
  const index = append(log, clientCommand(1, "CreateAccount A2"));
  round(log, start);
  const text = "The entry had no effect: its request was repeated or came too late";
  t.like(accepted(check(receiptOf(log, index))), { repeat: true, ok: false, text });
});

test("forged receipts are refused", (t) => {
  const log = reportedLog(t);
  create(log);
  for (const node of [0, 1, 2]) report(log, node, start);
  const [index = 0, other = 0] = [create(log), create(log), create(log)];
  round(log, start + 60_000);
  const [receipt, earlier] = [receiptOf(log, index), receiptOf(log, 1)];
  const { reports } = receipt;
  const refusal = (changes: object) => reasonOf(check({ ...receipt, ...changes }));
  const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
  t.like(accepted(check(receipt)), { nodes: [0, 1], time: new Date(start + 60_001).toISOString() });
  t.regex(reasonOf(check(receipt, { ...genesis, name: "another" })), /not reports of this cluster/);
  const outcome = base64(encodeOutcome({ ok: false, text: "No", diff: [] }));
  for (const changes of [
    { outcome },
    { outcome: "" },
    { signed: receiptOf(log, other).signed },
    { index: other },
    { first: 2 },
  ])
    t.regex(refusal(changes), /do not lead to the root/);
  for (const wrong of [`${index}`, index + 0.5]) t.regex(refusal({ index: wrong }), /whole number/);
  t.regex(refusal({ reports: [reports[0], reports[0], reports[2]] }), /node 0 has two reports/);
  t.regex(
    refusal({ reports: reports.with(1, { signed: reports[1]?.signed ?? "" }) }),
    /1 of 2 validators have signed the result/,
  );
  // The clocks of reports from before the entry would backdate it.
  t.regex(refusal({ reports: [...reports.slice(0, 2), earlier.reports[2]] }), /2 of 3 validators have signed the time/);
  t.regex(refusal({ reports: earlier.reports }), /do not lead to the root/);
  const said = { time: start, applied: appliedAt(log) };
  for (const forged of [clockCommand(2, 1, said, 3), clockCommand(4, 1, said, 3)])
    t.regex(refusal({ reports: reports.with(2, { signed: base64(forged) }) }), /not signed by a validator/);
  t.regex(refusal({ reports: reports.with(2, { signed: receipt.signed }) }), /not a validator's report/);
  const backdated = reports.with(2, { signed: base64(clockCommand(2, 1, said)) });
  t.true(Date.parse(accepted(check({ ...receipt, reports: backdated })).time ?? "") >= start + 60_000, "by one liar");
  for (const malformed of [{ reports: [] }, { reports: null }, { outcome: undefined }, { proof: {} }, { version: 1 }])
    t.false(check({ ...receipt, ...malformed }).ok);
  const bytes = Buffer.from(reports[0]?.signed ?? "", "base64");
  for (let place = 0; place < bytes.length; place += 7) {
    const signed = base64(bytes.with(place, (bytes[place] ?? 0) ^ 1));
    t.false(check({ ...receipt, reports: reports.with(0, { ...reports[0], signed }) }).ok);
  }
});

test("a node whose outcome differs stops at the next reports of a quorum, and not for fewer", (t) => {
  const [right, broken] = [reportedLog(t), reportedLog(t)];
  create(right);
  broken.distort = () => encodeOutcome({ ok: false, text: "No", diff: [] });
  create(broken);
  broken.distort = (outcome) => outcome;
  for (const node of [0, 1, 1]) report(broken, node, start + broken.applier.appliedIndex, appliedAt(right));
  report(broken, 3, start);
  t.throws(() => report(broken, 2, start, appliedAt(right)), { message: "diverged at 1" });
});

test("days and times are read with their zones, and nothing else is", (t) => {
  const iso = (text: string, end: "first" | "last") => new Date(readTime(text, end) ?? 0).toISOString();
  t.is(iso("2026-03-31", "first"), "2026-03-31T00:00:00.000Z");
  t.is(iso("2026-03-31", "last"), "2026-03-31T23:59:59.999Z");
  t.is(iso("2026-03-31T12:00:00 02:00", "last"), "2026-03-31T10:00:00.000Z");
  t.is(iso("2026-03-31T12:00:00.0001Z", "first"), "2026-03-31T12:00:00.001Z");
  for (const text of ["2026-02-30", "2026-03-31T12:00:00", "1800000000000", "31.03.2026", ""])
    t.is(readTime(text, "first"), undefined);
});
