/** Turns a node's configuration and identity into the setup that its actors start from. */

import { join } from "node:path";
import { readBoundApplication } from "../../config/files/application-file.ts";
import { because } from "../../config/files/because.ts";
import { readNodeIdentity } from "../../config/identity.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { connectionsEach, connectionsPerPeer, flawOfServiceFiles, openFilesLimit } from "../../config/open-files.ts";
import { aheadThreads } from "../../config/processors.ts";
import { readTls } from "../../config/settings/tls-setting.ts";
import { heartbeatScale, sharedProcessors, sharedReportMs } from "../../config/shared-processors.ts";
import { makeFolder } from "../../ledger/inherit-owner.ts";
import { encodeGenesis } from "../../wire/genesis.ts";
import type { Checked, NodeId } from "../../wire/types.ts";
import { mayStartEmpty, readFirstWrite } from "../files/first-start.ts";
import type { NodeSetup } from "../threads/boot.ts";
import { createTraceBacklog } from "../threads/mail-trace.ts";
import { layoutFor, placeOf } from "./choose-layout.ts";
import { chooseBatchDelayMs, chooseVoting } from "./choose-rounds.ts";
import { flawOfSharing } from "./flaw-of-sharing.ts";

/** Reads everything that a node needs, and creates its data folder; the reason is one line. `processNodes` share its process. */
export function setUpNode(config: NodeConfig, processNodes = 1): Checked<NodeSetup> {
  const identity = readNodeIdentity(config);
  if (!identity.ok) return identity;
  const { genesis, clusterId, secretSeed } = identity.value;
  const openFiles = openFilesLimit();
  const flaw = flawOfServiceFiles(openFiles) ?? (processNodes > 1 ? flawOfSharing(config, genesis) : undefined);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const application = readBoundApplication(genesis, config.node.application, "[node] application");
  if (!application.ok) return application;
  const tls = config.tls === undefined ? undefined : readTls(config.tls);
  if (tls?.ok === false) return tls;
  const firstWrite = readFirstWrite(config.node.key, identity.value);
  if (!firstWrite.ok) return firstWrite;
  const { data } = config.node;
  try {
    makeFolder(data);
  } catch (error) {
    return { ok: false, reason: `[node] data: ${because(error)}` };
  }
  const { consensus, limits, log } = config;
  const { layout, reason: layoutReason } = layoutFor(config, processNodes);
  const place = placeOf(config, processNodes);
  const sharing = sharedProcessors(place.nodes, place.processors);
  return {
    ok: true,
    value: {
      name: config.node.name,
      self: config.node.id as NodeId,
      cluster: clusterId,
      genesis: encodeGenesis(genesis),
      origin: genesis.origin,
      application: application.value,
      dataFolder: data,
      storeFile: join(data, "ledger.sqlite"),
      createStore: mayStartEmpty(config.node.key),
      firstWrite: firstWrite.value,
      listenPeers: config.listen.peers,
      listenClients: config.listen.clients,
      peers: new Map(config.peers.map(({ id, url }) => [id as NodeId, url])),
      learnFrom: new Map(
        config.peers.flatMap(({ id, clients }) => (clients === undefined ? [] : [[id as NodeId, clients]])),
      ),
      tls: tls?.value,
      engine: config.verifier.engine,
      verifierThreads: config.verifier.threads,
      aheadThreads: layout === "spread" ? aheadThreads(place.nodes, place.processors) : 0,
      layout,
      layoutReason,
      ...(processNodes > 1 && { processNodes }),
      keyFile: config.node.key,
      passphraseCommand: config.node.passphraseCommand,
      secretSeed,
      ...consensus,
      heartbeatMs: consensus.heartbeatMs * heartbeatScale(processNodes, consensus.timeoutScale),
      throughLeaderFrom: chooseVoting(consensus.votesThroughLeader, place),
      batchDelayMs: chooseBatchDelayMs(consensus, place),
      reportEveryMs: sharedReportMs(Math.min(sharing?.timeoutScale ?? 1, consensus.timeoutScale ?? 1)),
      ...(log.level === "trace" && { traceBacklog: createTraceBacklog() }),
      keepEntries: log.keepEntries,
      archiveFolder: log.archiveFolder,
      mailboxMax: limits.mailboxMax,
      commandsWaitingMax: limits.commandsWaitingMax,
      queueBytesMax: limits.queueBytesMax,
      servedBytesMax: limits.servedBytesMax,
      connectionsMax: connectionsOf(config, processNodes, openFiles),
    },
  };
}

/** Whatever the limit is, all peers and a few clients must find a place. */
function connectionsOf({ peers }: NodeConfig, nodes: number, openFiles: number): number {
  const ofPeers = connectionsPerPeer * peers.length;
  return Math.max(ofPeers + 8, connectionsEach(2 * nodes, nodes * ofPeers, openFiles));
}
