/** The gateway's own metrics, for Prometheus. */
import type { Gauges } from "../cluster/http/catch-up-gauges.ts";
import { histogram, type Labels, metric, type Sample } from "../cluster/http/metrics-text.ts";
import { createHistogram, durationsOf, type Histogram, observe } from "../cluster/status/histogram.ts";

type Route = { readonly labels: Labels; requests: number; readonly durations: Histogram };

export type Metrics = { readonly routes: Map<string, Route>; readonly commands: Histogram };

export function createMetrics(): Metrics {
  return { routes: new Map(), commands: durations() };
}

/** 1 ms, doubled up to 65 s: the longest wait is 60 s. */
function durations(): Histogram {
  return createHistogram(0.001, 17);
}

export function countRequest({ routes }: Metrics, route: string, code: number, ms: number): void {
  const key = `${code} ${route}`;
  const known = routes.get(key) ?? { labels: { route, code }, requests: 0, durations: durations() };
  routes.set(key, known);
  known.requests++;
  observe(known.durations, ms);
}

export function keyGauges({ bytes, keyBytesMax }: { readonly bytes: number; readonly keyBytesMax: number }): Gauges {
  return {
    juno_gateway_keys_used_ratio: {
      help: "The share of keyBytesMax that keys take. At 1, new commands are refused.",
      samples: [[{}, bytes / keyBytesMax]],
    },
  };
}

export function stallGauges(stalledMs: number | undefined): Gauges {
  return {
    juno_gateway_stalled_seconds: {
      help: "How long this gateway's commands have waited while it saw no commit, once that is long; otherwise 0.",
      samples: [[{}, (stalledMs ?? 0) / 1000]],
    },
  };
}

/** Facts that do not change; `cluster` is the cluster's id in hex, shortened as the nodes show it. */
export type GatewayFacts = { readonly version: string; readonly cluster: string };

/** `gauges` are further values by name, with their help text. */
export function metricsText(
  { routes, commands }: Metrics,
  facts: GatewayFacts,
  gauges: Readonly<Record<string, { readonly help: string; readonly samples: readonly Sample[] }>>,
): string {
  const all = [...routes.values()];
  return [
    metric("juno_gateway_info", "gauge", "Version and identity.", [[{ ...facts }, 1]]),
    ...Object.entries(gauges).map(([name, { help, samples }]) => metric(name, "gauge", help, samples)),
    metric(
      "juno_http_requests_total",
      "counter",
      "Requests, by route and status code.",
      all.map(({ labels, requests }) => [labels, requests]),
    ),
    histogram(
      "juno_http_request_duration_seconds",
      "Time from a request to the start of its answer.",
      all.map((route) => [route.labels, durationsOf(route.durations)]),
    ),
    histogram("juno_command_duration_seconds", "Time from a command's first send to the agreement on its result.", [
      [{}, durationsOf(commands)],
    ]),
    metric("process_cpu_seconds_total", "counter", "Processor time.", [[{}, cpuSeconds()]]),
    metric("process_resident_memory_bytes", "gauge", "Memory in use.", [[{}, process.memoryUsage.rss()]]),
    metric("process_uptime_seconds", "gauge", "Time since the start.", [[{}, process.uptime()]]),
  ].join("");
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}
