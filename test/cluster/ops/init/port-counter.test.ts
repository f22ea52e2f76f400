/** Programs that share JUNO_PORT_COUNTER never get the same port. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import test from "ava";

test("processes that draw ports at the same time get different ones", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-ports-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const module = new URL("../../../../cluster/ops/init/free-ports.ts", import.meta.url);
  // The numbers alone: listening on these ports would disturb other tests.
  const program = `import { nextCount } from ${JSON.stringify(module)};
    console.log(Array.from({ length: 5000 }, () => nextCount(process.argv[1])).join());`;
  const draw = () =>
    promisify(execFile)(process.execPath, ["--input-type=module", "-e", program, join(folder, "counter")]);
  const counts = (await Promise.all([draw(), draw(), draw()])).flatMap(({ stdout }) => stdout.split(",").map(Number));
  t.is(new Set(counts).size, 15_000);
});
