/** The setup of a measurement, as a run file records it: machine, versions and commit. */

import type { EngineName } from "../../pools/engine.ts";
import { plural } from "../../wire/plural.ts";
import type { Storage } from "./storage.ts";

/** The storage is absent if the run has not measured it. */
export type Hardware = Partial<Storage> & {
  readonly cpu: string;
  /** Processors that this process may use. */
  readonly cores: number;
  /** Set if `cores` counts several hardware threads of a core. Only Linux says so. */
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
  /** Of the checkout, or of the one that the package was built from. */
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

export type CoreCounts = Pick<Hardware, "cores" | "physicalCores">;

/** Such as `2 cores`, or `64 cores (128 hardware threads)`. */
export function coresText({ cores, physicalCores }: CoreCounts): string {
  const text = plural(physicalCores ?? cores, "core");
  return physicalCores === undefined ? text : `${text} (${cores} hardware threads)`;
}

/** Which cores nodes and client share. */
export function placement(cores: number, physicalCores?: number): string {
  return `all nodes and the client share ${cores === 1 ? "one core" : coresText({ cores, ...(physicalCores && { physicalCores }) })}`;
}

/** The setup in one line. */
export function setupLine(setup: Setup): string {
  const { cpu, node, engine, commit, dirty, juno } = setup;
  return `${cpu}, ${coresText(setup)}, Node ${node.slice(1)}, engine ${engine}, ${commit === "unknown" ? `Juno ${juno}, ` : ""}${commitText({ commit, dirty })}`;
}

export function commitText({ commit, dirty }: Revision): string {
  return `commit ${commit}${dirty ? " with changes" : ""}`;
}
