/** Hung, full and failing disks under each part of a real node and gateway: none may look healthy and do nothing. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import { accepted } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";
import { builtShim, faultyEnvironment, writeFault } from "../ledger/faults/shim.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import { clusterOf, junoEntry, oneThread, rareTicks } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const shim = builtShim("failing-calls.c");
const withShim = shim === undefined ? test.skip : test;

/** `works`: commands go on. `warns`: so they do, after a warning. `sick`: /readyz fails and `juno_sick` is 1. `silent`: no probe answers. `ends`: exit code 1. */
type Expected = "works" | "warns" | "sick" | "silent" | "ends";
type Row = readonly [files: string, disk: "hung" | "full" | "failing", expected: Expected, when?: "stop" | "start"];

const table: Readonly<Record<"node" | "gateway", readonly Row[]>> = {
  node: [
    ["text.log", "full", "works", "start"],
    ["text.log", "failing", "works"],
    ["text.log", "hung", "silent"],
    ["checkpoint.*", "full", "works"],
    ["checkpoint.*", "failing", "works"],
    ["checkpoint.*", "hung", "works"],
    ["ledger-*", "full", "warns"],
    ["ledger.sqlite*", "hung", "sick"],
    ["ledger.sqlite*", "full", "ends"],
    ["ledger.sqlite*", "failing", "ends"],
    ["ledger.sqlite", "failing", "ends", "stop"],
    ["ledger.sqlite", "hung", "ends", "stop"],
  ],
  gateway: [
    ["text.log", "full", "works", "start"],
    ["keys.sqlite*", "full", "sick"],
    ["keys.sqlite*", "failing", "sick"],
    ["keys.sqlite*", "hung", "silent"],
    ["results.sqlite*", "hung", "sick"],
    ["results.sqlite*", "full", "sick"],
    ["results.sqlite*", "failing", "sick"],
    ["keys.sqlite*", "failing", "ends", "stop"],
  ],
};

const ask = (url: string, init: RequestInit = {}, ms = 5_000) =>
  fetch(url, { ...init, signal: AbortSignal.timeout(ms) })
    .then(async (answer) => ({ status: answer.status, text: await answer.text() }))
    .catch(() => undefined);

/** A cluster of one node, in which `kind` gets the faults. */
async function patient(t: ExecutionContext, kind: keyof typeof table) {
  const dir = temporaryFolder(t);
  const layout = accepted(await initCluster({ dir, nodes: 1, clients: 1, basePort: 0, threads: 1, gateway: true }));
  const cluster = clusterOf(layout);
  t.teardown(cluster.dispose);
  if (kind === "gateway") cluster.start(0, oneThread);
  const config = kind === "node" ? (layout.nodes[0]?.config ?? "") : layout.gateway;
  const url = /^(?:http|listen) = "(.*)"/m.exec(readFileSync(config, "utf8"))?.[1] ?? "";
  const [fault, log] = [join(dir, "fault"), join(dir, "text.log")];
  const pruning = { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_LOG_KEEP_ENTRIES: "100" };
  const settings = kind === "node" ? { ...oneThread, ...rareTicks, ...pruning } : {};
  const start = () => {
    const file = openSync(log, "a");
    const child = spawn(process.execPath, [junoEntry, kind === "node" ? "start" : kind, "--config", config], {
      stdio: ["pipe", "ignore", file],
      env: { ...process.env, ...launchedMark, ...settings, ...faultyEnvironment(shim ?? "", fault) },
    });
    closeSync(file);
    t.teardown(() => void child.kill("SIGKILL"));
    return { child, exited: once(child, "exit") };
  };
  const client = await cluster.client();
  t.teardown(() => client.close());
  let keys = 0;
  /** Whether it succeeded. A node gets enough entries for a checkpoint. */
  const write = async (): Promise<boolean> => {
    if (kind === "node")
      return Promise.all(client.sendBatch(Array(100).fill("CreateAccount a"))).then(Boolean, () => false);
    const init = { method: "POST", body: `CreateAccount a${++keys}`, headers: { "Idempotency-Key": `k${keys}` } };
    return (await ask(`${url}/v1/commands`, init))?.status === 200;
  };
  return { url, fault, log, start, write };
}

for (const kind of ["node", "gateway"] as const)
  withShim(`each part of a ${kind} recovers, says that it is sick, or ends with an error`, async (t) => {
    const { url, fault, log, start, write } = await patient(t, kind);
    const until = (what: string, holds: () => Promise<boolean>) =>
      eventually(what, async () => (await holds()) || undefined);
    const isReady = async () => (await ask(`${url}/readyz`))?.status === 200;
    let running: ReturnType<typeof start> | undefined;
    for (const [files, call, expected, when] of table[kind]) {
      const row = `${files} ${call}`;
      if (when === "start") writeFault(fault, { call, path: `*/${files}` });
      running ??= start();
      await until(`health before ${row}`, async () => (await isReady()) && write());
      writeFault(fault, { call, path: `*/${files}` });
      // It makes a node write to its text log.
      if (kind === "node" && files === "text.log") running.child.kill("SIGUSR2");
      if (when === "stop") running.child.kill("SIGTERM");
      const written = when === "stop" ? undefined : write();
      if (expected === "warns")
        await until(row, async () => (await write()) && readFileSync(log, "utf8").includes("old entries stay"));
      if (expected === "works" || expected === "warns") t.true((await written) && (await isReady()), row);
      if (kind === "node" && row === "text.log failing")
        await until(row, async () => /logging: degraded/.test((await ask(`${url}/readyz?verbose`))?.text ?? ""));
      if (expected === "silent") await until(row, async () => (await ask(`${url}/livez`, {}, 500)) === undefined);
      if (expected === "sick") {
        let metrics = "";
        await until(row, async () => {
          metrics = (await ask(`${url}/metrics`))?.text ?? "";
          return /^juno_sick 1$/m.test(metrics);
        });
        t.notRegex(metrics, /^juno_is_leader 1$/m, row);
        t.false(await isReady(), row);
        if (kind === "node") await expectAlertAt(t, url, "JunoSick");
      }
      if (expected === "ends") {
        t.deepEqual(await running.exited, [1, null], row);
        running = undefined;
      }
      rmSync(fault);
      // The node has no reason to write another line.
      if (kind === "node" && row === "text.log failing")
        await until(`the end of ${row}`, async () =>
          /^(?!.*logging: degraded).*\nready/s.test((await ask(`${url}/readyz?verbose`))?.text ?? ""),
        );
      if (kind === "gateway" && running !== undefined)
        await until(`reads after ${row}`, async () => (await ask(`${url}/v1/accounts`))?.status === 200);
    }
    if (kind === "node") t.regex(readFileSync(log, "utf8"), /"lost":\d+,"msg":"lines of this log were lost/);
  });
