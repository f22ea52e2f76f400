/** A person watches the actors of a real node: in its log, in its status and metrics, and with Node's own tools. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { runFlood } from "../../client/flood.ts";
import { metricsText } from "../../cluster/http/metrics.ts";
import { actorNames } from "../../cluster/threads/layout.ts";
import type { MailLine } from "../../cluster/threads/mail-trace.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { makeCluster, type NodeProcess, type TestCluster } from "./cluster-processes.ts";

async function oneNode(t: ExecutionContext): Promise<TestCluster> {
  const cluster = await makeCluster(1);
  t.teardown(cluster.dispose);
  return cluster;
}

function mailLines({ output }: NodeProcess): MailLine[] {
  const lines = output.split("\n").filter((line) => line.endsWith('"msg":"mail"}'));
  return lines.map((line) => JSON.parse(line)).sort((a, b) => a.at - b.at);
}

/** The rows of the listing in Architecture: a time, an actor, a kind, a duration, and the resulting mail. */
function listedSteps(): { actor: string; kind: string; posts: string[] }[] {
  const page = readFileSync(new URL("../../docs/internals/architecture.md", import.meta.url), "utf8");
  const rows = page.matchAll(/^ *\d+\.\d +(\S+) +(\S+) +\d+\.\d+(.*)$/gm);
  return [...rows].map(([, actor = "", kind = "", rest = ""]) => ({
    actor,
    kind,
    posts: rest.match(/[\w-]+:\w+/g) ?? [],
  }));
}

/** The first listed step that the lines do not have in that order. Other mail, such as that of timers, may come in between. */
function missingStep(lines: readonly MailLine[]): unknown {
  let from = 0;
  return listedSteps().find(({ actor, kind, posts }) => {
    const isStep = (line: MailLine): boolean =>
      line.actor === actor && line.kind === kind && posts.every((post) => line.posts.includes(post));
    from = lines.findIndex((line, i) => i >= from && isStep(line)) + 1;
    return from === 0;
  });
}

test.serial("the trace shows a command as Architecture lists it, and has nothing but names and times", async (t) => {
  const cluster = await oneNode(t);
  const node = cluster.start(0, { JUNO_THREADS_LAYOUT: "spread", JUNO_LOG_LEVEL: "trace" });
  await cluster.agreement();
  t.true(listedSteps().length >= 12);
  // A command that meets one of the validator's own entries waits for the next batch, and takes another path.
  await eventually("a command that travels alone", async () => {
    const before = mailLines(node).length;
    await runJunoHere(["send", "--dir", cluster.layout.dir, "--timeout", "60", "CreateAccount Confidential"]);
    const lines = await eventually("the answer's line", async () => {
      const since = mailLines(node).slice(before);
      const signed = since.findIndex(({ kind }) => kind === "results");
      return signed >= 0 && since.slice(signed).some(({ kind }) => kind === "reply") ? since : undefined;
    });
    const missing = missingStep(lines);
    if (missing !== undefined) t.log("not in the trace:", missing);
    return missing === undefined || undefined;
  });
  await cluster.end(0, "SIGTERM");
  t.false(node.output.includes("Confidential"));
  for (const line of mailLines(node)) {
    t.deepEqual(Object.keys(line), ["level", "time", "node", "at", "actor", "kind", "ms", "posts", "msg"]);
    t.regex([line.actor, line.kind, ...line.posts].join(" "), /^[a-z :-]+$/i);
    t.false(line.kind === "tick" && line.posts.length === 0);
  }
});

test.serial("status and metrics show the load of a flood, and forget it", async (t) => {
  const cluster = await oneNode(t);
  const { dir } = cluster.layout;
  const node = cluster.start(0, { JUNO_THREADS_LAYOUT: "spread", JUNO_LOG_LEVEL: "debug" });
  await cluster.agreement();
  const client = await cluster.client();
  t.teardown(() => client.close());
  const stop = new AbortController();
  const flood = runFlood(client, { batched: true, count: 1_000_000 }, stop.signal, () => undefined).catch(
    () => undefined,
  );
  const verifierShare = (threads = {}): number =>
    Number(Object.entries(threads).find(([name]) => name.startsWith("verify-"))?.[1]);
  const busy = await eventually("a busy verifier and applier", async () => {
    const status = await cluster.status(0);
    const isBusy = verifierShare(status?.load?.threads) > 0 && Number(status?.load?.actors.applier?.busy) > 0.01;
    return isBusy ? status : undefined;
  });
  const { stdout } = await runJunoHere(["status", "--dir", dir, "--timeout", "60"]);
  stop.abort();
  await flood;
  t.notRegex(stdout, /CMD\/S|CPU/, "one call cannot measure them over the same seconds");
  t.regex(stdout, /BUSIEST THREAD +FULLEST MAILBOX\nnode0 .* [a-z][\w-]+ \d+% +([a-z][a-z -]+ [1-9]\d*|0)%$/m);
  t.deepEqual(Object.keys(busy.load?.actors ?? {}), actorNames);
  t.deepEqual(Object.keys(busy.load?.mailboxes ?? {}), Object.keys(busy.mailboxes));
  t.true(verifierShare(busy.threadsCpuMs) > 0);
  const metrics = metricsText(busy, { version: "1", cluster: "a" });
  t.regex(metrics, /^juno_thread_busy_seconds_total\{thread="verify-\d+"\} /m);
  t.true(metrics.includes(`juno_thread_busy_ratio{thread="applier"} ${busy.load?.threads.applier}\n`));
  t.true(metrics.includes(`juno_actor_busy_ratio{actor="log",thread="log"} ${busy.load?.actors.log?.busy}\n`));
  t.true(metrics.includes(`juno_mailbox_fill_ratio{mailbox="applier"} ${busy.load?.mailboxes.applier}\n`));
  await eventually(
    "an idle verifier",
    async () => verifierShare((await cluster.status(0))?.load?.threads) === 0 || undefined,
  );

  await cluster.end(0, "SIGTERM");
  t.deepEqual(mailLines(node), []);
});

test.serial(
  "Node's tools name each thread, and --cpu-prof writes each actor's profile after a slow stop",
  async (t) => {
    const cluster = await oneNode(t);
    const { dir } = cluster.layout;
    const events = join(dir, "events.json");
    const slowStop = join(dir, "slow-stop.cjs");
    writeFileSync(slowStop, 'process.on("SIGTERM", () => setTimeout(() => undefined, 3000));');
    const tools = [
      `--require ${slowStop} --cpu-prof --cpu-prof-dir ${dir} --cpu-prof-interval 20000`,
      `--trace-event-categories node.bootstrap --trace-event-file-pattern ${events}`,
    ];
    cluster.start(0, { JUNO_THREADS_LAYOUT: "spread", NODE_OPTIONS: tools.join(" ") });
    await cluster.agreement();
    t.is(await cluster.end(0, "SIGTERM"), 0);
    const profiled = readdirSync(dir).map((name) => /^CPU(?:\.\d+){3}\.(\d+)\.\d+\.cpuprofile$/.exec(name)?.[1]);
    t.true(profiled.includes("0"), "the main thread");
    const named = readFileSync(events, "utf8");
    const workers = new Set(named.match(/(?<=\[worker \d+\])[^"]*/g));
    for (const name of [...actorNames, "clients", "verify"]) t.true(workers.has(` node0/${name}`), name);
    t.deepEqual(
      [...workers].filter((name) => !name.startsWith(" node0/")),
      [],
    );
    for (const name of actorNames) {
      const worker = new RegExp(`\\[worker (\\d+)\\] node0/${name}"`).exec(named)?.[1];
      t.true(worker !== undefined && profiled.includes(worker), name);
    }
  },
);
