import { once } from "node:events";
import { Worker } from "node:worker_threads";
import test from "ava";
import { openGateway } from "../../sdk/http.ts";

/** Answers with the number of requests. On a message it closes its connections, and then sets the message's flag. */
const server = `
const { parentPort } = process.getBuiltinModule("node:worker_threads");
let requests = 0;
const server = process.getBuiltinModule("node:http").createServer({ keepAliveTimeout: 0 }, (_, response) => response.end(String(++requests)));
server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));
parentPort.on("message", (closed) => {
  server.closeAllConnections();
  setImmediate(() => (Atomics.store(closed, 0, 1), Atomics.notify(closed, 0)));
});`;

for (const method of ["GET", "POST"] as const) {
  test.serial(
    `a ${method} arrives once, although its connections were closed while the program computed`,
    async (t) => {
      const worker = new Worker(server, { eval: true });
      t.teardown(() => void worker.terminate());
      const [port] = await once(worker, "message");
      const { json } = openGateway(`http://127.0.0.1:${port}`, undefined);
      for (const expected of [4, 8, 12]) {
        for (let i = 0; i < 3; i++) await json("/");
        const closed = new Int32Array(new SharedArrayBuffer(4));
        worker.postMessage(closed);
        Atomics.wait(closed, 0, 0);
        t.is(await json("/", { method }), expected);
      }
    },
  );
}
