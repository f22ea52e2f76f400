import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { junoIn } from "./programs.ts";
import { folder, read, resume, withoutIndex } from "./saved-cluster.ts";
import "../gateway/as-own-user.ts";

test.serial("an application of 0.5 continues from its checkpoint", async (t) => {
  const dir = folder(t, "0.5/application");
  const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
  await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
  t.regex(await juno("send", "get tea", "get count", "get rice", "--timeout", "120"), /grün 🫖.*"99".*white/s);
});

test.serial("a book with an undone import keeps its history across a recovery", async (t) => {
  const origin = folder(t, "0.5/origin");
  const dir = folder(t, "0.5/recovered");
  const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
  await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
  const statement = () => juno("books", "statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", "csv");
  t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
  t.regex(await juno("books", "import", "trade", join(dir, "later.csv")), /0 new, 1 already in the book/);

  await juno("books", "undo", "trade", join(origin, "mistaken.csv"));
  writeFileSync(join(dir, "corrected.csv"), read(origin, "mistaken.csv").replace("700.00", "70.00"));
  await juno("books", "import", "trade", join(dir, "corrected.csv"));
  t.regex(await statement(), /Closing balance.*,7764\.50$/m);
});
