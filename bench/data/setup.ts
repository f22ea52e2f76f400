/** Reads the setup of a measurement: machine, versions and commit. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { cpus, loadavg, release, totalmem, type } from "node:os";
import { join } from "node:path";
import { availableProcessors } from "../../config/available-processors.ts";
import { junoVersion } from "../../config/version.ts";
import type { EngineName } from "../../pools/engine.ts";
import { plural } from "../../wire/plural.ts";
import { allowedPhysicalCores } from "../testbed/cpu-mask.ts";
import { ownRoot, packageRoot } from "./installation.ts";
import type { Storage } from "./storage.ts";

/** Run files before version 0.6 name no storage. */
export type Hardware = Partial<Storage> & {
  readonly cpu: string;
  /** Processors that this process may use. */
  readonly cores: number;
  /** Set if `cores` counts several hardware threads of a core. Absent up to version 0.12, and except on Linux. */
  readonly physicalCores?: number;
  readonly memoryGiB: number;
  /** The kernel's policy for clock rates; `unknown` in most virtual machines. */
  readonly governor: string;
  readonly system: string;
  readonly node: string;
  /** Load average of the machine in the minute before. */
  readonly load: number;
};

export type Setup = Hardware & {
  /** With `--hosts`. */
  readonly hosts?: readonly (Hardware & { readonly role: string; readonly ssh: string })[];
  readonly juno: string;
  /** Commit of the checkout. */
  readonly commit: string;
  /** Whether files differ from that commit. */
  readonly dirty: boolean;
  readonly engine: EngineName;
  /** Seed of the order of measuring. */
  readonly seed: number;
  readonly startedAt: string;
  /** Which cores nodes and client share. */
  readonly placed: string;
  /** Versions of the packages that Juno depends on. */
  readonly packages: Readonly<Record<string, string>>;
};

export type Revision = Pick<Setup, "commit" | "dirty">;

export function readHardware(): Hardware {
  return {
    cpu: processor(),
    ...readCoreCounts(),
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    governor: governor(),
    system: `${type()} ${release()}`,
    node: process.version,
    load: Math.round((loadavg()[0] ?? 0) * 10) / 10,
  };
}

type CoreCounts = Pick<Hardware, "cores" | "physicalCores">;

function readCoreCounts(): CoreCounts {
  const cores = availableProcessors();
  const physicalCores = allowedPhysicalCores() ?? cores;
  return { cores, ...(physicalCores < cores && { physicalCores }) };
}

/** Such as `2 cores`, or `64 cores (128 hardware threads)`. */
export function coresText({ cores, physicalCores }: CoreCounts): string {
  const text = plural(physicalCores ?? cores, "core");
  return physicalCores === undefined ? text : `${text} (${cores} hardware threads)`;
}

/** Reads the setup of this machine and checkout, now. */
export function readSetup(engine: EngineName, seed: number): Setup {
  const hardware = readHardware();
  return {
    ...hardware,
    juno: junoVersion(),
    ...revisionOf(ownRoot),
    engine,
    seed,
    startedAt: new Date().toISOString(),
    placed: placement(hardware.cores, hardware.physicalCores),
    packages: packages(),
  };
}

/** Which cores nodes and client share. */
export function placement(cores: number, physicalCores?: number): string {
  return `all nodes and the client share ${cores === 1 ? "one core" : coresText({ cores, ...(physicalCores && { physicalCores }) })}`;
}

/** The same with `--processes`. */
export function sharedPlacement(processes: number | "auto"): string {
  const { cores, physicalCores } = readCoreCounts();
  return `${placement(cores, physicalCores)}, with --processes ${processes}`;
}

/** The setup in one line. */
export function setupLine(setup: Setup): string {
  const { cpu, node, engine, commit, dirty, juno } = setup;
  return `${cpu}, ${coresText(setup)}, Node ${node.slice(1)}, engine ${engine}, ${commit === "unknown" ? `Juno ${juno}, ` : ""}${commitText({ commit, dirty })}`;
}

export function commitText({ commit, dirty }: Revision): string {
  return `commit ${commit}${dirty ? " with changes" : ""}`;
}

/** Adds family and model on Linux: some virtual machines give several generations of processors the same name. */
function processor(): string {
  const name = cpus()[0]?.model.trim() ?? "unknown";
  try {
    const facts = readFileSync("/proc/cpuinfo", "utf8");
    const [family, model] = ["cpu family", "model"].map(
      (key) => new RegExp(`^${key}\\s*: (\\d+)$`, "m").exec(facts)?.[1],
    );
    return family === undefined || model === undefined ? name : `${name} (family ${family}, model ${model})`;
  } catch {
    return name;
  }
}

function governor(): string {
  try {
    return readFileSync("/sys/devices/system/cpu/cpu0/cpufreq/scaling_governor", "utf8").trim();
  } catch {
    return "unknown";
  }
}

/** Of any checkout; the commit is `unknown` without git. */
export function revisionOf(folder: string): Revision {
  // The package, or a copy of the sources, may be inside the repository of another project.
  if (!git(folder, "ls-files", "client/client.ts")) return { commit: "unknown", dirty: false };
  // Benchmarks write into the pages, which does not change what they measure.
  const changes = git(folder, "status", "--porcelain", "--untracked-files=no", "--", ".", ":!docs", ":!README.md");
  return { commit: git(folder, "rev-parse", "--short=10", "HEAD") ?? "unknown", dirty: Boolean(changes) };
}

function git(folder: string, ...args: readonly string[]): string | undefined {
  try {
    const stdio: ["ignore", "pipe", "ignore"] = ["ignore", "pipe", "ignore"];
    return execFileSync("git", args, { cwd: folder, encoding: "utf8", stdio }).trim();
  } catch {
    return undefined;
  }
}

function packages(): Record<string, string> {
  const content: unknown = JSON.parse(readFileSync(join(packageRoot, "package.json"), "utf8"));
  const { dependencies } = Object(content);
  return Object.fromEntries(Object.entries(Object(dependencies)).map(([name, version]) => [name, String(version)]));
}
