import test from "ava";
import { createUpkeepQueue, runUpkeep } from "../../../cluster/threads/log/upkeep-queue.ts";
import type { Digest, LogIndex } from "../../../wire/types.ts";

test("a node that stops waits for no neighbour's job, and its own job does not block theirs", async (t) => {
  const queue = createUpkeepQueue("nodes");
  const [running, waiting, staying] = [0, 1, 2].map(() => new AbortController());
  const endless = runUpkeep(queue, running.signal, () => new Promise(() => undefined));
  const skipped = runUpkeep(queue, waiting.signal, async () => t.fail());
  const paths = { dataFolder: "/no/such/folder", storeFile: "", folder: "" };
  const job = { ...paths, cluster: new Uint8Array(32) as Digest, upTo: 1 as LogIndex };
  const failing = runUpkeep(queue, staying.signal, (jobs) => jobs.archive(job));
  waiting.abort(new Error("stopped"));
  await t.throwsAsync(skipped, { message: "stopped" });
  const worker = queue.thread?.worker;
  running.abort(new Error("stopped"));
  await t.throwsAsync(endless, { message: "stopped" });
  t.is(worker?.threadId, -1);
  await t.throwsAsync(failing, { message: "/no/such/folder: there is no such file or folder" });
});
