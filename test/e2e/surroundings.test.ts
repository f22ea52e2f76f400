/** What happens around a node or gateway must not end it: its output, strangers' connections, signals, and threads that start late. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { connect } from "node:net";
import { promisify } from "node:util";
import test, { type ExecutionContext } from "ava";
import { ledgerOf } from "../../client/ledger.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { openLedger } from "../../sdk/index.ts";
import { eventually } from "../eventually.ts";
import { clusterIn, initWith, saved, untilLogged } from "./application-cluster.ts";
import { importing, junoEntry, mostlyIdle } from "./cluster-processes.ts";
import { must } from "./member-changes.ts";
import "../gateway/as-own-user.ts";

const onLinux = process.platform === "linux" ? test.serial : test.serial.skip;

const talker = `console.log("loaded");
export function create(snapshot) {
  let count = snapshot ? Number(Buffer.from(snapshot)) : 0;
  return {
    apply: () => (console.log("applying"), console.error("applying"), { ok: true, text: String(++count) }),
    query(bytes) {
      const question = Buffer.from(bytes).toString();
      if (question === "exit") process.exit(0);
      if (question === "loop") for (let line = 1; ; line++) if (line <= 3) console.log("line", line);
      if (question === "slow") for (const end = performance.now() + 2500; performance.now() < end; );
      console.log("asked", question);
      return { ok: true, text: String(count) };
    },
    snapshot: () => Buffer.from(String(count)),
  };
}`;

async function talkerIn(t: ExecutionContext) {
  const cluster = clusterIn(t, await initWith(1, talker));
  return { cluster, config: cluster.layout.nodes[0]?.config ?? "" };
}

/** Runs `juno` after a command of the shell. */
function service(t: ExecutionContext, before: string, args: string[], env: object = mostlyIdle, output = "pipe") {
  const child = spawn("sh", ["-c", `${before} && exec "$0" "$@"`, process.execPath, junoEntry, ...args], {
    stdio: ["pipe", output, output],
    env: { ...process.env, ...launchedMark, ...env },
  });
  const running = { child, exited: once(child, "close").then(([code]) => code), output: "" };
  for (const stream of [child.stdout, child.stderr]) stream?.on("data", (data) => (running.output += data));
  t.teardown(async () => {
    child.kill("SIGKILL");
    await running.exited;
  });
  return running;
}

const untilOutput = (running: { output: string }, pattern: RegExp) =>
  eventually(`${pattern}`, async () => pattern.test(running.output) || undefined);

async function strangersAt(t: ExecutionContext, ...urls: string[]): Promise<void> {
  for (const { hostname, port } of urls.map((url) => new URL(url)))
    for (let count = 0; count < 450; count++) {
      const socket = connect(Number(port), hostname).on("error", () => undefined);
      t.teardown(() => socket.destroy());
      await once(socket, "connect");
    }
}

onLinux("an application prints to a closed pipe, and then to a full disk", async (t) => {
  const { cluster, config } = await talkerIn(t);
  const piped = service(t, "true", ["start", "--config", config]);
  piped.child.stdout.destroy();
  piped.child.stderr.destroy();
  await using ledger = ledgerOf(await cluster.client());
  for (const count of ["1", "2"]) t.is((await ledger.send("add")).text, count);
  piped.child.kill("SIGTERM");
  t.is(await piped.exited, 0);
  const full = openSync("/dev/full", "w");
  service(t, "true", ["start", "--config", config], mostlyIdle, full);
  closeSync(full);
  for (const count of ["3", "4"]) t.is((await ledger.send("add")).text, count);
});

onLinux("a slow query runs once, and an endless one shows all that it prints", async (t) => {
  const { cluster } = await talkerIn(t);
  const node = cluster.start(0, mostlyIdle);
  await using ledger = ledgerOf(await cluster.client());
  await ledger.send("add");
  for (const question of ["slow", "quick"]) t.is((await ledger.query("application", question)).text, "1");
  await untilLogged(cluster, 0, /asked quick/);
  t.is(node.output.match(/asked slow/g)?.length, 1);
  ledger.query("application", "loop").catch(() => undefined);
  await untilLogged(cluster, 0, /line 3/);
  t.notRegex(node.output, /did not answer/);
});

onLinux("strangers cannot use up the files of a node or a gateway, and signals end neither", async (t) => {
  const { cluster, config } = await talkerIn(t);
  const verbs = [
    ["start", "--config", config],
    ["gateway", "--config", cluster.layout.gateway],
  ];
  for (const args of verbs) {
    const refused = service(t, "ulimit -n 319", args);
    t.is(await refused.exited, 2);
    t.regex(refused.output, /needs at least 320 open files, but the limit is 319/);
  }
  const services = verbs.map((args) =>
    service(t, "ulimit -n 400", args, { ...mostlyIdle, JUNO_THREADS_LAYOUT: "spread" }),
  );
  await untilOutput(services[0], /health and metrics/);
  services[0].child.kill("SIGUSR2");
  await untilOutput(services[0], /as asked for by SIGUSR2/);
  for (const running of services) await untilOutput(running, /"listening"/);
  for (const { child } of services) for (const signal of ["SIGUSR1", "SIGUSR2"]) child.kill(signal);
  const [, url] = /"url":"(.*?)"/.exec(services[1].output) ?? [];
  await using ledger = ledgerOf(await cluster.client());
  const { index } = await ledger.send("add");
  const { listen } = must(readNodeConfig(config, {}, {}));
  await strangersAt(t, listen.peers, listen.clients, url);
  t.is((await ledger.query("application", "count")).text, "1");
  t.is((await openLedger(url).query("application", "count", { atLeast: index })).text, "1");
  for (const { child, output } of services) {
    t.is(child.exitCode ?? child.signalCode, null);
    t.notRegex(output, /Debugger|EMFILE/);
  }

  openLedger(url)
    .query("application", "exit")
    .catch(() => undefined);
  t.is(await services[1].exited, 1);
  t.regex(services[1].output, /the thread gateway\/replica ended with code 0/);
});

onLinux("a node whose hasher cannot start hashes alone", async (t) => {
  const { cluster } = await talkerIn(t);
  const broken = `import { workerData } from "node:worker_threads";
    if (workerData?.name?.endsWith("/hasher")) throw new Error("no such thread");`;
  const module = new URL(`file://${saved(cluster.layout.dir, "broken.mjs", broken)}`);
  cluster.start(0, { ...importing(module), JUNO_THREADS_LAYOUT: "packed" });
  await using ledger = ledgerOf(await cluster.client());
  await ledger.sendAll(Array(1000).fill("add"));
  await untilLogged(cluster, 0, /hashes outcomes itself.*no such thread/);
  t.is((await ledger.sendAll(Array(1000).fill("add"))).at(-1).text, "2000");
});

onLinux("runNode works in a program that is given with -e", async (t) => {
  const { config } = await talkerIn(t);
  const program = `
    import { runNode } from "${new URL("../../cluster/run-node.ts", import.meta.url)}";
    import { readNodeConfig } from "${new URL("../../config/node-config.ts", import.meta.url)}";
    const node = await runNode(readNodeConfig(process.argv[1], process.env, {}).value);
    console.log(node.reason ?? "started");
    await node.value?.stop();`;
  const args = ["--input-type=module", "-e", program, config];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...mostlyIdle } });
  t.regex(stdout, /^started$/m);
});

onLinux("a node without enough addresses names the flag that helps", async (t) => {
  const { config } = await talkerIn(t);
  const start = async (gibibytes: number, env: object = {}) => {
    const limit = `ulimit -v ${gibibytes * 2 ** 20}`;
    const running = service(t, limit, ["start", "--config", config], { JUNO_THREADS_LAYOUT: "spread", ...env });
    await untilOutput(running, /"listening"|out of memory/i);
    running.child.kill("SIGKILL");
    await running.exited;
    return running.output;
  };
  // A thread that strips types has WebAssembly of its own, so the need depends on whether the sources are cached.
  for (const gibibytes of [96, 40, 32]) {
    const [, flag] = /ulimit -v set NODE_OPTIONS=(\S+)/.exec(await start(gibibytes)) ?? [];
    if (flag === undefined) continue;
    t.regex(await start(gibibytes, { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} ${flag}` }), /"listening"/);
    return;
  }
  t.fail("the node has started under every limit");
});
