/**
 * Finds free ports, below those that systems use for outgoing connections (Linux from 32,768, others from 49,152). Otherwise, while a
 * node is down, such a connection could take its port, and the node could not start again.
 */
import { appendFileSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { threadId } from "node:worker_threads";

const [lowest, highest] = [15_000, 32_000];

/** Each process and thread begins at another port, so that clusters created at the same time find different ones. */
let tried = process.pid * 61 + threadId * 1009;

/**
 * The port of a stopped node looks free. So programs that create many clusters side by side name a file in `JUNO_PORT_COUNTER`, whose
 * size counts the ports that any of them has tried.
 */
function nextPort(): number {
  const counter = process.env.JUNO_PORT_COUNTER;
  return lowest + ((counter === undefined ? tried++ : nextCount(counter)) % (highest - lowest));
}

/** Makes the file longer, and returns a size that no other process gets. */
export function nextCount(file: string): number {
  for (;;) {
    const before = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    appendFileSync(file, ".");
    const { size } = statSync(file);
    // Otherwise another process has appended too, and may see the same size.
    if (size === before + 1) return size;
  }
}

/**
 * Finds `count` different free ports of `host`; another process may take one before it is used. Rejects with one line if the host is
 * not this machine, or too few ports are free.
 */
export async function freePorts(count: number, host: string): Promise<number[]> {
  const found: number[] = [];
  for (let tries = 0; found.length < count; tries++) {
    if (tries === highest - lowest) throw new Error(`fewer than ${count} ports from ${lowest} to ${highest} are free`);
    const port = nextPort();
    if (await isFree(port, host)) found.push(port);
  }
  return found;
}

function isFree(port: number, host: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) => {
      // EACCES: some systems reserve ports.
      if (error.code === "EADDRINUSE" || error.code === "EACCES") return resolve(false);
      const words = `cannot listen there (${error.code ?? error.message}); give an address of this machine`;
      reject(new Error(words));
    });
    server.listen({ host, port }, () => server.close(() => resolve(true)));
  });
}
