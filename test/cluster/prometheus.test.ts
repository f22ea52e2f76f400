/** Prometheus evaluates the alerts and the dashboard's queries on the metrics that nodes and the gateway write. */

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { metricsText } from "../../cluster/http/metrics.ts";
import { type Health, healthOf } from "../../cluster/status/health.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { dayMs, warningDays } from "../../cluster/tls/limits.ts";
import { healthGauges } from "../../gateway/health.ts";
import { countRequest, createMetrics, metricsText as gatewayText } from "../../gateway/metrics.ts";
import { isInPath } from "./ops/export/exported-cluster.ts";
import { type Pair, ring, star, statusesWith } from "./sample-status.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const ops = join(import.meta.dirname, "../../cluster/ops/dashboards");
const hasPromtool = isInPath("promtool");
const withPromtool = hasPromtool ? test : test.skip;
const skipped = hasPromtool ? "" : " (skipped: there is no promtool)";
const facts = { version: "1", cluster: "a" };
const queries = ["alerts.yml", "grafana.json"].map((file) => readFileSync(join(ops, file), "utf8")).join();
/** promtool needs most of its time for loading series. */
const usedMetrics = new Set(queries.match(/\w+/g));
const minutes = 12;

/** `dead` nodes do not answer, and `changes` apply to node 0. */
type Situation = {
  readonly firing: readonly string[];
  /** Four by default. */
  readonly validators?: number;
  readonly commitsPerScrape?: number;
  readonly dead?: readonly number[];
  /** The only round in which no node and no gateway answers. */
  readonly missedRound?: number;
  readonly broken?: readonly Pair[];
  /** The nodes that Prometheus scrapes; the first four by default. */
  readonly scraped?: readonly number[];
  readonly ofAll?: (round: number) => Partial<NodeStatus>;
  readonly changes?: (round: number, seconds: number) => Partial<NodeStatus>;
  readonly gateway?: {
    readonly part?: string;
    readonly state?: Health["state"];
    readonly up?: number;
    readonly code?: number;
    readonly gauges?: Record<string, number>;
  };
};
const took = (seconds: number, count: number) => ({ bounds: [seconds], counts: [count, 0], sum: seconds * count });
const left = { index: 1, ownHash: "a", agreedHash: "b", dump: "" };
const stopped = ["JunoClusterStopped", "JunoNoLeader", "JunoNodeDown", "JunoPeerUnreachable"];
const stalledGateway = { gauges: { juno_gateway_stalled_seconds: 45 } };
const waiting = { mailboxes: { "consensus waiting room": { depth: 40, max: 99 } } };
const cutOffGateway = { part: "validators", state: "waiting" } as const;
const abstaining = () => ({ isAbstaining: true });
const notVoting = ["JunoNotVoting", "JunoNoMoreFaults"];
const situations: readonly Situation[] = [
  { firing: [], commitsPerScrape: 60_000, ofAll: () => waiting },
  { firing: [], missedRound: 5 },
  { firing: [], ofAll: (round) => (round === 5 ? { leader: null } : {}) },
  { firing: ["JunoPeerUnreachable"], broken: ring },
  { firing: ["JunoCutOff", "JunoNoMoreFaults"], broken: star },
  { firing: ["JunoCutOff", "JunoPeerUnreachable"], broken: star, scraped: [0], ofAll: () => ({ sinceCommitMs: 0 }) },
  {
    firing: ["JunoClusterStopped", "JunoNoLeader"],
    broken: [
      [0, 1],
      [0, 2],
      [0, 3],
    ],
    scraped: [0],
  },
  { firing: ["JunoClusterStopped", "JunoStalled"], ofAll: () => ({ ...waiting, stalledMs: 30_000 }) },
  { firing: ["JunoStalled"], ofAll: () => ({ lastIndex: 1201 }) },
  { firing: ["JunoGatewayCutOff"], gateway: cutOffGateway },
  { firing: stopped, dead: [2, 3], gateway: cutOffGateway },
  { firing: ["JunoGatewayStalled"], scraped: [], gateway: stalledGateway },
  { firing: ["JunoGatewayCutOff"], scraped: [], gateway: { ...cutOffGateway, ...stalledGateway } },
  { firing: stopped, dead: [2, 3], gateway: stalledGateway },
  { firing: [], gateway: { gauges: { juno_gateway_stalled_seconds: 0 } } },
  { firing: [] },
  { firing: ["JunoNodeDown", "JunoNoMoreFaults", "JunoPeerUnreachable"], dead: [3] },
  { firing: stopped, dead: [2, 3] },
  { firing: [...stopped, "JunoLeft"], dead: [2, 3], changes: () => ({ left, membership: "left", peers: [] }) },
  { firing: ["JunoClusterStopped", "JunoNodeDown"], dead: [0, 1, 2, 3] },
  { firing: ["JunoStalled"], changes: () => ({ mailboxes: { "consensus waiting room": { depth: 1, max: 9 } } }) },
  {
    firing: ["JunoLiar", "JunoElections"],
    changes: (round) => ({
      term: round,
      counters: { store: { evidence: round, bytes: 1 }, endedTerms: { failed: round } },
    }),
  },
  { firing: [], changes: (round) => ({ term: round, counters: { endedTerms: { planned: round } } }) },
  { firing: ["JunoSlowDisk"], changes: (round) => ({ durations: { log_sync_duration: took(2, round) } }) },
  { firing: ["JunoSick"], changes: () => ({ stuck: ["applier"] }) },
  { firing: ["JunoSick", ...notVoting], changes: () => ({ stuck: ["log"] }) },
  { firing: notVoting, changes: abstaining },
  { firing: notVoting, changes: abstaining, scraped: [0] },
  { firing: ["JunoNotVoting"], changes: abstaining, validators: 7 },
  { firing: [...notVoting, "JunoNodeDown", "JunoPeerUnreachable"], changes: abstaining, validators: 7, dead: [3] },
  // A validator that has no links and casts no votes is missing only once.
  {
    firing: ["JunoPeerUnreachable"],
    changes: () => ({ starting: { applied: 1, total: 1200 } }),
    validators: 7,
    broken: [1, 2, 3, 4, 5, 6].map((peer) => [0, peer]),
  },
  { firing: [], changes: (round) => ({ isAbstaining: round === 5 }) },
  { firing: ["JunoNoCheckpoints"], changes: (round) => ({ checkpointIndex: 100_000 + round }) },
  { firing: ["JunoNodeDegraded"], changes: () => ({ health: [healthOf("archives", "fails", "degraded")] }) },
  { firing: [], changes: () => ({ health: [healthOf("layout", "advice", "ok")] }) },
  { firing: ["JunoCrashLoop"], changes: (_, seconds) => ({ uptimeMs: 1000 * (seconds % 180) }) },
  { firing: [], changes: (_, seconds) => ({ uptimeMs: 1000 * (seconds % 210) }) },
  // In a flood, the node that is scraped last has the highest index.
  { firing: [], commitsPerScrape: 600_000 },
  { firing: ["JunoGatewayDown"], gateway: { up: 0 } },
  { firing: ["JunoGatewayDegraded"], gateway: { state: "degraded" } },
  { firing: ["JunoSick"], gateway: { state: "sick" } },
  { firing: ["JunoGatewayErrors"], gateway: { code: 500 } },
  { firing: ["JunoGatewayGap"], gateway: { gauges: { juno_gateway_gap_entries: 7 } } },
  { firing: ["JunoGatewayKeysFull"], gateway: { gauges: { juno_gateway_keys_used_ratio: 0.95 } } },
  { firing: ["JunoSick", "JunoBehind"], gateway: { gauges: { juno_sick: 1, juno_behind: 1 } } },
  { firing: ["JunoBehind"], changes: () => ({ commitIndex: 50_000 }) },
  { firing: ["JunoCertificateExpires"], changes: () => ({ tlsExpiresMs: warningDays * dayMs }) },
  { firing: [], changes: () => ({ quotas: [{ client: 3, usedBytes: 80, quotaBytes: 100 }] }) },
  { firing: ["JunoDisagreement"], changes: () => ({ disagreement: { about: "states", index: 300 } }) },
  { firing: ["JunoClockAhead"], changes: () => ({ clockAheadMs: 90_000 }) },
  { firing: ["JunoQuotaNearlyUsed"], changes: () => ({ quotas: [{ client: 3, usedBytes: 81, quotaBytes: 100 }] }) },
];

function scrapeNode(situation: Situation, id: number, round: number, seconds: number): string {
  const { dead = [], broken = [], missedRound, ofAll, changes, commitsPerScrape = 0 } = situation;
  if (dead.includes(id) || round === missedRound) return "up 0";
  const commitIndex = 1200 + commitsPerScrape * (round + id / 4);
  const status = statusesWith(situation.validators ?? 4, [...broken, ...dead.map((peer): Pair => [id, peer])], {
    commitIndex,
    lastIndex: commitIndex,
    mailboxes: { "consensus waiting room": { depth: 0, max: 99 } },
    durations: { commit_duration: took(0.01, round), log_sync_duration: took(0.01, round) },
    counters: { store: { evidence: 0, bytes: 1 } },
    tlsExpiresMs: (warningDays + 1) * dayMs,
    ...ofAll?.(round),
    ...(id === 0 ? changes?.(round, seconds) : {}),
  })[id];
  return `up 1\n${metricsText(status, facts)}`;
}

function seriesOf(job: string, instance: string, seconds: number, scrape: (round: number) => string): object[] {
  const rounds = Array.from({ length: (60 * minutes) / seconds + 1 }, (_, round) => {
    const samples = scrape(round).matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm);
    return new Map(
      samples
        .filter(([, name]) => usedMetrics.has(name))
        .map(([, name, labels = "", value]) => [`${name}{job="${job}",instance="${instance}",${labels}}`, value]),
    );
  });
  return [...new Set(rounds.flatMap((values) => [...values.keys()]))].map((series) => ({
    series,
    values: rounds.map((values) => values.get(series) ?? "stale").join(" "),
  }));
}

/** The expression must have exactly these values of a label. */
function expectLabels(expression: string, label: string, values: readonly string[]): object {
  const samples = values.map((value) => ({ labels: value === "" ? "{}" : `{${label}="${value}"}`, value: 1 }));
  return { expr: `group by (${label}) (${expression})`, eval_time: `${61 * minutes}s`, exp_samples: samples };
}

function caseOf(situation: Situation, expectations: readonly object[], seconds = 30): object {
  const nodes = (situation.scraped ?? [0, 1, 2, 3]).flatMap((id) =>
    seriesOf("juno", `host${id}`, seconds, (round) => scrapeNode(situation, id, round, round * seconds)),
  );
  const metrics = createMetrics();
  const gateway = seriesOf("juno-gateway", "gateway", seconds, (round) => {
    if (round === situation.missedRound) return "up 0";
    const { up = 1, code = 200, gauges = {}, part = "books", state } = situation.gateway ?? {};
    countRequest(metrics, "/", code, 1);
    const lines = Object.entries({ up, ...gauges }).map(([name, value]) => `${name} ${value}\n`);
    return (
      lines.join("") + gatewayText(metrics, facts, state ? healthGauges([healthOf(part, "fails", state)], {}) : {})
    );
  });
  return {
    interval: `${seconds}s`,
    input_series: [...nodes, ...gateway],
    promql_expr_test: expectations,
  };
}

function check(t: ExecutionContext, tests: readonly object[], evaluation = "1m"): void {
  const file = join(temporaryFolder(t), "tests.json");
  writeFileSync(
    file,
    JSON.stringify({ rule_files: [join(ops, "alerts.yml")], evaluation_interval: evaluation, tests }),
  );
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
  t.is(status, 0, stdout + stderr);
}

// Rules are not evaluated at the moment of a scrape, and may be evaluated several times between two.
const healthy = situations.filter(({ firing }) => firing.length === 0);
for (const [seconds, evaluation, some] of [
  [30, "1m", situations],
  [60, "61s", situations],
  [60, "20s", healthy],
] as const) {
  withPromtool(
    `each alert fires in its situation only: scrapes every ${seconds} s, rules every ${evaluation}${skipped}`,
    (t) => {
      const casesOf = (situation: Situation): object => {
        const now = expectLabels('ALERTS{alertstate="firing"}', "alertname", situation.firing);
        const ever = expectLabels('last_over_time(ALERTS{alertstate="firing"}[1h])', "alertname", situation.firing);
        return caseOf(situation, [now, ever], seconds);
      };
      check(t, some.map(casesOf), evaluation);
    },
  );
}

test("each alert has a situation", (t) => {
  const alerts = readFileSync(join(ops, "alerts.yml"), "utf8").match(/(?<=alert: )\w+/g);
  t.deepEqual(alerts?.toSorted(), [...new Set(situations.flatMap(({ firing }) => firing))].sort());
});

const { panels }: { panels: { title: string; targets?: { expr: string; legendFormat: string }[] }[] } = JSON.parse(
  readFileSync(join(ops, "grafana.json"), "utf8"),
);

withPromtool(`each panel has data, with the names of the nodes that its legend shows${skipped}`, (t) => {
  const expectations = panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr, legendFormat }) => {
      const names = legendFormat.includes("{{node}}") ? ["node0", "node1", "node2", "node3"] : [""];
      return expectLabels(`(${expr.replaceAll("$cluster", facts.cluster)}) >= 0`, "node", names);
    });
  check(t, [caseOf({ firing: [] }, expectations)]);
});

withPromtool(`the dashboard does not count a validator that abstains as one that may fail${skipped}`, (t) => {
  const expr = panels.find(({ title }) => title === "Nodes that may still fail")?.targets?.[0]?.expr ?? "";
  const spare = (count: number) => [
    expectLabels(`(${expr.replaceAll("$cluster", facts.cluster)}) == ${count}`, "node", [""]),
  ];
  check(t, [caseOf({ firing: [] }, spare(1)), caseOf({ firing: notVoting, changes: abstaining }, spare(0))]);
});
