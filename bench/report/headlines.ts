/** The sentences with which the README's section on performance opens. Rates have two digits, since the machine's speed varies. */

import { usableCoresMetric } from "../data/metrics.ts";
import type { RunFile } from "../data/run-file.ts";
import { ofMetric, type Summary } from "../data/series.ts";
import type { Traits } from "../data/traits.ts";
import { ratioMetric } from "./peer-tables.ts";

const missing = "This run lacks the figures for a summary.";

export function peersHeadline({ summary, settings, setup }: RunFile): string {
  const find = (metric: string, series: string, isLoad: (traits: Traits) => boolean): Summary | undefined =>
    ofMetric(summary, metric).find((figure) => figure.series === series && isLoad(figure.traits ?? {}));
  const isDemo = ({ inFlight }: Traits): boolean => inFlight !== undefined;
  const isMoney = ({ workload, rate }: Traits): boolean => workload === "money" && rate === undefined;
  const demo = find("rate", "Juno", isDemo);
  const money = find("rate", "Juno", isMoney);
  const latency = find("latency p50", "Juno", ({ rate }) => rate !== undefined);
  const demoRatio = find(ratioMetric("etcd"), "rate", isDemo);
  const moneyRatio = find(ratioMetric("etcd"), "rate", isMoney);
  if (!demo || !money || !latency || !demoRatio || !moneyRatio) return missing;
  return [
    `**${settings.nodes} nodes on ${setup.cores} cores commit ${rounded(demo)} of the demo's transfers a second**,`,
    `from one client with ${demo.traits?.inFlight} in flight,`,
    `or ${rounded(money)} transfers of the contract \`std/money\` from ${money.traits?.clients} clients.`,
    `That is ${rounded(demoRatio)} and ${rounded(moneyRatio)} times the rate of etcd, with clients in Node.js for both.`,
    `At ${latency.traits?.rate} a second, the median transfer of \`std/money\` takes **${rounded(latency)} ms**.`,
  ].join(" ");
}

export function coresHeadline(demo: RunFile | undefined, contracts: RunFile): string {
  const [ofDemo, ofContracts] = [demo, contracts].map((run) => ofMetric(run?.summary ?? [], usableCoresMetric)[0]);
  if (ofDemo === undefined || ofContracts === undefined) return missing;
  return [
    `**A node can use up to about ${Math.round(ofDemo.median)} cores for the demo, and ${Math.round(ofContracts.median)} for \`std/money\`.**`,
    `These are estimates from the time of each thread of a lone validator, on a machine with ${contracts.setup.cores} cores.`,
  ].join(" ");
}

function rounded({ median }: Summary): string {
  return median.toLocaleString("en", { maximumSignificantDigits: 2 });
}
