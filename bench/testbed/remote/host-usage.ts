/** How much of each host other programs use. A machine may be listed several times, also under different names, or run the benchmark itself. */
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { otherProgramsBetween, type ProcessorUse, readProcessorUse } from "../machine.ts";

/** `ownMs` covers one connection's process and its nodes. */
export type HostUse = ProcessorUse & { readonly machine: string };

export type UsedHost = { readonly ssh: string; readonly read: () => Promise<HostUse> };

/** By the names of the hosts, the part of each from 0 to 1. */
export type OtherProgramsByHost = Readonly<Record<string, number>>;

export function readHostUse(nodesMs: number): HostUse {
  return { ...readProcessorUse(nodesMs), machine: machineId() };
}

/** Containers have host names of their own, but count the processor time of their whole kernel. */
function machineId(): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8");
  } catch {
    return hostname();
  }
}

/** The returned function gives the use since this call. */
export async function watchHosts(hosts: readonly UsedHost[]): Promise<() => Promise<OtherProgramsByHost>> {
  const readAll = async (): Promise<Map<string, HostUse>> => {
    const uses = await Promise.all(hosts.map(async ({ ssh, read }) => ({ ssh, ...(await read()) })));
    return byMachine(uses, readHostUse(0));
  };
  const first = await readAll();
  return async () => {
    const shares = [...(await readAll())].map(([name, use]) => [
      name,
      otherProgramsBetween(first.get(name) ?? use, use),
    ]);
    return Object.fromEntries(shares);
  };
}

/** One reading for each machine, in which all of the benchmark's processes there count as its own. */
function byMachine(uses: readonly (HostUse & { readonly ssh: string })[], here: HostUse): Map<string, HostUse> {
  const machines = new Map<string, HostUse>();
  for (const use of uses) {
    const same = uses.filter(({ machine }) => machine === use.machine);
    const name = [...new Set(same.map(({ ssh }) => ssh))].join(" and ");
    const ownMs = same.reduce((sum, other) => sum + other.ownMs, use.machine === here.machine ? here.ownMs : 0);
    machines.set(name, { ...use, ownMs });
  }
  return machines;
}
