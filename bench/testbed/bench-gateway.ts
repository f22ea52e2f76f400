/** Starts the gateway of a benchmark's cluster as a process of its own, and sends it requests. */
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { readTokenFile } from "../../cluster/http/guards.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { junoEntry } from "../data/installation.ts";
import { mustHave } from "../data/must-have.ts";
import { endChild, endText, spawnLogged } from "./machine.ts";
import { processUs, threadsObstacle } from "./thread-times.ts";

export type BenchGateway = AsyncDisposable & {
  readonly pid: number;
  /** Its folder, which may be removed after its end. */
  readonly data: string;
  /** Rejects unless the answer says `ok`. With `isKeyed`, the request has a new Idempotency-Key. */
  readonly post: (path: string, body: object, isKeyed?: boolean) => Promise<{ readonly value?: unknown }>;
  /** Repeats a query until it is answered; rejects if the gateway ends. */
  readonly untilAnswered: (
    query: { readonly module: string; readonly expression: string },
    signal: AbortSignal,
  ) => Promise<{ readonly value?: unknown }>;
  /** Waits until it has fetched all earlier entries, which takes processor time. */
  readonly untilWhole: (signal: AbortSignal) => Promise<void>;
  /** Processor microseconds since its start; 0 where they cannot be read. */
  readonly cpuUs: () => number;
};

/** Below the gateway's limit of connections. Further requests wait here, which counts for their latency. */
const connectionsMax = 512;
const askAgainMs = 20;

/** Does not wait for the gateway. `checkout` is the version that runs, by default this one. */
export function startBenchGateway(layout: ClusterLayout, checkout?: string): BenchGateway {
  const { listen, data, tokenFile } = mustHave(readGatewayConfig(layout.gateway, {}, {})).gateway;
  const token = tokenFile && { authorization: `Bearer ${mustHave(readTokenFile(tokenFile))}` };
  const command = [process.execPath, junoEntry(checkout), "gateway", "--config", layout.gateway];
  const child = spawnLogged(command, join(layout.dir, "gateway.log"));
  const { pid = 0 } = child;
  // Idle connections end before the gateway closes them, which could fail a request.
  const agent = new Agent({ keepAlive: true, timeout: 60_000, maxSockets: connectionsMax });
  const post: BenchGateway["post"] = (path, body, isKeyed = false) =>
    new Promise((resolve, reject) => {
      const settle = (answer: unknown): void =>
        Object(answer).ok === true
          ? resolve(Object(answer))
          : reject(new Error(`the gateway answered ${JSON.stringify(answer)}`));
      const headers = {
        "content-type": "application/json",
        ...token,
        ...(isKeyed && { "idempotency-key": randomUUID() }),
      };
      request(listen + path, { agent, method: "POST", headers })
        .once("response", (response) => void json(response).then(settle, reject))
        .on("error", reject)
        .end(JSON.stringify(body));
    });
  return {
    pid,
    data,
    post,
    untilAnswered: async (query, signal) => {
      for (;;) {
        const answer = await post("/v1/query", query).catch(() => undefined);
        if (answer !== undefined) return answer;
        if ((child.exitCode ?? child.signalCode) !== null)
          throw new Error(`the gateway ${endText(child.exitCode, child.signalCode)}`);
        await sleep(askAgainMs, undefined, { signal });
      }
    },
    untilWhole: async (signal) => {
      const metrics = async (): Promise<string> =>
        (await fetch(`${listen}/metrics`, { signal, headers: { ...token } })).text();
      while (/^juno_gateway_missing_entries [1-9]/m.test(await metrics()))
        await sleep(5 * askAgainMs, undefined, { signal });
    },
    cpuUs: () => (threadsObstacle() === undefined ? processUs(pid) : 0),
    [Symbol.asyncDispose]: () => {
      agent.destroy();
      return endChild(child);
    },
  };
}
