/** `juno mirror`: keeps the tables and events of all contracts in an SQLite file. */
import { setTimeout } from "node:timers/promises";
import { because } from "../../config/files/because.ts";
import { busy, resultCodeOf } from "../../ledger/sqlite.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { createProgress, type Progress } from "../progress.ts";
import { Behind, commitIndexAt, type GatewayFlags, gatewayOf, Unavailable } from "../with-gateway.ts";
import { createStallWatch, stalledMs, untilInContact, withPatience } from "./lagging-gateway.ts";
import { advance, completeTimes, type Mirror } from "./mirror.ts";
import { openSqlFile } from "./sql-file.ts";

export type MirrorFlags = GatewayFlags & { readonly once: boolean; readonly skipMissing: boolean };

/** Pauses without new entries, and without a gateway. */
const idleMs = 250;
const retryMs = 1000;
/** Time between two lines of progress, if there is no terminal. */
const progressMs = 10_000;
const stopSignals = ["SIGINT", "SIGTERM"] as const;

export async function mirror(this: Context, flags: MirrorFlags, path: string): Promise<void> {
  const { stdout, stderr } = this.process;
  const stopping = new AbortController();
  const progress = createProgress(stderr, "entries", progressMs);
  const gateway = gatewayOf(
    { ...flags, stale: false },
    { write: (text) => progress.say(text.trimEnd()) },
    stopping.signal,
  );
  if (!gateway.ok) return fail(this, exitCodes.usage, gateway.reason);
  const stop = (): void => stopping.abort();
  for (const signal of stopSignals) process.once(signal, stop);
  try {
    const file = openSqlFile(path);
    using _db = file.db;
    const parts = {
      file,
      gateway: gateway.value,
      progress,
      mayBeStale: flags.stale === true,
      skipsMissing: flags.skipMissing,
      warn: (text: string) => progress.say(`warning: ${text}`),
    };
    const report = (position: number): void =>
      void stdout.write(`${path} is at index ${position}${flags.once ? "" : ", and follows the log"}\n`);
    if (flags.once) {
      const { mirrored, position } = await catchUp(parts);
      await waitForTimes(mirrored).finally(progress.finish);
      report(position);
    } else await follow(parts, report, stopping.signal);
  } catch (error) {
    fail(this, error instanceof Behind ? exitCodes.pending : exitCodes.failed, `${path}: ${because(error)}`);
  } finally {
    for (const signal of stopSignals) process.off(signal, stop);
  }
}

type Parts = Pick<Mirror, "file" | "gateway" | "warn" | "skipsMissing"> & {
  readonly progress: Progress;
  readonly mayBeStale: boolean;
};

/** Up to the index that is committed now, even if the gateway has yet to read that far. */
async function catchUp({
  progress,
  mayBeStale,
  ...parts
}: Parts): Promise<{ readonly mirrored: Mirror; readonly position: number }> {
  let read = 0;
  let target = 1;
  const gateway = withPatience(parts.gateway, (detail) =>
    progress.update(read, Math.max(target, 1), `waiting for the gateway: ${detail}`),
  );
  const onRead = (index: number): void => {
    read = Math.min(index, target);
    progress.update(read, target, `at index ${read} of ${target}`);
  };
  try {
    const { clusterId } = await gateway.json<GenesisFile>("/v1/genesis");
    // A gateway that has just started may not know the commit index yet. It answers this once it has reached that index.
    const reached = mayBeStale
      ? (await gateway.json<{ index: number }>("/v1/modules")).index
      : await untilInContact(gateway);
    target = Math.max(reached, await commitIndexAt(gateway));
    const mirrored: Mirror = { ...parts, gateway, onRead, cluster: clusterId, modules: new Map(), seenUpTo: 0 };
    const hasStalled = createStallWatch();
    for (;;) {
      const { position, last } = await advance(mirrored);
      if (position >= target) return { mirrored: { ...mirrored, onRead: () => progress.finish() }, position };
      if (hasStalled(position))
        throw new Unavailable(
          `the gateway has been at index ${last} of ${target} for ${stalledMs / 1000} s; see its log`,
        );
      if (position >= last) await setTimeout(idleMs);
    }
  } finally {
    progress.finish();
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
  for (let hasWarned = false; !stop.aborted;) {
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
