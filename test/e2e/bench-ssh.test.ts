/** `--hosts` with OpenSSH. Each host is a network namespace with its own sshd, and the benchmark runs in that of their bridge. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { stringify } from "smol-toml";
import { mustHave } from "../../bench/data/must-have.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { makeHosts, namespacesObstacle } from "../../bench/testbed/links/network-namespace.ts";
import { eventually } from "../eventually.ts";
import { benchFolders, processesOf, runBench } from "./bench-process.ts";
import { oneOf } from "./bench-run-file.ts";

const sshd = "/usr/sbin/sshd";
const canRun = existsSync(sshd) && spawnSync("ssh", ["-V"]).status === 0 && namespacesObstacle() === undefined;
const withSsh = canRun ? test.serial : test.serial.skip;
const needs = "(needs root, iproute2 and openssh-server)";

/** Each of the hosts has a node and a generator. */
async function startHosts(t: ExecutionContext, count: number) {
  const folders = benchFolders(t);
  const path = (name: string): string => join(folders.temporary, "..", name);
  const network = mustHave(makeHosts(count));
  t.teardown(() => network[Symbol.dispose]());
  const folder = path("it's $HOME; `a`");
  for (const one of [folder, "/run/sshd"]) mkdirSync(one, { recursive: true });
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", path("key")]);
  writeFileSync(path("known"), `* ${readFileSync(path("key.pub"))}`);
  writeFileSync(path("ssh"), `IdentityFile ${path("key")}\nIdentityAgent none\nUserKnownHostsFile ${path("known")}\n`);
  const server = [
    `HostKey ${path("key")}`,
    `AuthorizedKeysFile ${path("key.pub")}`,
    "StrictModes no",
    "PidFile none",
    // Refuses a second login while one is under way.
    "MaxStartups 1",
    "PasswordAuthentication no",
  ];
  // By this variable, `processesOf` finds what runs on the hosts.
  writeFileSync(path("sshd"), [...server, `SetEnv TMPDIR=${folders.temporary}`].join("\n"));
  for (const { enter } of network.hosts) {
    const child = spawn(enter[0] ?? "", [...enter.slice(1), sshd, "-De", "-f", path("sshd")]);
    t.teardown(() => void child.kill());
    t.regex(String(await once(child.stderr, "data")), /listening/);
  }
  // The server's side of a broken connection outlives the server.
  t.teardown(() => {
    for (const { enter } of network.hosts) {
      const pids = execFileSync("ip", ["netns", "pids", enter.at(-1) ?? ""], { encoding: "utf8" }).match(/\d+/g);
      spawnSync("sh", ["-c", 'kill "$@"', "sh", ...(pids ?? [])]);
    }
  });
  const generator = network.hosts.map(({ address }) => ({ ssh: address, nodejs: process.execPath, folder }));
  writeFileSync(
    path("hosts.toml"),
    stringify({ sshConfig: "ssh", node: generator.map((one) => ({ ...one, address: one.ssh })), generator }),
  );
  const flags = ["--nodes", String(count), "--hosts", path("hosts.toml"), "--out", folders.out];
  return {
    path,
    turn: network.turn,
    run: (line: string, when?: (stderr: string) => boolean) =>
      runBench(folders, [...line.split(" "), ...flags], when, network.bridge.enter),
    left: () => [...processesOf(folders), ...readdirSync(folder), ...readdirSync(folders.temporary)],
  };
}

withSsh(`two generators flood an application on two hosts, and the log has what they count ${needs}`, async (t) => {
  const { run, left } = await startHosts(t, 2);
  const load = "--application examples/key-value/store.mjs --workload examples/key-value/writes.mjs --payload 8,800";
  const { code, stdout, stderr } = await run(`flood --quick --json --audit --commands 51 --keys 3 ${load}`);
  t.is(code, 0, stderr);
  t.is(stderr.match(/exactly the 153 commands/g)?.length, 2);
  const { setup, rows, conditions }: RunFile = JSON.parse(stdout);
  // Both hosts are this machine, so they share one figure.
  for (const { otherPrograms, otherProgramsByHost } of conditions.observations)
    t.deepEqual(otherProgramsByHost, { [`${setup.hosts[0].ssh} and ${setup.hosts[1].ssh}`]: otherPrograms });
  t.deepEqual(
    setup.hosts?.map(({ role, node }) => [role, node]),
    ["node0", "node1", "generator0", "generator1"].map((role) => [role, process.version]),
  );
  t.true(oneOf(rows, "latency p99", "payload=800") > 0);
  t.deepEqual(left(), []);
});

withSsh(`a generator on another host reports SmallBank's refusals ${needs}`, async (t) => {
  const { run } = await startHosts(t, 1);
  const load = "--workload examples/workload/smallbank.mjs --accounts 8 --keys 1";
  const { code, stdout, stderr } = await run(`flood --quick --json --batched --commands 256 --warm-up 0 ${load}`);
  t.is(code, 0, stderr);
  const { refusals, rows }: RunFile = JSON.parse(stdout);
  t.like(refusals, { requests: 256, reasons: [{ reason: "Fault InsufficientFunds in sendPayment" }] });
  t.is(oneOf(rows, "refused share"), (100 * refusals.refused) / 256);
});

const endless = "latency --payload 10 --keys 1 --rates 10 --seconds 1 --warm-up 0 --runs 100";

withSsh(`Ctrl-C leaves nothing on the hosts, and an unknown host key is refused ${needs}`, async (t) => {
  const { run, left, path } = await startHosts(t, 1);
  const { stdout, stderr } = await run(endless, (text) => text.includes("run 1 of"));
  t.regex(stdout, /ERROR: interrupted/, stderr);
  t.deepEqual(left(), []);
  writeFileSync(path("known"), "");
  t.regex((await run(endless)).stderr, /^latency: 10\.77\.0\.1: .*Host key verification failed/);
});

withSsh(`hosts clean up by themselves when the network falls silent ${needs}`, async (t) => {
  const { run, left, turn } = await startHosts(t, 1);
  let running: readonly string[] = [];
  const { code, stdout, stderr } = await run(endless, (text) => {
    if (running.length > 0 || !text.includes("run 1 of")) return false;
    running = left();
    turn("off");
    return false;
  });
  t.true(
    running.some((command) => command.includes("start --config")),
    stderr,
  );
  t.is(code, 1);
  t.regex(stdout, /ERROR: 10\.77\.0\.1: the connection ended/);
  await eventually("the hosts to clean up", async () => left().length === 0 || undefined);
});
