/** `juno recover`: creates a new cluster from one that has lost its quorum. */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { clusterPortsWarning, listenersOf } from "../../cluster/ops/init/ports-warning.ts";
import { findOldCluster, type OldCluster } from "../../cluster/ops/recover/old-cluster.ts";
import { type Recovered, recoverCluster } from "../../cluster/ops/recover/recover-cluster.ts";
import type { MemberChoices } from "../../cluster/ops/recover/successor-members.ts";
import { spansText, uncovered } from "../../cluster/replica/spans.ts";
import {
  type LoadedApplication,
  loadApplication,
  loadForReplay,
  loadNamedVersions,
  replacementLines,
} from "../../config/files/application-file.ts";
import { because } from "../../config/files/because.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { hasDeals } from "../../config/gateway-config.ts";
import { commandLine } from "../../config/juno-command.ts";
import { carryKeysOver, keysFileIn } from "../../gateway/commands/keys.ts";
import { backUpDeals, dealsFileIn } from "../../gateway/deals/store.ts";
import { copyHistory } from "../../gateway/replica/history/copy-history.ts";
import { openResultsCopies } from "../../gateway/replica/history/results-copy.ts";
import { eraFolder, markOf } from "../../gateway/replica/history/volume-files.ts";
import { isDamage } from "../../ledger/backup/survivor.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { thresholdOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Checked, Genesis, Member } from "../../wire/types.ts";
import { type FoundingFlags, nodesDefault } from "../cluster/init.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { runImport } from "../gateway/gateway-history.ts";
import { visible } from "../print-data.ts";
import { createProgress } from "../progress.ts";

export type RecoverFlags = Omit<FoundingFlags, "clients"> &
  Omit<MemberChoices, "nodes"> & {
    readonly onlyNamed?: boolean;
    readonly writable?: boolean;
    readonly tls?: boolean;
    readonly hosts?: readonly string[];
    readonly genesis?: string;
    readonly replayWith?: readonly string[];
  };

export async function recover(this: Context, flags: RecoverFlags, ...paths: string[]): Promise<void> {
  const { stdout, stderr, env } = this.process;
  const found = findOldCluster(paths, flags.genesis, env);
  if (!found.ok) return fail(this, exitCodes.usage, found.reason);
  const old = flags.onlyNamed || hasSeenFork(found.value) ? found.value : withNearbyCopies(found.value);
  const application = await loadApplications(old.genesis, flags);
  if (!application.ok) return fail(this, exitCodes.usage, application.reason);
  const progress = createProgress(stderr, "entries");
  const { verify } = await loadEngine("simd");
  const nodes = flags.nodes ?? flags.hosts?.length ?? nodesDefault;
  const { genesis, ...founding } = flags;
  const onWarning = (text: string): void => void stderr.write(`warning: ${visible(text)}\n`);
  using opened = new DisposableStack();
  const copiesIn = (data: string) => openResultsCopies(data, clusterIdOf(sha256, old.genesis), opened);
  const made = await recoverCluster({
    ...founding,
    ...old,
    application: application.value,
    replicaCopies: old.replicas.flatMap(copiesIn),
    nodes,
    verify,
    onProgress: progress.update,
    onWarning,
    copyGatewayKeys: (from, to, index) => copyGatewayKeys(from, to, index, onWarning),
  });
  progress.finish();
  if (!made.ok) return fail(this, made.isUsage ? exitCodes.usage : exitCodes.failed, made.reason);
  stdout.write(
    `${[...summary(made.value), ...replacementLines().map(visible), ...keysInForce(made.value)].join("\n")}\n`,
  );
  // The successor's own part of the history begins with its module.
  if (application.value !== undefined) await loadApplication(application.value);
  const { layout } = made.value;
  const files = gatewayFiles(old, made.value);
  const lines = [
    `carried over: the state, with ${layout.application ? "the application's data" : "all contracts and balances"}, and the members`,
    ...files.map(({ what, isCarried }) => `${isCarried ? "" : "NOT "}carried over: the gateway's ${what}`),
    ...(await carryHistory(this, old, made.value)),
    ...addresses(layout, flags.hosts),
  ];
  stdout.write(`${lines.join("\n")}\n`);
  stderr.write(clusterPortsWarning(layout));
  stderr.write(`Never start the old cluster's nodes again. Next: ${commandLine("up", "--dir", flags.dir)}\n`);
  if (made.value.lost.length > 0) this.process.exitCode = exitCodes.failed;
  for (const { loss } of files) if (loss !== undefined) fail(this, exitCodes.failed, loss);
}

/** After a fork there are two logs, so only the named sources count: they are the operator's choice between them. */
function hasSeenFork({ nearby }: OldCluster): boolean {
  return nearby.replicas.some((data) => markOf(data, "forked") !== undefined);
}

function withNearbyCopies(old: OldCluster): OldCluster {
  const { nearby, ledgers } = old;
  const archives = [...new Set([...old.archives, ...nearby.archives])].filter((file) => !ledgers.includes(file));
  return { ...old, archives, replicas: [...new Set([...old.replicas, ...nearby.replicas])] };
}

/** A missing or damaged file does not prevent the recovery. */
function copyGatewayKeys(from: string, to: string, index: number, warn: (text: string) => void): void {
  const unlessDamaged = (file: string, copy: () => void): void => {
    try {
      if (existsSync(file)) copy();
    } catch (error) {
      if (!isDamage(error)) throw error;
      warn(`${file} is damaged`);
    }
  };
  unlessDamaged(dealsFileIn(from), () => backUpDeals(from, dealsFileIn(to)));
  unlessDamaged(keysFileIn(from), () => {
    const lost = carryKeysOver(from, to, index);
    if (lost > 0) warn(`the log lacks ${lost} of the commands that the gateway answered: callers can repeat them`);
  });
}

/** A file of the old gateway that the ledger cannot replace. `loss` is set if the successor needs the file and lacks it. */
type GatewayFile = { readonly what: string; readonly isCarried: boolean; readonly loss: string | undefined };

function gatewayFiles({ gateway }: OldCluster, { layout, senders }: Recovered): GatewayFile[] {
  if (gateway === undefined) return [];
  const { data, client } = gateway.config.gateway;
  const check = (what: string, fileIn: typeof keysFileIn, isNeeded: boolean, ifLost: string): GatewayFile => {
    const isCarried = existsSync(fileIn(gatewayDataOf(layout)));
    const remedy = existsSync(layout.gateway)
      ? `put the file or its backup at ${fileIn(data)}`
      : `put the key of the gateway's client into ${dirname(client)}, do not name that client with --without`;
    const loss = `The successor lacks the gateway's ${what}. Before you start it, ${remedy}, and recover again into another folder. ${ifLost}`;
    return { what, isCarried, loss: isNeeded && !isCarried ? loss : undefined };
  };
  const repeats = "Otherwise a repeated request pays again, so callers must first look for their commands in the log.";
  const restore = `Otherwise ${commandLine("deal", "restore")} gets only the deals that partners have.`;
  const isParty = hasDeals(client) || existsSync(dealsFileIn(data));
  return [
    // If the gateway's client has no command in the log, no request can take effect twice.
    check("idempotency keys", keysFileIn, senders.has(gateway.client), repeats),
    ...(isParty ? [check("private deals", dealsFileIn, true, restore)] : []),
  ];
}

function gatewayDataOf({ gateway }: ClusterLayout): string {
  return join(dirname(gateway), "data");
}

/** Loads the module that replays the old log, and returns that of the successor. */
async function loadApplications(
  old: Genesis,
  { application, replayWith = [] }: RecoverFlags,
): Promise<Checked<LoadedApplication | undefined>> {
  if (replayWith.length === 0) {
    const named = await loadNamedVersions(old, application === undefined ? [] : [application]);
    if (!named.ok) return named;
    return application === undefined ? { ok: true, value: undefined } : loadApplication(application);
  }
  if (old.application === undefined || application === undefined)
    return {
      ok: false,
      reason: "--replay-with: needs a cluster that runs an application, and its new version as --application",
    };
  const next = await loadApplication(application);
  const replaying = await loadForReplay(replayWith, old);
  return replaying.ok ? next : replaying;
}

/** Gives the successor's gateway the earlier entries, and says what carries over. The cluster is complete without them. */
async function carryHistory(context: Context, old: OldCluster, { layout, index }: Recovered): Promise<string[]> {
  const advice = commandLine(
    "gateway",
    "import",
    "OLD_FILES",
    "--genesis",
    "OLD_GENESIS",
    "--config",
    "GATEWAY_CONFIG",
  );
  const without = (what: string): string => `NOT carried over: ${what}. To add them: ${advice}`;
  const founding = readGenesisFile(layout.genesis);
  if (old.gateway === undefined || !existsSync(layout.gateway) || !founding.ok)
    return [without("earlier statements and receipts, since there is no gateway")];
  const [data, cluster] = [gatewayDataOf(layout), clusterIdOf(sha256, old.genesis)];
  const { data: own, keepEntries = 0 } = old.gateway.config.gateway;
  const lines: string[] = [];
  try {
    for (const from of new Set([own, ...old.replicas])) copyHistory(from, data, cluster);
    const { lacked } = await runImport(context, {
      data,
      genesis: founding.value.genesis,
      geneses: [old.genesis],
      files: [...old.ledgers, ...old.archives],
      skipsPruned: keepEntries > 0,
    });
    const kept = uncovered({ first: 1, last: index }, lacked);
    if (kept.length > 0) {
      const unless = keepEntries > 0 ? ", as far as the gateway's keepEntries has left them" : "";
      lines.push(
        `carried over: the statements and receipts of ${spansText(kept)}${unless}`,
        `  earlier receipts verify against the earlier genesis: ${join(eraFolder(data, cluster), "genesis.json")}`,
      );
    }
    return lacked.length === 0 ? lines : [...lines, without(`the statements and receipts of ${spansText(lacked)}`)];
  } catch (error) {
    context.process.exitCode = exitCodes.failed;
    return [...lines, without(`earlier statements and receipts (${visible(because(error))})`)];
  }
}

function summary({ layout, index, commitIndex, validators, needed, missing, lost }: Recovered): string[] {
  const locked = index - commitIndex;
  const more = locked === 0 ? "" : `; it is unknown whether the last ${locked} were committed`;
  return [
    `${layout.genesis}: continues after index ${index}${more}`,
    lost.length > 0
      ? `COMMANDS ARE LOST: ${spansText(lost)}; to keep them, recover again with a further backup, archive or gateway`
      : validators >= needed
        ? `every command that was answered is in it, if ${needed} of these ${validators} validators were honest`
        : `COMMANDS MAY BE LOST: ${validators} of the ${needed} validators that would show every answered command`,
    ...(missing.length === 0 ? [] : [`no source has a sound copy of ${spansText(missing)}`]),
  ];
}

function addresses(layout: ClusterLayout, hosts: readonly string[] = []): string[] {
  const lines = listenersOf(layout).map(({ name, urls }, i) => {
    const settings = Object.entries(urls).map(([setting, url]) => `${setting} ${url}`);
    return `  ${name}${hosts[i] === undefined ? "" : ` on ${hosts[i].trim()}`}: ${settings.join(", ")}`;
  });
  return ["addresses; for other ports, recover with --base-port:", ...lines];
}

function keysInForce({ layout, configuration }: Recovered): string[] {
  const { admins, clients, readOnly } = configuration;
  const isHere = ({ name }: Member): boolean => existsSync(join(layout.dir, name));
  const line = (role: string, member: Member): string =>
    `  ${Buffer.from(member.publicKey).toString("hex")}  ${role} ${member.name}${isHere(member) ? "" : " (its key is not here)"}`;
  const [here, needed] = [admins.filter(isHere).length, thresholdOf(configuration)];
  const lack = `${here} of the ${needed} admins' keys that a change needs are here; if the others are lost, recover with --admins`;
  return [
    "keys in force; if one was revoked after the log's end, recover with --without NAME, or keep its name with keys rotate NAME --stolen:",
    ...admins.map((one) => line("admin", one)),
    ...clients.map((one) => line("client", one)),
    ...(admins.length > 0 && here < needed ? [lack] : []),
    ...(readOnly === "" ? [] : [`READ-ONLY, as the old cluster was; to end it: ${commandLine("readonly", "off")}`]),
  ];
}
