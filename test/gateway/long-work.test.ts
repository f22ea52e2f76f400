/** Work that is too long for one turn of the replica's thread: it gives the same answers, and cheap work does not wait for it. */
import test, { type ExecutionContext } from "ava";
import { type ContractCall, encodeCall, type FindModule } from "../../client/contracts/encode-call.ts";
import { runInSlices } from "../../gateway/in-slices.ts";
import { argumentGasMax, turnBytesMax } from "../../gateway/limits.ts";
import {
  closeChecker,
  createChecker,
  encodeCallInTurns,
  queryInTurns,
  sourcesFor,
} from "../../gateway/replica/checker-link.ts";
import { createPastRows } from "../../gateway/replica/past-rows.ts";
import { findTable, readPage } from "../../gateway/replica/table-pages.ts";
import { sliceRows, typedInSteps } from "../../gateway/typed-in-steps.ts";
import { rulesOf } from "../../hopper/ir/rules.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import { accepted } from "../cluster/reason-of.ts";
import { call, keyedLedger, publish } from "../state-machine/keyed-ledger.ts";

const small = `module small
table cells : Nat => Text
command one (n : Nat) = n
command fill (n : Nat) = for i in range(n) { put cells[i] = "a" }
`;
/** Its length alone sends a check of the whole module to the checker's thread. */
const long = (more = "") => `module long\nfn twice (n : Nat) -> Nat = 2 * n\n${more}\n-- ${"a".repeat(20_000)}\n`;
/** The checker's steps double with each line. */
const doubling = (lines: number) => `{\nlet a = 1\n${"let a = (a, a)\n".repeat(lines)}if a == a then 1 else 2\n}`;
const loop = (rounds: number) => `for a in range(${rounds}), s = 0 { for b in range(1000), r = s { r + 1 } }`;
const { signal } = new AbortController();

function ledgerWithChecker(t: ExecutionContext, rules: number) {
  const ledger = keyedLedger(rules);
  for (const source of [small, long()]) t.true(ledger.send("bank", publish(source)).ok);
  const checker = createChecker(ledger.machine);
  t.teardown(() => closeChecker(checker));
  const { machine, checked } = ledger.machine.contracts;
  const published: FindModule = (path) => checked.get(machine.names.get(path)?.current ?? "");
  return {
    ledger,
    checker,
    published,
    query: async (question: string, by = signal) => (await queryInTurns(checker, Buffer.from(question), by))?.text,
    encode: (one: ContractCall) => encodeCallInTurns(checker, { call: one, paths: [one.module], published }, signal),
  };
}

test("dear texts go to the checker's thread with the same answers, and cheap ones overtake them", async (t) => {
  const { ledger, checker, published, query, encode } = ledgerWithChecker(t, 2);
  const sameAsValidators = async (question: string): Promise<void> => {
    const before = checker.last;
    t.is(await query(question), ledger.restored().ask(question));
    t.not(checker.last, before, "it was a job of the thread");
  };
  t.regex((await query("small\nnothing")) ?? "", /there is no `nothing` here/);
  t.regex((await query("long\ntwice(2)")) ?? "", /^4 for/);
  t.like(await encode({ module: "small", command: `one(${loop(2)})` }), { ok: true });
  t.is(await query("long\nnothing", AbortSignal.abort()), undefined);
  t.is(checker.thread, undefined, "neither cheap texts nor callers that have gone start it");

  const order: string[] = [];
  await Promise.all([
    query("long\nnothing").then(() => order.push("dear")),
    query("small\n1 + 1").then(() => order.push("cheap")),
  ]);
  t.deepEqual(order, ["cheap", "dear"]);

  await sameAsValidators("long\nthrice(2)");
  await sameAsValidators("long\ntwice");
  t.true(ledger.send("bank", publish(long("fn thrice (n : Nat) -> Nat = 3 * n").replace("long", "longer"))).ok);
  await sameAsValidators("longer\nthrice");
  ledger.machine.changeRules(rulesOf(3));
  await sameAsValidators("long\ntwice");
  await sameAsValidators(`small\n${doubling(15)}`);
  t.is(await query(`small\n${doubling(40)}`), undefined);

  for (const argument of [loop(50), loop(10_000), doubling(15)]) {
    const [one, before] = [{ module: "small", command: `one(${argument})` }, checker.last];
    t.deepEqual(await encode(one), encodeCall(one, published, argumentGasMax));
    t.not(checker.last, before, "it was a job of the thread");
  }
  t.is(await encode({ module: "small", command: `one(${doubling(40)})` }), undefined);
});

test("the checker's thread gets only the modules that a text needs, in any order of texts", async (t) => {
  const { ledger, query } = ledgerWithChecker(t, 3);
  const using = (name: string, used: string) => long().replace("module long\n", `module ${name}\nuse ${used}\n`);
  const sources = [using("middle", "long"), using("top", "middle"), using("other", "small")];
  for (const source of sources) t.true(ledger.send("bank", publish(source)).ok);
  const needed = sourcesFor(ledger.machine.contracts, ["top", "unpublished"]);
  t.deepEqual(
    needed.map(({ path }) => path),
    ["long", "middle", "top"],
  );
  for (const question of ["other\nnothing", "top\nmiddle.twice", "middle\nnothing"])
    t.is(await query(question), ledger.restored().ask(question));
});

test("the rows of a large outcome are read a slice at a time", async (t) => {
  const { ledger } = ledgerWithChecker(t, 3);
  const { ok, text, diff: changes } = ledger.send("bank", { ...call(small, `fill(${3 * sliceRows})`), gasLimit: 1e6 });
  t.is([...typedInSteps({ ok, text, changes })].length, 3);
  const typed = await runInSlices(typedInSteps({ ok, text, changes }));
  t.is(JSON.stringify(typed), JSON.stringify(typedOutcome({ ok, text, changes })));
});

test("a large row is printed and read in different turns", async (t) => {
  const { ledger } = ledgerWithChecker(t, 3);
  const found = accepted(findTable(ledger.machine.contracts, "small.cells"));
  const values = ["a", "b".repeat(turnBytesMax), "c", "d".repeat(turnBytesMax)];
  for (const [key, value] of values.entries()) found.table.set(key, value);
  let turns = 0;
  let ticker = setImmediate(function count() {
    turns++;
    ticker = setImmediate(count);
  });
  const page = accepted(await readPage(found, { limit: 4 }, { past: createPastRows(0), at: 0 }));
  clearImmediate(ticker);
  t.deepEqual(
    page.rows.map(({ value }, i) => value === values[i]),
    [true, true, true, true],
  );
  t.true(turns >= 4, `${turns} turns`);
});
