import { mkdtempDisposableSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { createCheckpointFiles } from "../../cluster/replica/checkpoint-files.ts";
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
