/** The time of decoding stored values, for a unit of gas, stays within a multiple of a transfer's. */
import test from "ava";
import { payloadOf, transferCall } from "../../bench/load/money-accounts.ts";
import { createRandom } from "../../bench/load/random.ts";
import { startMoneyMachine } from "../../bench/verbs/parts/bench-machine.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { decodings } from "../state-machine/total/decoded-values.ts";
import { apply, type Host, pack, type Sent, startHost, withGas } from "../state-machine/total/host.ts";
import { medianOf, processorMs } from "./processor-time.ts";

const factorMax = 10;
/** The median counts, since the platform may optimise code or collect garbage during a measurement. */
const measurementCount = 7;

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

for (const { description, publication, fill, calls } of decodings()) {
  test.serial(`decoding ${description}`, (t) => {
    const host = startHost({ rules: newestRules, validators: 1, openRowsMax: 0 });
    t.regex(apply(host, publication).text, /^Published/);
    for (const [name, whole] of Object.entries(calls(host))) {
      for (const entry of [whole, withGas(whole, 1000) as Sent]) {
        apply(host, fill);
        pack(host);
        const changesRows = apply(host, entry).diff.length > 0;
        const factor = factorOf(host, entry, changesRows ? fill : undefined);
        const what = `${name} of ${description}, for ${host.machine.lastGas()} gas`;
        found.push({ factor, what });
        t.true(factor <= factorMax, `${factor.toFixed(1)} times: ${what}`);
      }
    }
  });
}
