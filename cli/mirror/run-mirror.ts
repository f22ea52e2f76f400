/** `juno mirror`: keeps the tables and events of all contracts in an SQLite file. */
import { setTimeout } from "node:timers/promises";
import { because } from "../../config/files/because.ts";
import { busy, resultCodeOf } from "../../ledger/sqlite.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type GatewayFlags, gatewayOf, Unavailable } from "../with-gateway.ts";
import { advance, completeTimes, type Mirror } from "./mirror.ts";
import { openSqlFile } from "./sql-file.ts";

export type MirrorFlags = GatewayFlags & { readonly once: boolean };

/** Pauses without new entries, and without a gateway. */
const idleMs = 250;
const retryMs = 1000;
const stopSignals = ["SIGINT", "SIGTERM"] as const;

export async function mirror(this: Context, flags: MirrorFlags, path: string): Promise<void> {
  const { stdout, stderr } = this.process;
  const stopping = new AbortController();
  const gateway = gatewayOf(flags, stopping.signal);
  if (!gateway.ok) return fail(this, exitCodes.usage, gateway.reason);
  const stop = (): void => stopping.abort();
  for (const signal of stopSignals) process.once(signal, stop);
  try {
    const file = openSqlFile(path);
    using _db = file.db;
    const parts = { file, gateway: gateway.value, warn: (text: string) => stderr.write(`warning: ${text}\n`) };
    const report = (position: number): void =>
      void stdout.write(`${path} is at index ${position}${flags.once ? "" : ", and follows the log"}\n`);
    if (flags.once) {
      const { mirrored, position } = await catchUp(parts);
      await waitForTimes(mirrored);
      report(position);
    } else await follow(parts, report, stopping.signal);
  } catch (error) {
    fail(this, exitCodes.failed, `${path}: ${because(error)}`);
  } finally {
    for (const signal of stopSignals) process.off(signal, stop);
  }
}

type Parts = Pick<Mirror, "file" | "gateway" | "warn">;

/** Up to the index that the gateway has now, once it has read the log itself. */
async function catchUp(parts: Parts): Promise<{ readonly mirrored: Mirror; readonly position: number }> {
  const { clusterId } = await parts.gateway.json<GenesisFile>("/v1/genesis");
  const { index } = await parts.gateway.json<{ index: number }>("/v1/modules");
  const mirrored: Mirror = { ...parts, cluster: clusterId, modules: new Map(), seenUpTo: 0 };
  for (;;) {
    const { position } = await advance(mirrored);
    if (position >= index) return { mirrored, position };
  }
}

/** Without a quorum no times come, but the rows and events are right all the same. */
async function waitForTimes(mirrored: Mirror): Promise<void> {
  const isComplete = await completeTimes(mirrored, true).catch((error: unknown) => {
    if (error instanceof Unavailable) return false;
    throw error;
  });
  if (!isComplete) mirrored.warn("the latest events have no time yet; the next run adds it");
}

async function follow(parts: Parts, report: (position: number) => void, stop: AbortSignal): Promise<void> {
  for (let hasWarned = false; !stop.aborted; ) {
    try {
      const { mirrored, position: reached } = await catchUp(parts);
      report(reached);
      hasWarned = false;
      while (!stop.aborted) {
        const { position, last } = await advance(mirrored);
        await completeTimes(mirrored, false);
        if (position >= last) await setTimeout(idleMs);
      }
    } catch (error) {
      // Another program may hold the file's write lock for a long time.
      if (!(error instanceof Unavailable) && resultCodeOf(error) !== busy) throw error;
      if (stop.aborted) return;
      if (!hasWarned) parts.warn(`${because(error)}; trying again`);
      hasWarned = true;
      await setTimeout(retryMs);
    }
  }
}
