/** Runs on a host for as long as its SSH connection lasts, with the launcher and the driver that a local benchmark uses. */

import type { ChildProcess } from "node:child_process";
import { rmSync } from "node:fs";
import { basename, join } from "node:path";
import { expose } from "comlink";
import type { Hardware } from "../../data/setup.ts";
import { readStorage } from "../../data/storage.ts";
import { payloadFile, type Workload } from "../../load/workloads.ts";
import { type GeneratorCalls, generatorCalls } from "../generator-calls.ts";
import { type Machine, machineAt } from "../machine.ts";
import { readHardware } from "../read-setup.ts";
import { type HostUse, readHostUse } from "./host-usage.ts";
import { endpointOf } from "./ssh-link.ts";

export type HostCalls = Machine &
  GeneratorCalls & {
    readonly hardware: () => Hardware;
    readonly use: () => Promise<HostUse>;
    /** Closes the clients, and removes the files of the last cluster. */
    readonly clear: () => Promise<void>;
  };

/** Returns the function that receives calls. */
export function serve(root: string, post: (message: unknown) => void): (call: unknown) => void {
  const dir = join(root, "run");
  const children = new Map<string, ChildProcess>();
  process.prependListener("exit", () => {
    for (const child of children.values()) child.kill("SIGKILL");
  });
  // Work is cancelled by the end of this process.
  const { signal } = new AbortController();
  const here = (workload: Workload): Workload => ({
    ...workload,
    ...(workload.file && {
      file: workload.name === "payload" ? payloadFile : join(root, "workload", basename(workload.file)),
    }),
  });
  const generator = generatorCalls({ dir, localOf: here });
  const machine = machineAt(dir, signal, children);
  const calls: HostCalls = {
    ...machine,
    ...generator,
    hardware: () => ({ ...readHardware(), ...readStorage(root) }),
    use: async () => {
      const running = [...children].filter(([, child]) => (child.exitCode ?? child.signalCode) === null);
      const times = await Promise.all(running.map(([name]) => machine.cpuMs(name)));
      return readHostUse(times.reduce((sum, ms) => sum + ms, 0));
    },
    clear: async () => {
      await generator.disconnect();
      rmSync(dir, { recursive: true, force: true });
    },
  };
  const endpoint = endpointOf(post);
  expose(calls, endpoint);
  return endpoint.receive;
}
