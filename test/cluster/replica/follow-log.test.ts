/** Snapshot transfer with real sockets and files. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { reportFormat } from "../../../actors/applier/snapshot.ts";
import { followLog } from "../../../cluster/replica/follow-log.ts";
import { headBytes, readCheckpoint } from "../../../ledger/snapshots/checkpoint-file.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { formatAddress, parseAddress } from "../../../transport/address.ts";
import { type Listener, listen } from "../../../transport/listener.ts";
import { commandWriter } from "../../../wire/command-writer.ts";
import { clientIdOf } from "../../../wire/commanders.ts";
import { inForceAtFirst } from "../../../wire/configuration.ts";
import { open } from "../../../wire/envelope.ts";
import { chunkBytesMax } from "../../../wire/limits.ts";
import { encodeManifest, encodeSnapshotHead, rootOf } from "../../../wire/snapshot.ts";
import { type Body, type LogIndex, type NodeId, type RequestId, textOfBytes } from "../../../wire/types.ts";
import { steadyClock } from "../../own-clock.ts";
import { cluster, digest, engine, frameOf, genesis, seedOfNode } from "../../wire/cluster.ts";
import { temporaryFolder } from "../temporary-folder.ts";

const state = Uint8Array.from({ length: 5 * chunkBytesMax + 99 }, (_, i) => (i >> 12) % 251);
const chunks = Array.from({ length: 6 }, (_, i) => state.subarray(i * chunkBytesMax, (i + 1) * chunkBytesMax));

/** The head of a snapshot that these validators have signed. */
function headAt(index: number, signers: readonly number[]): Uint8Array {
  const chunkHashes = new Uint8Array(Buffer.concat(chunks.map(sha256)));
  const manifest = encodeManifest({
    format: 1,
    index: index as LogIndex,
    logHash: digest(5),
    length: state.length,
    chunkHashes,
  });
  const hash = textOfBytes(rootOf(sha256, manifest));
  const payload = encodeContractCommand({ kind: "state", index, format: reportFormat, hash });
  const certificate = signers.map((node) =>
    commandWriter(cluster, clientIdOf(node as NodeId), (input) => engine.sign(input, seedOfNode(node)))(
      3 as RequestId,
      payload,
    ),
  );
  return encodeSnapshotHead({ manifest, certificate });
}

const none = 0 as LogIndex;

type Part = { readonly index: number; readonly content: Uint8Array };

/** A node that answers requests for snapshots; undefined means no answer. */
async function nodeWith(node: NodeId, partOf: (index: number, chunk: number) => Part | undefined): Promise<Listener> {
  const address = parseAddress("tcp://127.0.0.1:0");
  if (!address.ok) throw new Error(address.reason);
  return listen({
    address: address.address,
    protocol: "pair0",
    limits: {
      handshakeMs: 5_000,
      frameMs: 5_000,
      frameBytesMax: 1e7,
      queueBytesMax: 1e7,
      queueFramesMax: 16,
      connectionsMax: 9,
    },
    onFrame: (connection, frame) => {
      const opened = open(frame, cluster);
      if (opened.ok && opened.value.body.$case === "configurationRequest") {
        const value = {
          node,
          fromIndex: none,
          proofs: [],
          configurationIndex: 0,
          commitIndex: 900 as LogIndex,
          version: "",
          rules: 1,
        };
        connection.send(frameOf({ $case: "configurationResponse", value }));
      }
      if (!opened.ok || opened.value.body.$case !== "snapshotRequest") return;
      const { index, chunk } = opened.value.body.value;
      const part = partOf(index, chunk);
      if (part === undefined) return;
      const body: Body = {
        $case: "snapshotResponse",
        value: { node, chunk, index: part.index as LogIndex, content: part.content },
      };
      connection.send(frameOf(body));
    },
  });
}

function download(t: ExecutionContext, folder: string, listeners: readonly Listener[]): Promise<number | undefined> {
  const inForce = inForceAtFirst(genesis, cluster);
  const need = { why: "lost", index: 10 as LogIndex } as const;
  const ended = Promise.withResolvers<number | undefined>();
  const follower = followLog({
    genesis,
    client: clientIdOf(3 as NodeId),
    sign: (input) => engine.sign(input, seedOfNode(3)),
    verify: engine.verify,
    urls: new Map(listeners.map(({ address }, node) => [node as NodeId, formatAddress(address)])),
    self: 3 as NodeId,
    folder,
    position: () => ({ committed: inForce.origin, inForce, appliedIndex: none, hasRoom: false, need }),
    onNote: t.log,
    onTransferEnded: (installed) => ended.resolve(installed?.manifest.index),
    onConflict: ended.reject,
  });
  t.teardown(follower.close);
  return ended.promise;
}

test.serial("a download continues where an earlier process stopped, in spite of a liar", async (t) => {
  steadyClock(t);
  const folder = temporaryFolder(t);
  const honest = headAt(400, [0, 1, 2]);
  const forged = headAt(900, [0]);
  const asked = { liar: 0, honest: new Set<number>() };
  const serve = (index: number, chunk: number): Part => {
    if (chunk > 0) asked.honest.add(chunk);
    return { index: index || 400, content: chunk === 0 ? honest : (chunks[chunk - 1] ?? new Uint8Array()) };
  };
  const listeners = await Promise.all([
    nodeWith(0 as NodeId, (index, chunk) => {
      if (chunk > 0) asked.liar++;
      return chunk === 0 ? { index: 900, content: forged } : { index, content: new Uint8Array(chunkBytesMax) };
    }),
    nodeWith(1 as NodeId, serve),
    nodeWith(2 as NodeId, serve),
  ]);
  t.teardown(() => Promise.all(listeners.map((one) => one.close())));
  writeFileSync(join(folder, "snapshot-400.part"), Buffer.concat([new Uint8Array(headBytes), ...chunks.slice(0, 2)]));
  t.is(await download(t, folder, listeners), 400);
  const kept = readCheckpoint(join(folder, "checkpoint"), 1, ({ length, read }) =>
    Buffer.compare(read(0, length), state),
  );
  t.deepEqual(kept, { ok: true, value: 0 });
  t.true(asked.liar <= 1, "a node that sent a false chunk is not asked again");
  t.deepEqual([...asked.honest].sort(), [3, 4, 5, 6]);
  t.deepEqual(readdirSync(folder).sort(), ["checkpoint", "proofs-of-checkpoint", "snapshot-400", "snapshot-400.head"]);
  t.is(readFileSync(join(folder, "snapshot-400")).length, headBytes + state.length);
});

test.serial("a snapshot does not replace a newer checkpoint that was kept during its download", async (t) => {
  steadyClock(t);
  const folder = temporaryFolder(t);
  const newer = Buffer.alloc(headBytes + 8);
  newer.writeBigUInt64BE(401n, headBytes);
  const serve = (_: number, chunk: number): Part => {
    if (chunk === 1) writeFileSync(join(folder, "checkpoint"), newer);
    return { index: 400, content: chunks[chunk - 1] ?? headAt(400, [0, 1, 2]) };
  };
  const listeners = await Promise.all([0, 1, 2].map((node) => nodeWith(node as NodeId, serve)));
  t.teardown(() => Promise.all(listeners.map((one) => one.close())));
  t.is(await download(t, folder, listeners), 400);
  t.true(readFileSync(join(folder, "checkpoint")).equals(newer));
});
