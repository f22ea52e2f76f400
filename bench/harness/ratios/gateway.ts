/** Ratios of the gateway's processor time, which includes applying each command to its replica. */
import { Agent, request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { ContractCall } from "../../../client/contracts/encode-call.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import { endChild, mustHave, spawnLogged, startBenchCluster } from "../bench-cluster.ts";
import { junoEntry } from "../installation.ts";
import { ownerOf } from "../money-accounts.ts";
import { processUs, threadsObstacle } from "../thread-times.ts";
import { at } from "../workloads.ts";
import { callRatios, openBank, usPerCommand } from "./contracts.ts";
import type { RatioGroup } from "./group.ts";

const startWithinMs = 60_000;

export const gatewayRatios: RatioGroup = {
  names: ["gateway's time, call with values / demo", "gateway's time, written call / demo"],
  obstacle: threadsObstacle,
  measure: async (session, sizes) => {
    await using cluster = await startBenchCluster({
      nodes: 4,
      gateway: true,
      engine: session.engine,
      signal: session.signal,
    });
    const { layout, signal } = cluster;
    const { clients } = mustHave(readGenesisFile(layout.genesis)).genesis;
    const { accounts } = await openBank(cluster, 1000, [ownerOf(at(clients, 1).publicKey)]);
    await using cleaning = new AsyncDisposableStack();
    const command = [process.execPath, junoEntry(), "gateway", "--config", layout.gateway];
    const { pid = 0 } = cleaning.adopt(spawnLogged(command, join(layout.dir, "gateway.log")), endChild);
    const agent = cleaning.adopt(new Agent({ keepAlive: true }), (one) => one.destroy());
    const url = mustHave(readGatewayConfig(layout.gateway, {}, {})).gateway.listen;
    const send = (one: string | ContractCall) =>
      post(agent, `${url}/v1/commands`, typeof one === "string" ? { command: one } : { call: one });
    await untilAnswered(() => post(agent, `${url}/v1/query`, { module: "std/money", expression: "0" }), signal);
    const flood = { load: { open: 64, perMessage: 1 }, count: sizes.commands / 4, signal };
    const usOf = (next: () => string | ContractCall) =>
      usPerCommand(
        () => processUs(pid),
        () => send(next()),
        flood,
      );
    return await callRatios(usOf, { accounts, owner: 1 }, "µs of the gateway", sizes, session);
  },
};

/** Rejects unless the answer says `ok`. */
function post(agent: Agent, url: string, body: object): Promise<void> {
  return new Promise((resolve, reject) => {
    const settle = (answer: unknown): void =>
      Object(answer).ok === true ? resolve() : reject(new Error(`the gateway answered ${JSON.stringify(answer)}`));
    request(url, { agent, method: "POST", headers: { "content-type": "application/json" } })
      .once("response", (response) => void json(response).then(settle, reject))
      .on("error", reject)
      .end(JSON.stringify(body));
  });
}

async function untilAnswered(ask: () => Promise<void>, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + startWithinMs;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await sleep(100, undefined, { signal });
    }
  }
}
