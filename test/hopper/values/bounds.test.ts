/** Every node checks each published module, so the work is bounded also where types compute values, and nothing overflows the stack. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import test from "ava";
import { checkAndUpgrade, deepTypes, hostileTypes } from "./hostile-types.ts";

for (const [what, source] of hostileTypes) {
  test(`checking ends with ${what}`, (t) => t.notThrows(() => checkAndUpgrade(source)));
}

test("types nested too deeply are refused before they overflow the stack of a node's thread", async (t) => {
  const worker = new Worker(new URL("./check-on-thread.ts", import.meta.url), { workerData: deepTypes });
  const [ended] = await once(worker, "message");
  t.deepEqual(ended, ["too-long", "upgrade-rows"]);
});
