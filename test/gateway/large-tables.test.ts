import test from "ava";
import { findTable, readPage } from "../../gateway/replica/table-pages.ts";
import { accepted } from "../cluster/reason-of.ts";
import { keyedLedger, publish } from "../state-machine/keyed-ledger.ts";

/** `JUNO_ROWS=1000000` is the long form. */
const many = Number(process.env.JUNO_ROWS ?? 200_000);

/** Returns a function that times one page. Other rows have filled the cache of open ones, as commands would. */
function ledgerWith(count: number): (place: number) => Promise<number> {
  const { send, machine } = keyedLedger(3);
  send("bank", publish("module m\ntable rows : (group, n : Nat) => Text\ntable others : Nat => Nat\n"));
  const found = accepted(findTable(machine.contracts, "m.rows"));
  const others = accepted(findTable(machine.contracts, "m.others")).table;
  for (let n = 0; n < count + 20_000; n++) {
    if (n < count) found.table.set([0, Math.floor(n / 100), n], `row ${n}`);
    else others.set(n, n);
    found.machine.home.openRows.trim();
  }
  return async (place) => {
    const before = performance.now();
    const page = accepted(await readPage(found, { key: [Math.floor((place * count) / 100)], limit: 100 }, () => 0));
    if (page.rows.length !== 100) throw new Error(`a page of ${page.rows.length} rows`);
    return performance.now() - before;
  };
}

test(`a page takes at most twice as long among ${many} rows as among 10,000`, async (t) => {
  const ledgers = [10_000, many].map((count) => ({ time: ledgerWith(count), ms: [] as number[] }));
  for (let round = 0; round < 15; round++) for (const { time, ms } of ledgers) ms.push(await time(round / 15));
  // The lower quartile: a busy machine only adds time.
  const [small = 0, large = 0] = ledgers.map(({ ms }) => ms.sort((a, b) => a - b)[3] ?? 0);
  t.log(`${small.toFixed(2)} and ${large.toFixed(2)} ms`);
  t.true(large <= 2 * small);
});
