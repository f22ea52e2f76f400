/** The faults of faulty-members.ts. Client 0 is honest, and the others are faulty or help a faulty node. */
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { largeRepeats, prepareLargeResult, smallCommand, wrongSignatures } from "../../bench/faults/client-faults.ts";
import type { RawClient } from "../../bench/faults/raw-client.ts";
import type { JunoClient } from "../../client/client.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { limits } from "../../hopper/ir/cost-table.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { encodeFrames } from "../../transport/frame.ts";
import { encodeHello } from "../../transport/hello.ts";
import { commandsPerMessageMax, entriesBytesMax } from "../../wire/limits.ts";
import type { Term } from "../../wire/types.ts";
import type { TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { bodyOf } from "../wire/bodies.ts";
import { frameOf } from "../wire/cluster.ts";

type Stage = {
  readonly cluster: TestCluster;
  readonly client: JunoClient;
  readonly raw: RawClient;
  /** Three more faulty clients. */
  readonly others: readonly RawClient[];
  readonly leader: number;
};

export type Fault = {
  readonly name: string;
  /** The node that breaks the rule of this name (faulty-rules.ts). */
  readonly faulty?: "leader" | "follower";
  readonly withoutQuorum?: true;
  /** The fault pauses, and then begins again. */
  readonly hasSecondBurst?: true;
  /** Client 1 sends a command with this payload every 20 ms, also before the fault. */
  readonly filler?: Uint8Array;
  /**
   * Its preparation is a long overload of valid commands, in which leaders hand over as planned. Terms count from its end.
   * It is measured for a minute, which covers several of its bursts and checkpoints.
   */
  readonly overloadsFirst?: true;
  /** Returns what is done every 20 ms from then on. */
  readonly begin?: (stage: Stage) => Promise<(() => void) | undefined>;
};

async function sendExpensiveCall({ raw }: Stage): Promise<undefined> {
  const call = { kind: "call", module: "any", command: "any", args: [], gasLimit: limits.gas, expect: [] } as const;
  raw.sendToAll(raw.command(encodeContractCommand(call)));
}

async function repeatLargeResult({ client, raw }: Stage): Promise<() => void> {
  await prepareLargeResult(client);
  return largeRepeats(raw);
}

async function wasteTogether({ client, raw, others }: Stage): Promise<() => void> {
  await prepareLargeResult(client);
  const sends = [raw, ...others].map((faulty, at) => (at % 2 === 0 ? wrongSignatures(faulty) : largeRepeats(faulty)));
  return () => {
    for (const send of sends) send();
  };
}

/** Large results that a faulty client saves up, and their size together. */
const savedCount = 2000;
const savedBytes = 20e6;
/** In ticks of the fault: ten seconds, so that no repeat within a minute is waste. */
const askEvery = 500;

/** Each of these clients asks for all its saved-up results at once. */
async function askForSavedResults({ cluster, client }: Stage, faulty: readonly RawClient[]): Promise<() => void> {
  await prepareLargeResult(client);
  const batches = faulty.map((raw) =>
    raw.identity.batch(Array.from({ length: savedCount }, () => raw.command(Buffer.from("ObserveAccounts")))),
  );
  const sendAll = (): void => {
    for (const [at, batch] of batches.entries()) faulty[at]?.sendToAll(batch);
  };
  sendAll();
  const answers = (): number => faulty.reduce((sum, raw) => sum + raw.answers(), 0);
  await eventually("the first answers", async () => {
    const before = answers();
    await sleep(1000);
    return (before > 0 && answers() === before) || undefined;
  });
  // The first checkpoint with these results is a cost of making them, not of asking for them.
  const { index } = await client.send("ObserveAccount a");
  const hasCheckpoint = async (): Promise<true | undefined> => {
    const status = await cluster.status(0);
    // After a checkpoint with most of the results, the next one is minutes away.
    const hasMost = (status?.counters.store?.checkpointBytes ?? 0) > 0.75 * savedBytes * faulty.length;
    return hasMost || (status?.checkpointIndex ?? 0) > index || undefined;
  };
  await eventually("a checkpoint", hasCheckpoint);
  let ticks = 0;
  return () => ticks++ % askEvery === 0 && sendAll();
}

/** Some 2.5 MB a second, signed with the keys of another cluster. */
async function sendForeignAppends({ cluster, leader }: Stage): Promise<() => void> {
  const config = readNodeConfig(cluster.layout.nodes[leader]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const port = Number(new URL(config.value.listen.peers).port);
  const entries = Array(commandsPerMessageMax).fill({ term: 1 as Term, command: Uint8Array.of(1) });
  const frame = frameOf({ $case: "appendEntries", value: { ...bodyOf("appendEntries").value, entries } });
  const bytes = Buffer.concat([encodeHello("push"), ...encodeFrames([frame], "stream")]);
  return () =>
    connect(port, "127.0.0.1")
      .on("error", () => undefined)
      .resume()
      .end(bytes);
}

async function sendPadding({ raw }: Stage): Promise<() => void> {
  const padding = new Uint8Array(entriesBytesMax);
  return () => raw.sendToAll(raw.identity.batch([raw.command(smallCommand), padding]));
}

export const faults: readonly Fault[] = [
  { name: "one-huge-batch", faulty: "leader", begin: sendExpensiveCall },
  { name: "forged-relays", faulty: "follower" },
  { name: "large-repeats", begin: repeatLargeResult },
  { name: "wrong-signatures", begin: async ({ raw }) => wrongSignatures(raw) },
  { name: "four-clients", begin: wasteTogether },
  { name: "saved-results", overloadsFirst: true, begin: (stage) => askForSavedResults(stage, [stage.raw]) },
  {
    name: "saved-results-of-four",
    overloadsFirst: true,
    begin: (stage) => askForSavedResults(stage, [stage.raw, ...stage.others]),
  },
  { name: "second-burst", hasSecondBurst: true, begin: wasteTogether },
  { name: "foreign-appends", begin: sendForeignAppends },
  { name: "filler-first", faulty: "leader", filler: smallCommand },
  { name: "padded-batches", withoutQuorum: true, begin: sendPadding },
  { name: "old-entries-again", faulty: "leader", filler: new Uint8Array(10_000) },
];
