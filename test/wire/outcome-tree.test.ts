/** The outcome tree against the recursive definitions of RFC 9162, and the applier's part of it against the whole. */
import test from "ava";
import { isRunning } from "../../actors/applier/leaf-queue.ts";
import {
  addLeaf,
  beginLeaves,
  createRecentTree,
  decodeEdge,
  encodeEdge,
  endLeaves,
  recentRoot,
} from "../../actors/applier/recent-tree.ts";
import { recentLeaves } from "../../actors/applier/tree-nodes.ts";
import { startHasher } from "../../cluster/threads/applier/start-hasher.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type NodeAt, outcomeLeaf, pathAt, rootAt, rootOfPath } from "../../wire/outcome-tree.ts";
import { eventually } from "../eventually.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const joined = (...parts: Uint8Array[]) => sha256(Buffer.concat(parts));
const splitOf = (count: number) => 2 ** Math.ceil(Math.log2(count) - 1);

/** MTH of section 2.1.1, over leaves that are hashed already. */
function treeHash(leaves: Uint8Array[]): Uint8Array {
  if (leaves.length === 1) return leaves[0] ?? new Uint8Array();
  const k = splitOf(leaves.length);
  return joined(Uint8Array.of(1), treeHash(leaves.slice(0, k)), treeHash(leaves.slice(k)));
}

/** PATH of section 2.1.3.1. */
function inclusionPath(m: number, leaves: Uint8Array[]): Uint8Array[] {
  if (leaves.length === 1) return [];
  const k = splitOf(leaves.length);
  const [left, right] = [leaves.slice(0, k), leaves.slice(k)];
  return m < k ? [...inclusionPath(m, left), treeHash(right)] : [...inclusionPath(m - k, right), treeHash(left)];
}

/** Indexes cross 2^32, and some outcomes are empty or longer than the applier's buffer. */
const first = 2 ** 32 - 20;
const commandHash = (position: number) => new Uint8Array(32).fill(position);
const outcomeAt = (position: number) => new Uint8Array([0, 20_000, 7, 90][position % 4] ?? 0).fill(position);
const leaves = Array.from({ length: 40 }, (_, position) => {
  const index = Buffer.from((first + position).toString(16).padStart(16, "0"), "hex");
  return joined(Uint8Array.of(0), index, commandHash(position), outcomeAt(position));
});
const nodeAt: NodeAt = ({ level, position }) =>
  treeHash(leaves.slice(position * 2 ** level, (position + 1) * 2 ** level));

test("roots and paths are those of RFC 9162, and a path of another length leads nowhere", (t) => {
  for (let size = 1; size <= leaves.length; size++) {
    const root = treeHash(leaves.slice(0, size));
    t.deepEqual(rootAt(sha256, size, nodeAt), root);
    for (let position = 0; position < size; position++) {
      const path = pathAt(sha256, position, size, nodeAt);
      const leaf = {
        position,
        hash: outcomeLeaf(sha256, first + position, commandHash(position), outcomeAt(position)),
      };
      t.deepEqual(path, inclusionPath(position, leaves.slice(0, size)));
      t.deepEqual(rootOfPath(sha256, leaf, size, path), root);
      t.is(rootOfPath(sha256, leaf, size, [...path, root]), undefined);
      if (size > 1) t.is(rootOfPath(sha256, leaf, size, path.slice(1)), undefined);
      t.is(rootOfPath(sha256, { ...leaf, position: size }, size, path), undefined);
    }
  }
});

test("an applier that is restored at any size computes the same later roots", (t) => {
  for (let restoredAt = 1; restoredAt < leaves.length; restoredAt++) {
    let tree = createRecentTree(first);
    for (let position = 0; position < leaves.length; position++) {
      if (position === restoredAt) tree = decodeEdge(encodeEdge(tree), first + position - 1);
      addLeaf(tree, commandHash(position), 0, outcomeAt(position));
    }
    for (let size = 0; size <= leaves.length + 1; size++) {
      const isKnown = size >= restoredAt && size <= leaves.length;
      t.deepEqual(recentRoot(tree, first + size - 1), isKnown ? treeHash(leaves.slice(0, size)) : undefined);
    }
  }
});

test("the roots of the latest entries stay known while the rings turn", (t) => {
  const tree = createRecentTree(1);
  const roots = new Map<number, Uint8Array | undefined>();
  for (let index = 1; index <= 2 * recentLeaves; index++) {
    addLeaf(tree, commandHash(index), 0, new Uint8Array());
    // The size before a power of two has the most nodes in its edge.
    if (index % 2 ** 13 === 2 ** 13 - 1 || index % 4_999 === 0) roots.set(index, recentRoot(tree, index));
    const oldest = index - recentLeaves;
    if (!roots.has(oldest)) continue;
    t.deepEqual(recentRoot(tree, oldest), roots.get(oldest));
    t.is(recentRoot(tree, oldest - 1), undefined);
  }
});

test("the hashing thread gives the same roots, with runs and outcomes of any length", async (t) => {
  const [plain, helped] = [createRecentTree(first), createRecentTree(first)];
  beginLeaves(helped, 1_000, (queue) => {
    const worker = startHasher("test", queue, t.fail);
    t.teardown(async () => void (await worker.terminate()));
  });
  await eventually("the hashing thread", () => helped.queue === undefined || isRunning(helped.queue));
  // The long outcomes fill the queue and wrap around it, and the longest do not fit into it.
  const lengths = [0, 7, 90, 700, 300_000, 900_000, 1_100_000];
  const run = fc.record({
    count: fc.constantFrom(1, 5, 40, 300),
    long: fc.constantFrom(...lengths),
    isRead: fc.boolean(),
  });
  let queued = 0;
  for (const { count, long, isRead } of await fc.sample(run, seededRuns(40))) {
    beginLeaves(helped, count);
    if (helped.isQueueing) queued++;
    for (let i = 0; i < count; i++) {
      const outcome = new Uint8Array(i < 6 ? long : i).fill(plain.size);
      for (const tree of [plain, helped]) addLeaf(tree, commandHash(i), 0, outcome);
    }
    endLeaves(helped);
    if (isRead) t.deepEqual(recentRoot(helped, first + plain.size - 1), recentRoot(plain, first + plain.size - 1));
  }
  t.deepEqual(encodeEdge(helped), encodeEdge(plain));
  t.true(queued >= 10);
});
