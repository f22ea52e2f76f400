/** The client's core with a host whose threads finish in any order. */
import test from "ava";
import { limitsDefault } from "../../client/client.ts";
import { createJob } from "../../client/core/command.ts";
import { createIdentity } from "../../client/core/identity.ts";
import { addUsedNumbers } from "../../client/core/numbering.ts";
import { createState } from "../../client/core/state.ts";
import { step } from "../../client/core/step.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { sodiumEngine } from "../../pools/sodium.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { sealDrafts } from "../../wire/seal-drafts.ts";
import { seal } from "../../wire/signature-input.ts";
import { encodeUsedNumbers } from "../../wire/used-numbers.ts";

const nodeKey = generateKeyPair();
const clientKey = generateKeyPair();
const genesis = {
  name: "drafts",
  validators: [{ id: 1, name: "node1", publicKey: nodeKey.publicKey }],
  clients: [{ id: 7, name: "client7", publicKey: clientKey.publicKey }],
  admins: [],
};
const cluster = clusterIdOf(sha256, genesis);
const identity = createIdentity(cluster, 7, sha256, (message) => sodiumEngine.sign(message, clientKey.secretSeed));

/** A connected client whose threads get drafts of two commands or more. */
function setUp() {
  const state = createState({
    ...{ cluster, client: 7, hash: sha256, verify: sodiumEngine.accepts, trust: undefined, dialed: 1 },
    inForce: inForceAtFirst(genesis, cluster),
    limits: limitsDefault,
    greeting: identity.hello,
    key: { identity, clockMicros: () => 1_000, signers: { commandsMin: 2, draftsMax: 3 } },
  });
  step(state, { kind: "opened", node: 1 }, 0);
  addUsedNumbers(state.pump.signing.numbering, 1, encodeUsedNumbers({ command: 0, query: 0 }));
  step(state, { kind: "tick" }, 1_000);
  const handle = (event) => Object.groupBy(step(state, event, 1_000), ({ kind }) => kind);
  const start = (texts, isRecorded = false) => {
    const payloads = texts.map((text) => Buffer.from(text));
    const job = createJob(payloads, false, isRecorded);
    handle({ kind: "start", job });
    const effects = handle({ kind: "woken" });
    return { job, effects, draft: effects.sign?.[0].draft };
  };
  const finish = (draft) => {
    const copies = draft.commands.map(({ envelope }) => envelope.slice());
    return handle({ kind: "signed", draft, seals: sealDrafts(sha256, identity.sign, copies) });
  };
  return { state, handle, start, finish };
}

const textOf = (envelope) => Buffer.from(identity.read(envelope).payload).toString();
const sentIn = ({ send = [] }) => send.map(({ frame }) => textOf(frame));

test("commands leave in the order of their numbers, with the bytes that the core would have signed", (t) => {
  const { start, finish } = setUp();
  const first = start(["a", "b".repeat(20_000)]);
  const second = start(["c", "d"]);
  const lone = start(["e"]);
  t.is(lone.draft, undefined);
  t.deepEqual([first.effects, second.effects, lone.effects, finish(second.draft)].flatMap(sentIn), []);
  const effects = finish(first.draft);
  t.deepEqual(sentIn(effects), ["a", "b".repeat(20_000), "c", "d", "e"]);
  for (const { frame } of effects.send) {
    const { request, payload } = identity.read(frame);
    t.deepEqual(frame, identity.command(request, payload));
  }
});

test("commands are recorded with their signatures, in order, and before they are sent", (t) => {
  const { start, finish, handle } = setUp();
  const first = start(["a", "b"], true);
  t.is(start(["c"], true).effects.record, undefined);
  const { record, send } = finish(first.draft);
  t.is(send, undefined);
  const recorded = record.flatMap(({ commands }) => commands);
  t.deepEqual(
    recorded.map(({ envelope }) => envelope),
    ["a", "b", "c"].map((text, at) => identity.command(recorded[at].request, Buffer.from(text))),
  );
  t.deepEqual(sentIn(handle({ ...record[0], kind: "recorded" })), ["a", "b"]);
});

test("a job that is cancelled while it is signed has nothing pending, and holds no other job back", (t) => {
  const { state, start, finish, handle } = setUp();
  const first = start(["a", "b"], true);
  start(["c"]);
  const effects = handle({ kind: "cancel", job: first.job });
  t.deepEqual(effects.finished[0].requests, []);
  t.deepEqual(sentIn(effects), []);
  t.deepEqual(sentIn(handle({ kind: "woken" })), ["c"]);
  t.deepEqual(finish(first.draft), {});
  t.is(state.pending.requests.size, 1);
});

test("a carried command that waits for a cancelled job's number leaves in the next turn", (t) => {
  const { handle } = setUp();
  const jobs = ["a", "b"].map((text) => {
    const job = createJob([], false, false);
    const commands = [{ position: 0, request: 5, envelope: identity.command(5, Buffer.from(text)) }];
    handle({ kind: "carry", job, commands });
    return job;
  });
  t.deepEqual(Object.keys(handle({ kind: "cancel", job: jobs[0] })), ["finished", "wake"]);
  t.deepEqual(sentIn(handle({ kind: "woken" })), ["b"]);
});

test("no command is numbered while all threads are busy", (t) => {
  const { start, finish, handle } = setUp();
  const jobs = [1, 2, 3, 4].map(() => start(["a", "b"]));
  t.is(jobs[3].draft, undefined);
  t.is(finish(jobs[0].draft).wake.length, 1);
  t.is(handle({ kind: "woken" }).sign[0].draft.job, jobs[3].job);
});

test("an answer for the number of an unsigned command is another process's, and is ignored", (t) => {
  const { state, start, finish, handle } = setUp();
  const { draft } = start(["a", "b"]);
  const { request } = draft.commands[0];
  const results = [{ request, index: 5, outcome: Uint8Array.of(1) }];
  const signed = encodeSigned(cluster, 1, {
    $case: "commandResponse",
    value: { node: 1, client: 7, results, leading: true },
  });
  const frame = seal(sha256, "commandResponse", signed, (input) => sodiumEngine.sign(input, nodeKey.secretSeed));
  t.is(handle({ kind: "frame", node: 1, frame }).ended, undefined);
  t.is(state.pending.requests.get(request).leaf, undefined);
  t.deepEqual(sentIn(finish(draft)), ["a", "b"]);
  t.is(handle({ kind: "frame", node: 1, frame }).ended.length, 1);
});
