/**
 * Starts PostgreSQL with two standbys on the loopback, in a temporary folder that is removed with them. A commit waits until the primary and
 * one standby have synced it, so like etcd it survives the crash of any one server.
 */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import {
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Sql } from "postgres";
import { freePorts } from "../../../cluster/ops/init/free-ports.ts";
import type { Checked } from "../../../wire/types.ts";
import { at } from "../../data/at.ts";
import { isInstalled } from "../../data/installation.ts";
import { processUs } from "../thread-times.ts";
import type { Put } from "./etcd-calls.ts";

export type PostgresCluster = AsyncDisposable & {
  /** Aborts when the measurement is cancelled, or when a server ends by itself; the reason says which. */
  readonly signal: AbortSignal;
  /** Stores the rows in one transaction, on the connection of this number. */
  readonly putAll: (connection: number, puts: readonly Put[]) => Promise<void>;
  /** Processor milliseconds of all processes that the servers have now. */
  readonly cpuMs: () => number;
};

export type Postgres = { readonly folder: string; readonly version: string };

const host = "127.0.0.1";
const standbys = 2;
const readyWithinMs = 60_000;
const debianFolder = "/usr/lib/postgresql";
/** PostgreSQL refuses to run as root. This is the user nobody. */
const unprivileged = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** The folder with PostgreSQL's programs: on PATH, or where Debian puts them. */
export function findPostgres(): Checked<Postgres> {
  const onPath = (process.env.PATH ?? "").split(delimiter).map((folder) => join(folder, "postgres"));
  const versions = existsSync(debianFolder) ? readdirSync(debianFolder).sort((a, b) => Number(b) - Number(a)) : [];
  const program = [...onPath, ...versions.map((version) => join(debianFolder, version, "bin", "postgres"))].find(
    (one) => existsSync(one),
  );
  const version = program && /\) (\S+)/.exec(spawnSync(program, ["--version"], { encoding: "utf8" }).stdout ?? "")?.[1];
  if (!program || !version) return { ok: false, reason: "it is not installed (Debian: apt-get install postgresql)" };
  if (!isInstalled("postgres")) return { ok: false, reason: "its driver is not installed (npm install postgres)" };
  return { ok: true, value: { folder: dirname(realpathSync(program)), version } };
}

type Site = Postgres & { readonly dir: string; readonly password: string; readonly signal: AbortSignal };

/** Waits until both standbys follow and all connections are open; cleans up if that fails. */
export async function startPostgresCluster(
  found: Postgres,
  connections: number,
  given: AbortSignal,
): Promise<PostgresCluster> {
  given.throwIfAborted();
  await using cleaning = new AsyncDisposableStack();
  const broken = new AbortController();
  const signal = AbortSignal.any([given, broken.signal]);
  const dir = mkdtempSync(join(reachableTemporary(), "juno-bench-postgres-"));
  cleaning.defer(() => rmSync(dir, { recursive: true, force: true }));
  const site: Site = { ...found, dir, password: randomUUID(), signal };
  const [port = 0, ...standbyPorts] = await freePorts(1 + standbys, host);
  const servers: ChildProcess[] = [];
  const start = (name: string, own: number): void => {
    const server = cleaning.adopt(spawnServer(site, name, own, connections), endServer);
    server.once("error", (error) => broken.abort(error));
    server.once("exit", (code, by) => broken.abort(new Error(`${name} of PostgreSQL ended by itself (${by ?? code})`)));
    servers.push(server);
  };
  await createPrimary(site);
  start("primary", port);
  const { default: postgres } = await import("postgres");
  const login = { host, port, username: "bench", password: site.password, database: "postgres", max: 1, ssl: false };
  const all = Array.from({ length: connections }, () => postgres(login));
  const disconnect = async (): Promise<void> => void (await Promise.all(all.map((sql) => sql.end({ timeout: 0 }))));
  cleaning.defer(disconnect);
  const first = at(all, 0);
  await until(signal, async () => (await first`SELECT 1`).length === 1);
  for (const [i, own] of standbyPorts.entries()) {
    await run(site, "pg_basebackup", [
      "-h",
      host,
      "-p",
      `${port}`,
      "-U",
      "bench",
      "-D",
      `standby${i}`,
      "-R",
      "-c",
      "fast",
      "--no-sync",
    ]);
    start(`standby${i}`, own);
  }
  await until(
    signal,
    async () => (await first`SELECT 1 FROM pg_stat_replication WHERE sync_state = 'quorum'`).length === standbys,
  );
  await first`CREATE TABLE put (key text PRIMARY KEY, value text NOT NULL)`;
  for (const sql of all) await sql`SELECT 1`;
  const running = cleaning.move();
  return {
    signal,
    putAll: (connection, puts) => putAll(at(all, connection), puts),
    cpuMs: () =>
      servers
        .flatMap(({ pid }) => (pid === undefined ? [] : [pid, ...childrenOf(pid)]))
        .reduce((sum, pid) => sum + usOf(pid), 0) / 1000,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

/** Root's own temporary folder may be closed to the user that runs PostgreSQL. */
function reachableTemporary(): string {
  return unprivileged === undefined || spawnSync("test", ["-x", tmpdir()], unprivileged).status === 0
    ? tmpdir()
    : "/tmp";
}

async function putAll(sql: Sql, puts: readonly Put[]): Promise<void> {
  await sql`INSERT INTO put ${sql([...puts], "key", "value")} ON CONFLICT (key) DO UPDATE SET value = excluded.value`;
}

async function createPrimary(site: Site): Promise<void> {
  const file = join(site.dir, "password");
  writeFileSync(file, site.password, { mode: 0o600 });
  if (unprivileged !== undefined)
    for (const path of [site.dir, file]) chownSync(path, unprivileged.uid, unprivileged.gid);
  await run(site, "initdb", [
    "-D",
    "primary",
    "-U",
    "bench",
    "--pwfile",
    file,
    "-A",
    "scram-sha-256",
    "--no-locale",
    "--no-sync",
  ]);
}

/** No other settings of the environment reach PostgreSQL. */
function processOptions({ dir, password }: Site): { cwd: string; env: NodeJS.ProcessEnv } {
  return { cwd: dir, env: { PGPASSWORD: password, HOME: dir }, ...unprivileged };
}

async function run(site: Site, program: string, args: readonly string[]): Promise<void> {
  // Without the signal: the folder can be removed only after the program has ended.
  await promisify(execFile)(join(site.folder, program), args, processOptions(site));
  site.signal.throwIfAborted();
}

function spawnServer(site: Site, name: string, port: number, connections: number): ChildProcess {
  const settings = {
    port,
    listen_addresses: host,
    unix_socket_directories: "",
    max_connections: connections + 10,
    synchronous_standby_names: "ANY 1 (*)",
  };
  const args = ["-D", name, ...Object.entries(settings).flatMap(([key, value]) => ["-c", `${key}=${value}`])];
  return spawn(join(site.folder, "postgres"), args, { ...processOptions(site), stdio: "ignore" });
}

/** SIGQUIT ends a server without waiting for its clients or its standbys. */
async function endServer(server: ChildProcess): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null || server.pid === undefined) return;
  const ended = once(server, "exit");
  server.kill("SIGQUIT");
  await ended;
}

/** Errors count as "not yet": a server refuses connections while it starts. */
async function until(signal: AbortSignal, holds: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + readyWithinMs;
  while (!(await holds().catch(() => false))) {
    if (performance.now() > deadline) throw new Error(`PostgreSQL is not ready within ${readyWithinMs / 1000} s`);
    await sleep(50, undefined, { signal });
  }
}

function childrenOf(pid: number): number[] {
  const parentOf = (child: string): number => {
    try {
      return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${child}/status`, "utf8"))?.[1]);
    } catch {
      return 0;
    }
  };
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name) && parentOf(name) === pid)
    .map(Number);
}

/** A worker may end at any time. */
function usOf(pid: number): number {
  try {
    return processUs(pid);
  } catch {
    return 0;
  }
}
