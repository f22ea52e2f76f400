import { MessageChannel, receiveMessageOnPort } from "node:worker_threads";
import test from "ava";
import { countArrival, createTraceBacklog, traceBacklogMax, traceMail } from "../../../cluster/threads/mail-trace.ts";

test("lines that the log cannot keep up with are dropped, and the next line counts them", (t) => {
  const { port1, port2 } = new MessageChannel();
  t.teardown(() => port1.close());
  const backlog = createTraceBacklog();
  const trace = traceMail("log", port2, backlog);
  for (let i = 0; i < traceBacklogMax + 3; i++) trace("write", i, 1, []);
  let arrived = 0;
  for (let got = receiveMessageOnPort(port1); got !== undefined; got = receiveMessageOnPort(port1)) {
    countArrival(backlog, got.message);
    arrived++;
  }
  t.is(arrived, traceBacklogMax);
  trace("write", 7, 1, []);
  t.deepEqual(receiveMessageOnPort(port1)?.message.facts, {
    at: 7,
    actor: "log",
    kind: "write",
    ms: 1,
    posts: [],
    lost: 3,
  });
});
