/** Decides whether the nodes of a benchmark can share processes. */
import { Stop } from "../../cli/stop.ts";
import { applicationsApart, oneThreadForAll } from "../../cluster/node/flaw-of-sharing.ts";
import type { SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import type { NodeSettings } from "../testbed/node-settings.ts";

export type SharingFlags = Pick<SweepFlags, "processes" | "hosts"> &
  Pick<WorkloadFlags, "application"> & { readonly fault?: readonly string[] };

/** Throws if a run with `--processes` could not be what it says. */
export function requireSharable(flags: SharingFlags, settings: NodeSettings): void {
  const flaw = flags.processes === undefined ? undefined : flawOfSharedRun(flags, settings);
  if (flaw !== undefined) throw new Stop(`${flaw.reason}; leave out ${flaw.flag} or --processes`);
}

/** The flag or setting that keeps the nodes of a run from sharing processes, if any. */
export function flawOfSharedRun(
  flags: SharingFlags,
  settings: NodeSettings,
): { readonly flag: string; readonly reason: string } | undefined {
  if (flags.fault !== undefined)
    return { flag: "--fault", reason: "nodes of one process fail together, so a fault cannot hit one member" };
  if (flags.hosts !== undefined) return { flag: "--hosts", reason: "only nodes on this machine can share a process" };
  if (flags.application !== undefined) return { flag: "--application", reason: applicationsApart };
  const layout = settings.get("threads.layout")?.find((value) => value !== "single" && value !== "auto");
  return layout === undefined ? undefined : { flag: `threads.layout=${layout}`, reason: oneThreadForAll };
}
