import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { loadApplication } from "../../config/files/application-file.ts";
import { accepted } from "../cluster/reason-of.ts";
import { checkReplay } from "./check-replay.ts";
import { junoIn } from "./programs.ts";
import { checkHashes, folder, read, resume, withoutIndex } from "./saved-cluster.ts";

test.serial(
  "an application replays to the hashes that version 0.5 gave it, and continues from its checkpoint",
  async (t) => {
    const dir = folder(t, "0.5/application");
    const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
    accepted(await loadApplication(join(dir, "application.mjs")));
    await checkHashes(t, dir);
    await juno("audit", join(dir, "backup.sqlite"));
    t.regex(await juno("verify", join(dir, "receipt.json")), /cas rice 0 white/);
    await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
    t.regex(await juno("send", "get tea", "get count", "get rice", "--timeout", "120"), /grün 🫖.*"99".*white/s);
  },
);

test.serial("a book with an undone import replays, and keeps its history across a recovery", async (t) => {
  const origin = folder(t, "0.5/origin");
  await checkReplay(origin, t);
  t.regex(await junoIn(origin, t, 0, "verify", join(origin, "receipt.json")), /Undoes INV-3/);

  const dir = folder(t, "0.5/recovered");
  const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
  await checkHashes(t, dir);
  t.regex(await juno("verify", join(dir, "receipt.json")), /INV-4/);
  await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
  const statement = () => juno("books", "statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", "csv");
  t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
  t.regex(await juno("books", "import", "trade", join(dir, "later.csv")), /0 new, 1 already in the book/);

  await juno("books", "undo", "trade", join(origin, "mistaken.csv"));
  writeFileSync(join(dir, "corrected.csv"), read(origin, "mistaken.csv").replace("700.00", "70.00"));
  await juno("books", "import", "trade", join(dir, "corrected.csv"));
  t.regex(await statement(), /Closing balance.*,7764\.50$/m);
});
