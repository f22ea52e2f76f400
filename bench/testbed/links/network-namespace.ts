/** Separate networks for measurements: a Linux namespace whose loopback counts its bytes and can be limited, or several hosts on a bridge. */

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Checked } from "../../../wire/types.ts";
import type { Host } from "../bench-cluster.ts";

export type NetworkNamespace = Disposable & {
  readonly name: string;
  /** A program and its first arguments; the command after them runs inside. */
  readonly enter: readonly string[];
  /** Removes the namespace; processes inside keep it until they end. May be called again. */
  readonly remove: () => void;
};

/** Must hold the largest packet of the loopback, which would never be sent otherwise. */
const burst = "256kb";
let made = 0;

/**
 * Creates a namespace with a working loopback, limited to `rateMbit` megabits a second if given. Needs Linux, root, `ip` and `tc`; the
 * reason says which of them is missing.
 */
export function makeNetworkNamespace(rateMbit?: number): Checked<NetworkNamespace> {
  if (process.platform !== "linux") return { ok: false, reason: "network namespaces need Linux" };
  if (process.getuid?.() !== 0) return { ok: false, reason: "network namespaces need root; run this as root" };
  const name = `juno-bench-${process.pid}-${++made}`;
  const enter = ["ip", "netns", "exec", name];
  const remove = () => void spawnSync("ip", ["netns", "del", name], { stdio: "ignore" });
  const steps = [
    ["ip", "netns", "add", name],
    [...enter, "ip", "link", "set", "lo", "up"],
  ];
  if (rateMbit !== undefined) {
    const tbf = ["root", "tbf", "rate", `${rateMbit}mbit`, "burst", burst, "latency", "400ms"];
    steps.push([...enter, "tc", "qdisc", "add", "dev", "lo", ...tbf]);
  }
  for (const step of steps) {
    const failure = runStep(step);
    if (failure === undefined) continue;
    remove();
    return { ok: false, reason: failure };
  }
  return { ok: true, value: { name, enter, remove, [Symbol.dispose]: remove } };
}

export function namespaceFile(name: string): string {
  return `/var/run/netns/${name}`;
}

/** Why namespaces with limited links cannot be made here, if they cannot. */
export function namespacesObstacle(tcp: string = usualTcp): string | undefined {
  const made = makeHosts(1, 1, tcp);
  if (!made.ok) return made.reason;
  made.value[Symbol.dispose]();
  return undefined;
}

/** Megabits a second that a host can send and receive; 0 is unlimited. */
export type LinkRates = { readonly upMbit: number; readonly downMbit: number };

/** Plain data, so that another process can change its link. Each direction is limited at the end that sends. */
export type LinkedHost = Host & { readonly ends: Readonly<Record<"up" | "down", LinkEnd>> };
type LinkEnd = { readonly namespace: string; readonly device: string };

export type Hosts = Disposable & {
  readonly bridge: NetworkNamespace;
  readonly hosts: readonly LinkedHost[];
  /** A bridge that is off swallows every packet, as a broken cable does. */
  readonly turn: (state: "off" | "on") => void;
};

/** These addresses exist inside the namespaces only, which have no way out. */
const subnet = "10.77.0";
export const bridgeAddress: string = `${subnet}.254`;

/** The TCP congestion control of most machines. Namespaces would otherwise inherit this machine's, and figures depend on it. */
export const usualTcp = "cubic";

/**
 * Creates a namespace with a bridge, and `count` more that each reach it over a link of `rateMbit` in each direction; 0 is unlimited.
 * All connections between them use the congestion control `tcp`.
 */
export function makeHosts(count: number, rateMbit = 0, tcp: string = usualTcp): Checked<Hosts> {
  using all = new DisposableStack();
  const first = makeNetworkNamespace();
  if (!first.ok) return first;
  const bridge = all.use(first.value);
  // A namespace's sysctl accepts only the algorithms that the machine allows to all users. A route accepts any.
  const route = (name: string, device: string) =>
    `ip -n ${name} route replace ${subnet}.0/24 dev ${device} congctl ${tcp}`;
  const steps = [
    `ip -n ${bridge.name} link add name hub up type bridge`,
    `ip -n ${bridge.name} addr add ${bridgeAddress}/24 dev hub`,
    `nsenter --net=${namespaceFile(bridge.name)} true`,
    route(bridge.name, "hub"),
    `ip -n ${bridge.name} route replace local ${bridgeAddress} dev hub table local congctl ${tcp}`,
  ];
  const hosts: LinkedHost[] = [];
  for (let id = 0; id < count; id++) {
    const next = makeNetworkNamespace();
    if (!next.ok) return next;
    const { name, enter } = all.use(next.value);
    const address = `${subnet}.${id + 1}`;
    const ends = { up: { namespace: name, device: "eth0" }, down: { namespace: bridge.name, device: `port${id}` } };
    const host = { address, enter, ends };
    hosts.push(host);
    steps.push(
      `ip -n ${bridge.name} link add name port${id} up master hub type veth peer name eth0 netns ${name}`,
      `ip -n ${name} addr add ${address}/24 dev eth0`,
      `ip -n ${name} link set eth0 up`,
      route(name, "eth0"),
    );
    if (rateMbit > 0) steps.push(...limitSteps(host, { upMbit: rateMbit, downMbit: rateMbit }));
  }
  const reason = runSteps(steps);
  if (reason !== undefined) return { ok: false, reason: /congestion/.test(reason) ? missingTcp(tcp) : reason };
  // A device that goes down loses its routes.
  const turn: Hosts["turn"] = (state) =>
    mustRun(
      state === "on"
        ? [`ip -n ${bridge.name} link set hub up`, route(bridge.name, "hub")]
        : [`ip -n ${bridge.name} link set hub down`],
    );
  const kept = all.move();
  return { ok: true, value: { bridge, hosts, turn, [Symbol.dispose]: () => kept.dispose() } };
}

/** Changes the rates of a host's link. Its connections stay open. */
export function limitLink(host: LinkedHost, rates: LinkRates): void {
  mustRun(limitSteps(host, rates));
}

function limitSteps({ ends }: LinkedHost, { upMbit, downMbit }: LinkRates): string[] {
  const step = ({ namespace, device }: LinkEnd, mbit: number) =>
    `tc -n ${namespace} qdisc replace dev ${device} root ${queueOf(mbit)}`;
  return [step(ends.up, upMbit), step(ends.down, downMbit)];
}

/** Lets a millisecond pass at once, but at least ten packets; the queue holds 50 ms, as a switch's might. */
function queueOf(mbit: number): string {
  return mbit === 0 ? "pfifo" : `tbf rate ${mbit}mbit burst ${Math.max(15_000, mbit * 125)} latency 50ms`;
}

function missingTcp(tcp: string): string {
  const available = readFileSync("/proc/sys/net/ipv4/tcp_available_congestion_control", "utf8").trim().split(" ");
  return `this kernel has no TCP congestion control ${tcp}; choose one of ${available.join(", ")} with --tcp, or load it with modprobe tcp_${tcp}`;
}

function mustRun(steps: readonly string[]): void {
  const reason = runSteps(steps);
  if (reason !== undefined) throw new Error(reason);
}

/** Runs commands until one fails, and returns its reason. */
function runSteps(steps: readonly string[]): string | undefined {
  for (const step of steps) {
    const reason = runStep(step.split(" "));
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Runs a command; returns the reason if it fails. */
function runStep([program = "", ...args]: readonly string[]): string | undefined {
  const { status, stderr, error } = spawnSync(program, args, { encoding: "utf8" });
  if (error !== undefined && program === "nsenter")
    return "nsenter is not installed (Debian: apt-get install util-linux)";
  // Inside a namespace, `ip` reports a missing `tc`.
  if (error !== undefined || /exec of .* failed/.test(stderr)) {
    return "ip and tc are not installed (Debian: apt-get install iproute2)";
  }
  if (status === 0) return undefined;
  return `${[program, ...args].join(" ")}: ${stderr.trim().split("\n", 1)[0] ?? `ended with ${status}`}`;
}

/** Bytes sent over the loopback of this process's network since its creation, packet headers included. */
export function loopbackBytes(): number {
  const fields = /^\s*lo:\s*(.*)$/m.exec(readFileSync("/proc/self/net/dev", "utf8"))?.[1]?.split(/\s+/);
  // The first field counts received bytes; a loopback receives all that is sent.
  return Number(fields?.[0] ?? Number.NaN);
}

/** Bytes that the host of this process has sent or received over its link, packet headers included. */
export function linkBytes(pid: number, direction: "sent" | "received" = "sent"): number {
  const fields = /^\s*eth0:\s*(.*)$/m.exec(readFileSync(`/proc/${pid}/net/dev`, "utf8"))?.[1]?.split(/\s+/);
  return Number(fields?.[direction === "sent" ? 8 : 0] ?? Number.NaN);
}
