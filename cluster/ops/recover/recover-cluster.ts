/**
 * Creates a successor of a cluster that has lost its quorum forever: new validators, and the log, state, clients and admins of the
 * cluster before. Source: docs/operating/recovery.md.
 */

import { copyFileSync, mkdirSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { type LoadedApplication, MissingApplication } from "../../../config/files/application-file.ts";
import { because } from "../../../config/files/because.ts";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { juno } from "../../../config/juno-command.ts";
import { syncFile } from "../../../ledger/backup/copy-log.ts";
import { historyToContinue } from "../../../ledger/backup/history-to-continue.ts";
import type { KeyPair } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { approversOf, configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf, originIndexOf } from "../../../wire/genesis.ts";
import { quorumOf } from "../../../wire/quorum.ts";
import {
  type Checked,
  type Configuration,
  type Genesis,
  sameBytes,
  type VerifySignature,
} from "../../../wire/types.ts";
import type { LogCopy } from "../../replica/log-copy.ts";
import { createNodeStateMachine } from "../../replica/node-state-machine.ts";
import { soundLogs } from "../../replica/sound-logs.ts";
import { type Span, uncovered } from "../../replica/spans.ts";
import { firstChangeOf } from "../init/first-change.ts";
import { type InitOptions, spansMachines } from "../init/init-cluster.ts";
import { writeCluster } from "../init/write-cluster.ts";
import { settingsOfNode, tlsOfSuccessor, usedTls, writeOldGateway } from "./carry-over.ts";
import { type ContinuedState, continueState, noStateText } from "./continue-state.ts";
import { newestMembers } from "./newest-members.ts";
import type { OldCluster } from "./old-cluster.ts";
import { copiesOn, type OldSources, openOldSources } from "./old-sources.ts";
import { markReclaimed } from "./reclaimed-keys.ts";
import { type MemberChoices, successorMembers } from "./successor-members.ts";

export type RecoverOptions = Omit<InitOptions, "clients" | "gateway" | "application"> &
  OldCluster &
  MemberChoices & {
    /** The successor's module. */
    readonly application?: LoadedApplication | undefined;
    /** Ends read-only mode. */
    readonly writable?: boolean;
    /** The entries in `replicas`. */
    readonly replicaCopies: readonly LogCopy[];
    readonly verify: VerifySignature;
    /** Copies the idempotency keys and the deals from one gateway's data folder to another's, whose log ends at `index`. */
    readonly copyGatewayKeys: (from: string, to: string, index: number) => void;
    readonly onProgress: (applied: number, total: number) => void;
    /** Called for each checkpoint that is refused, and each setting that does not carry over. */
    readonly onWarning: (text: string) => void;
  };

export type Recovered = {
  readonly layout: ClusterLayout;
  /** The successor's members and mode. */
  readonly configuration: Configuration;
  /** The last entry whose effect the successor has. */
  readonly index: number;
  /** The last one of them that is known to be committed; those above it may have been. */
  readonly commitIndex: number;
  /** Entries that no source proves. The state has the effects of those up to `index`. */
  readonly missing: readonly Span[];
  /** Committed entries after `index`, which cannot be applied because an earlier one is missing. */
  readonly lost: readonly Span[];
  /** The number of validators whose ledgers were read, and how many honest ones show every commit. */
  readonly validators: number;
  readonly needed: number;
  readonly senders: ContinuedState["senders"];
};

export async function recoverCluster(
  options: RecoverOptions,
): Promise<Checked<Recovered> & { readonly isUsage?: true }> {
  const { genesis, verify, onProgress } = options;
  try {
    using opened = new DisposableStack();
    const scratch = opened.use(mkdtempDisposableSync(join(tmpdir(), "juno-recover-"))).path;
    const sources = openOldSources(options, opened);
    const { survivors } = sources;
    const chosen = survivors.length === 0 ? undefined : historyToContinue(survivors);
    if (chosen?.ok === false) return chosen;
    const history = chosen?.value;
    const copies = [...copiesOn(history, sources.copies), ...options.replicaCopies];
    const known = history && { ...history.end, isEnd: false };
    const { logs, folders, forks } = soundLogs({ ...sources, genesis, verify, copies, scratch, known, onProgress });
    for (const { file, index } of forks)
      throw new Error(
        `${file} and another source have committed different entries by index ${index}: only a person can choose; name only the sources of one log, and add --only-named`,
      );
    const last = logs[0]?.last ?? 0;
    const commitIndex = last === history?.end.index ? history.commitIndex : last;
    const proven = logs.map((log) => ({ first: log.base + 1, last: log.last }));
    // Only damage is a reason to give up committed entries: a pruned log just needs another source.
    for (const log of sources.isDamaged ? logs.filter((one) => one.last > 0) : logs.slice(0, 1)) {
      using state = continueState({ ...options, log, folders, scratch });
      if (state === undefined) continue;
      const missing = uncovered({ first: originIndexOf(genesis) + 1, last }, proven);
      const lost = log.last < last ? [{ first: log.last + 1, last }] : [];
      return await found(options, sources, state, {
        scratch,
        commitIndex: Math.min(commitIndex, log.last),
        missing,
        lost,
      });
    }
    return { ok: false, reason: noStateText(history?.source.file ?? "the sound part of the log", logs[0]?.base ?? 0) };
  } catch (error) {
    if (!(error instanceof MissingApplication)) return { ok: false, reason: because(error) };
    const reason = `the old log needs the application with SHA-256 ${error.hash}: name each of its versions with --replay-with FILE, or replace this one with --replay-with ${error.hash}=FILE. See docs/clients/state-machine.md, A new version and Mistakes`;
    return { ok: false, reason, isUsage: true };
  }
}

async function found(
  options: RecoverOptions,
  { survivors, leftOut }: OldSources,
  state: ContinuedState,
  { scratch, ...facts }: Pick<Recovered, "commitIndex" | "missing" | "lost"> & { readonly scratch: string },
): Promise<Checked<Recovered>> {
  const before = state.configuration;
  const { index, hash } = state.end;
  const newest = newestMembers(options, leftOut, before);
  const ids = new Set(before.validators.map(({ id }) => id));
  const validators = new Set(survivors.flatMap(({ isStore, node }) => (isStore && ids.has(node) ? node : []))).size;
  const needed = ids.size - quorumOf(ids.size) + 1;
  const { members, keys, ...chosen } = successorMembers(newest, index, options);
  const mayLackCommands = validators < needed || facts.lost.length > 0 || newest !== before;
  const { retired, warnings } =
    options.genesis.application === undefined
      ? markReclaimed({ ...members, ...chosen }, { inLog: before, policyOf: state.policyOf, mayLackCommands })
      : { retired: chosen.retired, warnings: [] };
  for (const warning of [...chosen.warnings, ...warnings]) options.onWarning(warning);
  const checkpoint = join(scratch, "checkpoint");
  const cluster = clusterIdOf(sha256, options.genesis);
  const origin = { cluster, index, hash, root: new Uint8Array(32), rules: before.rules, retired };
  const { application, onWarning: warn } = options;
  // Throws before anything is written if a new version cannot read the old state.
  if (application !== undefined)
    createNodeStateMachine(cluster, before, state.snapshot(), {
      first: bytesToHex(application.hash),
      moduleOf: () => application,
      warn,
    });
  const draft = {
    ...members,
    ...(application && { application: application.hash }),
    name: options.name ?? options.genesis.name,
    origin,
  };
  const readOnly = options.writable ? "" : newest.readOnly;
  const configuration = { ...configurationOf(draft), readOnly };
  const genesis = { ...draft, origin: { ...origin, root: await state.write(checkpoint, configuration) } };
  const withTls = options.tls ?? (usedTls(options, newest) || spansMachines(options));
  const layout = await writeSuccessor(options, {
    genesis,
    keys: [...keys, ...options.keys],
    checkpoint,
    readOnly,
    withTls,
  });
  if (!layout.ok) return layout;
  const { senders } = state;
  return { ok: true, value: { layout: layout.value, configuration, index, ...facts, validators, needed, senders } };
}

type Plan = {
  readonly genesis: Genesis;
  readonly keys: readonly KeyPair[];
  /** The file with the state. */
  readonly checkpoint: string;
  readonly readOnly: string;
  readonly withTls: boolean;
};

async function writeSuccessor(options: RecoverOptions, plan: Plan): Promise<Checked<ClusterLayout>> {
  const { genesis, keys, readOnly } = plan;
  const { onWarning, nodeConfigs } = options;
  const canSign = approversOf(configurationOf(genesis)).some(({ publicKey }) =>
    keys.some((one) => sameBytes(one.publicKey, publicKey)),
  );
  if (readOnly !== "" && !canSign) {
    const ways = "copy an admin's folder next to genesis.json, or add --admins 1 or --writable";
    return {
      ok: false,
      reason: `the old cluster is read-only, and keeping it read-only needs an admin's key: ${ways}`,
    };
  }
  for (const flaw of options.flaws) onWarning(flaw);
  if (nodeConfigs.length === 0) onWarning("no node's config.toml is here: set keepEntries and other settings again");
  if (nodeConfigs.some(({ node }) => node.passphraseCommand !== undefined))
    onWarning(`the new nodes' keys are not encrypted: set passphraseCommand for each, and run ${juno} keys encrypt`);
  const settings = {
    ...options,
    gateway: false,
    tls: plan.withTls ? await tlsOfSuccessor(options, onWarning) : undefined,
    firstChange: readOnly === "" ? undefined : firstChangeOf(genesis, { $case: "readOnly", value: readOnly }, keys),
    settingsOf: (id: number) => settingsOfNode(options, id),
    complete: (layout: ClusterLayout) => writeData(options, plan, layout),
  };
  return writeCluster(settings, genesis, keys);
}

async function writeData(options: RecoverOptions, { genesis, checkpoint }: Plan, layout: ClusterLayout): Promise<void> {
  const createData = (dir: string): string => {
    const file = join(dir, "data", "checkpoint");
    mkdirSync(dirname(file));
    copyFileSync(checkpoint, file);
    syncFile(file);
    return dirname(file);
  };
  for (const { dir } of layout.nodes) createData(dir);
  const { gateway } = options;
  if (gateway !== undefined && (await writeOldGateway(layout, gateway, options)))
    options.copyGatewayKeys(gateway.config.gateway.data, createData(dirname(layout.gateway)), originIndexOf(genesis));
  else
    options.onWarning(
      "no gateway and no idempotency keys carry over: that needs its folder, and its client's key, next to genesis.json",
    );
}
