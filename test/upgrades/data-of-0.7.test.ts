import { join } from "node:path";
import test from "ava";
import { checkReplay } from "./check-replay.ts";
import { junoIn } from "./programs.ts";
import { checkHashes, folder, read, resume, withoutIndex } from "./saved-cluster.ts";

test.serial("a log in which 0.7 changed from rules 5 to 6 replays to the same outcomes and hashes", async (t) => {
  const dir = folder(t, "0.7/cluster");
  await checkHashes(t, dir);
  await checkReplay(dir, t);
  await junoIn(dir, t, 0, "audit", join(dir, "backup.sqlite"));
  for (const reference of ["INV-1", "INV-2", "INV-3"])
    t.regex(await junoIn(dir, t, 0, "verify", join(dir, `receipt-${reference}.json`)), new RegExp(reference));
});

test.serial("a node and a gateway of 0.7 continue under rules 6, with the modules of rules 5", async (t) => {
  const dir = folder(t, "0.7/cluster");
  const juno = (code: number, ...args: string[]) => junoIn(dir, t, code, ...args, "--timeout", "120");
  const statement = () => juno(0, "books", "statement", "trade", "Bank", "-o", "csv");
  await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
  t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
  await juno(0, "books", "post", "trade", "INV-4", "Bank=4000", "Sales=-4000", "--day", "2026-02-10");
  t.regex(await statement(), /INV-4.*Closing balance.*,4321\.00$/ms);

  await juno(0, "contract", "call", "points", "add()");
  t.regex(await juno(0, "contract", "query", "points", "get t[0]"), /^5\b/);
  t.regex(await juno(0, "contract", "query", "notes", "get t[1]"), /"short"/);
  t.regex(await juno(1, "contract", "call", "notes", 'write(20, "short")', "--gas", "2000"), /OutOfGas/);
});
