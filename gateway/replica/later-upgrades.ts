/** Asks the validators whether the replica lacks an upgrade of some modules. It may lag without knowing that yet. */
import { newestPosition, type Version, type VersionWatch } from "../../client/contracts/later-versions.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { isStandard } from "../../hopper/ir/standard-versions.ts";
import type { Machine } from "../../hopper/run/machine.ts";
import { lagMs } from "../limits.ts";
import { waitFor } from "../wait-for.ts";
import { type Freshness, waitForReplica, waitUntilCurrent } from "./fresh-reads.ts";
import { publishedSources } from "./published-sources.ts";
import type { Replica } from "./replica.ts";

type Source = Freshness & Pick<Replica, "state">;

/** `begunAt` is the watch's `askedCount` when the request came. */
export type Asking = { readonly versions: VersionWatch; readonly begunAt: number; readonly signal: AbortSignal };

/** `upgraded`: the replica has a later version by now. `unknown`: the validators did not answer within `ms`. */
export async function untilUpgraded(
  replica: Source,
  modules: readonly (CheckedModule | undefined)[],
  { versions, begunAt, signal }: Asking,
  ms: number,
): Promise<"current" | "upgraded" | "behind" | "unknown"> {
  const { machine } = replica.state.machine.contracts;
  const known = [...new Set(modules)]
    .filter((module) => module !== undefined)
    .filter((module) => !isStandard(module))
    .map((module) => versionOf(machine, module));
  let newest: readonly number[] | undefined;
  const asking = Promise.all(known.map((version) => newestPosition(versions, version, begunAt))).then(
    (positions) => {
      newest = positions;
    },
    () => undefined,
  );
  await waitFor(asking, ms * replica.timeoutScale, signal);
  if (newest === undefined) return "unknown";
  if (newest.every((position, i) => position === known[i]?.position)) return "current";
  const wanted = Math.max(...newest);
  return (await waitForReplica(replica, () => machine.modules.size > wanted, lagMs, signal)) ? "upgraded" : "behind";
}

/**
 * For a read that names something which this module lacks: waits a moment for entries that could bring it. False if some are still missing.
 * Reads have to work without the validators, so their silence does not count.
 */
export async function untilModuleIsCurrent(
  replica: Source,
  path: string,
  versions: VersionWatch,
  signal: AbortSignal,
): Promise<boolean> {
  const asking = { versions, begunAt: versions.askedCount, signal };
  if (!(await waitUntilCurrent(replica, signal))) return false;
  return (await untilUpgraded(replica, [publishedSources(replica)(path)], asking, lagMs)) !== "behind";
}

const knownVersions = new WeakMap<CheckedModule, Version>();

function versionOf({ modules }: Machine, module: CheckedModule): Version {
  const { path, hash } = module;
  const version = knownVersions.get(module) ?? { path, position: [...modules.keys()].indexOf(hash) };
  knownVersions.set(module, version);
  return version;
}
