/** Reads the files that `juno verify` trusts: the genesis, and the newest configuration of its cluster on this machine. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { readGenesisFile, renderGenesis } from "../../config/files/genesis-file.ts";
import { configurationIn, readKnownConfiguration } from "../../config/files/known-configuration.ts";
import { configsIn } from "../../config/files/member-folders.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { withConfiguration } from "../../sdk/members.ts";
import { configurationFileOf } from "../../wire/configuration-json.ts";
import { type Checked, type Digest, sameBytes } from "../../wire/types.ts";

export type TrustFlags = { readonly dir: string; readonly genesis?: string; readonly configuration?: string };

/** `genesis` includes the configuration, if there is a file of one. */
type Trusted = { readonly genesis: GenesisFile; readonly configurationFile: string | undefined };

export function readTrusted(flags: TrustFlags): Checked<Trusted> {
  const genesisFile = flags.genesis ?? join(flags.dir, "genesis.json");
  const founding = readGenesisFile(genesisFile, "name your own copy with --genesis");
  if (!founding.ok) return founding;
  const { clusterId } = founding.value;
  const genesis: GenesisFile = JSON.parse(renderGenesis(founding.value.genesis));
  const named = [flags.configuration ?? [], [configurationIn(dirname(genesisFile))].filter(existsSync)].flat();
  // Going on without it would accept receipts that the reader expects to be refused.
  const unusable = named.find((file) => readKnownConfiguration(file, clusterId) === undefined);
  if (unusable !== undefined) {
    const reason = `${unusable} is missing, damaged or from another cluster: copy a member's configuration.json there`;
    return { ok: false, reason };
  }
  const [newest] = [...named, ...filesOfMembers(flags.dir, clusterId)]
    .flatMap((file) => {
      const inForce = readKnownConfiguration(file, clusterId);
      return inForce === undefined ? [] : [{ file, inForce }];
    })
    .sort((a, b) => b.inForce.origin.index - a.inForce.origin.index);
  const both = newest && withConfiguration(genesis, configurationFileOf(clusterId, newest.inForce));
  return { ok: true, value: { genesis: both ?? genesis, configurationFile: newest?.file } };
}

/** Where the members in a folder of this cluster keep the newest configuration that they have verified. */
function filesOfMembers(dir: string, cluster: Digest): readonly string[] {
  const founding = readGenesisFile(join(dir, "genesis.json"));
  if (!founding.ok || !sameBytes(founding.value.clusterId, cluster)) return [];
  return [dir, ...configsIn(dir).map(({ file }) => dirname(file))].map(configurationIn);
}
