/** An actor's failure reaches its node, on the node's real threads. */
import test from "ava";
import type { ActorName } from "../../actors/mailbox.ts";
import { setUpNode } from "../../cluster/node/node-setup.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import type { NodeSetup } from "../../cluster/threads/boot.ts";
import { type Crew, startCrew } from "../../cluster/threads/crew.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import type { LogIndex } from "../../wire/types.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

async function setupIn(dir: string): Promise<NodeSetup> {
  const made = await initCluster({ dir, nodes: 1, clients: 1, basePort: 0, threads: 1 });
  if (!made.ok) throw new Error(made.reason);
  const config = readNodeConfig(made.value.nodes[0]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const setup = setUpNode(config.value);
  if (!setup.ok) throw new Error(setup.reason);
  return { ...setup.value, layout: "packed" };
}

type Case = {
  readonly reason: string;
  /** Comes before its time, so the actor throws. */
  readonly call: (controls: Crew["controls"]) => Promise<unknown>;
  readonly actor: ActorName;
  readonly layout: NodeSetup["layout"];
};

const cases: readonly Case[] = [
  {
    reason: "log: replay before the store is open",
    call: ({ log }) => log.replay(1 as LogIndex, 1 as LogIndex),
    actor: "log",
    layout: "packed",
  },
  {
    reason: "the node is still starting",
    call: ({ applier }) => applier.begin(),
    actor: "applier",
    layout: "single",
  },
];

for (const { reason, call, actor, layout } of cases) {
  test(`an actor that throws inside a call ends its node, though nobody waits for the answer: ${actor}`, async (t) => {
    const crew = startCrew({ ...(await setupIn(temporaryFolder(t))), layout }, () => undefined);
    t.teardown(crew.terminate);
    call(crew.controls).catch(() => undefined);
    const next = crew.controls[actor].status().then(() => t.fail("the thread runs on after the failure"));
    const error = await t.throwsAsync(Promise.race([crew.failed, next]));
    t.is(error?.message, reason);
  });
}
