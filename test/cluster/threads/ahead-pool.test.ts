// @ts-nocheck
/** With real threads that run calls ahead, a state machine gives the same bytes as one without, whatever becomes of the threads. */
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import test from "ava";
import { applyWith, createAheadPool, sendAhead, stopAhead } from "../../../cluster/threads/applier/ahead/ahead-pool.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { emptyColumns } from "../../../wire/entries.ts";
import { seeded } from "../../chaos/seeded.ts";
import { shopCall, shopSource } from "../../state-machine/ahead/both-paths.ts";
import { keyedLedger, publish } from "../../state-machine/keyed-ledger.ts";

const accounts = 10_000;

function entriesOf(payloads) {
  const columns = emptyColumns(payloads.length);
  let at = 0;
  for (const [row, { length }] of payloads.entries()) {
    columns.payloadStarts[row] = at;
    at += length;
    columns.payloadEnds[row] = at;
  }
  return { count: payloads.length, data: new Uint8Array(Buffer.concat(payloads)), ...columns };
}

function shopWith(t, threads) {
  const [serial, machine] = [keyedLedger(newestRules).machine, keyedLedger(newestRules).machine];
  const warnings = [];
  const pool = createAheadPool({ machine, name: "test", threads, warn: (text) => warnings.push(text) });
  t.teardown(() => stopAhead(pool));
  const apply = applyWith(pool);
  const random = seeded(threads);
  let index = 0;
  /** The applier skips a repeated request. */
  const applyAll = (commands, skipped = 0) => {
    const payloads = commands.map(encodeContractCommand);
    sendAhead(pool, [{ first: index + 1, entries: entriesOf(payloads) }]);
    for (const payload of payloads) {
      index++;
      if (random.chance(skipped)) continue;
      const expected = Buffer.from(serial.apply(payload, 0, index));
      if (!expected.equals(apply(payload, 0, index))) t.fail(`entry ${index} differs`);
    }
  };
  const payUntil = async (isDone, among = accounts) => {
    const pay = () => shopCall("pay", [random.between(0, among - 1), random.between(0, among - 1), 1]);
    while (!isDone()) {
      applyAll(Array.from({ length: random.between(1, 700) }, pay), random.chance(0.1) ? 0.95 : 0.01);
      await setImmediate();
    }
    t.is(Buffer.compare(machine.snapshot(), serial.snapshot()), 0);
  };
  applyAll([publish(shopSource(0)), ...Array.from({ length: accounts }, (_, at) => shopCall("open", [at, 1e6]))]);
  // A busy machine may end an attempt, and the next one need not wait for a long flood.
  const taken = (more) => {
    const wanted = pool.taken + more;
    return () => {
      pool.attempts.callsMin = 1000;
      return pool.taken >= wanted;
    };
  };
  return { pool, warnings, applyAll, payUntil, taken };
}

test.serial("results are taken, also after an upgrade, and the threads end when all calls conflict", async (t) => {
  const { pool, warnings, applyAll, payUntil, taken } = shopWith(t, 3);
  await payUntil(taken(10_000));
  const ended = pool.running.workers.map((worker) => once(worker, "exit"));
  applyAll([publish(shopSource(1)), ...Array(100).fill(shopCall("pay", [1, 2, 1]))]);
  while (pool.machine.contracts.machine.upgrades.size > 0) applyAll([publish(shopSource(1))]);
  await payUntil(taken(5_000));
  await Promise.all(ended);
  await payUntil(() => pool.running === undefined, 2);
  t.false(pool.machine.contracts.machine.home.openRows.lendsAll);
  t.deepEqual(warnings, []);
});

test.serial("the applier goes on alone if a thread stops answering, and for good if one fails", async (t) => {
  const { pool, warnings, payUntil, taken } = shopWith(t, 2);
  await payUntil(taken(1_000));
  await pool.running.workers[0].terminate();
  await payUntil(() => pool.running === undefined);
  t.deepEqual(warnings, []);

  await payUntil(taken(1_000));
  const [, failing] = pool.running.workers;
  clearTimeout(pool.running.idle);
  failing.ref();
  failing.postMessage({ pages: [{ table: "unknown" }] });
  await once(failing, "error");
  let batches = 0;
  await payUntil(() => ++batches > 10);
  t.regex(warnings.join("\n"), /^the applier runs all calls itself until a restart: assert: pages belong [^\n]*$/);
  t.deepEqual([pool.threads, pool.running], [0, undefined]);
});
