/** Opening rows changes no outcome, and its time for a unit of gas stays within a multiple of a transfer's. */
import test from "ava";
import { payloadOf, transferCall } from "../../../bench/harness/money-accounts.ts";
import { createRandom } from "../../../bench/harness/random.ts";
import { startMoneyMachine } from "../../../bench/parts/bench-machine.ts";
import { showOutcome } from "../../../client/shown-outcome.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { medianOf, processorMs } from "../../processor-time.ts";
import { isLongForm } from "../../search-size.ts";
import { apply, ask, startHost } from "./host.ts";
import { storedRows } from "./stored-rows.ts";

/** Nested parts take longer than flat ones, and so does building the keys for `entries` (SECURITY.md). */
const factorMaxOf = (isFlat: boolean, use: string): number => (isFlat && use !== "list" ? 20 : 60);
/** The median counts, since the platform may optimise code or collect garbage during a measurement. */
const measurementCount = 9;
/** The short form compares the outcomes of all rows. It times only empty lists, keys with functions, and the slowest rows. */
const alwaysTimed = /times (\[+\]+ in|(insert\(emptyMap\(\), true|capturing).* with a function)/;
const timesAllRows = isLongForm || process.env.JUNO_COSTLY === "all";

const money = await startMoneyMachine(100, new AbortController().signal);
const random = createRandom(1);
const transfers = Array.from({ length: 2000 }, () => payloadOf(transferCall(money.accounts, 0, random)));
const gasOfTransfers = transfers
  .map((payload) => Number(/for (\d+) gas/.exec(showOutcome(money.apply(payload, 0)).text)?.[1]))
  .reduce((sum, gas) => sum + gas);

function transferMsPerGas(): number {
  return processorMs(() => transfers.map((payload) => money.apply(payload, 0))) / gasOfTransfers;
}

let worst = { factor: 0, what: "" };
test.after((t) => t.log(`worst: ${worst.factor.toFixed(1)} times, ${worst.what}`));

for (const { description, isFlat, setUp, calls } of storedRows()) {
  test.serial(`rows that are not open: ${description}`, (t) => {
    const open = startHost({ rules: newestRules, validators: 1 });
    const packed = startHost({ rules: newestRules, validators: 1, openRowsMax: 0 });
    for (const host of [open, packed]) for (const entry of setUp) t.like(apply(host, entry), { ok: true });
    const { openRows } = packed.machine.contracts.machine.home;
    const pack = (): void => {
      while (openRows.count > 0) openRows.trim();
    };
    for (const [name, entry] of Object.entries(calls)) {
      pack();
      const { text } = apply(packed, entry);
      t.regex(text, /^Fault Done/);
      t.is(text, apply(open, entry).text);
      pack();
      if (!timesAllRows && !alwaysTimed.test(description)) continue;
      const run = (): void => {
        for (let i = 0; i < 4; i++) {
          apply(packed, entry);
          pack();
        }
      };
      const measure = (): number => processorMs(run) / (4 * packed.machine.lastGas()) / transferMsPerGas();
      const factorMax = factorMaxOf(isFlat, name);
      const factor = medianOf(measurementCount, measure);
      t.log(`${name}: ${factor.toFixed(1)} times, for ${packed.machine.lastGas()} gas`);
      if (factor > worst.factor) worst = { factor, what: `${name} of ${description}` };
      t.true(factor <= factorMax, name);
    }
    t.is(ask(packed, "a", "get t[7]"), ask(open, "a", "get t[7]"));
  });
}
