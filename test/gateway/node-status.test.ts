/** The gateway asks a node for its status. The test owns the timers; the hook gives this file a process of its own. */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { statusTimeoutMs } from "../../gateway/limits.ts";
import { statusReader } from "../../gateway/node-status.ts";
import { sampleStatus } from "../cluster/sample-status.ts";

test.afterEach.always(() => mock.reset());

/** Resolves once the node has the request. Each of the gateway's steps is a call of `step`, however long after the last. */
async function askNode(t: ExecutionContext, timeoutScale: number) {
  const node = createServer();
  await once(node.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => node.close().closeAllConnections());
  const http = `http://127.0.0.1:${(node.address() as AddressInfo).port}`;
  const intervals = mock.method(globalThis, "setInterval", () => ({ unref: () => undefined }));
  const status = statusReader([{ id: 0, http, token: undefined }], timeoutScale)().then((statuses) => statuses.get(0));
  const [step, stepMs] = intervals.mock.calls[0]?.arguments ?? t.fail();
  const [, response] = (await once(node, "request")) as [unknown, ServerResponse];
  return { status, response, step, steps: (timeoutScale * statusTimeoutMs) / stepMs };
}

test.serial("a node's answer counts although the gateway's own thread is too busy to read it in time", async (t) => {
  const { status, response, step } = await askNode(t, 1);
  // A turn that is longer than the whole limit counts as one step. A request needs four: to connect, write and read.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1.1 * statusTimeoutMs);
  for (let turn = 0; turn < 4; turn++, await nextTurn()) step();
  response.end(JSON.stringify(sampleStatus({ id: 0, role: "leader" })));
  t.like(await status, { ok: true, value: { role: "leader" } });
});

for (const scale of [1, 10]) {
  test.serial(`at timeoutScale ${scale}, a silent node gets a reason in place of its status`, async (t) => {
    const { status, step, steps } = await askNode(t, scale);
    for (let done = 0; done < steps; done++) step();
    t.deepEqual(await status, { ok: false, reason: `no answer within ${scale} s` });
  });
}
