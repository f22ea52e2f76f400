/** The published contracts, for reading calls of them. */
import type { FindModule } from "../client/contracts/encode-call.ts";
import type { Replica } from "./replica.ts";

/** Finds the newest version of a path, with the imports that it was published with; none until the replica has read the log. */
export function publishedSources({ progress, state }: Replica): FindModule {
  if (!progress().isReady) return () => undefined;
  const { machine, checked } = state.machine.contracts;
  return (path) => checked.get(machine.names.get(path)?.current ?? "");
}
