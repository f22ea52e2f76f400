/** A relayed client's connections follow the present validators, whatever greetings its first command had. */
import test from "ava";
import { readEnvelope } from "../../gateway/commands/read-signed.ts";
import {
  closeRelayedClients,
  createRelayedClients,
  relayCommand,
  relayConfig,
} from "../../gateway/commands/relayed-clients.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { signCommand, signGreeting } from "../../sdk/sign.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { NodeId } from "../../wire/types.ts";
import { startTestCluster, testClient } from "../client/test-cluster.ts";

const engine = await loadEngine("openssl");

test("greetings to former or silent validators do not hold up a client's later commands", async (t) => {
  const cluster = await startTestCluster(["silent", "silent", "honest", "honest"]);
  t.teardown(cluster.close);
  const { genesis, clientKey, urls } = cluster;
  const id = clusterIdOf(sha256, genesis);
  const client = { nodes: urls.map((url, i) => (typeof url === "string" ? { id: i + 1, url } : url)) };
  const relayedClients = createRelayedClients(
    await relayConfig({ client, genesis }, () => inForceAtFirst(genesis, id)),
  );
  t.teardown(() => closeRelayedClients(relayedClients));
  const signer = {
    client: testClient,
    sign: async (message: Uint8Array) => engine.sign(message, clientKey.secretSeed),
  };
  const envelope = await signCommand(id, signer, 1, Buffer.from("CreateAccount A"));
  const command = readEnvelope(id, Buffer.from(envelope).toString("base64"));
  if (command === undefined) return t.fail("not a command");
  const greeting = async (node: number) => [node as NodeId, await signGreeting(id, signer, node as NodeId)] as const;
  const greeted = async (nodes: number[]) => ({
    ...command,
    greetings: new Map(await Promise.all(nodes.map(greeting))),
  });

  t.is(await relayCommand(relayedClients, await greeted([4, 8, 9])), undefined);
  const unanswered = relayCommand(relayedClients, await greeted([1, 2]));
  t.like(await relayCommand(relayedClients, await greeted([1, 2, 3, 4])), { index: 1 });
  t.is(await unanswered, undefined);
});
