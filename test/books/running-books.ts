/** A real node with a gateway, which all tests of a file share. Client 0 keeps the books, and client 1 is the gateway's. */

import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { connect, type Ledger } from "../../client/index.ts";
import { keptCheckpoints } from "../../cluster/replica/checkpoint-files.ts";
import { chunkEntriesMax } from "../../gateway/limits.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { moveArchives } from "../e2e/move-archives.ts";
import { eventually } from "../eventually.ts";
import { localSettings } from "../gateway/local-settings.ts";
import { waitingForGateway } from "../gateway/until-entry.ts";

export type RunningBooks = {
  readonly dir: string;
  readonly at: (name: string) => string;
  /** Its results come once the gateway has them. */
  readonly client: Ledger;
  /** The gateway's log. */
  readonly notes: readonly string[];
  readonly url: () => string;
  readonly restart: (meanwhile: () => void) => Promise<void>;
  /** Sends commands until the gateway has a checkpoint such that pruning up to it removes this entry. */
  readonly checkpointPast: (index: number) => Promise<number>;
  /** Makes the node delete its first entries, so that it cannot fill a gap there. */
  readonly pruneNode: () => Promise<void>;
};

/** In a hook, where no further hook can be declared, `atEnd` gets the function that stops everything. */
export async function startBooks(
  atEnd: (stop: () => Promise<void>) => void = test.after.always,
  rules: number = newestRules,
): Promise<RunningBooks> {
  const cluster = await makeCluster(1, 3, 1, rules);
  const at = (name: string) => join(cluster.layout.dir, name);
  const settings = { ...oneThread, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" };
  cluster.start(0, settings);
  const direct = await connect(at("client0/config.toml"));
  await direct.send("ObserveAccounts");
  const notes: string[] = [];
  const start = async () => {
    const files = { client: at("client1/config.toml"), data: at("gateway") };
    const own = localSettings(files);
    const onNote = (_: string, text: string) => void notes.push(text);
    return accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote }));
  };
  let running = await start();
  const client = waitingForGateway(direct, () => running.url);
  atEnd(async () => {
    await Promise.all([running.stop(), client.close()]);
    await cluster.dispose();
  });
  return {
    dir: cluster.layout.dir,
    at,
    client,
    notes,
    url: () => running.url,
    checkpointPast: (index) =>
      eventually("a checkpoint of the gateway", async () => {
        await client.sendAll(Array(100).fill("ObserveAccounts"));
        // Pruning removes whole chunks. Small ones are joined with the chunk that reaches the limit, which may be full itself.
        return keptCheckpoints(at("gateway")).find((checkpoint) => checkpoint > index + 2 * chunkEntriesMax);
      }),
    pruneNode: async () => {
      await cluster.end(0, "SIGTERM");
      cluster.start(0, { ...settings, JUNO_LOG_KEEP_ENTRIES: "1000" });
      await eventually("the node to prune", async () => {
        // The gateway keeps up, so that it gets no gap of its own.
        await client.sendAll(Array(100).fill("ObserveAccounts"));
        using db = new DatabaseSync(at("node0/data/ledger.sqlite"), { readOnly: true, timeout: 10_000 });
        return Number(db.prepare("SELECT min(first) AS first FROM log").get()?.first) > 1 || undefined;
      });
      moveArchives(at("node0/data"));
    },
    restart: async (meanwhile) => {
      await running.stop();
      meanwhile();
      running = await start();
    },
  };
}
