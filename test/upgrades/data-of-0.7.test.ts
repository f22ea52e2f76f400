import test from "ava";
import { junoIn } from "./programs.ts";
import { folder, read, resume, withoutIndex } from "./saved-cluster.ts";
import "../gateway/as-own-user.ts";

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
