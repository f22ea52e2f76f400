/** Evaluates the exported alerts on the metrics of real processes. promtool stands in for the waiting. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ExecutionContext } from "ava";
import { isInPath } from "../cluster/ops/export/exported-cluster.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

const rulesFile = join(import.meta.dirname, "../../cluster/ops/dashboards/alerts.yml");
const usedMetrics = new Set(readFileSync(rulesFile, "utf8").match(/\b(up|juno_\w+|process_\w+)\b/g));

/** The value of each series at one moment. */
export type Scrape = ReadonlyMap<string, number>;

/** Asks one target after the other, as Prometheus does. */
export async function scrape(urls: readonly string[], job = "juno"): Promise<Scrape> {
  const series = new Map<string, number>();
  for (const url of urls) {
    const text = await fetch(`${url}/metrics`)
      .then(async (answer) => `up ${Number(answer.ok)}\n${await answer.text()}`)
      .catch(() => "up 0");
    for (const [, name = "", labels = "", value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      // promtool's clock begins in 1970.
      const shift = name.endsWith("_timestamp_seconds") ? Date.now() / 1000 : 0;
      if (usedMetrics.has(name)) series.set(`${name}{job="${job}",instance="${url}",${labels}}`, Number(value) - shift);
    }
  }
  return series;
}

/** Scrapes about once a second until the work is done. */
export async function scrapeDuring(urls: readonly string[], work: Promise<unknown>): Promise<Scrape[]> {
  const done = Promise.allSettled([work]);
  const scrapes: Scrape[] = [];
  do scrapes.push(await scrape(urls));
  while ((await Promise.race([done, sleep(1000)])) === undefined);
  await work;
  return scrapes;
}

/** The scrapes of twelve minutes in which nothing changes, except that counters go on rising as they have since `before`. */
export function lasting(now: Scrape, before: Scrape = now): Scrape[] {
  const riseOf = (series: string, value: number): number =>
    /^\w+_(total|bucket)\{/.test(series) ? value - (before.get(series) ?? 0) : 0;
  return Array.from(
    { length: 48 },
    (_, step) => new Map([...now].map(([series, value]) => [series, value + step * riseOf(series, value)])),
  );
}

type Options = {
  /** Between two scrapes. */
  readonly seconds?: number;
  /** A matcher of labels, for the alerts that count. */
  readonly among?: string;
};

/** Exactly these alerts fire at some time. */
export async function expectAlerts(
  t: ExecutionContext,
  scrapes: readonly Scrape[],
  names: readonly string[],
  { seconds = 15, among = "" }: Options = {},
): Promise<void> {
  if (!isInPath("promtool")) {
    t.log("the check of alerts is skipped: there is no promtool");
    // The other checks of some tests are waits that throw, which ava does not count as assertions.
    t.pass();
    return;
  }
  const input = [...new Set(scrapes.flatMap((values) => [...values.keys()]))].map((series) => ({
    series,
    values: scrapes.map((values) => values.get(series) ?? "stale").join(" "),
  }));
  const expectation = {
    expr: `group by (alertname) (last_over_time(ALERTS{alertstate="firing",${among}}[1d]))`,
    eval_time: `${scrapes.length * seconds}s`,
    exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  };
  const interval = `${seconds}s`;
  const tests = [{ interval, input_series: input, promql_expr_test: [expectation] }];
  const file = join(temporaryFolder(t), "tests.json");
  writeFileSync(file, JSON.stringify({ rule_files: [rulesFile], evaluation_interval: interval, tests }));
  const failure = await new Promise((resolve) =>
    execFile("promtool", ["test", "rules", file], (error, stdout) => resolve(error && error.message + stdout)),
  );
  t.is(failure, null);
}

/** The alert fires if this process stays as it is. */
export async function expectAlertAt(t: ExecutionContext, url: string, name: string, job = "juno"): Promise<void> {
  await expectAlerts(t, lasting(await scrape([url], job)), [name], { among: `alertname="${name}"` });
}
