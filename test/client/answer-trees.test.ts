// @ts-nocheck
/** Answers that share a signature, from the sender's frames to the clients' agreements. */
import test from "ava";
import { receive, start } from "../../actors/sender.ts";
import { createMatching, matchFrame } from "../../client/core/matching.ts";
import { addRequest, createPending } from "../../client/core/pending.ts";
import { isRootSigned, signedRootsMax } from "../../client/core/signed-roots.ts";
import { loadEngine } from "../../pools/engine.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { tagAt } from "../../wire/answer-trailer.ts";
import { answersPerTreeMax, buildTree, busyAnswersMin, rootOf } from "../../wire/answer-tree.ts";
import { leafHash } from "../../wire/chain.ts";
import { splitHints, withHints } from "../../wire/hints.ts";
import { putResult } from "../../wire/results.ts";
import fc from "../properties.ts";

const engine = await loadEngine("sodium");
const cluster = new Uint8Array(32).fill(1);
const [key, otherKey] = [generateKeyPair(), generateKeyPair()];
const upTo = (count) => Array.from({ length: count }, (_, at) => at);

/** A node's answers to request 1 of each client, by client, and the number of its signatures. */
function answersTo(clients, readPaths = clients, { mode = "paths", leads = false } = {}) {
  let signatures = 0;
  const sign = (input) => {
    signatures++;
    return engine.sign(input, key.secretSeed);
  };
  const inForce = { origin: { hash: cluster }, configuration: { validators: [{ id: 0 }] } };
  const sender = start({ cluster, self: 0, inForce, hash: sha256 }, { sign, transmit: () => undefined });
  for (const client of readPaths) receive(sender, { kind: "answerMode", client, mode });
  receive(sender, { kind: "leader", leader: leads ? 0 : 1, clients: [] });
  const results = new Uint8Array(1000);
  const ends = [];
  for (const client of clients) ends.push(putResult(results, ends.at(-1) ?? 0, 1, 9, Uint8Array.of(1, client)));
  const tags = clients.map(() => [tagAt(leafHash(sha256, new Uint8Array(10)), 0)]);
  const posts = receive(sender, { kind: "results", clients, ends, results, tags });
  return { frames: new Map(posts.map(({ mail }) => [mail.client, mail.frame])), signatures };
}

/** The outcomes that a client of a cluster of one believes after this frame. */
function believed(client, frame, { roots, publicKey = key.publicKey, verify = engine.verify } = {}) {
  const pending = createPending({ requestsMax: 10, bytesMax: 1000 });
  addRequest(pending, 1, new Uint8Array(10), 0);
  const config = { cluster, client, validators: new Map([[0, publicKey]]), verify, hash: sha256, roots };
  return matchFrame(createMatching(config, pending), 0, frame).map(({ outcome }) => [...outcome]);
}

test("any number of answers takes one signature, and the clients of a process check it once", (t) => {
  for (let count = 1; count <= answersPerTreeMax; count++) {
    const { frames, signatures } = answersTo(upTo(count));
    let checks = 0;
    const verify = (...input) => {
      checks++;
      return engine.verify(...input);
    };
    const roots = new Map();
    for (const [client, frame] of frames) t.deepEqual(believed(client, frame, { roots, verify }), [[1, client]]);
    t.deepEqual([frames.size, signatures, checks], [count, 1, 1]);
  }
  t.throws(() => buildTree(sha256, Array(answersPerTreeMax + 1).fill(cluster)));
});

test("a client that reads no paths gets an answer with its own signature, and refuses one with a path", (t) => {
  const { frames, signatures } = answersTo(upTo(5), [0, 2, 4]);
  t.is(signatures, 3);
  t.deepEqual(
    upTo(5).map((client) => believed(client, frames.get(client)).length),
    [0, 1, 0, 1, 0],
  );
});

test("a spare node leaves answers out only while it is busy and does not lead", (t) => {
  const answered = (count, leads) => [
    ...answersTo(upTo(count), [0, 1, 2, 3, 4, 5], { mode: "spare", leads }).frames.keys(),
  ];
  t.deepEqual(answered(busyAnswersMin, false), [6, 7]);
  t.deepEqual(answered(busyAnswersMin - 1, false), upTo(busyAnswersMin - 1));
  t.deepEqual(answered(busyAnswersMin, true), upTo(busyAnswersMin));
});

test("a busy leader leaves out the answers of clients that call it spare as the leader", (t) => {
  const answered = (count) => [
    ...answersTo(upTo(count), [0, 1, 2, 3, 4, 5], { mode: "spareLeader", leads: true }).frames.keys(),
  ];
  t.deepEqual(answered(busyAnswersMin), [6, 7]);
  t.deepEqual(answered(busyAnswersMin - 1), upTo(busyAnswersMin - 1));
});

test("no changed byte makes a client believe something else, whether or not it knows the root", async (t) => {
  const { frames } = answersTo(upTo(7));
  const frame = frames.get(3);
  const { envelope } = splitHints(frame);
  const known = new Map();
  t.is(believed(0, frames.get(0), { roots: known }).length, 1);
  for (let at = 0; at < frame.length; at++) {
    const changed = frame.with(at, frame[at] ^ 1);
    t.deepEqual(believed(3, changed, { roots: new Map() }), []);
    const isInSignature = at >= envelope.length - 64 && at < envelope.length;
    t.deepEqual(believed(3, changed, { roots: known }), isInSignature ? [[1, 3]] : []);
  }
  t.deepEqual(believed(3, envelope, { roots: known }), []);
  t.deepEqual(believed(3, frame, { roots: known, publicKey: otherKey.publicKey }), []);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200, size: "max" }), (path) => {
      t.deepEqual(believed(3, withHints(envelope, path), { roots: known }), []);
    }),
  );
});

test("a path leads to the root by the rule of the wire format's page, and has at most five hashes", (t) => {
  const leaves = upTo(answersPerTreeMax).map((at) => sha256(Uint8Array.of(at)));
  const { root, paths } = buildTree(sha256, leaves);
  let digest = leaves[11];
  for (const at of upTo(5)) {
    const pair = [digest, paths[11].subarray(32 * at, 32 * at + 32)].sort(Buffer.compare);
    digest = sha256(Buffer.concat([Uint8Array.of(1), ...pair]));
  }
  t.deepEqual(digest, root);
  t.deepEqual(
    [128, 159, 160, 161, 192].map((bytes) => rootOf(sha256, root, new Uint8Array(bytes)) !== undefined),
    [true, false, true, false, false],
  );
});

test("the roots that a process keeps are bounded", (t) => {
  const roots = new Map();
  for (const at of upTo(signedRootsMax + 1)) isRootSigned(roots, sha256(Buffer.from(`${at}`)), cluster, () => true);
  t.true(roots.size <= signedRootsMax);
});
