/**
 * Validators for testing clients: the real listener, real keys and signatures and the real demo ledger, but no consensus:
 * one list of commands in the order of their arrival at any of them. Each answers in the given manner, honestly or not.
 * Changes of the configuration take effect at once.
 */

import { scaledLimits } from "../../client/client.ts";
import type { Limits } from "../../client/core/state.ts";
import { timeoutScaleMax } from "../../config/settings/setting.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { type Engine, loadEngine } from "../../pools/engine.ts";
import { generateKeyPair, type KeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { formatAddress } from "../../transport/address.ts";
import type { Connection } from "../../transport/connection.ts";
import { type Listener, listen } from "../../transport/listener.ts";
import { encodeTrailer, tagAt } from "../../wire/answer-trailer.ts";
import { type AnswerMode, buildTree, busyAnswersMin, modeOfHello } from "../../wire/answer-tree.ts";
import { leafHash } from "../../wire/chain.ts";
import { changersFrom } from "../../wire/commanders.ts";
import { signersOf } from "../../wire/configuration.ts";
import { encodeEnvelope, encodeSigned, open } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import { digestInput, seal, signatureInput } from "../../wire/signature-input.ts";
import {
  type Body,
  type ClientId,
  type Digest,
  type Genesis,
  type LogIndex,
  type NodeId,
  type RequestId,
  type Result,
  sameBytes,
} from "../../wire/types.ts";
import { encodeUsedNumbers, numbersQuestion, type UsedNumbers } from "../../wire/used-numbers.ts";
import { type ChangeLog, createChangeLog } from "./change-log.ts";
import { createSequencer, type Sequencer } from "./sequencer.ts";

/**
 * `silent` takes commands and says nothing of them; `deaf` ignores them, but answers what others took in; `lying` tells another
 * outcome; `forging` signs with a key of its own; `meddling` names the next validator as the sender.
 */
export type Manner = "honest" | "silent" | "deaf" | "lying" | "forging" | "meddling";

export type TestValidator = {
  readonly id: number;
  manner: Manner;
  /** Its answers to commands wait here while this is defined: see `holdAnswers`. */
  held: (() => void)[] | undefined;
  /** Frames that came, by kind. */
  readonly frames: Record<string, number>;
  /** The leader that it names. Without one it sends no trailer. */
  leader: number | undefined;
  /** Answers as if many other clients got answers too, and not at all while it is spare. */
  isBusy: boolean;
  /** What the last hello asked for. */
  mode: AnswerMode;
  /** Commands that came, each time they came. */
  commands: number;
  /** As with a key that it does not know, it closes the connection that brings a request for the configuration. */
  refusesRequests: boolean;
  /** Shows these changes of the configuration in place of the cluster's. */
  otherChanges: ChangeLog | undefined;
  /** Its answer about the used numbers, in place of the truth. */
  lieAbout: UsedNumbers | undefined;
  readonly listener: Listener;
  /** Those on which a hello came. */
  readonly connections: ReadonlySet<Connection>;
};

export type TestCluster = {
  readonly genesis: Genesis;
  readonly clientKey: KeyPair;
  readonly log: Sequencer["log"];
  /** The only admin. */
  readonly adminKey: KeyPair;
  readonly changes: ChangeLog;
  /** Changes that f+1 liars and owners of stolen keys make up. */
  readonly forgeChanges: () => ChangeLog;
  /** Starts a node that can join, with the next id. */
  readonly addNode: () => Promise<{ readonly validator: TestValidator; readonly key: KeyPair; readonly url: string }>;
  readonly urls: readonly { readonly id: number; readonly url: string }[];
  readonly validators: readonly TestValidator[];
  readonly close: () => Promise<void>;
};

const limits = {
  handshakeMs: 600_000,
  frameMs: 600_000,
  frameBytesMax,
  queueBytesMax: 64 * 1024 * 1024,
  queueFramesMax: 65_536,
  connectionsMax: 16,
};

/** A multiple of the usual numbers of validators, so that this client begins with validator 0. */
export const testClient = 12 as ClientId;

/** With these, no slow machine makes a client repeat a command, ask for its numbers again, or drop a connection. */
export const patientLimits: Limits = {
  ...scaledLimits(timeoutScaleMax),
  minMs: 600_000,
  maxMs: 600_000,
  lateMs: Number.POSITIVE_INFINITY,
};

/** These validators answer no command until the returned function is called. */
export function holdAnswers(validators: readonly TestValidator[]): () => void {
  const held: (() => void)[] = [];
  for (const validator of validators) validator.held = held;
  return () => {
    for (const validator of validators) validator.held = undefined;
    for (const send of held.splice(0)) send();
  };
}

/** Starts one validator for each manner; ids count from 1. */
export async function startTestCluster(manners: readonly Manner[]): Promise<TestCluster> {
  const engine = await loadEngine("sodium");
  const keys = manners.map(() => generateKeyPair());
  const [clientKey, adminKey] = [generateKeyPair(), generateKeyPair()];
  const genesis: Genesis = {
    name: "test",
    validators: keys.map(({ publicKey }, i) => ({ id: i + 1, name: `node${i + 1}`, publicKey })),
    clients: [{ id: testClient, name: "tester", publicKey: clientKey.publicKey }],
    admins: [{ id: 0, name: "ada", publicKey: adminKey.publicKey }],
  };
  const cluster = clusterIdOf(sha256, genesis);
  const nodeKeys = new Map(keys.map((key, i) => [(i + 1) as NodeId, key]));
  const changes = createChangeLog(genesis, nodeKeys, engine);
  const world: World = { engine, cluster, changes, sequencer: createSequencer(cluster), everyone: [] };
  for (const [i, manner] of manners.entries()) {
    const key = keys[i];
    if (key !== undefined) world.everyone.push(await startValidator(world, i + 1, manner, key));
  }
  return {
    genesis,
    clientKey,
    log: world.sequencer.log,
    adminKey,
    changes,
    forgeChanges: () => createChangeLog(genesis, nodeKeys, engine, 1),
    addNode: async () => {
      const key = generateKeyPair();
      const id = nodeKeys.size + 1;
      nodeKeys.set(id as NodeId, key);
      const member = await startValidator(world, id, "honest", key);
      world.everyone.push(member);
      return { validator: member.validator, key, url: formatAddress(member.validator.listener.address) };
    },
    urls: world.everyone.map(({ validator }) => ({ id: validator.id, url: formatAddress(validator.listener.address) })),
    validators: world.everyone.map(({ validator }) => validator),
    close: async () => {
      await Promise.all(world.everyone.map(({ validator }) => validator.listener.close()));
    },
  };
}

/** A validator with what tests do not see of it. */
type Member = {
  readonly validator: TestValidator;
  readonly connections: Set<Connection>;
  /** Answers ready before the first hello: real consensus takes longer than that. */
  readonly early: Uint8Array[];
  readonly key: KeyPair;
  readonly forger: KeyPair;
};

type World = {
  readonly engine: Engine;
  readonly cluster: Digest;
  readonly changes: ChangeLog;
  readonly sequencer: Sequencer;
  readonly everyone: Member[];
};

async function startValidator(world: World, id: number, manner: Manner, key: KeyPair): Promise<Member> {
  const connections = new Set<Connection>();
  const listener = await listen({
    address: { scheme: "tcp", host: "127.0.0.1", port: 0 },
    protocol: "pair0",
    limits,
    onFrame: (connection, frame) => onFrame(world, member, connection, frame),
    onClose: (connection) => connections.delete(connection),
  });
  const validator: TestValidator = {
    id,
    manner,
    held: undefined,
    leader: 1,
    isBusy: false,
    mode: "alone",
    frames: {},
    commands: 0,
    refusesRequests: false,
    otherChanges: undefined,
    lieAbout: undefined,
    listener,
    connections,
  };
  const member: Member = { validator, connections, early: [], key, forger: generateKeyPair() };
  return member;
}

function onFrame(world: World, member: Member, connection: Connection, frame: Uint8Array): void {
  const { validator, connections, early } = member;
  const opened = open(frame, world.cluster);
  if (!opened.ok) throw new Error(opened.reason);
  const { body, signed, signature, signer } = opened.value;
  const key = signersOf(world.changes.newest().configuration).get(signer as ClientId);
  if (key === undefined || !world.engine.verify(signature, signatureInput(sha256, body.$case, signed), key)) {
    connection.close("not a member's signature");
    return;
  }
  validator.frames[body.$case] = (validator.frames[body.$case] ?? 0) + 1;
  if (body.$case === "hello") validator.mode = modeOfHello(body.value.node, validator.id as NodeId) ?? validator.mode;
  if (body.$case === "hello" && body.value.node === validator.id) {
    connections.add(connection);
    for (const answer of early.splice(0)) connection.send(answer);
  }
  if (body.$case === "query" && sameBytes(body.value.question, numbersQuestion)) {
    connection.send(usedNumbers(world, member, body.value.request));
    return;
  }
  if (body.$case === "configurationRequest") {
    if (validator.refusesRequests) connection.close("unknown key");
    else connection.send(configurationsAfter(world, member, body.value.fromIndex));
    return;
  }
  if (body.$case === "command" && body.value.client >= changersFrom) {
    world.changes.submit(frame);
    return;
  }
  const commands = body.$case === "command" ? [frame] : body.$case === "commandBatch" ? body.value.commands : [];
  validator.commands += commands.length;
  if (commands.length === 0 || validator.manner === "deaf") return;
  const { results, fresh } = world.sequencer.apply(commands);
  const tags = commands.map((command) => tagAt(leafHash(sha256, command), 0));
  // Consensus brings new commands to every validator; a repeat is answered by the one that gets it.
  for (const other of world.everyone) if (fresh || other === member) answer(world, other, results, tags);
}

function configurationsAfter(world: World, member: Member, fromIndex: LogIndex) {
  const { cluster, engine, sequencer } = world;
  const { validator, key } = member;
  const changes = validator.otherChanges ?? world.changes;
  const value = {
    node: validator.id as NodeId,
    fromIndex,
    proofs: changes.proofsAfter(fromIndex),
    configurationIndex: changes.newest().configuration.index,
    commitIndex: sequencer.highest() as LogIndex,
    version: "0.2.0",
    rules: newestRules,
  };
  const signed = encodeSigned(cluster, value.node, { $case: "configurationResponse", value });
  return seal(sha256, "configurationResponse", signed, (input) => engine.sign(input, key.secretSeed));
}

/** The signed answer to the question which numbers the client has used. */
function usedNumbers(
  { cluster, engine, sequencer }: World,
  { validator, key }: Member,
  request: RequestId,
): Uint8Array {
  const node = validator.id as NodeId;
  const used = { command: sequencer.highest(), query: 0 };
  const outcome = encodeUsedNumbers(validator.lieAbout ?? used);
  const value = { node, client: testClient, request, index: 0 as LogIndex, outcome };
  const signed = encodeSigned(cluster, node, { $case: "queryResponse", value });
  return seal(sha256, "queryResponse", signed, (input) => engine.sign(input, key.secretSeed));
}

function answer(world: World, member: Member, results: readonly Result[], tags: readonly number[]): void {
  const { validator, connections, early } = member;
  if (validator.manner === "silent" || (validator.isBusy && validator.mode?.startsWith("spare"))) return;
  const frame = response(world, member, results, tags);
  const send = (): void => {
    if (validator.frames.hello === undefined) early.push(frame);
    for (const connection of connections) connection.send(frame);
  };
  if (validator.held === undefined) send();
  else validator.held.push(send);
}

function response(
  world: World,
  { validator, key, forger }: Member,
  results: readonly Result[],
  tags: readonly number[],
): Uint8Array {
  const { id, manner, leader } = validator;
  const leading = leader === id;
  const node = (manner === "meddling" ? (id % world.everyone.length) + 1 : id) as NodeId;
  const answers = manner === "lying" ? results.map(lie) : [...results];
  if (leader !== undefined)
    answers.push({ request: 0 as RequestId, index: 0 as LogIndex, outcome: encodeTrailer(leader as NodeId, tags) });
  const body: Body = { $case: "commandResponse", value: { node, client: testClient, results: answers, leading } };
  const signed = encodeSigned(world.cluster, node, body);
  const { secretSeed } = manner === "forging" ? forger : key;
  const { root, paths } = buildTree(sha256, Array(validator.isBusy ? busyAnswersMin : 1).fill(sha256(signed)));
  return encodeEnvelope(signed, world.engine.sign(digestInput(root), secretSeed), paths[0]);
}

function lie(result: Result): Result {
  return { ...result, outcome: encodeOutcome({ ok: true, text: "whatever you like to hear", diff: [] }) };
}
