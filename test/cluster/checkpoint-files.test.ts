import { mkdtempDisposableSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import test from "ava";
import { createCheckpointFiles, keptCheckpoints } from "../../cluster/replica/checkpoint-files.ts";
import { smallBytesMax } from "../../cluster/replica/held-checkpoints.ts";
import { checkpointsUnderWayMax } from "../../ledger/backup/archive-piece.ts";
import type { LogIndex } from "../../wire/types.ts";

// A volume's replica waits meanwhile, so it would hang if a failure did not end this.
test("a checkpoint counts as hashing until it has its hash, or has failed", async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "juno-checkpoint-"));
  let ended = Promise.withResolvers<number | string>();
  const report = (end: number | string) => ended.resolve(end);
  const files = createCheckpointFiles(join(folder.path, "checkpoint"), report, report);
  const write = async (index: number) => {
    ended = Promise.withResolvers();
    t.false(files.isHashing());
    files.begin(index as LogIndex).end(new Uint8Array(40));
    t.true(files.isHashing());
    return ended.promise;
  };
  t.is(await write(10), 10);
  rmSync(folder.path, { recursive: true });
  t.regex(String(await write(20)), /the state at index 20 is not compared/);
  t.false(files.isHashing());
  await files.close();
});

test("checkpoints are hashed and kept although a new one begins in each turn, and few of them wait", async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "juno-checkpoint-"));
  const begun: number[] = [];
  const hashed: number[] = [];
  const files = createCheckpointFiles(join(folder.path, "checkpoint"), (index) => hashed.push(index), t.fail);
  while (hashed.length < 12) {
    const index = begun.push(begun.length + 1);
    const head = Buffer.alloc(40);
    head.writeBigUInt64BE(BigInt(index));
    files.begin(index).end(head);
    t.true(begun.filter(files.holds).length <= 10);
    // Like a batch of commands, this blocks the thread while one operation on each file ends.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
    await nextTurn();
  }
  files.keep(hashed[9]);
  files.keep(hashed[10]);
  await files.close();
  t.deepEqual(keptCheckpoints(folder.path), [hashed[10]]);
  t.deepEqual(readdirSync(folder.path), ["checkpoint"]);
});

test("no more large checkpoints wait than archives leave room for", async (t) => {
  const heldOf = async (bytes: number): Promise<number> => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "juno-checkpoint-"));
    let hashed = Promise.withResolvers<void>();
    const files = createCheckpointFiles(
      join(folder.path, "checkpoint"),
      () => hashed.resolve(),
      (text) => hashed.reject(new Error(text)),
    );
    for (const index of [1, 2]) {
      hashed = Promise.withResolvers();
      const sink = files.begin(index);
      sink.write(new Uint8Array(bytes));
      sink.end(new Uint8Array(40));
      await hashed.promise;
    }
    for (const index of [3, 4, 5]) files.begin(index);
    const { length } = [1, 2, 3, 4, 5].filter(files.holds);
    await files.close();
    return length;
  };
  t.is(await heldOf(smallBytesMax), checkpointsUnderWayMax + 1);
  t.is(await heldOf(smallBytesMax + 1), checkpointsUnderWayMax);
});
