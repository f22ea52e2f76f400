/** `juno backup`: copies a node's log and state, or a gateway's idempotency keys and deals, while it runs. */

import { existsSync, rmSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { flawOfState } from "../../cluster/replica/check-state.ts";
import { spansText } from "../../cluster/replica/spans.ts";
import { because } from "../../config/files/because.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { type Founding, readGenesisFile } from "../../config/files/genesis-file.ts";
import { dealFolderOf, type GatewayConfig, readGatewayConfig } from "../../config/gateway-config.ts";
import { commandLine } from "../../config/juno-command.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import type { Environment } from "../../config/settings/layers.ts";
import { backUpKeys, keysFileIn } from "../../gateway/commands/keys.ts";
import { backUpDeals, dealsFileIn } from "../../gateway/deals/store.ts";
import { backUp, waitForCertificate } from "../../ledger/backup/backup.ts";
import { explain } from "../../ledger/sqlite.ts";
import { loadEngine } from "../../pools/engine.ts";
import { encodeGenesis } from "../../wire/genesis.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { createProgress } from "../progress.ts";

export type BackupFlags = { readonly dir: string; readonly config?: string };

/** A working node needs a few ticks. */
const certificateMs = 5_000;

export async function backup(this: Context, { dir, config }: BackupFlags, node: string, file: string): Promise<void> {
  const { env, stderr, stdout } = this.process;
  const target = resolve(file);
  if (existsSync(target)) return fail(this, exitCodes.usage, `${target}: already exists; choose another name`);
  const files = config === undefined ? [node, join(dir, node)].map((folder) => join(folder, "config.toml")) : [config];
  const gateway = files
    .map((one) => readGatewayConfig(one, env, {}))
    .find(({ ok }) => ok || (config !== undefined && node === "gateway"));
  if (gateway?.ok === false) return fail(this, exitCodes.usage, gateway.reason);
  if (gateway?.ok) return backUpGateway(this, gateway.value.gateway, target);
  const source = sourceOf(config === undefined ? configOf(dir, node) : { ok: true, value: config }, env);
  if (!source.ok) return fail(this, exitCodes.usage, source.reason);
  const { name, data, genesisFile, genesis, clusterId: cluster } = source.value;
  const progress = createProgress(stderr, "entries");
  try {
    const [store, checkpoint] = [join(data, "ledger.sqlite"), join(data, "checkpoint")];
    const bytes = encodeGenesis(genesis);
    const stored = await waitForCertificate(store, certificateMs * source.value.timeoutScale);
    const made = backUp({ store, checkpoint, genesis: bytes, cluster, target, onProgress: progress.update });
    progress.finish();
    if (made === undefined) return fail(this, exitCodes.failed, `${name} has no committed entries yet`);
    const { first, last, stateIndex } = made;
    const { verify } = await loadEngine("openssl");
    // A checkpoint with a damaged index is left out of the copy.
    const flaw = flawOfState(stateIndex === 0 ? store : target, { genesis, verify });
    if (flaw !== undefined) {
      rmSync(target);
      const reason = flaw.replace(`the checkpoint in ${target}`, () => checkpoint);
      return fail(this, exitCodes.verification, `no backup was made: ${reason}; back up another node`);
    }
    const state = stateIndex === 0 ? "" : `, and the state at index ${stateIndex}`;
    stdout.write(`${target}: entries ${first} to ${last}${state}; ${megabytes(statSync(target).size)}\n`);
    if (last < stored) {
      const lacking = `${spansText([{ first: last + 1, last: stored }])}, for which ${name} has no commit certificate yet`;
      const advice = "Clients may have had their answers: back up again while the cluster runs";
      return fail(this, exitCodes.failed, `the backup is incomplete: it lacks ${lacking}. ${advice}`);
    }
    stderr.write(`Next: ${commandLine("audit", file, "--genesis", genesisFile)}\n`);
  } catch (error) {
    progress.finish();
    fail(this, exitCodes.failed, `no backup was made: ${because(error)}`);
  }
}

/** A gateway's history is not copied: the nodes' backups and archives have it. */
function backUpGateway(context: Context, { data, client }: GatewayConfig["gateway"], target: string): void {
  const deals = existsSync(dealsFileIn(data)) ? target.replace(/(\.sqlite)?$/, ".deals.sqlite") : undefined;
  if (deals !== undefined && existsSync(deals)) {
    fail(context, exitCodes.usage, `${deals}: already exists; choose another name`);
    return;
  }
  let source = dealsFileIn(data);
  try {
    if (deals !== undefined) backUpDeals(data, deals);
    source = keysFileIn(data);
    backUpKeys(data, target);
    context.process.stdout.write(`${target}: the gateway's idempotency keys; ${megabytes(statSync(target).size)}\n`);
    context.process.stderr.write(
      `To restore them, stop the gateway, delete keys.sqlite* in ${data}, and copy this file to ${keysFileIn(data)}. Leave the other files: they may have history that the nodes have pruned\n`,
    );
    if (deals === undefined) return;
    context.process.stdout.write(`${deals}: its private deals, not encrypted; ${megabytes(statSync(deals).size)}\n`);
    context.process.stderr.write(
      `Copy that one to ${dealsFileIn(data)}, and then run ${commandLine("deal", "restore")}. The cards in ${dealFolderOf(client)} belong with the client's key.\n`,
    );
  } catch (error) {
    if (deals !== undefined) rmSync(deals, { force: true });
    fail(context, exitCodes.failed, `no backup was made: ${explain(error, source)}`);
  }
}

type Source = Founding & {
  readonly name: string;
  readonly data: string;
  readonly genesisFile: string;
  readonly timeoutScale: number;
};

function sourceOf(found: Checked<string>, env: Environment): Checked<Source> {
  if (!found.ok) return found;
  const config = readNodeConfig(found.value, env, {});
  if (!config.ok) return config;
  const { name, data, genesis: genesisFile } = config.value.node;
  const founding = readGenesisFile(genesisFile);
  const { timeoutScale = 1 } = config.value.consensus;
  return founding.ok ? { ok: true, value: { ...founding.value, name, data, genesisFile, timeoutScale } } : founding;
}

/** The configuration of a node: by its name in the cluster's folder, or by its own folder. */
function configOf(dir: string, node: string): Checked<string> {
  const own = join(node, "config.toml");
  if (existsSync(own)) return { ok: true, value: own };
  const cluster = findCluster(dir);
  if (!cluster.ok) return cluster;
  const { nodes } = cluster.value;
  const config = nodes.find(({ name }) => name === node)?.config;
  if (config !== undefined) return { ok: true, value: config };
  const names = nodes.map(({ name }) => name).join(", ");
  return { ok: false, reason: `${node}: neither a node's folder nor a node of ${dir}, which has ${names}` };
}

function megabytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
