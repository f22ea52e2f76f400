/** Reads the setup of a measurement: machine, versions and commit. */
import { readFileSync } from "node:fs";
import { cpus, loadavg, release, totalmem, type } from "node:os";
import { join } from "node:path";
import { availableProcessors } from "../../config/available-processors.ts";
import { junoVersion } from "../../config/version.ts";
import type { EngineName } from "../../pools/engine.ts";
import { isCheckout, ownRoot, packageRoot } from "../data/installation.ts";
import { type CoreCounts, type Hardware, placement, type Revision, type Setup } from "../data/setup.ts";
import { allowedPhysicalCores } from "./cpu-mask.ts";
import { revisionFile, revisionOf } from "./revision-of.ts";

/** Reads the setup of this machine and installation, now. */
export function readSetup(engine: EngineName, seed: number): Setup {
  const hardware = readHardware();
  return {
    ...hardware,
    juno: junoVersion(),
    ...ownRevision(),
    engine,
    seed,
    startedAt: new Date().toISOString(),
    placed: placement(hardware.cores, hardware.physicalCores),
    packages: packages(),
  };
}

function ownRevision(): Revision {
  return isCheckout ? revisionOf(ownRoot) : JSON.parse(readFileSync(join(ownRoot, revisionFile), "utf8"));
}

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

function readCoreCounts(): CoreCounts {
  const cores = availableProcessors();
  const physicalCores = allowedPhysicalCores() ?? cores;
  return { cores, ...(physicalCores < cores && { physicalCores }) };
}

/** The same with `--processes`. */
export function sharedPlacement(processes: number | "auto"): string {
  const { cores, physicalCores } = readCoreCounts();
  return `${placement(cores, physicalCores)}, with --processes ${processes}`;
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

function packages(): Record<string, string> {
  const content: unknown = JSON.parse(readFileSync(join(packageRoot, "package.json"), "utf8"));
  const { dependencies } = Object(content);
  return Object.fromEntries(Object.entries(Object(dependencies)).map(([name, version]) => [name, String(version)]));
}

function governor(): string {
  try {
    return readFileSync("/sys/devices/system/cpu/cpu0/cpufreq/scaling_governor", "utf8").trim();
  } catch {
    return "unknown";
  }
}
