/** Finds the old cluster's newest members, since a log that ends early lists keys that have been revoked since. */
import { basename } from "node:path";
import { juno } from "../../../config/juno-command.ts";
import { openSurvivor } from "../../../ledger/backup/survivor.ts";
import { withNamesFrom } from "../../../wire/removed-names.ts";
import { type Configuration, textOfBytes, type VerifySignature } from "../../../wire/types.ts";
import type { OldCluster, StoredMembers } from "./old-cluster.ts";

type Options = Pick<OldCluster, "genesis" | "known" | "knownToMembers" | "nearby" | "ledgers"> & {
  readonly verify: VerifySignature;
  readonly onWarning: (text: string) => void;
};

/** Returns `inLog` itself if nothing is newer. Throws an error of one line. */
export function newestMembers(options: Options, inLog: Configuration): Configuration {
  const { known, knownToMembers, onWarning } = options;
  const later = [...inNearbyLedgers(options), ...(known === undefined ? [] : [known])];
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

/** A ledger proves its changes, so they count even if its entries are left out. */
function inNearbyLedgers({ nearby, ledgers, genesis, verify }: Options): readonly StoredMembers[] {
  const files = nearby.archives.filter((file) => basename(file) === "ledger.sqlite" && !ledgers.includes(file));
  return [...new Set(files)].flatMap((file) => {
    const opened = openSurvivor(file, genesis, verify, "end");
    if (!opened.ok) return [];
    opened.value.close();
    return opened.value.configurations.slice(-1).map(({ configuration }) => ({ file, configuration }));
  });
}

function revokesKeyOf({ index, clients, admins }: Configuration, later: Configuration): boolean {
  const retired = new Set(later.retired.map(({ publicKey }) => textOfBytes(publicKey)));
  return later.index > index && [...clients, ...admins].some(({ publicKey }) => retired.has(textOfBytes(publicKey)));
}
