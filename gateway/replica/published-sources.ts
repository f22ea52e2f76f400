/** The contracts that callers can name. They name them by path, and so can never read one of the gateway's files. */
import type { FindModule } from "../../client/contracts/encode-call.ts";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { standardSource } from "../../client/find-source.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import type { Replica } from "./replica.ts";

/** Finds the newest version of a path, with the imports that it was published with; none until the replica has read the log. */
export function publishedSources({ progress, state }: Pick<Replica, "progress" | "state">): FindModule {
  const { machine, checked } = state.machine.contracts;
  return (path) => (progress().isReady ? checked.get(machine.names.get(path)?.current ?? "") : undefined);
}

const standardModules = new Map<string, CheckedModule>();

/** This program's own version of a standard module. So these can be called before the replica has read the log. */
export function standardModule(path: string): CheckedModule | undefined {
  const source = standardModules.has(path) ? undefined : standardSource(path);
  const checked = source && checkSource(source);
  if (checked?.ok) standardModules.set(path, checked.value);
  return standardModules.get(path);
}
