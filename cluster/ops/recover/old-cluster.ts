/** Finds what a recovery needs of the old cluster: ledgers, the genesis, and the keys and settings of its members. */
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readAdminConfig } from "../../../config/admin-config.ts";
import { readClientConfig } from "../../../config/client-config.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { readKeyFile } from "../../../config/files/key-file.ts";
import { configurationIn, readKnownConfiguration } from "../../../config/files/known-configuration.ts";
import { configsIn } from "../../../config/files/member-folders.ts";
import { nextKeyFile } from "../../../config/files/next-key.ts";
import { type GatewayConfig, readGatewayConfig } from "../../../config/gateway-config.ts";
import { type NodeConfig, readNodeConfig } from "../../../config/node-config.ts";
import type { Environment } from "../../../config/settings/layers.ts";
import type { TlsPaths } from "../../../config/settings/tls-setting.ts";
import { readBackup } from "../../../ledger/backup/restore.ts";
import type { KeyPair } from "../../../pools/public-key.ts";
import type { Checked, Configuration, Genesis } from "../../../wire/types.ts";
import { archivesIn } from "../../replica/log-copy.ts";
import { tlsPathsIn } from "../../tls/member-tls.ts";

export type OldCluster = {
  readonly ledgers: readonly string[];
  /** Those of the named nodes and folders. */
  readonly archives: readonly string[];
  /** The data folders of the gateways that were named as sources. */
  readonly replicas: readonly string[];
  /** The copies of the log that the members next to the genesis have, whether or not they were named. */
  readonly nearby: Pick<OldCluster, "archives" | "replicas">;
  readonly genesis: Genesis;
  /** Keys of clients and admins that get a folder in the new cluster; the others keep theirs elsewhere. */
  readonly keys: readonly KeyPair[];
  /** The survivors first. */
  readonly nodeConfigs: readonly NodeConfig[];
  readonly tlsPaths: readonly TlsPaths[];
  /** The newest configuration that the operator's commands have stored next to the genesis. */
  readonly known: StoredMembers | undefined;
  /** Those in the folders of the members. */
  readonly knownToMembers: readonly StoredMembers[];
  readonly gateway: OldGateway | undefined;
  /** Why members' files next to the genesis do not carry over. */
  readonly flaws: readonly string[];
};

export type StoredMembers = { readonly file: string; readonly configuration: Configuration };

/** With the id of its client. */
export type OldGateway = { readonly config: GatewayConfig; readonly client: number };

type Found = {
  readonly config?: NodeConfig;
  readonly ledger?: string;
  readonly archives?: readonly string[];
  readonly replica?: string;
  readonly genesisFile?: string;
  readonly genesis?: Genesis;
};

/** `paths` are folders of nodes or gateways, their data folders, or ledger files. `genesisFile` is needed if none of them leads to one. */
export function findOldCluster(
  paths: readonly string[],
  genesisFile: string | undefined,
  env: Environment,
): Checked<OldCluster> {
  const found: Found[] = [];
  for (const path of paths) {
    const one = findLedger(resolve(path), env);
    if (!one.ok) return one;
    found.push(one.value);
  }
  const file = genesisFile ?? found.find((one) => one.genesisFile !== undefined)?.genesisFile;
  const inBackup = found.find((one) => one.genesis !== undefined)?.genesis;
  const sources = {
    ledgers: found.flatMap(({ ledger }) => ledger ?? []),
    archives: [...new Set(found.flatMap(({ archives = [] }) => archives))],
    replicas: found.flatMap(({ replica }) => replica ?? []),
  };
  if (file === undefined && inBackup !== undefined) {
    return {
      ok: true,
      value: {
        ...sources,
        genesis: inBackup,
        nearby: { archives: [], replicas: [] },
        keys: [],
        nodeConfigs: [],
        tlsPaths: [],
        known: undefined,
        knownToMembers: [],
        gateway: undefined,
        flaws: [
          "a backup has no keys or settings: to carry over the members' folders, recover again with --genesis and the genesis.json next to them",
        ],
      },
    };
  }
  if (file === undefined) return { ok: false, reason: "name the old cluster's genesis.json with --genesis FILE" };
  const founding = readGenesisFile(file);
  if (!founding.ok) return founding;
  const { genesis, clusterId } = founding.value;
  const storedIn = (folder: string): StoredMembers | undefined => {
    const inForce = readKnownConfiguration(configurationIn(folder), clusterId);
    return inForce && { file: configurationIn(folder), configuration: inForce.configuration };
  };
  const known = storedIn(dirname(file));
  const knownToMembers = configsIn(dirname(file))
    .map((config) => storedIn(dirname(config.file)))
    .filter((stored) => stored !== undefined);
  const survivors = found.flatMap(({ config }) => config ?? []);
  return {
    ok: true,
    value: { ...sources, genesis, known, knownToMembers, ...membersIn(dirname(file), survivors, env) },
  };
}

/** Its `archiveFolder` may also have those of other clusters. */
export function archivesOfNode({ node, log }: NodeConfig): readonly string[] {
  const founding = readGenesisFile(node.genesis);
  const id = founding.ok ? Buffer.from(founding.value.clusterId).toString("hex", 0, 4) : "";
  const moved = log.archiveFolder === undefined ? [] : archivesIn(log.archiveFolder);
  return [...archivesIn(node.data), ...moved.filter((file) => dirname(file).endsWith(id))];
}

function findLedger(path: string, env: Environment): Checked<Found> {
  const config = join(path, "config.toml");
  const gateway = readGatewayConfig(config, env, {});
  if (gateway.ok) {
    const client = readClientConfig(gateway.value.gateway.client, env, {});
    return {
      ok: true,
      value: { replica: gateway.value.gateway.data, ...(client.ok && { genesisFile: client.value.client.genesis }) },
    };
  }
  if (existsSync(join(path, "results.sqlite"))) return { ok: true, value: { replica: path } };
  if (existsSync(config)) {
    const read = readNodeConfig(config, env, {});
    if (!read.ok) return read;
    const { data, genesis } = read.value.node;
    return {
      ok: true,
      value: {
        ledger: join(data, "ledger.sqlite"),
        archives: archivesOfNode(read.value),
        genesisFile: genesis,
        config: read.value,
      },
    };
  }
  const inFolder = join(path, "ledger.sqlite");
  const archives = archivesIn(path);
  if (existsSync(inFolder)) return { ok: true, value: { ledger: inFolder, archives } };
  if (archives.length > 0) return { ok: true, value: { archives } };
  if (!existsSync(path)) return { ok: false, reason: `${path}: there is no such file or folder` };
  const backup = readBackup(path);
  return { ok: true, value: backup.ok ? { ledger: path, genesis: backup.value.genesis } : { ledger: path } };
}

/** A damaged file of one member does not prevent a recovery. */
function membersIn(
  dir: string,
  survivors: readonly NodeConfig[],
  env: Environment,
): Omit<OldCluster, "ledgers" | "archives" | "replicas" | "genesis" | "known" | "knownToMembers"> {
  const flaws: string[] = [];
  const usable = <T>(read: Checked<T>): T[] => {
    if (!read.ok) flaws.push(read.reason);
    return read.ok ? [read.value] : [];
  };
  const configs = configsIn(dir);
  const filesOf = (kind: string): string[] => configs.filter(({ section }) => section === kind).map(({ file }) => file);
  const nodes = [...survivors, ...filesOf("node").flatMap((file) => usable(readNodeConfig(file, env, {})))];
  const clients = filesOf("client").flatMap((file) => usable(readClientConfig(file, env, {})));
  const admins = filesOf("admin").flatMap((file) => usable(readAdminConfig(file, env, {})));
  const gateways = filesOf("gateway").flatMap((file) => usable(readGatewayConfig(file, env, {})));
  const nearby = {
    archives: nodes.flatMap((one) => [join(one.node.data, "ledger.sqlite"), ...archivesOfNode(one)]).filter(existsSync),
    replicas: gateways.map((one) => one.gateway.data).filter((data) => existsSync(join(data, "results.sqlite"))),
  };
  const [gateway, ...more] = gateways.flatMap((config) =>
    usable(readClientConfig(config.gateway.client, env, {})).map(({ client }) => ({ config, client: client.id })),
  );
  for (const { config } of more)
    flaws.push(`only one gateway carries over, and not the one with ${config.gateway.data}`);
  const keys = [...clients.map(({ client }) => client), ...admins.map(({ admin }) => admin)].flatMap(
    ({ key, passphraseCommand }) =>
      [key, nextKeyFile(key)].filter(existsSync).flatMap((file) => usable(readKeyFile(file, passphraseCommand))),
  );
  return { nearby, keys, nodeConfigs: nodes, tlsPaths: tlsPathsIn({ admins, clients, nodes }), gateway, flaws };
}
