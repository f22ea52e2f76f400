/** Loaded into each thread of a gateway by measure-waits.ts. Prints the thread's name and processor time after each long turn. */
import { writeSync } from "node:fs";
import { isMainThread, threadName } from "node:worker_threads";

const longMs = 5;
let last = process.threadCpuUsage();

setInterval(() => {
  const { user, system } = process.threadCpuUsage(last);
  const ms = Math.round((user + system) / 1000);
  last = process.threadCpuUsage();
  if (ms >= longMs) writeSync(1, `${isMainThread ? "gateway/main" : threadName} ${ms}\n`);
}, 1).unref();
