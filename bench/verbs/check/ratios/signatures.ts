/** Ratios of signature checks on one thread. */
import { type Engine, type EngineName, loadEngine } from "../../../../pools/engine.ts";
import { checkCount, type SignatureBatch } from "../../../../pools/signature-batch.ts";
import { verifyBatch } from "../../../../pools/verify-batch.ts";
import type { Session } from "../../../experiment/session.ts";
import { commandBatch } from "../../parts/signed-commands.ts";
import { yieldToSignals } from "../../parts/yield-to-signals.ts";
import { inTurn, over, type RatioGroup } from "./group.ts";

export const batchChecks = 256;
const manyKeys = 1000;

export const engineRatios: RatioGroup = {
  names: ["simd / sodium, batches of 256", "batch of 256 / one by one, node's engine"],
  measure: async (session, { runs, ms }) => {
    const sides = {
      simd: await checkTimer("simd", { count: batchChecks }, ms, session),
      sodium: await checkTimer("sodium", { count: batchChecks }, ms, session),
      batch: await checkTimer(session.engine, { count: batchChecks }, ms, session),
      single: await checkTimer(session.engine, { count: 1 }, ms, session),
    };
    const us = await inTurn(sides, "µs for a signature", { runs, warmUps: 1 }, session);
    return [over(us("sodium"), us("simd")), over(us("single"), us("batch"))];
  },
};

export const keyRatios: RatioGroup = {
  names: ["signature check in a batch, 1,000 keys / one key"],
  measure: async (session, { runs, ms }) => {
    const timer = (keys: number) => checkTimer(session.engine, { count: manyKeys, keys, hints: true }, ms, session);
    const sides = { "1,000 keys": await timer(manyKeys), "one key": await timer(1) };
    const us = await inTurn(sides, "µs for a signature", { runs, warmUps: 3 }, session);
    return [over(us("1,000 keys"), us("one key"))];
  },
};

/** Returns a function that measures microseconds of processor time for a check, for `ms`. With `hints` it checks as a follower does. */
export async function checkTimer(
  name: EngineName,
  { count, keys, hints = false }: { readonly count: number; readonly keys?: number; readonly hints?: boolean },
  ms: number,
  { signal }: Session,
): Promise<() => Promise<number>> {
  const engine = await loadEngine(name);
  const made = commandBatch(await loadEngine("simd"), count, false, "shared", keys);
  // The first check fills them in.
  const batch = hints ? { ...made, hints: new Uint8Array(count * 32) } : made;
  return async () => {
    await yieldToSignals(signal);
    return usPerCheck(engine, batch, ms);
  };
}

function usPerCheck(engine: Engine, batch: SignatureBatch, ms: number): number {
  const before = process.cpuUsage();
  let used = 0;
  let checks = 0;
  while (used < ms * 1000) {
    for (const until = checks + batchChecks; checks < until; checks += checkCount(batch))
      if (verifyBatch(engine, batch).valid.includes(0)) throw new Error(`${engine.name} refuses a valid signature`);
    const { user, system } = process.cpuUsage(before);
    used = user + system;
  }
  return used / checks;
}
