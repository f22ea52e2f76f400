/** Commands that other programs run, and what else stands outside a node. */
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { metricsText } from "../../cluster/http/metrics.ts";
import { healthOf } from "../../cluster/status/health.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { commandLine, commandOf, juno, shellWord, windowsWord } from "../../config/juno-command.ts";
import { expandHome } from "../../config/settings/home-path.ts";
import { healthGauges } from "../../gateway/health.ts";
import {
  countRequest,
  createMetrics,
  metricsText as gatewayMetricsText,
  keyGauges,
  stallGauges,
} from "../../gateway/metrics.ts";
import { progressGauges } from "../../gateway/replica/progress.ts";
import type { LogIndex } from "../../wire/types.ts";
import { sampleStatus } from "./sample-status.ts";

test("hints name the command as this person can type it", (t) => {
  t.is(commandOf({ juno_script: "./scripts/juno.sh" }), "./scripts/juno.sh");
  t.is(commandOf({ npm_lifecycle_event: "juno", npm_command: "run" }), "npm run juno --");
  for (const script of ["juno up", '"juno"', "'juno'"])
    t.is(commandOf({ npm_command: "exec", npm_lifecycle_script: script }), "npx juno");
  t.is(commandOf({ npm_command: "exec", npm_lifecycle_script: "ava" }), "juno");
  t.is(commandOf({}), "juno");
  t.is(commandLine("repl", "--dir", "/tmp/my ledger"), `${juno} repl --dir '/tmp/my ledger'`);
});

test("words that a shell would take for something else are quoted", (t) => {
  for (const plain of ["./juno-data", "a=b", "10.0.0.1:5", "x@y"]) t.is(shellWord(plain), plain);
  t.is(shellWord("a b"), "'a b'");
  t.is(shellWord("it's"), "'it'\\''s'");
  t.is(shellWord("$HOME"), "'$HOME'");
  t.is(shellWord("~x"), "'~x'");
  t.is(shellWord(""), "''");
});

test("on Windows, hints have double quotes, and name a checkout's entry", (t) => {
  t.is(windowsWord("./juno-data"), "./juno-data");
  for (const word of ["a b", "it's", "C:\\juno-data", "a,b", "@x", "a&b", ""]) t.is(windowsWord(word), `"${word}"`);
  t.is(windowsWord("C:\\my ledger\\"), '"C:\\my ledger\\\\"');
  t.is(windowsWord('say "no"'), '"say ""no"""');
  t.is(commandOf({}, "win32", join(process.cwd(), "cli/juno.ts")), "node cli/juno.ts");
  t.is(commandOf({}, "win32", join(process.cwd(), "my juno/cli/juno.ts")), 'node "my juno/cli/juno.ts"');
  t.is(commandOf({}, "win32", join(process.cwd(), "dist/cli/juno.js")), "juno");
  t.is(commandOf({}, "linux", join(process.cwd(), "cli/juno.ts")), "juno");
});

test("~ is the home folder, at the beginning alone", (t) => {
  t.is(expandHome("~/x/y"), join(homedir(), "x/y"));
  t.is(expandHome("~"), homedir());
  for (const path of ["/~/x", "x/~", "~user/x"]) t.is(expandHome(path), path);
});

// Dashboard and alerts name only metrics that nodes and the gateway have.

const read = (name: string) => readFileSync(new URL(`../../cluster/ops/dashboards/${name}`, import.meta.url), "utf8");
const took = { bounds: [1], counts: [0, 0], sum: 0 };
const durations = { commit_duration: took, log_sync_duration: took };
const facts = { version: "1", cluster: "a", validators: 4, quorum: 3 };
const gateway = createMetrics();
countRequest(gateway, "/", 200, 1);
const status = sampleStatus({
  durations,
  tlsExpiresMs: 1,
  counters: { store: { evidence: 0 } },
  catchUp: { stage: "learning", isBehind: false, knownIndex: 1 },
  quotas: [{ client: 0, usedBytes: 1, quotaBytes: 2 }],
});
const progress = { applied: 3 as LogIndex, committed: undefined, isReady: true, isBehind: false, failure: undefined };
const gauges = {
  ...keyGauges({ bytes: 1, keyBytesMax: 2 }),
  ...stallGauges(undefined),
  ...healthGauges([healthOf("keys", undefined)], {}),
  ...progressGauges({ ...progress, stage: "learning", gaps: [{ first: 1, last: 2 }] }),
};
const shown = metricsText(status, facts) + gatewayMetricsText(gateway, facts, gauges);
const known = new Set(shown.match(/^[a-z_]+/gm));

for (const name of ["grafana.json", "alerts.yml"]) {
  test(`every metric in ${name} is one of /metrics`, (t) => {
    const named = new Set(read(name).match(/\b(juno|process)_[a-z_]+/g));
    t.true(named.size > 5);
    t.deepEqual(
      [...named].filter((one) => !known.has(one)),
      [],
    );
  });
}

test("a gauge shows a validator that casts no votes, whatever the reason", (t) => {
  const gaugeWith = (changes: Partial<NodeStatus>) =>
    /^juno_not_voting (\d)$/m.exec(metricsText(sampleStatus(changes), facts))?.[1];
  const starting = { applied: 1, total: 2 };
  t.is(gaugeWith({ isAbstaining: true }), "1");
  t.is(gaugeWith({ starting }), "1");
  t.is(gaugeWith({ health: [healthOf("key", "is missing", "degraded")] }), "1");
  t.is(gaugeWith({ stuck: ["log"] }), "1");
  t.is(gaugeWith({}), "0");
  t.is(gaugeWith({ stuck: ["applier"] }), "0");
  t.is(gaugeWith({ starting, membership: "standby" }), "0");
});
