/**
 * Runs slow links (slow-link.ts) on a thread of their own. Hundreds of clients can keep their thread busy for longer than an election
 * timeout, and relays on that thread would cut the nodes off from each other meanwhile.
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose } from "comlink";
import { endpointOf } from "../../../pools/endpoint.ts";
import { type SlowLink, startSlowLink, tcpTarget } from "./slow-link.ts";

export type RelayBoot = { readonly host: string; readonly port: MessagePort };
export type Route = { readonly url: string; readonly delayMs: number; readonly joinsHalves: boolean };

export type RelayCalls = {
  /** Returns the port that leads to the route's target. */
  readonly open: (route: Route) => Promise<number>;
  /** Cuts or restores the routes that join the halves. */
  readonly setSplit: (isSplit: boolean) => void;
};

const { host, port }: RelayBoot = workerData;
const betweenHalves: SlowLink[] = [];

const calls: RelayCalls = {
  open: async ({ url, delayMs, joinsHalves }) => {
    const link = await startSlowLink({ host, delayMs, target: tcpTarget(url) });
    if (joinsHalves) betweenHalves.push(link);
    return link.port;
  },
  setSplit: (isSplit) => {
    for (const link of betweenHalves) link.setCut(isSplit);
  },
};

expose(calls, endpointOf(port));
