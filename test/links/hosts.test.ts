/** The hosts that benchmarks make from network namespaces: their congestion control, and the rates of their links. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import test, { type ExecutionContext } from "ava";
import { at } from "../../bench/data/at.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import type { Host } from "../../bench/testbed/bench-cluster.ts";
import {
  bridgeAddress,
  type Hosts,
  limitLink,
  makeHosts,
  namespacesObstacle,
} from "../../bench/testbed/links/network-namespace.ts";
import { endChild } from "../../bench/testbed/machine.ts";

const obstacle = namespacesObstacle();
const withHosts = obstacle === undefined ? test.serial : test.serial.skip;
const needs = obstacle === undefined ? "" : ` (skipped: ${obstacle})`;

function outputIn({ enter: [program = "", ...first] }: Pick<Host, "enter">, ...command: string[]): string {
  return execFileSync(program, [...first, ...command], { encoding: "utf8" });
}

/** Runs a script until the test ends, and returns the first thing that it prints. */
async function startIn(
  t: ExecutionContext,
  { enter: [program = "", ...first] }: Host,
  script: string,
): Promise<string> {
  const child = spawn(program, [...first, process.execPath, "--eval", script], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.teardown(() => endChild(child, "SIGKILL"));
  return String(await once(child.stdout, "data")).trim();
}

/** Opens a connection, and returns the algorithm that the kernel reports at each of its ends. */
async function algorithmsBetween(t: ExecutionContext, from: Host, to: Host): Promise<(string | undefined)[]> {
  const listen = `const server = net.createServer((socket) => socket.write("x")).listen(0, () => console.log("%s", server.address().port))`;
  const port = await startIn(t, to, listen);
  await startIn(t, from, `net.connect(${port}, "${to.address}").on("data", () => console.log("open"))`);
  const algorithmAt = (host: Host, end: string) =>
    /\b(cubic|reno|bbr)\b/.exec(outputIn(host, "ss", "-Htin", "state", "established", end, `:${port}`))?.[1];
  return [algorithmAt(from, "dport"), algorithmAt(to, "sport")];
}

function hostsFor(t: ExecutionContext, ...parameters: Parameters<typeof makeHosts>): Hosts {
  const network = mustHave(makeHosts(...parameters));
  t.teardown(() => network[Symbol.dispose]());
  return network;
}

// At least one of the two is not this machine's default.
for (const [given, used] of [
  [undefined, "cubic"],
  ["reno", "reno"],
] as const) {
  withHosts(`both ends of each connection use ${used}, also after an outage${needs}`, async (t) => {
    const { hosts, bridge, turn } = hostsFor(t, 2, 10, given);
    const clients = { address: bridgeAddress, enter: bridge.enter };
    t.deepEqual(await algorithmsBetween(t, at(hosts, 0), at(hosts, 1)), [used, used]);
    t.deepEqual(await algorithmsBetween(t, clients, at(hosts, 0)), [used, used]);
    // Clients reach the delaying relays in this way.
    t.deepEqual(await algorithmsBetween(t, clients, clients), [used, used]);
    turn("off");
    turn("on");
    t.deepEqual(await algorithmsBetween(t, at(hosts, 1), clients), [used, used]);
  });
}

withHosts(`an algorithm that the kernel lacks is refused with the remedy${needs}`, (t) => {
  t.regex(
    namespacesObstacle("missing") ?? "",
    /no TCP congestion control missing; choose one of .*reno.* modprobe tcp_missing$/,
  );
});

withHosts(`each direction of one link gets its own rate, and loses it again${needs}`, (t) => {
  const { hosts, bridge } = hostsFor(t, 2, 10);
  const mbitAt = (where: Pick<Host, "enter">, device: string): number => {
    const [{ options }] = JSON.parse(outputIn(where, "tc", "-json", "qdisc", "show", "dev", device));
    return (options.rate ?? 0) / 125_000;
  };
  const rates = () => hosts.map((host, id) => ({ up: mbitAt(host, "eth0"), down: mbitAt(bridge, `port${id}`) }));
  const untouched = { up: 10, down: 10 };
  limitLink(at(hosts, 1), { upMbit: 1, downMbit: 0 });
  t.deepEqual(rates(), [untouched, { up: 1, down: 0 }]);
  limitLink(at(hosts, 1), { upMbit: 0, downMbit: 40 });
  t.deepEqual(rates(), [untouched, { up: 0, down: 40 }]);
});
