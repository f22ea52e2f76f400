/** A real cluster takes commands and questions of processes whatever their clocks show, and refuses commands that are too old. */
import type { ExecutionContext } from "ava";
import { createIdentity } from "../../client/core/identity.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { openLinks } from "../../config/links.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { sha256 } from "../../pools/sha256.ts";
import { leafHash } from "../../wire/chain.ts";
import { open } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { decodeRefusal } from "../../wire/refusal.ts";
import type { ClientId, NodeId, RequestId } from "../../wire/types.ts";
import type { TestCluster } from "./cluster-processes.ts";

const rightNow = Date.now;
const yearMs = 365 * 24 * 3600 * 1000;

/** Sends and asks as one client, with clocks that were a year ahead and are set back since; then sends a command that is too old. */
export async function sendWithOddClocks(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  const requests: number[] = [];
  try {
    for (const offset of [yearMs, -20_000]) {
      Date.now = () => rightNow() + offset;
      await using client = await cluster.client();
      requests.push((await client.send("ObserveAccounts")).request);
      const { outcome } = await client.query("demo/juno\n1 + 1");
      t.regex(Buffer.from(outcome).toString("latin1"), /2 for \d+ gas/);
    }
  } finally {
    Date.now = rightNow;
  }
  const [first = 0, second = 0] = requests;
  t.true(first < second && second < rightNow() * 1000, `${requests}`);
  // It never took effect, and cannot any more.
  t.is(await refusalOf(cluster, 0 as NodeId, 1 as RequestId), "void");
}

/** Sends a command under this number to one node alone; resolves with what that says of it. */
async function refusalOf({ layout }: TestCluster, to: NodeId, request: RequestId): Promise<string | undefined> {
  const config = readClientConfig(layout.clients[0]?.config ?? "", {}, {});
  const identity = config.ok ? readClientIdentity(config.value) : config;
  if (!config.ok || !identity.ok) throw new Error("the client's files cannot be read");
  const { genesis, secretSeed } = identity.value;
  const id = clusterIdOf(sha256, genesis);
  const signer = createIdentity(id, config.value.client.id as ClientId, sha256, (message) =>
    nobleEngine.sign(message, secretSeed),
  );
  const command = signer.command(request, Buffer.from("CreateAccount late"));
  const url = config.value.nodes.find((node) => node.id === to)?.url ?? "";
  const answer = Promise.withResolvers<string | undefined>();
  const links = openLinks({
    urls: new Map([[to, url]]),
    hello: signer.hello,
    onOpen: () => links.send(to, command),
    onClose: () => undefined,
    onFrame: (_, frame) => {
      const opened = open(frame, id);
      if (!opened.ok || opened.value.body.$case !== "commandResponse") return;
      const result = opened.value.body.value.results.find((one) => one.request === request);
      if (result !== undefined) answer.resolve(decodeRefusal(result.outcome, leafHash(sha256, command)));
    },
  });
  try {
    return await answer.promise;
  } finally {
    await links.close(0);
  }
}
