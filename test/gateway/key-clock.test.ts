/** Keys age by the gateway's running time, whatever the machine's clock says. The hook gives this file a process of its own. */
import { DatabaseSync } from "node:sqlite";
import { mock } from "node:test";
import test, { type ExecutionContext } from "ava";
import { closeKeys, keysFileIn, openKeys, readNote, writeNote } from "../../gateway/commands/keys.ts";
import { expireMs } from "../../gateway/limits.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";

const { now } = Date;
const dayMs = 86_400_000;
// Without room, keys get no grace after a start.
const limits = { keyHours: 24, keyBytesMax: 1 };

function shiftClock(days: number): void {
  Date.now = () => now() + days * dayMs;
}

test.afterEach.always(() => {
  Date.now = now;
  mock.reset();
});

function folderOf(t: ExecutionContext): string {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  return folder.path;
}

test.serial("no jump of the clock, at a write, in a run or at a start, forgets a fresh key", (t) => {
  const folder = folderOf(t);
  const written: string[] = [];
  mock.timers.enable({ apis: ["setInterval"] });
  for (const atStart of [0, 2, -2, -20_000, 0]) {
    shiftClock(atStart);
    const keys = openKeys(folder, limits);
    for (const later of [-2, 0, 2]) {
      shiftClock(later);
      written.push(`${written.length}`);
      writeNote(keys, `${written.length - 1}`, "result", "paid");
    }
    mock.timers.tick(expireMs);
    t.deepEqual(new Set(written.map((key) => readNote(keys, key, "result"))), new Set(["paid"]));
    closeKeys(keys);
  }
});

test.serial(
  "keys expire in time, also after the clock went back, and if version 0.3 wrote them in the future",
  async (t) => {
    const folder = folderOf(t);
    const first = openKeys(folder, limits);
    writeNote(first, "old", "result", "paid");
    closeKeys(first);
    using file = new DatabaseSync(keysFileIn(folder));
    file.exec(`DROP TABLE clock; UPDATE age SET written_ms = written_ms + ${400 * dayMs}`);
    const keys = openKeys(folder, { ...limits, keyHours: 0.1 / 3600 });
    t.teardown(() => closeKeys(keys));
    shiftClock(-2);
    await t.notThrowsAsync(eventually("the expiry", () => readNote(keys, "old", "result") === undefined));
  },
);
