/** Finds the old cluster's newest members, since a log that ends early lists keys that have been revoked since. */
import { juno } from "../../../config/juno-command.ts";
import type { Survivor } from "../../../ledger/backup/survivor.ts";
import { encodeConfiguration } from "../../../wire/configuration.ts";
import { withNamesFrom } from "../../../wire/removed-names.ts";
import { type Configuration, sameBytes, textOfBytes } from "../../../wire/types.ts";
import type { OldCluster, StoredMembers } from "./old-cluster.ts";

type Options = Pick<OldCluster, "known" | "knownToMembers"> & { readonly onWarning: (text: string) => void };

/** Returns `inLog` itself if nothing is newer. Throws an error of one line. */
export function newestMembers(options: Options, leftOut: readonly Survivor[], inLog: Configuration): Configuration {
  const { known, knownToMembers, onWarning } = options;
  const later = [...inLedgers(leftOut, inLog), ...(known === undefined ? [] : [known])];
  const [found] = newestFirst(later).filter(({ configuration }) => configuration.index > inLog.index);
  const newest = found === undefined ? inLog : withNamesFrom(found.configuration, () => inLog);
  // A member's own service writes its file, and could name itself an admin there.
  const [unproven] = newestFirst(knownToMembers).filter(({ configuration }) => revokesKeyOf(newest, configuration));
  if (unproven !== undefined)
    throw new Error(
      `${unproven.file} has change #${unproven.configuration.index}, which revokes a key that the successor would accept: if you trust that file, copy it next to genesis.json, and otherwise delete it`,
    );
  if (found === undefined) return inLog;
  onWarning(`the log ends before change #${newest.index}: keys and read-only mode are taken from ${found.file}`);
  if (newest.rules > inLog.rules)
    onWarning(`the log ends under rules ${inLog.rules}: run ${juno} rules ${newest.rules} again`);
  return newest;
}

function newestFirst(stored: readonly StoredMembers[]): readonly StoredMembers[] {
  return stored.toSorted((a, b) => b.configuration.index - a.configuration.index);
}

/** A ledger proves its changes, so they count even if its entries are left out. Those of another fork do not. */
function inLedgers(leftOut: readonly Survivor[], inLog: Configuration): readonly StoredMembers[] {
  const bytes = encodeConfiguration(inLog);
  return leftOut
    .filter(({ configurations }) =>
      configurations.some((one) => sameBytes(encodeConfiguration(one.configuration), bytes)),
    )
    .flatMap(({ file, configurations }) =>
      configurations.slice(-1).map(({ configuration }) => ({ file, configuration })),
    );
}

function revokesKeyOf({ index, clients, admins }: Configuration, later: Configuration): boolean {
  const retired = new Set(later.retired.map(({ publicKey }) => textOfBytes(publicKey)));
  return later.index > index && [...clients, ...admins].some(({ publicKey }) => retired.has(textOfBytes(publicKey)));
}
