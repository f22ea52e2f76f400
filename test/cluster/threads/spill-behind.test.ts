// @ts-nocheck
/** Kept results that the hasher's thread writes are read back in their order, and its errors reach the applier. */
import { closeSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { isRunning } from "../../../actors/applier/leaf-queue.ts";
import { addLeaf, beginLeaves, createRecentTree, endLeaves } from "../../../actors/applier/recent-tree.ts";
import { spillBehind } from "../../../cluster/threads/applier/spill-behind.ts";
import { startHasher } from "../../../cluster/threads/applier/start-hasher.ts";
import { createScratchFile } from "../../../ledger/scratch-file.ts";
import { seeded } from "../../chaos/seeded.ts";
import { eventually } from "../../eventually.ts";

async function spillWith(t, file) {
  const spill = spillBehind(file);
  const tree = createRecentTree(1);
  beginLeaves(tree, 1000, (queue) => {
    spill.useQueue(queue);
    const worker = startHasher("test", queue, t.fail);
    t.teardown(async () => void (await worker.terminate()));
  });
  await eventually("the hashing thread", () => isRunning(tree.queue));
  const inFlood = (work) => {
    beginLeaves(tree, 1000);
    addLeaf(tree, new Uint8Array(32), 0, new Uint8Array(100));
    work();
    endLeaves(tree);
  };
  return { spill, inFlood };
}

test("reads see all earlier writes, whichever thread has made them", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-spill-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const file = createScratchFile(join(folder, "results"));
  let own = 0;
  const write = (at, bytes) => file.write(at, bytes, own++);
  const { spill, inFlood } = await spillWith(t, { ...file, write });
  const random = seeded(1);
  const model = new Uint8Array(2 ** 21);
  spill.write(0, model);
  const writeSome = () => {
    const bytes = new Uint8Array(random.chance(0.02) ? 1_100_000 : random.between(0, 300_000)).fill(
      random.between(1, 255),
    );
    const at = random.between(0, 900_000);
    spill.write(at, bytes);
    model.set(bytes, at);
    bytes.fill(0);
  };
  for (let round = 0; round < 100; round++) {
    inFlood(() => Array.from({ length: 3 }, writeSome));
    if (random.chance(0.3)) writeSome();
    if (random.chance(0.3)) t.is(Buffer.compare(spill.read(0, model.length), model), 0);
  }
  t.true(own > 1 && own < 150, `${own} writes of the applier`);
  spill.close();
});

test("a write that fails on the other thread fails the next read and write", async (t) => {
  const readOnly = openSync(import.meta.filename, "r");
  const file = { descriptor: () => readOnly, read: t.fail, write: t.fail, close: () => closeSync(readOnly) };
  const { spill, inFlood } = await spillWith(t, file);
  inFlood(() => spill.write(0, new Uint8Array(10)));
  t.throws(() => spill.read(0, 10), { code: "EBADF", message: "EBADF: bad file descriptor, write" });
  t.throws(() => spill.write(0, new Uint8Array(10)), { code: "EBADF" });
  spill.close();
});
