/** Opens a replica's entries and its state. Entries that it cannot continue are set aside as a volume, and never deleted. */
import { join } from "node:path";
import type { HostOptions } from "../../cluster/replica/catch-up-host.ts";
import { sha256 } from "../../pools/sha256.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { adoptInterim } from "../migrations/adopt-interim.ts";
import { markOf, resultsName, setAside } from "./history/volume-files.ts";
import { Discontinued, openReplicaState, type ReplicaState } from "./replica-state.ts";
import { type Beginning, openResults, type Results } from "./results.ts";
import { Damaged } from "./results-file.ts";

export type FilesOptions = Pick<HostOptions, "genesis" | "verify" | "folder" | "onNote"> & {
  /** The open entries of the folder, if it is a volume. The caller closes them. */
  readonly volume?: Results;
  /** The file of the application's first version. With it, the replica waits for a missing version instead of failing. */
  readonly application?: string | undefined;
};

export const repairNote = "that part is computed again. If this recurs, check the disk";
/** Of one start. After the first, the file is a new one. */
const triesMax = 3;

/** `onFailure` is only called later. */
export function openReplicaFiles(
  options: FilesOptions,
  onFailure: (error: unknown) => void,
): { readonly results: Results; readonly state: ReplicaState } {
  const { folder, volume, onNote } = options;
  const warn = (text: string): void => onNote("warn", text);
  const stateOf = (results: Results): ReplicaState => openReplicaState({ ...options, results, warn, onFailure });
  if (volume !== undefined) return { results: volume, state: stateOf(volume) };
  const cluster = clusterIdOf(sha256, options.genesis);
  adoptInterim(folder, cluster);
  if (markOf(folder, "unused") !== undefined)
    warn(`the log is read again; the gateway's former copy is in ${setAside(folder, cluster, { isWhole: true })}`);
  let beginning: Beginning | undefined;
  for (let triesLeft = triesMax; ; triesLeft--) {
    const found: Damaged[] = [];
    let onDamage = (damage: Damaged): void => void found.push(damage);
    try {
      using opened = new DisposableStack();
      const results = openResults(join(folder, resultsName), cluster, (damage) => onDamage(damage));
      opened.defer(results.close);
      if (beginning !== undefined) results.begin(beginning);
      const state = stateOf(results);
      opened.defer(() => void state.close());
      // The search for a checkpoint goes on after errors.
      for (const damage of found) throw damage;
      opened.move();
      onDamage = onFailure;
      return { results, state };
    } catch (thrown) {
      const [error = thrown] = found;
      if (triesLeft === 0 || !(error instanceof Damaged || error instanceof Discontinued)) throw error;
      beginning = error instanceof Discontinued ? error.next : undefined;
      if (!(error instanceof Discontinued)) warn(`${error.message}; ${repairNote}`);
      else onNote("info", `the entries up to ${error.last} are kept in ${setAside(folder, cluster, error)}`);
    }
  }
}
