/**
 * Sends acknowledged commands to every node again, with their signatures and on its own connection, as anyone could who recorded them. None may
 * take effect again, and each repeated answer must equal the first.
 */
import type { JunoClient } from "../../client/client.ts";
import { createIdentity } from "../../client/core/identity.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { openLinks } from "../../config/links.ts";
import { type Engine, loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { leafHash } from "../../wire/chain.ts";
import { open } from "../../wire/envelope.ts";
import { decodeRefusal } from "../../wire/refusal.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import type { ClientId, Digest, Genesis, NodeId, Result } from "../../wire/types.ts";
import type { TestCluster } from "../e2e/cluster-processes.ts";
import type { Random } from "../sim/random.ts";
import type { Recorded } from "./load.ts";

export type Repeater = {
  /** A command was acknowledged: it, an older one, or none is sent again. */
  readonly acknowledged: (one: Recorded) => void;
  /** Commands sent again so far, and answers to them that came. */
  readonly sent: () => number;
  readonly answered: () => number;
  /** Answers that differ from the one that was believed. */
  readonly flaws: () => readonly string[];
  readonly close: () => Promise<void>;
};

/** Older commands that may be sent again; what lies further back has left the nodes' window. */
const rememberedMax = 2000;
const flawsMax = 20;

type State = {
  readonly client: number;
  readonly clusterId: Digest;
  readonly genesis: Genesis;
  readonly engine: Engine;
  readonly known: Recorded[];
  /** The believed answers to commands that were sent again. */
  readonly answersByRequest: Map<number, Recorded>;
  readonly flaws: string[];
  sent: number;
  answered: number;
};

/** For the commands of one client of the cluster. */
export async function openRepeater(cluster: TestCluster, client: number, random: Random): Promise<Repeater> {
  const config = readClientConfig(cluster.layout.clients[client]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const founding = readClientIdentity(config.value);
  if (!founding.ok) throw new Error(founding.reason);
  const { genesis, clusterId, secretSeed } = founding.value;
  const engine = await loadEngine("sodium");
  const id = config.value.client.id as ClientId;
  const identity = createIdentity(clusterId, id, sha256, (message) => engine.sign(message, secretSeed));
  const urls = new Map(config.value.nodes.map((node) => [node.id as NodeId, node.url]));
  const state: State = {
    client,
    clusterId,
    genesis,
    engine,
    known: [],
    answersByRequest: new Map(),
    flaws: [],
    sent: 0,
    answered: 0,
  };
  const links = openLinks({
    urls,
    hello: identity.hello,
    onOpen: () => undefined,
    onClose: () => undefined,
    onFrame: (node, frame) => compareAnswers(state, node, frame),
  });
  const again = (one: Recorded): void => {
    const command = commandToRepeat(state, one);
    if (command !== undefined) for (const node of urls.keys()) links.send(node, command);
  };
  return {
    acknowledged: (one) => {
      if (one.output === undefined) return;
      state.known.push(one);
      if (state.known.length > rememberedMax) state.known.shift();
      if (random.chance(0.4)) again(one);
      if (random.chance(0.3)) again(random.pick(state.known));
    },
    sent: () => state.sent,
    answered: () => state.answered,
    flaws: () => state.flaws,
    close: () => links.close(0),
  };
}

function commandToRepeat(state: State, one: Recorded): Uint8Array | undefined {
  if (one.request === undefined) return undefined;
  state.sent++;
  state.answersByRequest.set(one.request, one);
  return signed(one);
}

/** A new signature would make it another command, since the client signs with nonces of its own. */
function signed({ envelope = "" }: Recorded): Uint8Array {
  return Buffer.from(envelope, "hex");
}

/** Compares a node's answers to repeated commands with the first ones. */
function compareAnswers(state: State, node: NodeId, frame: Uint8Array): void {
  const { clusterId, genesis, engine } = state;
  const opened = open(frame, clusterId);
  if (!opened.ok || opened.value.body.$case !== "commandResponse") return;
  const { body, signed, signature } = opened.value;
  const key = genesis.validators.find((one) => one.id === node)?.publicKey;
  // Links corrupt bytes: what nobody signed is no answer.
  if (key === undefined || !engine.verify(signature, signatureInput(sha256, body.$case, signed), key)) return;
  for (const result of body.value.results) compareAnswer(state, node, result);
}

function compareAnswer(state: State, node: NodeId, { request, index, outcome }: Result): void {
  const { client, flaws } = state;
  const one = state.answersByRequest.get(request);
  if (one === undefined) return;
  // Once the client's numbers have gone far beyond it, the answer is that it is too old to tell.
  if (index === 0 && decodeRefusal(outcome, leafHash(sha256, signed(one))) === "old") return;
  state.answered++;
  if (one.index === index && one.outcome === Buffer.from(outcome).toString("hex")) return;
  if (flaws.length < flawsMax) flaws.push(`node ${node} now answers request ${request} of client ${client} otherwise`);
}

/** One for each client, as one; `clients` have to be those of the cluster, from the first. */
export async function openRepeaters(
  cluster: TestCluster,
  clients: readonly JunoClient[],
  random: Random,
): Promise<Repeater> {
  const all = await Promise.all(clients.map((_, client) => openRepeater(cluster, client, random)));
  const sum = (count: (one: Repeater) => number): number => all.reduce((before, one) => before + count(one), 0);
  return {
    acknowledged: (one) => all[one.client]?.acknowledged(one),
    sent: () => sum((one) => one.sent()),
    answered: () => sum((one) => one.answered()),
    flaws: () => all.flatMap((one) => one.flaws()),
    close: async () => void (await Promise.all(all.map((one) => one.close()))),
  };
}
