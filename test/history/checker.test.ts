/** The history test's checker accepts a true history, and notices each kind of false statement. All right values are written out here. */
import { fileURLToPath } from "node:url";
import test from "ava";
import { buildSync } from "esbuild";
import { accountCount, type Payment } from "./bank.ts";
import type { Command, LogEntry } from "./checker/audited-log.ts";
import { flawsOf } from "./checker/check.ts";
import type { Effect, Filter, Kind, Observation, Of, Outcome } from "./observations.ts";

const via = "test";
const large = { memo: "large", from: 0, to: 1, amount: 20 };
const refused = { memo: "equal", from: 0, to: 2, amount: 1 };
const lost = { ...large, memo: "lost" };
const pay = (payment: Payment): Command => ({ kind: "pay", payment });
const plain = (kind: Exclude<Command["kind"], "pay">): Command => ({ kind });

/** Account 0 is emptied at 3, so that the equal payments at 5 and 6 are refused. The upgrade at 7 adds 1 to each row. */
const commands = [
  plain("publish"),
  plain("open"),
  pay(large),
  plain("repeat"),
  pay(refused),
  pay(refused),
  plain("publish"),
];
const log: LogEntry[] = commands.map((command, i) => ({ index: i + 1, client: 0, request: 101 + i, ...command }));

const row = (balance: number, serial: number) => ({
  $: "Account",
  balance: `${balance}`,
  serial: `${serial}`,
  rate1: "1%20",
});
const paid: Outcome = {
  index: 3,
  request: 103,
  ok: true,
  value: "1",
  events: [
    { module: "bank", name: "Paid", fields: { memo: "large", serial: "1" } },
    { module: "bank", name: "Large", fields: { amount: "20" } },
  ],
  rows: [
    { module: "bank", table: "counter", key: ["0"], before: null, after: "1" },
    { module: "bank", table: "account", key: ["0"], before: row(20, 0), after: null },
    { module: "bank", table: "account", key: ["1"], before: row(20, 0), after: row(40, 1) },
  ],
};
const refusal = (index: number): Outcome => ({
  index,
  request: 100 + index,
  ok: false,
  fault: { name: "Insufficient" },
});
const call = { args: { memo: "large", from: "0", to: "1", amount: "20" } };

const send = (id: string, payment: Payment): Observation => ({ kind: "send", via, id, client: 0, payment });
const result = (id: string, outcome: Outcome): Observation => ({ kind: "result", via, id, outcome });
const error = (id: string, effect: Effect): Observation => ({ kind: "error", via, id, effect, text: "" });
const follow = (from: number, filter: Filter): Observation => ({ kind: "follow", via, feed: "f", from, filter });
const entry = (outcome: Outcome): Observation => ({ kind: "entry", via, feed: "f", outcome });
const upgrade = entry({ index: 7, request: 107 });

const numbers = Array.from({ length: accountCount - 2 }, (_, i) => i + 2);
const balance: Of<"balance"> = { kind: "balance", via, account: 1, index: 6, atLeast: 3, value: "40" };
const table = [{ key: ["1"], value: row(40, 1) }, ...numbers.map((n) => ({ key: [`${n}`], value: row(20, 0) }))];
const rows: Of<"rows"> = { kind: "rows", via, index: 3, rows: table };
const warned = (...warnings: string[]): Of<"rows"> => ({ ...rows, rows: table.map((row) => ({ ...row, warnings })) });
const cutOff = "the gateway has yet to hear from the validators, so this answer may be out of date";
const csv = `n,balance,serial,rate2,rate2_exact\n1,41,1,0.025,1%40\n${numbers.map((n) => `${n},21,0,0.025,1%40\n`).join("")}`;
const exported: Of<"export"> = { kind: "export", via, code: 0, csv };
const sql = (n: number, balance: number, serial: number) => ({
  _index: 2,
  n,
  balance,
  serial,
  rate1: 0.05,
  rate1_exact: "1%20",
});
const event = { _index: 3, _position: 0, memo: "large", serial: 1 };
const accounts = [sql(1, 40, 1), ...numbers.map((n) => sql(n, 20, 0))];
const mirror: Of<"mirror"> = { kind: "mirror", via, position: 6, after: 0, accounts, paid: [event] };
const receipt: Of<"receipt"> = { kind: "receipt", via, index: 3, outcome: { ...paid, client: 0, call } };
const proof: Of<"proof"> = { kind: "proof", via, index: 3, outcome: { index: 3, client: 0, request: 103, call } };

/** Four validators report the whole log, with clocks from 1,000 to 1,003. */
const reports = [0, 1, 2, 3].map(
  (n): LogEntry => ({
    index: 8 + n,
    client: 10 + n,
    request: 1,
    kind: "other",
    report: { time: 1_000 + n, applied: 7 },
  }),
);
const at = (time: number): Outcome => ({ ...paid, time: new Date(time).toISOString() });
const past = (outcome: Outcome): Observation => ({ kind: "pastReceipt", via, index: 3, outcome });

/** The second posting is of an earlier day. The last two repeat its reference, with equal and with other contents. */
const postings = [
  ["a", "1970-01-05", 5],
  ["b", "1970-01-02", 2],
  ["b", "1970-01-02", 2],
  ["b", "1970-01-02", 3],
] as const;
const bookLog = postings.map(([ref, day, amount], i): LogEntry => {
  const legs = [["Bank", amount] as const, ["Sales", -amount] as const];
  return { index: 8 + i, client: 0, request: 108 + i, kind: "other", posting: { ref, day, memo: "", legs } };
});
const posted = (index: number, fault: string): Observation => ({ kind: "posted", via, ref: "b", index, fault });
const line = { index: 8, day: "1970-01-05", ref: "a", memo: "", others: ["Sales"], amount: "5", balance: "7" };
const period = { account: "Bank", from: "1970-01-03", to: "1970-01-05", index: 11, atLeast: 9 };
const statement: Of<"statement"> = { kind: "statement", via, ...period, opening: "2", lines: [line], closing: "7" };

/** Every history begins with the sends that explain the log. */
function flawsIn(...history: Observation[]): string[] {
  const all = [send("a", large), send("b", refused), send("c", refused), ...history];
  const hasBooks = history.some(({ kind }) => kind === "posted" || kind === "statement");
  const hasTimes = JSON.stringify(history).includes("1970-");
  return flawsOf(
    hasBooks ? [...log, ...bookLog] : hasTimes ? [...log, ...reports] : log,
    all.map((one, atUs) => ({ ...one, by: "user", atUs })),
  );
}

test("true statements pass", (t) => {
  const histories = [
    [result("a", paid), send("a", large), result("a", paid), result("b", refusal(6)), result("c", refusal(5))],
    [error("a", "unknown"), error("b", "done"), send("d", refused), error("d", "never"), send("e", lost)],
    [error("a", "never"), send("a", large), result("a", paid)],
    // The first request was still on its way.
    [send("a", large), error("a", "never")],
    [balance, rows, exported, { ...exported, at: 7 }, { ...exported, code: 1, csv: "" }, mirror, receipt, proof],
    [{ ...mirror, paid: [] }, { kind: "mirrorGap", via, first: 1, last: 3 } as const],
    [follow(3, {}), entry(paid), entry({ index: 4, request: 104, repeat: true }), entry(refusal(5))],
    [past(at(1_001)), follow(3, { since: "1970-01-01T00:00:01.001Z" }), entry(at(1_001))],
    [posted(9, ""), posted(10, "AlreadyPosted"), posted(11, "ReferenceTaken"), statement],
    [follow(-1, { module: "bank" }), entry(refusal(6)), upgrade],
    [follow(1, { event: "bank.Large" }), entry(paid), { kind: "gone", via, feed: "f", first: 6 } as const],
  ];
  for (const history of histories) t.deepEqual(flawsIn(...history), []);
});

/** For each kind: the flaw that the checker has to report, and a history with it. */
const lies: Record<Kind, readonly (readonly [RegExp, ...Observation[]])[]> = {
  send: [[/not in the log up to 6/, balance, send("d", refused), result("d", refusal(5))]],
  result: [
    [/that entry is client 0's payment "large"/, send("d", lost), result("d", paid)],
    [/that entry is repeat/, result("a", { ...paid, index: 4 })],
    [/that entry is missing/, result("a", { ...paid, index: 8 })],
    [/b and c both got the result at 5/, result("b", refusal(5)), result("c", refusal(5))],
    [/and its repeat at 6/, result("b", refusal(5)), send("b", refused), result("b", refusal(6))],
    [/the sender of 3/, result("a", { ...paid, request: 1 })],
    [/the result at 3 is/, result("a", refusal(3))],
    [/the result at 3 is/, result("a", { ...paid, value: "2" })],
    [/the result at 3 is/, result("a", { ...paid, events: [] })],
    [/the result at 3 lacks the row/, result("a", { ...paid, rows: [] })],
  ],
  error: [
    [/took effect 1 times.*1 never/, error("a", "never")],
    [/took effect 2 times.*1 never, 1 unknown/, error("b", "never")],
    [/took effect 0 times.*1 done/, send("d", lost), error("d", "done")],
    [/was done, and then never/, result("a", paid), send("a", large), error("a", "never")],
    [/not in the log up to 6/, balance, send("a", large), error("a", "never"), send("a", large), result("a", paid)],
  ],
  balance: [
    [/the balance of 1 at 7/, { ...balance, index: 7 }],
    [/has to include 7/, { ...balance, atLeast: 7 }],
    [/index 8 is not in the log/, { ...balance, index: 8, value: "41" }],
  ],
  rows: [
    [/the table at 2 has the false row/, { ...rows, index: 2 }],
    [/lacks the row/, { ...rows, rows: table.slice(1) }],
    [/has a row twice/, { ...rows, rows: [...table, table[0]] }],
    [/the table at 2 has the false row/, { ...rows, index: 2 }],
    [/has the false row .*out of date/, warned(cutOff)],
  ],
  export: [
    [/the export at 7 has the false row/, { ...exported, csv: csv.replace("\n", "\n0,21,0,0.025,1%40\n") }],
    [/the export at 7 has the false row/, { ...exported, csv: csv.replace("1,41,1", "1,21,0") }],
    [/the export at 7 lacks the row/, { ...exported, csv: csv.replace(/[^\n]*\n$/, "") }],
    [/the export at 6/, { ...exported, at: 6 }],
    [/ended with 1 printed rows/, { ...exported, code: 1 }],
  ],
  mirror: [
    [/the mirror's table at 7/, { ...mirror, position: 7 }],
    [/the mirror's table at 6/, { ...mirror, accounts: accounts.map((one) => ({ ...one, rate1: 1 })) }],
    [/events at 6 lacks/, { ...mirror, paid: [] }],
    [/events at 6 has the false row/, { ...mirror, paid: [event, { ...event, _index: 4 }] }],
  ],
  mirrorGap: [[/events at 6 lacks/, { ...mirror, paid: [] }, { kind: "mirrorGap", via, first: 1, last: 2 }]],
  follow: [
    [/lost entry 3/, follow(3, {}), entry({ index: 4, request: 104, repeat: true })],
    [/entry 3 where 4 or a later one is due/, follow(4, {}), entry(paid)],
  ],
  entry: [
    [/lost entry 6/, follow(-5, { module: "bank" }), entry(refusal(5)), upgrade],
    [/lost entry 3/, follow(3, { table: "bank.account", key: [0] }), upgrade],
    [/entry 3 where 4/, follow(1, { event: "bank.Large" }), entry(paid), entry(paid)],
    [/does not pass its filter/, follow(5, { event: "bank.Large" }), entry(refusal(5))],
    [/does not pass its filter/, follow(3, { client: 1 }), entry(paid)],
    [/entry 3 with the time/, follow(3, { since: "1970-01-01T00:00:01.002Z" }), entry(at(1_001))],
    [/lost entry 3/, follow(3, { since: "1970-01-01" }), entry({ ...refusal(5), time: at(1_001).time ?? "" })],
    [/the result at 3/, follow(3, {}), entry({ ...paid, value: "9" })],
    [/"repeat" at 4/, follow(4, {}), entry({ ...paid, index: 4, request: 104 })],
  ],
  gone: [[/a feed at 4 is gone/, follow(3, {}), entry(paid), { kind: "gone", via, feed: "f", first: 4 }]],
  receipt: [
    [/the receipt's index/, { ...receipt, outcome: refusal(5) }],
    [/the result at 3/, { ...receipt, outcome: { ...paid, ok: false } }],
  ],
  pastReceipt: [
    [/the result at 3/, past({ ...at(1_001), ok: false })],
    [/the time of 3 is missing/, past(paid)],
    [/clocks showed 1000 to 1003/, past(at(999))],
    [/clocks showed 1000 to 1003/, past(at(1_004))],
    [/was 1001 for another reader/, past(at(1_001)), follow(3, {}), entry(at(1_002))],
    [/for another reader/, past(at(1_001)), { ...mirror, paid: [{ ...event, _time: at(1_002).time }] }],
  ],
  proof: [
    [/the proof's index/, { ...proof, index: 5 }],
    [/the sender of 3/, { ...proof, outcome: { ...proof.outcome, client: 1 } }],
    [/the call at 3/, { ...proof, outcome: { ...proof.outcome, call: { args: { ...call.args, to: "2" } } } }],
  ],
  posted: [
    [/entry 8 is not the posting b/, posted(8, "")],
    [/the fault of the posting at 10/, posted(10, "")],
    [/the fault of the posting at 11/, posted(11, "AlreadyPosted")],
  ],
  statement: [
    [/has to include 9/, { ...statement, index: 8 }],
    [/the statement of Bank at 8/, { ...statement, index: 8, atLeast: 0 }],
    [/the statement of Bank at 11/, { ...statement, lines: [] }],
    [/the statement of Bank at 11/, { ...statement, opening: "0", lines: [{ ...line, balance: "5" }], closing: "5" }],
  ],
  defect: [[/a refused receipt/, { kind: "defect", via, text: "a refused receipt" }]],
};

for (const [kind, cases] of Object.entries(lies)) {
  test(`false statements are noticed: ${kind}`, (t) => {
    for (const [flaw, ...history] of cases) t.regex(flawsIn(...history).join("\n"), flaw);
  });
}

test("a payment that took effect twice, or that nobody sent, is noticed", (t) => {
  const history = [send("b", refused), result("b", refusal(5))].map((one, atUs) => ({ ...one, by: "user", atUs }));
  const flaws = flawsOf(log, history).join("\n");
  t.regex(flaws, /"equal".* took effect 2 times, at \[5,6\], but users were told: 1 done/);
  t.regex(flaws, /"large".* took effect 1 times, at \[3\], but users were told: 0 done/);
});

test("the checker imports nothing of the client, the SDK or the gateway", (t) => {
  const { metafile } = buildSync({
    absWorkingDir: fileURLToPath(new URL("../..", import.meta.url)),
    entryPoints: ["test/history/checker/*.ts"],
    ...{ bundle: true, packages: "external", platform: "node", format: "esm", outdir: "none", write: false },
    metafile: true,
  });
  const files = Object.keys(metafile.inputs);
  t.true(files.includes("ledger/audit/audit.ts"));
  t.deepEqual(
    files.filter((file) => /^(client|sdk|gateway)\//.test(file)),
    [],
  );
});
