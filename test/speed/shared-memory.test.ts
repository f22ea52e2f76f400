/** A thread that only passes shared memory on makes little garbage of its own, and must still let that memory go. */
import { once } from "node:events";
import { MessageChannel, Worker } from "node:worker_threads";
import test from "ava";
import { sharedMemory } from "../../pools/shared-memory.ts";

/** Keeps the last few pieces of mail, as the log does, and reports its process's memory for each. */
const keeper = `
  const { workerData: { port, module } } = require("node:worker_threads");
  import(module).then(({ threadPort }) => {
    const kept = [];
    threadPort(port).onParcel((parcel) => {
      if (kept.push(parcel) > 8) kept.shift();
      port.postMessage(process.memoryUsage.rss());
    });
  });`;

test("a gibibyte of mail in shared memory passes a thread without piling up", async (t) => {
  const { port1, port2: port } = new MessageChannel();
  const module = new URL("../../actors/runtime/port.ts", import.meta.url).href;
  const worker = new Worker(keeper, { eval: true, workerData: { port, module }, transferList: [port] });
  t.teardown(() => worker.terminate());
  const sizes = [];
  for (let piece = 0; piece < 512; piece++) {
    port1.postMessage({ mails: [{ kind: "apply", data: new Uint8Array(sharedMemory(2 ** 21)).fill(1) }] });
    sizes.push(...(await once(port1, "message")));
  }
  const grownMiB = (Math.max(...sizes) - sizes[0]) / 2 ** 20;
  t.true(grownMiB < 400, `${grownMiB} MiB`);
});
