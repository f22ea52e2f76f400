/** No command takes longer than its price allows: followers rely on that when they bound a leader's batches. */

import test, { type ExecutionContext } from "ava";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { decodeContractCommand } from "../../../state-machine/contract-command.ts";
import { expectedWork, slowestFactor } from "../../../state-machine/expected-work.ts";
import { processorMs, takesLessThan } from "../../processor-time.ts";
import { cases, searchSeed } from "../../search-size.ts";
import { costlyCalls, costlyModules } from "./costly-logs.ts";
import { apply, type Entry, type Setup, sent, startHost } from "./host.ts";
import { randomLog } from "./random-log.ts";

/** For what a node pays now and then, whatever the command: compiling code at its first use, and collecting garbage. */
const occasionalMs = 60;
/** Other processes make a thread slower too, since they share its caches. */
const loadFactor = 2;

const boundMs = (entry: Entry): number =>
  entry.kind === "command" ? (slowestFactor * expectedWork(entry.payload, 0, entry.payload.length)) / 1000 : 0;

function timeEach(t: ExecutionContext, setup: Setup, entries: readonly Entry[]): void {
  const host = startHost(setup);
  for (const entry of entries) takesLessThan(t, loadFactor * (boundMs(entry) + occasionalMs), () => apply(host, entry));
}

/** With less gas, a call has a lower price. */
function withGas(entry: Entry, gasLimit: number): Entry {
  const command = entry.kind === "command" ? decodeContractCommand(entry.payload) : undefined;
  return entry.kind === "command" && command?.kind === "call" ? sent({ ...command, gasLimit }, entry.client) : entry;
}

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

// A single small call would hide within `occasionalMs`.
for (const [name, log] of Object.entries(costlyCalls).filter(([name]) =>
  /a thousand parts|moves|condition/.test(name),
)) {
  test.serial(`a batch of small calls stays within its price: ${name}`, (t) => {
    const host = startHost({ rules: newestRules, validators: 1 });
    const entries = log().map((entry) => withGas(entry, 250_000));
    t.regex(entries.map((entry) => apply(host, entry).text).at(-1) ?? "", /^Fault OutOfGas/);
    const batch = entries.slice(-1).flatMap((entry) => Array<Entry>(30).fill(entry));
    const priceMs = batch.reduce((sum, entry) => sum + boundMs(entry), 0);
    takesLessThan(t, priceMs + occasionalMs, () => batch.map((entry) => apply(host, entry)));
  });
}

test.serial(
  "a short module that exhausts the checker stays within its price, which its length would not explain",
  (t) => {
    const [entry] = costlyModules["a long computation in a type"]?.() ?? [];
    if (entry?.kind !== "command") return t.fail("no such module");
    for (const rules of [2, 3, 4, 5]) timeEach(t, { rules, validators: 1 }, [entry]);
    const host = startHost({ rules: newestRules, validators: 1 });
    t.true(processorMs(() => apply(host, entry)) > (slowestFactor * 3 * entry.payload.length) / 1000);
  },
);
