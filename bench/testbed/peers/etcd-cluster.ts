/** Starts etcd clusters to measure: one process for each member on the loopback, in a temporary folder that is removed with them. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { type ClientHttp2Session, connect } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../../cluster/ops/init/free-ports.ts";
import type { Checked } from "../../../wire/types.ts";
import { endChild } from "../machine.ts";
import { processUs } from "../thread-times.ts";
import { readEtcdStatus } from "./etcd-calls.ts";

export type EtcdCluster = AsyncDisposable & {
  /** Aborts when the measurement is cancelled, or when a member ends by itself; the reason says which. */
  readonly signal: AbortSignal;
  /** Waits for a leader that all members follow, and returns the connection to it, which stays open. */
  readonly leader: () => Promise<ClientHttp2Session>;
  /** The same for its URL. */
  readonly leaderUrl: () => Promise<string>;
  /** Processor milliseconds of all members since their start. Linux only. */
  readonly cpuMs: () => number;
};

type Member = { readonly process: ChildProcess; readonly url: string; session: ClientHttp2Session | undefined };

const host = "127.0.0.1";
const leaderWithinMs = 60_000;

/** The version of the etcd on PATH; or the reason why it cannot be measured here. */
export function findEtcd(): Checked<string> {
  const { stdout } = spawnSync("etcd", ["--version"], { encoding: "utf8", env: environmentWithoutEtcd() });
  const version = /^etcd Version: (\S+)/m.exec(stdout ?? "")?.[1];
  if (version === undefined)
    return { ok: false, reason: "etcd is not installed (Debian: apt-get install etcd-server)" };
  if (existsSync("/proc/self/task")) return { ok: true, value: version };
  return { ok: false, reason: "/proc does not list the threads of etcd, for their processor time; this needs Linux" };
}

/** Starts a cluster with etcd's default settings, and waits for its leader; cleans up if that fails. */
export async function startEtcdCluster(size: number, given: AbortSignal): Promise<EtcdCluster> {
  given.throwIfAborted();
  const ports = await freePorts(2 * size, host);
  const dir = mkdtempSync(join(tmpdir(), "juno-bench-etcd-"));
  const broken = new AbortController();
  const signal = AbortSignal.any([given, broken.signal]);
  const members: Member[] = [];
  let isStopping = false;

  const stop = async (): Promise<void> => {
    isStopping = true;
    for (const { session } of members) session?.destroy();
    // After SIGTERM, the leader would try for seconds to hand its term over.
    await Promise.all(members.map((member) => endChild(member.process, "SIGKILL")));
    rmSync(dir, { recursive: true, force: true });
  };
  try {
    const urls = ports.map((port) => `http://${host}:${port}`);
    const peers = urls.slice(size);
    for (const [id, url] of urls.slice(0, size).entries()) {
      const process = spawnMember(dir, id, url, peers);
      process.once("error", (error) => broken.abort(error));
      process.once("exit", (code, by) => {
        if (!isStopping) broken.abort(new Error(`member ${id} of etcd ended by itself (${by ?? code})`));
      });
      members.push({ process, url, session: undefined });
    }
    const leader = () => untilLed(members, signal);
    await leader();
    const leaderUrl = async (): Promise<string> => {
      const session = await leader();
      return members.find((member) => member.session === session)?.url ?? "";
    };
    return { signal, leader, leaderUrl, cpuMs: () => cpuMsOf(members), [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function spawnMember(dir: string, id: number, url: string, peers: readonly string[]): ChildProcess {
  const own = join(dir, `member${id}`);
  const peer = peers[id] ?? "";
  mkdirSync(own, { mode: 0o700 });
  const flags = {
    name: `member${id}`,
    "data-dir": own,
    "listen-client-urls": url,
    "advertise-client-urls": url,
    "listen-peer-urls": peer,
    "initial-advertise-peer-urls": peer,
    "initial-cluster": peers.map((other, i) => `member${i}=${other}`).join(","),
  };
  const log = openSync(`${own}.log`, "a");
  try {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    return spawn("etcd", args, { stdio: ["ignore", log, log], env: environmentWithoutEtcd() });
  } finally {
    closeSync(log);
  }
}

/** Settings from the environment would change what is measured. */
function environmentWithoutEtcd(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("ETCD_")));
}

async function untilLed(members: readonly Member[], signal: AbortSignal): Promise<ClientHttp2Session> {
  const deadline = performance.now() + leaderWithinMs;
  for (;;) {
    signal.throwIfAborted();
    // Members that do not listen yet refuse the connection.
    const found = await leaderOf(members).catch(() => undefined);
    if (found !== undefined) return found;
    if (performance.now() > deadline) throw new Error(`etcd has no leader within ${leaderWithinMs / 1000} s`);
    await sleep(50);
  }
}

async function leaderOf(members: readonly Member[]): Promise<ClientHttp2Session | undefined> {
  const statuses = await Promise.all(
    members.map(async (member) => {
      const session = sessionOf(member);
      return { session, ...(await readEtcdStatus(session)) };
    }),
  );
  const found = statuses.find(({ member, leader }) => member === leader);
  return statuses.every(({ leader }) => leader === found?.member) ? found?.session : undefined;
}

/** The open connection to a member, or a new one. */
function sessionOf(member: Member): ClientHttp2Session {
  if (member.session !== undefined && !member.session.destroyed && !member.session.closed) return member.session;
  const session = connect(member.url);
  // Its calls reject with the same error.
  session.on("error", () => undefined);
  member.session = session;
  return session;
}

function cpuMsOf(members: readonly Member[]): number {
  const us = members.flatMap(({ process: { pid } }) => (pid === undefined ? [] : processUs(pid)));
  return us.reduce((sum, one) => sum + one, 0) / 1000;
}
