/** A real node with a gateway, which all tests of a file share. Client 0 keeps the books, and client 1 is the gateway's. */
import { join } from "node:path";
import test from "ava";
import { connect, type Ledger } from "../../client/index.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";

export type RunningBooks = {
  readonly dir: string;
  readonly at: (name: string) => string;
  readonly client: Ledger;
  /** The gateway's log. */
  readonly notes: readonly string[];
  readonly url: () => string;
  readonly restart: (meanwhile: () => void) => Promise<void>;
};

/** In a hook, where no further hook can be declared, `atEnd` gets the function that stops everything. */
export async function startBooks(
  atEnd: (stop: () => Promise<void>) => void = test.after.always,
  rules: number = newestRules,
): Promise<RunningBooks> {
  const cluster = await makeCluster(1, 3, 1, rules);
  const at = (name: string) => join(cluster.layout.dir, name);
  cluster.start(0, { ...oneThread, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" });
  const client = await connect(at("client0/config.toml"));
  await client.send("ObserveAccounts");
  const notes: string[] = [];
  const start = async () => {
    const files = { client: at("client1/config.toml"), data: at("gateway") };
    const own = { listen: "http://127.0.0.1:0", unsigned: true, flood: false, hosts: [], origins: [], ...files };
    const onNote = (_: string, text: string) => void notes.push(text);
    return accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote }));
  };
  let running = await start();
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
    restart: async (meanwhile) => {
      await running.stop();
      meanwhile();
      running = await start();
    },
  };
}
