import { execFile } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import test from "ava";
import { type CalledThread, startCalledThread } from "../../pools/called-thread.ts";
import { callOnDemand, endThread, type OnDemandThread } from "../../pools/on-demand-thread.ts";

type Calls = { readonly add: (more: number) => number; readonly crash: () => void; readonly exit: () => void };

const source = `
  import { workerData } from "node:worker_threads";
  import { expose } from ${JSON.stringify(import.meta.resolve("comlink"))};
  const crash = () => new Promise(() => setImmediate(() => { throw new Error("crashed"); }));
  expose({ add: (more) => workerData.base + more, crash, exit: () => process.exit(3) }, workerData.port);`;
const file = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
const start = (): CalledThread<Calls> => startCalledThread(file, "adder", { base: 40 });

test("a thread answers, and its orderly end is no failure", async (t) => {
  const thread = start();
  t.is(await thread.call((calls) => calls.add(2)), 42);
  await thread.end();
  t.false(thread.failed.aborted);
});

test("a call rejects if its thread throws or exits, and the next call starts another", async (t) => {
  const owner: OnDemandThread<Calls> = { start, idleMs: 600_000 };
  t.teardown(() => endThread(owner));
  await t.throwsAsync(
    callOnDemand(owner, (calls) => calls.crash()),
    { any: true, message: "crashed" },
  );
  await t.throwsAsync(
    callOnDemand(owner, (calls) => calls.exit()),
    { message: /^the thread adder ended with code 3/ },
  );
  t.is(await callOnDemand(owner, (calls) => calls.add(1)), 41);
});

test("an idle thread ends", async (t) => {
  const thread = start();
  const exited = once(thread.worker, "exit");
  const owner: OnDemandThread<Calls> = { start: () => thread, idleMs: 1 };
  await callOnDemand(owner, (calls) => calls.add(1));
  await exited;
  t.is(owner.thread, undefined);
});

test("an escalated failure ends the process", async (t) => {
  const program = `
    import { escalateFailure, startCalledThread } from "./pools/called-thread.ts";
    const thread = startCalledThread(new URL(process.argv[1]), "adder", {});
    escalateFailure(thread);
    thread.remote.exit();`;
  const run = promisify(execFile)(process.execPath, ["--input-type=module", "-e", program, file.href]);
  await t.throwsAsync(run, { code: 1, message: /the thread adder ended with code 3/ });
});
