/**
 * A thread of the pool that runs calls ahead (ahead-pool.ts). It runs until it is terminated.
 *
 * In    shared pages, and committed entries
 * Out   the records of its own chunks of these entries, in the ring
 */
import { parentPort, workerData } from "node:worker_threads";
import type { SharedPage } from "../../../../hopper/run/tables/shared-pages.ts";
import { nameThread } from "../../../../pools/name-thread.ts";
import { sha256 } from "../../../../pools/sha256.ts";
import { countSharedIn } from "../../../../pools/shared-memory.ts";
import type { AheadSetting } from "../../../../state-machine/ahead/begin-ahead.ts";
import { addPage, createCallRunner, runAhead } from "../../../../state-machine/ahead/call-runner.ts";
import { type Entries, payloadAt } from "../../../../wire/entries.ts";
import { addStarted, chunkRows, fillChunk, type RecordRing } from "./record-ring.ts";

export type AheadBoot = {
  readonly name: string;
  /** From 0. */
  readonly position: number;
  readonly setting: AheadSetting;
  readonly ring: RecordRing;
};

export type AheadMail = {
  readonly pages: readonly SharedPage[];
  /** `chunk` is that of the first row. */
  readonly calls?: { readonly entries: Entries; readonly chunk: number; readonly now: number };
};

const { name, position, setting, ring }: AheadBoot = workerData;
nameThread(name);
const runner = createCallRunner(setting, sha256);
parentPort?.on("message", receive);
addStarted(ring);

function receive(mail: AheadMail): void {
  countSharedIn(mail);
  for (const page of mail.pages) addPage(runner, page);
  if (mail.calls === undefined) return;
  const { entries, now } = mail.calls;
  for (let first = 0, { chunk } = mail.calls; first < entries.count; first += chunkRows, chunk++) {
    if (chunk % ring.threads !== position) continue;
    fillChunk(ring, chunk, Math.min(chunkRows, entries.count - first), (row, room) => {
      const client = entries.clients[first + row] ?? 0;
      return runAhead(runner, { payload: payloadAt(entries, first + row), client, now }, room);
    });
  }
}
