/** Replays and `juno status` never present a wrong state of an application as the right one. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { ledgerOf } from "../../client/ledger.ts";
import { controlPath } from "../../cluster/status/control-path.ts";
import { serveControl } from "../../cluster/status/serve-control.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { sampleStatus } from "../cluster/sample-status.ts";
import { eventually } from "../eventually.ts";
import { clusterIn, initWith, juno, saved } from "./application-cluster.ts";
import { mostlyIdle } from "./cluster-processes.ts";

/** Books `NAME AMOUNT` at its rate. The result does not show the rate. */
const points = (rate, migration = "") => `export function create(snapshot) {
  const state = snapshot ? JSON.parse(Buffer.from(snapshot)) : { rate: ${rate}, points: {} };
  if (state.rate !== ${rate}) { state.rate = ${rate}; ${migration} }
  return {
    apply(payload) {
      const [name, amount] = Buffer.from(payload).toString().split(" ");
      state.points[name] = (state.points[name] ?? 0) + ${rate} * Number(amount);
      return { ok: true, text: "booked" };
    },
    query: () => ({ ok: true, text: JSON.stringify(state.points) }),
    snapshot: () => Buffer.from(JSON.stringify(state)),
  };
}`;
const hashOf = (source) => createHash("sha256").update(source).digest("hex");
const patient = ["--timeout", "120"];
const single = { ...mostlyIdle, JUNO_THREADS_LAYOUT: "single" };

test.serial("a file replaces only the version that is named", async (t) => {
  const dir = await initWith(1, points(1));
  const cluster = clusterIn(t, dir);
  cluster.start(0, { ...single, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" });
  {
    await using ledger = ledgerOf(await cluster.client());
    await ledger.send("bob 0");
    await juno(t, 0, dir, "application", "upgrade", saved(dir, "2.mjs", points(2)), ...patient);
    await ledger.sendAll(Array(100).fill("bob 0"));
    await eventually("a checkpoint", async () => existsSync(join(dir, "node0/data/checkpoint")) || undefined);
    await ledger.sendAll(Array(10).fill("ann 50"));
  }
  await cluster.end(0, "SIGTERM");
  const first = join(dir, "application.mjs");
  const fixed = saved(dir, "fixed.mjs", `${points(2)} // corrected`);
  const second = hashOf(points(2));
  const next = join(dir, "next");
  const recover = ["recover", join(dir, "node0"), "-n", "1", "--base-port", "0", "--application", fixed];
  for (const files of [[first], [fixed], [first, fixed]]) {
    const flags = files.flatMap((file) => ["--replay-with", file]);
    t.regex(await juno(t, 2, next, ...recover, ...flags), new RegExp(`--replay-with ${second}=FILE`));
    t.false(existsSync(next));
  }
  const replaced = new RegExp(`fixed.mjs replaced the version with SHA-256 ${second}`);
  t.regex(await juno(t, 0, next, ...recover, "--replay-with", first, "--replay-with", `${second}=${fixed}`), replaced);

  const successor = clusterIn(t, next);
  successor.start(0, single);
  await using ledger = ledgerOf(await successor.client());
  t.is((await ledger.query("application", "all")).text, '{"bob":0,"ann":1000}');
  const audit = ["audit", join(next, "node0/data"), "--origin", join(dir, "node0"), "--application"];
  t.regex(await juno(t, 2, next, ...audit, first), new RegExp(second));
  t.regex(await juno(t, 0, next, ...audit, `${second}=${fixed}`), replaced);
  await juno(t, 0, next, ...audit, join(dir, "2.mjs"));
});

test.serial("a replay fails if a migration fails only there", async (t) => {
  const dir = await initWith(1, points(1));
  const second = saved(dir, "2.mjs", points(2, 'if (globalThis.isOldEngine) throw new Error("no such method");'));
  const cluster = clusterIn(t, dir);
  cluster.start(0, single);
  await using ledger = ledgerOf(await cluster.client());
  await ledger.send("ann 0");
  const upgraded = await juno(t, 0, dir, "application", "upgrade", second, ...patient);
  await ledger.send("ann 50");
  const versions = [join(dir, "application.mjs"), second];
  const query = ["contract", "query", "application", "all", "--ledger", join(dir, "node0/data")];
  query.push(...versions.flatMap((file) => ["--application", file]));
  await eventually("the report of the last command", async () => {
    const { stdout, stderr } = await runJunoHere([...query, "--dir", dir]);
    return (stdout.includes('{"ann":100}') && !stderr.includes("warning")) || undefined;
  });
  await cluster.end(0, "SIGTERM");
  const change = Number(/in force from #(\d+)/.exec(upgraded)[1]);
  t.regex(await juno(t, 0, dir, ...query, "--at", `${change}`), /{"ann":(0|100)}/);

  globalThis.isOldEngine = true;
  t.teardown(() => delete globalThis.isOldEngine);
  const { code, stdout, stderr } = await runJunoHere([...query, "--dir", dir]);
  t.not(code, 0);
  t.is(stdout, "");
  t.regex(stderr, /RESULTS DIFFER.*no such method/s);
  t.regex(await juno(t, 1, dir, ...query, "--at", `${change}`), /RESULTS DIFFER/);
  const next = join(dir, "next");
  const recover = ["recover", join(dir, "node0"), "-n", "1", "--base-port", "0", "--application", second];
  t.regex(await juno(t, 1, next, ...recover, ...versions.flatMap((file) => ["--replay-with", file])), /RESULTS DIFFER/);
  t.false(existsSync(next));
});

test.serial("different states above 10 MB make status fail, and missing hashes never look equal", async (t) => {
  const source = points(1).replace(
    "JSON.stringify(state))",
    '(JSON.stringify(state) + (process.env.GAP ?? "")).padEnd(11e6))',
  );
  const dir = await initWith(2, source);
  const cluster = clusterIn(t, dir);
  cluster.start(0, single);
  cluster.start(1, { ...single, GAP: "\t" });
  await using ledger = ledgerOf(await cluster.client());
  await ledger.send("ann 1");
  const status = (...flags) => runJunoHere(["status", "--dir", dir, ...patient, ...flags]);
  for (const flags of [[], ["--hash"], ["-o", "json"]]) {
    // A validator's report may come between the two nodes' answers.
    const { code } = await eventually(`different states with ${flags}`, async () => {
      const ended = await status(...flags);
      return /DIFFERENT STATES/.test(ended.stdout + ended.stderr) ? ended : undefined;
    });
    t.is(code, 1);
  }
  const hashes = (await status("-o", "json", "--no-hash")).stdout.match(/"stateHash": ?"unknown-[\w-]+"/g);
  t.is(new Set(hashes).size, 2);
});

test.serial("status shows a node that its own request for a hash keeps busy", async (t) => {
  const dir = await initWith(1, points(1));
  clusterIn(t, dir);
  const data = join(dir, "node0/data");
  mkdirSync(data, { recursive: true });
  let requests = 0;
  const { close } = await serveControl(controlPath(data), async () =>
    requests++ === 0 ? sampleStatus({ stateHash: "" }) : new Promise(() => undefined),
  );
  t.teardown(close);
  // On a busy machine, even the first answer may be late.
  const { stderr } = await eventually("the node's status", async () => {
    requests = 0;
    const ended = await runJunoHere(["status", "--dir", dir, "--timeout", "1", "-o", "json"]);
    return /"up": ?true/.test(ended.stdout) ? ended : undefined;
  });
  t.regex(stderr, /node0: hashing its state takes more than 1 s/);
});

test.serial("status takes no large snapshot while commands come", async (t) => {
  const dir = await initWith(2, points(1));
  clusterIn(t, dir);
  const asked = [];
  let entriesPerAnswer = 100;
  for (const name of ["node0", "node1"]) {
    const data = join(dir, name, "data");
    mkdirSync(data, { recursive: true });
    let appliedIndex = 0;
    const { close } = await serveControl(controlPath(data), async (wanted) => {
      asked.push(wanted);
      appliedIndex += entriesPerAnswer;
      return sampleStatus({ name, appliedIndex, stateHash: "", snapshotBytes: 11e6 });
    });
    t.teardown(close);
  }
  await runJunoHere(["status", "--dir", dir, ...patient]);
  t.deepEqual(new Set(asked), new Set(["brief"]));
  entriesPerAnswer = 0;
  await runJunoHere(["status", "--dir", dir, ...patient]);
  t.true(asked.includes("everything"));
});
