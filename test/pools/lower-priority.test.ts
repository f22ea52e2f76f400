import { once } from "node:events";
import { existsSync } from "node:fs";
import { getPriority } from "node:os";
import { Worker } from "node:worker_threads";
import test from "ava";

const onLinux = existsSync("/proc/thread-self") ? test : test.skip;
const module = new URL("../../pools/lower-priority.ts", import.meta.url).href;

async function nicenessAfter(wanted: number) {
  const source = `import(${JSON.stringify(module)}).then(({ lowerPriority }) => {
    lowerPriority(${wanted});
    require("node:worker_threads").parentPort.postMessage(require("node:os").getPriority());
  })`;
  const [niceness] = await once(new Worker(source, { eval: true }), "message");
  return niceness;
}

onLinux("a thread lowers only its own priority, and never raises it (needs Linux)", async (t) => {
  const own = getPriority();
  t.is(await nicenessAfter(19), 19);
  t.is(await nicenessAfter(own - 1), own);
  t.is(getPriority(), own);
});
