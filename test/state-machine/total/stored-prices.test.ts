/** Decoding changes no outcome, and its time for a unit of gas stays within a multiple of a transfer's. */
import test from "ava";
import { payloadOf, transferCall } from "../../../bench/harness/money-accounts.ts";
import { createRandom } from "../../../bench/harness/random.ts";
import { startMoneyMachine } from "../../../bench/parts/bench-machine.ts";
import { showOutcome } from "../../../client/shown-outcome.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { medianOf, processorMs } from "../../processor-time.ts";
import { isLongForm, searchSeed } from "../../search-size.ts";
import { decodings } from "./decoded-values.ts";
import { apply, ask, type Host, type Sent, startHost, withGas } from "./host.ts";

const factorMax = 10;
/** The median counts, since the platform may optimise code or collect garbage during a measurement. */
const measurementCount = 7;
/** The short form runs one case in so many, and those without a kind of value. */
const oneIn = isLongForm || process.env.JUNO_COSTLY === "all" ? 1 : 19;

const money = await startMoneyMachine(100, new AbortController().signal);
const random = createRandom(1);
const transfers = Array.from({ length: 500 }, () => payloadOf(transferCall(money.accounts, 0, random)));
const gasOfTransfers = transfers
  .map((payload) => Number(/for (\d+) gas/.exec(showOutcome(money.apply(payload, 0)).text)?.[1]))
  .reduce((sum, gas) => sum + gas);

function transferMsPerGas(): number {
  return processorMs(() => transfers.map((payload) => money.apply(payload, 0))) / gasOfTransfers;
}

const transferGas = gasOfTransfers / transfers.length;

function pack({ machine }: Host): void {
  const { openRows } = machine.contracts.machine.home;
  while (openRows.count > 0) openRows.trim();
}

/** Includes packing the rows again. Any command has a fixed cost, so one with less gas than a transfer counts as a transfer. */
function factorOf(host: Host, entry: Sent, fill: Sent | undefined): number {
  const msPerGas = (): number => {
    if (fill !== undefined) apply(host, fill);
    pack(host);
    const ms = processorMs(() => {
      host.machine.apply(entry.payload, entry.client, ++host.index);
      pack(host);
    });
    return ms / Math.max(transferGas, host.machine.lastGas());
  };
  // A call is repeated like the transfers, so that both have warm caches and their share of garbage collection.
  const repeated = (): number => {
    const samples: number[] = [];
    for (let gas = 0; gas < 60_000; gas += Math.max(transferGas, host.machine.lastGas())) samples.push(msPerGas());
    return samples.reduce((sum, one) => sum + one) / samples.length;
  };
  repeated();
  // The two take turns, since the processor's speed changes within a second.
  return medianOf(measurementCount, () => repeated() / transferMsPerGas());
}

const found: { readonly factor: number; readonly what: string }[] = [];
test.after.always((t) => {
  for (const { factor, what } of found.sort((a, b) => b.factor - a.factor).slice(0, 5))
    t.log(`${factor.toFixed(1)} times: ${what}`);
});

for (const [number, { description, publication, fill, calls }] of decodings().entries()) {
  if ((number + searchSeed) % oneIn !== 0 && /^\d/.test(description)) continue;
  test.serial(`decoding ${description}`, (t) => {
    const open = startHost({ rules: newestRules, validators: 1 });
    const packed = startHost({ rules: newestRules, validators: 1, openRowsMax: 0 });
    for (const host of [open, packed]) t.regex(apply(host, publication).text, /^Published/);
    for (const [name, whole] of Object.entries(calls(open))) {
      const succeeds = name.endsWith("!");
      for (const entry of [whole, withGas(whole, 1000) as Sent]) {
        for (const host of [open, packed]) t.regex(apply(host, fill).text, /^\(\) for/);
        pack(packed);
        const outcome = apply(packed, entry);
        t.deepEqual(outcome, apply(open, entry));
        if (entry === whole) t.regex(outcome.text, succeeds ? /^(?!Fault|Error)/ : /^Fault Done/);
        const factor = factorOf(packed, entry, outcome.diff.length > 0 ? fill : undefined);
        const what = `${name} of ${description}, for ${packed.machine.lastGas()} gas`;
        found.push({ factor, what });
        t.true(factor <= factorMax, `${factor.toFixed(1)} times: ${what}`);
      }
    }
    for (const host of [open, packed]) apply(host, fill);
    pack(packed);
    t.is(ask(packed, "a", "size(scan t limit 9)"), ask(open, "a", "size(scan t limit 9)"));
  });
}
