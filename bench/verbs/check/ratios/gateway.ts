/** Ratios of the gateway's processor time, which includes applying each command to its replica. */
import type { ContractCall } from "../../../../client/contracts/encode-call.ts";
import { readGenesisFile } from "../../../../config/files/genesis-file.ts";
import { at } from "../../../data/at.ts";
import { mustHave } from "../../../data/must-have.ts";
import { ownerOf } from "../../../load/money-accounts.ts";
import { startBenchCluster } from "../../../testbed/bench-cluster.ts";
import { startBenchGateway } from "../../../testbed/bench-gateway.ts";
import { threadsObstacle } from "../../../testbed/thread-times.ts";
import { callRatios, openBank, usPerCommand } from "./contracts.ts";
import type { RatioGroup } from "./group.ts";

export const gatewayRatios: RatioGroup = {
  names: ["gateway's time, call with values / demo", "gateway's time, written call / demo"],
  obstacle: threadsObstacle,
  measure: async (session, sizes) => {
    await using cluster = await startBenchCluster({
      set: session.set,
      nodes: 4,
      gateway: true,
      engine: session.engine,
      signal: session.signal,
    });
    const { layout, signal } = cluster;
    const { clients } = mustHave(readGenesisFile(layout.genesis)).genesis;
    const { accounts } = await openBank(cluster, 1000, [ownerOf(at(clients, 1).publicKey)]);
    await using gateway = startBenchGateway(layout);
    const send = async (one: string | ContractCall) =>
      void (await gateway.post("/v1/commands", typeof one === "string" ? { command: one } : { call: one }));
    await gateway.untilAnswered({ module: "std/money", expression: "0" }, signal);
    const flood = { load: { open: 64, perMessage: 1 }, count: sizes.commands / 4, signal };
    const usOf = (next: () => string | ContractCall) => usPerCommand(gateway.cpuUs, () => send(next()), flood);
    return await callRatios(usOf, { accounts, owner: 1 }, "µs of the gateway", sizes, session);
  },
};
