import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { junoIn } from "./programs.ts";
import { read, resume, withoutIndex } from "./saved-cluster.ts";

/**
 * Starts a cluster that the commands of 0.8/make-folders.mjs have filled. It must recognise its imports and its stored keys.
 * Returns the gateway's address.
 */
export async function continueCluster(t: ExecutionContext, dir: string): Promise<string> {
  const juno = (...args: string[]) => junoIn(dir, t, 0, ...args, "--timeout", "0");
  const statement = () => juno("books", "statement", "trade", "Unsorted", "-o", "csv");
  const url = await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
  t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
  for (const [account, row] of [
    ["Bank", "y04d,2026-03-13,Tram,-2.90"],
    ["Card", "2026-03-09,Hotel,-210.00"],
  ] as const) {
    const file = join(dir, `${account}.csv`);
    appendFileSync(file, row);
    const imported = await juno("books", "import", "trade", file, "--account", account, "--counterpart", "Unsorted");
    t.regex(imported, /1 new, 3 already/);
  }
  t.regex(await statement(), /Closing balance.*,915\.05$/m);

  // The earlier version's log shows which postings its import has made.
  const flags = [join(dir, "Bank.csv"), "--account", "Bank", "--counterpart", "Unsorted", "--timeout", "0"];
  t.regex(
    await junoIn(dir, t, 2, "books", "undo", "trade", ...flags),
    /1 posting from 2026-03-13 .*\n.*\n {2}3 postings from 2026-03-10 to 2026-03-11:\n.* --postings 3 /,
  );

  // The row has the factors 3 and 20, and applies its functions in the order of their bytes.
  for (const factor of [3, 2]) await juno("contract", "call", "steps", `add(0, "a", ${factor}, [1, 2])`);
  t.regex(await juno("contract", "call", "steps", "run(0, 1)"), /^282\b/);
  return url;
}
