/**
 * Gets the newest certified state from other nodes, for a node whose log they no longer have or that is far behind.
 *
 * No node is trusted. Validators' signatures prove the manifest, and the manifest proves each chunk. All nodes are asked at the same
 * time, one chunk at a time from each: up to f that lie or are silent cost a few seconds.
 */
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Download, openDownload, unfinishedDownload } from "../../ledger/snapshot-download.ts";
import { keepSnapshot } from "../../ledger/snapshot-files.ts";
import { writeProofs } from "../../ledger/snapshot-proofs.ts";
import type { InForce } from "../../wire/configuration.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { type Configuration, type LogIndex, type NodeId, sameBytes } from "../../wire/types.ts";
import { type CheckedSnapshot, checkSnapshotHead } from "./check-snapshot.ts";
import { followConfigurations } from "./follow-configurations.ts";
import { type CallerOptions, type NodeCalls, openNodeCalls } from "./node-calls.ts";

export type FetchOptions = CallerOptions & {
  /** The node's data folder. */
  readonly folder: string;
  /** The root of the state with which a recovered cluster begins: its genesis proves it. */
  readonly originRoot?: Uint8Array | undefined;
  /** The newest configuration that this node knows. */
  readonly inForce: InForce;
  /** Only a snapshot above this index is of use. */
  readonly above: LogIndex;
  readonly stop: AbortSignal;
  readonly onNote: (text: string, facts: object) => void;
};

/** How long a node may take for a chunk, before another one is asked for it. */
const chunkMs = 5_000;
/** Pause before a node that did not answer is asked again, or while all missing chunks are on their way. */
const pauseMs = 200;
/** After this time without any chunk, the attempt ends; what is there stays for the next one. */
const patienceMs = 30_000;

type Offer = CheckedSnapshot & { readonly node: NodeId; readonly head: Uint8Array };

/**
 * Puts the state into the folder as the checkpoint from which the next start goes on; returns its index. Undefined if no node has a
 * certified state above `above`, or none sends it. Rejects with the system's error.
 */
export async function fetchSnapshot(options: FetchOptions): Promise<LogIndex | undefined> {
  const { client, cluster, folder, verify, above, inForce, originRoot, stop, onNote } = options;
  const calls = openNodeCalls(options, inForce.configuration);
  const end = (): void => void calls.close();
  stop.addEventListener("abort", end, { once: true });
  try {
    const { inForce: present, proofs } = await followConfigurations(calls, client, cluster, inForce, verify);
    const begun = unfinishedDownload(folder);
    const offers = await offersOf(calls, options, present.configuration, begun);
    const [best] = chosenFrom(offers, present.configuration, originRoot)
      .filter(({ manifest }) => manifest.index > above)
      // Chunks of an earlier attempt are there already.
      .sort(
        (a, b) =>
          Number(b.manifest.index === begun) - Number(a.manifest.index === begun) ||
          b.manifest.index - a.manifest.index,
      );
    if (best === undefined) return undefined;
    const { index, length } = best.manifest;
    onNote("getting the state from other nodes", { index, bytes: length });
    const download = await openDownload(folder, best.manifest);
    try {
      if (!(await getChunks(calls, options, best, download))) return undefined;
      writeProofs(
        folder,
        index,
        proofs.filter(({ commit }) => (commit?.index ?? 0) <= index),
      );
      const checkpoint = join(folder, "checkpoint");
      await download.finish(checkpoint);
      await keepSnapshot(checkpoint, index, best.head);
    } finally {
      await download.close();
    }
    return index;
  } finally {
    stop.removeEventListener("abort", end);
    await calls.close();
  }
}

/** The snapshots that nodes have: the newest of each, and the one that this node already has a part of. */
async function offersOf(
  calls: NodeCalls,
  { client, cluster, verify }: FetchOptions,
  configuration: Configuration,
  begun: number | undefined,
): Promise<readonly Offer[]> {
  const wanted = begun === undefined ? [0] : [0, begun];
  const found = await Promise.all(
    calls.nodes().map(async (node) => {
      const offers: Offer[] = [];
      for (const index of wanted) {
        const value = { client, node, index: index as LogIndex, chunk: 0 };
        const answer = await calls.ask(node, { $case: "snapshotRequest", value }, chunkMs);
        if (answer?.$case !== "snapshotResponse") continue;
        const head = answer.value.content;
        const checked = checkSnapshotHead(head, cluster, configuration, verify);
        if (checked.ok) offers.push({ ...checked.value, node, head });
      }
      return offers;
    }),
  );
  return found.flat();
}

/**
 * Those that the present validators certify, or that f+1 of them offer: validators before them may have certified those, but their old
 * keys may be stolen.
 */
function chosenFrom(
  offers: readonly Offer[],
  { validators }: Configuration,
  originRoot: Uint8Array | undefined,
): readonly Offer[] {
  const isValidator = (node: NodeId): boolean => validators.some(({ id }) => id === node);
  return offers.filter(({ uncertified, root }) => {
    if (uncertified === undefined || (originRoot !== undefined && sameBytes(root, originRoot))) return true;
    const same = offers.filter((other) => sameBytes(other.root, root) && isValidator(other.node));
    return new Set(same.map(({ node }) => node)).size > faultyMax(validators.length);
  });
}

/** Gets all missing chunks; returns false if no node sends any more. */
async function getChunks(
  calls: NodeCalls,
  options: FetchOptions,
  { manifest }: Offer,
  download: Download,
): Promise<boolean> {
  const { client, stop, onNote } = options;
  const { missing } = download;
  const asked = new Set<number>();
  let progressAt = performance.now();
  const goesOn = (): boolean => missing.size > 0 && !stop.aborted && performance.now() - progressAt < patienceMs;

  async function askFor(node: NodeId, chunk: number): Promise<"stored" | "silent" | "useless"> {
    const value = { client, node, index: manifest.index, chunk: chunk + 1 };
    const answer = await calls.ask(node, { $case: "snapshotRequest", value }, chunkMs);
    if (answer?.$case !== "snapshotResponse") return "silent";
    if (await download.add(chunk, answer.value.content)) return "stored";
    if (answer.value.content.length > 0)
      onNote("a node sent a false part of the state, and is not asked again", { node });
    return "useless";
  }

  async function askNode(node: NodeId): Promise<void> {
    while (goesOn()) {
      const chunk = missing.values().find((one) => !asked.has(one));
      if (chunk === undefined) {
        await setTimeout(pauseMs);
        continue;
      }
      asked.add(chunk);
      const outcome = await askFor(node, chunk).finally(() => asked.delete(chunk));
      if (outcome === "useless") return;
      if (outcome === "stored") progressAt = performance.now();
      else await setTimeout(pauseMs);
    }
  }

  await Promise.all(calls.nodes().map(askNode));
  return missing.size === 0;
}
