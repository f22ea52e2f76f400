/** No command takes longer than its price allows: followers rely on that when they bound a leader's batches. */

import test, { type ExecutionContext } from "ava";
import { newestRules } from "../../hopper/ir/rules.ts";
import { mayPublish } from "../../state-machine/contract-command.ts";
import { expectedWork, slowestFactor } from "../../state-machine/expected-work.ts";
import { cases, searchSeed } from "../search-size.ts";
import { costlyCalls, costlyModules } from "../state-machine/total/costly-logs.ts";
import { apply, type Entry, type Host, type Setup, startHost, withGas } from "../state-machine/total/host.ts";
import { randomLog } from "../state-machine/total/random-log.ts";
import { sharedValueLog, uses } from "../state-machine/total/shared-values.ts";
import { processorMs, takesLessThan } from "./processor-time.ts";

/** For compiling code at its first use. Repeated commands get no such allowance. */
const firstUseMs = 60;
/** Other processes make a thread slower too, since they share its caches. */
const loadFactor = 2;
/** A command is repeated until the bounds add up to this, which is long enough to measure. */
const batchMs = 10;
/** The median counts, since the platform may optimise code or collect garbage during a batch. */
const batchCount = 5;

const boundMs = (entry: Entry): number =>
  entry.kind === "command" ? (slowestFactor * expectedWork(entry.payload, 0, entry.payload.length)) / 1000 : 0;

function timeEach(t: ExecutionContext, setup: Setup, entries: readonly Entry[], what = ""): void {
  const host = startHost(setup);
  for (const entry of entries) {
    takesLessThan(t, loadFactor * (boundMs(entry) + firstUseMs), () => apply(host, entry));
    // Rules 1 to 5 have calls that exceed their prices (docs/hopper/rules.md).
    if (entry.kind === "command" && !mayPublish(entry.payload) && host.setup.rules >= 6)
      timeRepeats(t, host, entry, what);
  }
}

function timeRepeats(t: ExecutionContext, host: Host, entry: Entry, what: string): void {
  const count = Math.ceil(batchMs / boundMs(entry));
  const msMax = loadFactor * count * boundMs(entry);
  const batch = (): void => {
    for (let i = 0; i < count; i++) apply(host, entry);
  };
  takesLessThan(t, msMax, batch, batchCount, `${count} repeats ${what}`);
}

test.serial("generated calls on values of shared parts stay within their prices", (t) => {
  for (let seed = searchSeed; seed < searchSeed + cases(4 * uses.length); seed++) {
    const [publication, go, description] = sharedValueLog(seed);
    const calls = [1000, 10_000, 100_000].map((gas) => withGas(go, gas));
    timeEach(t, { rules: newestRules, validators: 1 }, [publication, ...calls], description);
  }
});

test.serial("generated commands stay within their prices, under all rules", (t) => {
  for (let seed = searchSeed; seed < searchSeed + cases(newestRules); seed++) {
    const { setup, steps } = randomLog(seed, 1 + (seed % newestRules), 40);
    timeEach(
      t,
      setup,
      steps.map(({ entry }, at) => withGas(entry, 10 ** (2 + (at % 6)))),
    );
  }
});

test.serial("expensive calls stay within their prices when they offer little gas", (t) => {
  const logs = Object.values(costlyCalls);
  for (let run = 0; run < cases(6); run++) {
    const entries = logs[(7 * (searchSeed + run)) % logs.length]?.() ?? [];
    const last = entries.length - 1;
    timeEach(
      t,
      { rules: newestRules, validators: 1 },
      entries.map((entry, at) => (at === last ? withGas(entry, 10 ** (4 + (run % 3))) : entry)),
    );
  }
});

for (const [name, log] of Object.entries(costlyCalls).filter(([name]) =>
  /a thousand parts|moves|condition/.test(name),
)) {
  test.serial(`a batch of small calls stays within its price: ${name}`, (t) => {
    const host = startHost({ rules: newestRules, validators: 1 });
    const entries = log().map((entry) => withGas(entry, 250_000));
    t.regex(entries.map((entry) => apply(host, entry).text).at(-1) ?? "", /^Fault OutOfGas/);
    const batch = entries.slice(-1).flatMap((entry) => Array<Entry>(30).fill(entry));
    const priceMs = batch.reduce((sum, entry) => sum + boundMs(entry), 0);
    takesLessThan(t, priceMs, () => batch.map((entry) => apply(host, entry)));
  });
}

test.serial(
  "a short module that exhausts the checker stays within its price, which its length would not explain",
  (t) => {
    const [entry] = costlyModules["a long computation in a type"]?.() ?? [];
    if (entry?.kind !== "command") return t.fail("no such module");
    for (const rules of [2, 3, 4, 5, 6]) timeEach(t, { rules, validators: 1 }, [entry]);
    const host = startHost({ rules: newestRules, validators: 1 });
    t.true(processorMs(() => apply(host, entry)) > (slowestFactor * 3 * entry.payload.length) / 1000);
  },
);
