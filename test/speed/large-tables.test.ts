import test from "ava";
import { createPastRows } from "../../gateway/replica/past-rows.ts";
import { findTable, readPage } from "../../gateway/replica/table-pages.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { accepted } from "../cluster/reason-of.ts";
import { keyedLedger, publish } from "../state-machine/keyed-ledger.ts";
import { threadMicros } from "./processor-time.ts";

/** `JUNO_ROWS=1000000` measures a larger table. */
const many = Number(process.env.JUNO_ROWS ?? 200_000);

/** Returns a function that gives the processor time of one page. All rows are packed before: a small table would soon have all open. */
function ledgerWith(count: number): (place: number) => Promise<number> {
  const { send, machine } = keyedLedger(newestRules);
  send("bank", publish("module m\ntable rows : (group, n : Nat) => Text\n"));
  const found = accepted(findTable(machine.contracts, "m.rows"));
  const { openRows } = found.machine.home;
  for (let n = 0; n < count; n++) {
    found.table.set([0, Math.floor(n / 100), n], `row ${n}`);
    openRows.trim();
  }
  openRows.max = 0;
  return async (place) => {
    while (openRows.count > 0) openRows.trim();
    const before = threadMicros();
    const page = accepted(
      await readPage(
        found,
        { key: [Math.floor((place * count) / 100)], limit: 100 },
        { past: createPastRows(0), at: 0 },
      ),
    );
    if (page.rows.length !== 100) throw new Error(`a page of ${page.rows.length} rows`);
    return (threadMicros() - before) / 1000;
  };
}

test(`a page takes at most twice as long among ${many} rows as among 10,000`, async (t) => {
  const ledgers = [10_000, many].map((count) => ({ time: ledgerWith(count), ms: [] as number[] }));
  const rounds = 300;
  for (let round = 0; round < rounds; round++) for (const { time, ms } of ledgers) ms.push(await time(round / rounds));
  // The mean, since processor time may advance in steps of several milliseconds. The first rounds warm up.
  const [small = 0, large = 0] = ledgers.map(({ ms }) => ms.slice(rounds / 2).reduce((a, b) => a + b) / (rounds / 2));
  t.log(`${small.toFixed(2)} and ${large.toFixed(2)} ms`);
  t.true(large <= 2 * small);
});
