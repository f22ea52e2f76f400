/** How often a client asks for the configuration while nothing changes. */
import test from "ava";
import { checksFor } from "../../pools/change-checks.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { addNode, askNext, createPoller, receiveConfiguration, removeNode } from "../../wire/configuration-poll.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { seal } from "../../wire/signature-input.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const allKeys = Array.from({ length: 64 }, generateKeyPair);

function clusterOf(nodes: number) {
  const keys = allKeys.slice(0, nodes);
  const validators = keys.map(({ publicKey }, id) => ({ id, name: `node${id}`, publicKey }));
  const genesis = { name: "test", validators, clients: [], admins: [] };
  const cluster = clusterIdOf(sha256, genesis);
  const answers = keys.map(({ secretSeed }, node) => {
    const [fromIndex, configurationIndex, commitIndex] = [0 as LogIndex, 0 as LogIndex, 0 as LogIndex];
    const value = {
      node: node as NodeId,
      fromIndex,
      configurationIndex,
      commitIndex,
      proofs: [],
      version: "0.3.0",
      rules: 1,
    };
    const signed = encodeSigned(cluster, node, { $case: "configurationResponse", value });
    return seal(sha256, "configurationResponse", signed, (input) => opensslEngine.sign(input, secretSeed));
  });
  return { genesis, cluster, answers };
}

type Polling = { readonly follower: ReturnType<typeof createPoller>; readonly answer: (node: number) => void };

/** The seconds of the first 40 in which the connected ones of four validators are asked; they answer at once. */
function secondsOfRequests(meanwhile: (polling: Polling, now: number) => void, connected = [0, 1]): number[] {
  const { genesis, cluster, answers } = clusterOf(4);
  const asked: number[] = [];
  const open: number[] = [];
  let now = 0;
  const ask = (node: NodeId) => void [asked.push(now / 1000), open.push(node)];
  const parts = { hash: sha256, checks: checksFor(cluster), ask, calmMs: 15_000 };
  const follower = createPoller(parts, inForceAtFirst(genesis, cluster));
  const answer = (node: number) =>
    void receiveConfiguration(follower, node as NodeId, answers[node] ?? new Uint8Array(), now);
  for (const node of connected) addNode(follower, node as NodeId, now);
  for (; now < 40_000; now += 1000) {
    askNext(follower, now);
    for (const node of open.splice(0)) answer(node);
    meanwhile({ follower, answer }, now);
  }
  return asked;
}

test("once all nodes have answered, a client asks rarely, whatever a node sends unasked", (t) => {
  t.deepEqual(
    secondsOfRequests(() => undefined),
    [0, 1, 16, 31],
  );
  t.deepEqual(
    secondsOfRequests(({ answer }) => answer(0)),
    [0, 1, 16, 31],
  );
});

test("a new connection is asked without that pause: only then does its node send changes", (t) => {
  const asked = secondsOfRequests(({ follower }, now) => {
    if (now !== 12_000) return;
    removeNode(follower, 0 as NodeId, now);
    addNode(follower, 0 as NodeId, now);
  });
  t.deepEqual(asked, [0, 1, 13, 28]);
});

test("f+1 answers suffice, and another node is asked when one of those connections ends", (t) => {
  const loseFirst = ({ follower }, now) => now === 4_000 && removeNode(follower, 0, now);
  t.deepEqual(
    secondsOfRequests(() => undefined, [0, 1, 2, 3]),
    [0, 1, 16, 31],
  );
  t.deepEqual(secondsOfRequests(loseFirst, [0, 1, 2, 3]), [0, 1, 5, 20, 35]);
});

/** The times of a client's requests in ten minutes. Nodes take the delays of their answers in turn. */
function requestTimes({ genesis, cluster, answers }: ReturnType<typeof clusterOf>, delaysMs: number[]): number[] {
  const asked: number[] = [];
  const open = new Set<{ node: NodeId; at: number }>();
  let now = 0;
  const ask = (node: NodeId) => {
    asked.push(now);
    open.add({ node, at: now + delaysMs[node % delaysMs.length] });
  };
  const poller = createPoller(
    { hash: sha256, checks: checksFor(cluster), ask, calmMs: 600_000 },
    inForceAtFirst(genesis, cluster),
  );
  for (const node of answers.keys()) addNode(poller, node as NodeId, now);
  for (; now < 600_000; now += 250) {
    askNext(poller, now);
    for (const request of open)
      if (request.at <= now && open.delete(request))
        receiveConfiguration(poller, request.node, answers[request.node], now);
  }
  return asked;
}

test("slow answers cause further requests only until the first of them arrive", async (t) => {
  const delays = fc.array(fc.integer({ min: 0, max: 15_000 }), { minLength: 1, maxLength: 4 });
  const property = fc.property(fc.integer({ min: 1, max: 64 }), delays, (nodes, delaysMs) => {
    const cluster = clusterOf(nodes);
    const slow = requestTimes(cluster, delaysMs);
    const further = slow.length - requestTimes(cluster, [0]).length;
    return further <= Math.ceil(Math.max(...delaysMs) / 1000) && slow.filter((at) => at >= 60_000).length <= 9;
  });
  await t.notThrowsAsync(fc.assert(property, { ...seededRuns(15), examples: [[16, [1500]]] }));
});
