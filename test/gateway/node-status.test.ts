/** The gateway asks a node, which runs on another thread, for its status. */
import { once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import test, { type ExecutionContext } from "ava";
import { statusTimeoutMs } from "../../gateway/limits.ts";
import { statusReader } from "../../gateway/node-status.ts";
import { sampleStatus } from "../cluster/sample-status.ts";

const program = `
  const { parentPort, workerData } = process.getBuiltinModule("node:worker_threads");
  const server = process.getBuiltinModule("node:http").createServer((_, response) => workerData && response.end(workerData));
  server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));`;

/** With an empty `answer`, the node is silent. */
async function readerOf(t: ExecutionContext, answer: string) {
  const node = new Worker(program, { eval: true, workerData: answer, execArgv: [] });
  t.teardown(async () => void (await node.terminate()));
  const [port] = await once(node, "message");
  return statusReader([{ id: 0, http: `http://127.0.0.1:${port}`, token: undefined }]);
}

test.serial("a node's answer counts although the gateway's own thread is too busy to read it in time", async (t) => {
  const read = await readerOf(t, JSON.stringify(sampleStatus({ id: 0, role: "leader" })));
  let isOver = false;
  const statuses = read().finally(() => {
    isOver = true;
  });
  // Without sodium-native, each batch of a flood takes about so long to sign.
  for (; !isOver; await nextTurn()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 0.6 * statusTimeoutMs);
  t.like((await statuses).get(0), { ok: true, value: { role: "leader" } });
});

test.serial("a silent node gets a reason in place of its status", async (t) => {
  const read = await readerOf(t, "");
  t.deepEqual((await read()).get(0), { ok: false, reason: "no answer within 1 s" });
});
