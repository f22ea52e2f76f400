/**
 * A returning node and one that helps it: real stores, actors, keys and frames, without sockets. The history has a certificate that
 * covers more than one frame, as nodes of version 0.1 wrote it when a quorum came back after a flood.
 */
import { join } from "node:path";
import test from "ava";
import * as log from "../../actors/log.ts";
import { admit } from "../../actors/receiver/admission.ts";
import { membersOf } from "../../actors/receiver/members.ts";
import { pack, unpack } from "../../actors/receiver/verification.ts";
import * as sender from "../../actors/sender.ts";
import type { Effect, Event } from "../../consensus/protocol.ts";
import { createState, type State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import type { Store } from "../../ledger/store/store.ts";
import { loadEngine } from "../../pools/engine.ts";
import { flawOfPublicKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { commandsPerMessageMax, frameBytesMax, payloadBytesMax } from "../../wire/limits.ts";
import type { LogIndex, NodeId, SyncRequest } from "../../wire/types.ts";
import { certificate, cluster, folderFor, genesis, headOf, loaded, opened, segment } from "../ledger/signed-cluster.ts";
import { createInlineVerifier } from "../pools/inline-verifier.ts";

const engine = await loadEngine("sodium");
const verifier = createInlineVerifier(engine);
const inForce = inForceAtFirst(genesis, cluster);
const members = membersOf(sha256, { cluster, verify: engine.verify, flawOfKey: flawOfPublicKey }, inForce);
const helper = 1 as NodeId;
/** The key that signed-cluster.ts makes for node 1. */
const helperSeed = new Uint8Array(32).fill(2);

/** The frames with which the helper answers a question. */
function answer(store: Store, { node, fromIndex }: SyncRequest): Uint8Array[] {
  const frames: Uint8Array[] = [];
  const sending = sender.start(
    { cluster, self: helper, inForce, hash: sha256 },
    { sign: (input) => engine.sign(input, helperSeed), transmit: (_, frame) => frames.push(frame) },
  );
  const logging = log.start({ chunkCommandsMax: commandsPerMessageMax }, { store });
  const posts = [{ kind: "serve", to: node, fromIndex } as const, { kind: "drained" } as const].flatMap((mail) =>
    log.receive(logging, mail),
  );
  for (const post of posts) if (post.to === "sender") sender.receive(sending, post.mail);
  return frames;
}

/** The mail that a frame becomes at the returning node, after its form and all signatures were checked. */
function arrive(frame: Uint8Array): Event[] {
  const admitted = admit(members, "peer", frame);
  if (!admitted.ok) throw new Error(admitted.reason);
  const task = pack([{ admitted: admitted.value, connection: 1, payer: { id: 1, left: 0, isUsed: false } }], "own");
  return unpack(task, verifier.verifySync(task.batch), members).posts.flatMap(({ to, mail }) =>
    to === "consensus" && mail.kind === "syncResponse" ? [mail] : [],
  );
}

function returning(store: Store): State {
  const config = {
    self: 2 as NodeId,
    heartbeatTicks: 5,
    electionTimeoutTicksMin: 500,
    electionTimeoutTicksMax: 600,
    candidateDelayTicks: 3,
    fairnessTimeoutTicks: 5000,
    windowBatches: 4,
    batchDelayTicks: 0,
    batchCommandsMax: 2000,
    batchBytesMax: 1024 * 1024,
    hash: sha256,
    allocate: (bytes: number) => new Uint8Array(bytes),
    seed: 1,
  };
  return createState(config, loaded(store));
}

test("a returning node gets and stores a log whose certificate covers more than one frame", (t) => {
  const folder = folderFor(t);
  const theirs = opened(join(folder, "theirs"), { create: true });
  const own = opened(join(folder, "own"), { create: true });
  const large = segment(1, cluster, 100, 1, payloadBytesMax);
  const end = certificate("commit", 1, 100, headOf(large));
  theirs.write([{ append: large, commit: end }]);

  const core = returning(own);
  const frames: Uint8Array[] = [];
  let effects: readonly Effect[] = step(core, { kind: "committed", certificate: end });
  for (let turn = 0; turn < 40 && own.commitIndex < 100; turn++) {
    own.write(effects.flatMap((effect) => (effect.kind === "write" ? [effect.write] : [])));
    const questions = effects.flatMap((effect) => {
      const body = effect.kind === "send" && effect.message.kind === "body" ? effect.message.body : undefined;
      return body?.$case === "syncRequest" ? [body.value] : [];
    });
    // Only node 1 answers.
    const answers = core.sync.askedNode === helper ? questions.flatMap((question) => answer(theirs, question)) : [];
    frames.push(...answers);
    effects = [
      ...answers.flatMap(arrive).flatMap((event) => step(core, event)),
      ...(answers.length === 0 ? Array.from({ length: 20 }, () => step(core, { kind: "tick" })).flat() : []),
    ];
  }
  t.is(own.commitIndex, 100 as LogIndex);
  t.deepEqual(own.hashAt(100 as LogIndex), end.hash);
  t.deepEqual(
    frames.map(({ length }) => length <= frameBytesMax),
    [true, true, true],
  );
  own.close();
  theirs.close();
});

test("a signature that only shares memory with its frame is checked as it is", (t) => {
  const store = opened(join(folderFor(t), "log"), { create: true });
  const append = segment(1, cluster, 3, 1);
  store.write([{ append, commit: certificate("commit", 1, 3, headOf(append)) }]);
  const [frame = new Uint8Array(0)] = answer(store, { node: 2 as NodeId, fromIndex: 1 as LogIndex, want: undefined });
  store.close();
  // As in a slab of small buffers: signatures, the frame, messages.
  const slab = new Uint8Array(10 * frame.length);
  const start = 4 * frame.length;
  slab.set(frame, start);
  const admitted = admit(members, "peer", slab.subarray(start, start + frame.length));
  if (!admitted.ok) return t.fail(admitted.reason);
  let [before, after] = [0, start + frame.length];
  const checks = admitted.value.checks.map(({ message, signature, key }) => {
    slab.set(signature, before);
    slab.set(message, after);
    [before, after] = [before + 64, after + message.length];
    return {
      message: slab.subarray(after - message.length, after),
      signature: slab.subarray(before - 64, before),
      key,
    };
  });
  t.true(checks.length > 1);
  const task = pack(
    [{ admitted: { ...admitted.value, checks }, connection: 1, payer: { id: 1, left: 0, isUsed: false } }],
    "own",
  );
  t.true(verifier.verifySync(task.batch).valid.every((valid) => valid === 1));
});
