/** The settings of nodes that take turns on the processors of one machine. */
import type { Layout } from "./layouts.ts";

export type SharedProcessors = {
  readonly nodes: number;
  readonly processors: number;
  readonly timeoutScale: number;
  /** Not left to the time of a sync: nodes that start together would take each other's load for a slow disk. */
  readonly layout: Layout;
};

/** The default timeouts suit this many nodes on each processor. A round takes longer in proportion to their number. */
const nodesPerProcessor = 2;
/** The smallest cluster that tolerates a fault keeps the defaults on every machine. */
const smallClusterNodes = 4;

export function timeoutScaleFor(nodes: number, processors: number): number {
  return Math.max(1, Math.floor(nodes / processors / nodesPerProcessor));
}

/** Undefined if the defaults suit this many nodes on one machine. */
export function sharedProcessors(nodes: number, processors: number): SharedProcessors | undefined {
  const timeoutScale = timeoutScaleFor(nodes, processors);
  if (nodes <= smallClusterNodes || timeoutScale <= 1) return undefined;
  return { nodes, processors, timeoutScale, layout: "single" };
}

/** The usual time for a stop suffices for this many nodes on one thread. */
const nodesPerStop = 4;

/** The factor for the time in which a process with this many nodes stops. */
export function stopScale(processNodes = 1): number {
  return Math.ceil(processNodes / nodesPerStop);
}

/**
 * The factor for `heartbeatMs` in a process with this many nodes. Its one thread checks every heartbeat once for each of them, and
 * their repeats count in heartbeats too. The election timeout must grow at least as much.
 */
export function heartbeatScale(processNodes: number, timeoutScale = 1): number {
  return Math.min(Math.ceil(processNodes / smallClusterNodes), timeoutScale);
}

/** Verbs wait a minute for a gateway, which may wait this long for reports, and ten seconds more. */
const reportMsMax = 32_000;

/**
 * The time between a validator's reports, where nodes share processors. Each node handles each report, so one a second would leave no
 * time for commands.
 */
export function sharedReportMs(timeoutScale = 1): number {
  return timeoutScale > 1 ? Math.min(2_000 * timeoutScale, reportMsMax) : 0;
}

/** Reports the choice to the user. */
export function sharingText({ nodes, processors, timeoutScale, layout }: SharedProcessors): string {
  return `${sharingClause(nodes, processors)}, so they run with timeoutScale ${timeoutScale} and the layout ${layout}.`;
}

export function sharingClause(nodes: number, processors: number): string {
  const shared = processors === 1 ? "1 processor" : `${processors} processors`;
  return nodes === 1 ? `the node has ${shared}` : `${nodes} nodes share ${shared}`;
}

/** The first line of a config.toml whose scale Juno chose. An export to separate machines drops only a scale that this line names. */
export function chosenScaleComment(timeoutScale: number): string {
  return `# Juno chose timeoutScale ${timeoutScale} because the nodes share processors. Remove it if they move to separate machines.\n`;
}
