/** Collects nodes' signed answers about the changes of the configuration, for `/v1/changes`. */
import { setTimeout } from "node:timers/promises";
import { type Asker, urlsOf } from "../../cluster/replica/catch-up-host.ts";
import { type Links, openLinks } from "../../config/links.ts";
import { logSources } from "../../consensus/catch-up/log-sources.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { sha256 } from "../../pools/sha256.ts";
import { clientsUrlOf, type InForce, inForceAtFirst } from "../../wire/configuration.ts";
import {
  askNode,
  type ConfigurationPoller,
  createPoller,
  receiveConfiguration,
  removeNode,
} from "../../wire/configuration-poll.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { keepAliveRequest } from "../../wire/keep-alive.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, Checked, LogIndex, NodeId } from "../../wire/types.ts";
import { changesMaxAgeMs, changesMs } from "../limits.ts";

export type Changes = {
  /**
   * Answers of nodes in base64: the proofs of all changes that the replica knows, and enough signatures for the newest one. Refuses
   * if the nodes have not sent that much, since true receipts and proofs would fail their check with less.
   */
  readonly answers: () => Promise<Checked<string[]>>;
  readonly close: () => Promise<void>;
};

type Own = {
  readonly asker: Asker;
  readonly links: Links;
  readonly members: ConfigurationPoller;
  /** The answers that brought new proofs, in order. */
  readonly proving: Uint8Array[];
  /** The last signed answer of each node, and the nodes that have sent one since the last request. */
  readonly latest: Map<NodeId, Uint8Array>;
  readonly answered: Set<NodeId>;
};

/** `index` is that of the newest configuration that the frames confirm. */
type Shown = { readonly index: number; readonly frames: readonly Uint8Array[] };

const lookMs = 10;

/** Connects at the first request, to the members of the `newest` configuration. */
export function openChanges(asker: Asker, newest: () => InForce): Changes {
  const { genesis, client, sign, tls } = asker;
  const cluster = clusterIdOf(sha256, genesis);
  const signed = (body: Body): Uint8Array => seal(sha256, body.$case, encodeSigned(cluster, client, body), sign);
  const ask = (node: NodeId, fromIndex: LogIndex): void => {
    links.send(node, signed({ $case: "configurationRequest", value: { client, node, fromIndex } }));
  };
  const members = createPoller({ hash: sha256, checks: checksFor(cluster), ask }, inForceAtFirst(genesis, cluster));
  const links = openLinks({
    urls: new Map(),
    ...(tls === undefined ? {} : { tls }),
    timeoutScale: asker.timeoutScale,
    askKeepAlives: (node) => signed(keepAliveRequest(client, node)),
    otherwise: (node) => clientsUrlOf(newest().configuration, node),
    onOpen: (node) => members.connected.add(node),
    onClose: (node) => removeNode(members, node, performance.now()),
    onFrame: (node, frame) => keepAnswer(own, node, frame),
  });
  const own: Own = { asker, links, members, proving: [], latest: new Map(), answered: new Set() };
  let last: { readonly wanted: number; readonly shown: Promise<Shown>; expiresAt: number } | undefined;
  const askFor = (known: InForce): Promise<Shown> => {
    const wanted = known.origin.index;
    if (last !== undefined && last.wanted >= wanted && performance.now() < last.expiresAt) return last.shown;
    const asking = { wanted, shown: askAll(own, known), expiresAt: Number.POSITIVE_INFINITY };
    last = asking;
    return asking.shown.finally(() => {
      asking.expiresAt = performance.now() + changesMaxAgeMs;
    });
  };
  return {
    answers: async () => {
      let known = newest();
      let { index, frames } = await askFor(known);
      // The validators may have come back during that wait, with a change.
      if (newest().origin.index > known.origin.index) {
        known = newest();
        ({ index, frames } = await askFor(known));
      }
      return index < known.origin.index
        ? { ok: false, reason: `too few validators have confirmed the members of entry ${known.origin.index}` }
        : { ok: true, value: frames.map((frame) => Buffer.from(frame).toString("base64")) };
    },
    close: () => links.close(0),
  };
}

function keepAnswer({ members, proving, latest, answered }: Own, node: NodeId, frame: Uint8Array): void {
  const { changes, reports } = members;
  const [known, before] = [changes.all.size, reports.get(node)];
  receiveConfiguration(members, node, frame, performance.now());
  if (changes.all.size > known) proving.push(frame);
  const isSigned = reports.get(node) !== before;
  if (!isSigned) return;
  latest.set(node, frame);
  answered.add(node);
}

/** Waits until n-f validators have answered, or for `changesMs`. */
async function askAll({ asker, links, members, proving, latest, answered }: Own, known: InForce): Promise<Shown> {
  const { configuration } = known;
  const { length } = configuration.validators;
  links.follow(urlsOf(asker, logSources(configuration, configuration, asker.urls.keys()), [configuration]));
  answered.clear();
  const isEnough = (): boolean =>
    answered.size >= length - faultyMax(length) && members.confirmed.inForce.origin.index >= known.origin.index;
  const deadline = performance.now() + changesMs * (asker.timeoutScale ?? 1);
  for (let now = performance.now(); now < deadline && !isEnough(); now = performance.now()) {
    for (const node of members.connected) {
      const askedAt = members.askedAt.get(node) ?? Number.NEGATIVE_INFINITY;
      if (now - askedAt >= changesMaxAgeMs) askNode(members, node, now);
    }
    await setTimeout(lookMs);
  }
  // A silent validator's earlier answer still confirms the members.
  const { origin, configuration: confirmed } = members.confirmed.inForce;
  const confirming = confirmed.validators.flatMap(({ id }) => latest.get(id as NodeId) ?? []);
  const fresh = [...answered].flatMap((node) => latest.get(node) ?? []);
  return { index: origin.index, frames: [...new Set([...proving, ...confirming, ...fresh])] };
}
