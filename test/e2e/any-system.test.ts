/** The tour that GitHub's workflow runs on Windows and macOS, here as it is and with Windows' traits imitated, and what Windows refuses. */
import { execFile, spawnSync } from "node:child_process";
import { mkdtempDisposableSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import test from "ava";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

const tour = join(import.meta.dirname, "../any-system/tour.ts");
const traits = join(import.meta.dirname, "../loading/windows-traits.cjs");

for (const [where, flags] of Object.entries({ "on this system": [], "as on Windows": ["--like-windows"] })) {
  test.serial(`four nodes are launched, flooded, restarted, audited and stopped ${where}`, async (t) => {
    const { stdout } = await promisify(execFile)(process.execPath, [tour, ...flags]);
    t.regex(stdout, /stopped them in order\n$/);
  });
}

const refusals = {
  "up --transport ipc": /ipc needs Unix sockets.*use tcp/,
  "export systemd": /run this on the Linux machine/,
  "bench flood --fault slow --out results": /slow suspends a process, which needs Linux or macOS/,
  "bench recovery --fault freeze --out results": /freeze suspends a process, which needs Linux or macOS/,
};

for (const [line, reason] of Object.entries(refusals)) {
  test.serial(`as on Windows, ${line} is refused before anything starts`, (t) => {
    const cwd = temporaryFolder(t);
    const args = ["--require", traits, junoEntry(), ...line.split(" ")];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: "utf8", timeout: 120_000 });
    t.not(status, 0);
    t.regex(stderr, reason);
    t.deepEqual(readdirSync(cwd), []);
  });
}

/** Runs a script in `cwd` with Windows' traits and the exports of these modules as `juno`, and returns its output. */
async function outputAsOnWindows(cwd: string, modules: readonly string[], script: string): Promise<string> {
  const urls = modules.map((module) => pathToFileURL(join(import.meta.dirname, "../..", module)).href);
  const imports = `const juno = Object.assign({}, ...(await Promise.all(${JSON.stringify(urls)}.map((url) => import(url)))));`;
  // A file, since threads cannot start in a program that is given with --input-type.
  using folder = mkdtempDisposableSync(join(tmpdir(), "juno-script-"));
  const file = join(folder.path, "script.mjs");
  writeFileSync(file, imports + script);
  const args = ["--require", traits, file];
  return (await promisify(execFile)(process.execPath, args, { cwd, timeout: 120_000 })).stdout;
}

test.serial(
  "as on Windows, a first down stops, a second kills, and one for an earlier launcher does nothing",
  async (t) => {
    const modules = ["cluster/ops/launch/launcher-lock.ts", "cluster/ops/launch/stop-signals.ts"];
    const script = `
    const alive = setInterval(() => undefined, 1000);
    const signals = juno.listenToStopSignals();
    juno.stopLauncher(".", process.pid);
    const lock = juno.lockForLauncher(".", signals.ask);
    for (const signal of [signals.stop, signals.kill]) {
      juno.stopLauncher(".", process.pid);
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
      console.log(signals.stop.aborted, signals.kill.aborted);
    }
    lock[Symbol.dispose]();
    clearInterval(alive);`;
    const cwd = temporaryFolder(t);
    t.is(await outputAsOnWindows(cwd, modules, script), "true false\ntrue true\n");
    t.deepEqual(readdirSync(cwd), ["up.lock"]);
  },
);

test.serial("as on Windows, a reader that writes no request gets no status", async (t) => {
  const modules = ["serve-control", "read-control", "control-path"].map((name) => `cluster/status/${name}.ts`);
  const script = `
    const { connect } = await import("node:net");
    const { text } = await import("node:stream/consumers");
    const control = await juno.serveControl("control.sock", async () => ({ term: 7 }));
    const silent = await text(connect({ path: await juno.listeningPath("control.sock") }));
    console.log(JSON.stringify([silent, await juno.readControl("control.sock", 0)]));
    await control.close();`;
  const cwd = temporaryFolder(t);
  t.deepEqual(JSON.parse(await outputAsOnWindows(cwd, modules, script)), ["", { ok: true, value: { term: 7 } }]);
  t.deepEqual(readdirSync(cwd), []);
});

test.serial("as on Windows, a gateway answers nobody without the token that init writes and up shows", async (t) => {
  const modules = [
    "cluster/ops/init/init-cluster.ts",
    "config/gateway-config.ts",
    "gateway/start-gateway.ts",
    "cli/cluster/up-gateway.ts",
  ];
  const script = `
    await juno.initCluster({ dir: "cluster", nodes: 1, clients: 1, basePort: 0, gateway: true });
    const file = "cluster/gateway/config.toml";
    const config = juno.readGatewayConfig(file, {}, {}).value;
    const [link] = juno.browserLines(file, {});
    for (const tokenFile of [config.gateway.tokenFile, undefined]) {
      const gateway = { ...config.gateway, tokenFile };
      const started = await juno.startGateway({ ...config, gateway }, { env: {}, onNote: () => {} });
      if (!started.ok) throw new Error(started.reason);
      const { url, stop } = started.value;
      for (const more of [{}, { authorization: "Bearer " + link.split("/#token=")[1] }])
        console.log((await fetch(url + "/v1/genesis", { headers: { connection: "close", ...more } })).status);
      await stop();
    }`;
  t.is(await outputAsOnWindows(temporaryFolder(t), modules, script), "401\n200\n401\n401\n");
});
