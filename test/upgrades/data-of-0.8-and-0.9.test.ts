import { appendFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { checkReplay } from "./check-replay.ts";
import { junoIn } from "./programs.ts";
import { checkHashes, folder, read, resume, withoutIndex } from "./saved-cluster.ts";

for (const version of ["0.8", "0.9"]) {
  test.serial(`a log of ${version} replays to the same outcomes and hashes`, async (t) => {
    const dir = folder(t, `${version}/cluster`);
    await checkHashes(t, dir);
    await checkReplay(dir, t);
    await junoIn(dir, t, 0, "audit", join(dir, "backup.sqlite"));
    for (const reference of ["INV-1", "INV-2"])
      t.regex(
        await junoIn(dir, t, 0, "verify", join(dir, `receipt-${reference}.json`), "--strict"),
        new RegExp(reference),
      );
  });

  test.serial(
    `a node and a gateway of ${version} continue, and recognise its imports and its stored keys`,
    async (t) => {
      const dir = folder(t, `${version}/cluster`);
      const juno = (...args: string[]) => junoIn(dir, t, 0, ...args, "--timeout", "120");
      const statement = () => juno("books", "statement", "trade", "Unsorted", "-o", "csv");
      await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
      t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
      for (const [account, row] of [
        ["Bank", "y04d,2026-03-13,Tram,-2.90"],
        ["Card", "2026-03-09,Hotel,-210.00"],
      ]) {
        const file = join(dir, `${account}.csv`);
        appendFileSync(file, row);
        const imported = await juno(
          "books",
          "import",
          "trade",
          file,
          "--account",
          account,
          "--counterpart",
          "Unsorted",
        );
        t.regex(imported, /1 new, 3 already/);
      }
      t.regex(await statement(), /Closing balance.*,915\.05$/m);

      // The row has the factors 3 and 20, and applies its functions in the order of their bytes.
      for (const factor of [3, 2]) await juno("contract", "call", "steps", `add(0, "a", ${factor}, [1, 2])`);
      t.regex(await juno("contract", "call", "steps", "run(0, 1)"), /^282\b/);
    },
  );
}
