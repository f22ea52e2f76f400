/** The memory that four nodes allocate for a transfer, and the messages that they send. Unlike time, both hardly depend on the machine. */
import { getHeapStatistics } from "node:v8";
import type { NodeStatus } from "../../../../cluster/status/node-status.ts";
import { payloadOf, transferCall } from "../../../load/money-accounts.ts";
import { sendPayloads } from "../../../load/workloads.ts";
import { startBenchCluster } from "../../../testbed/bench-cluster.ts";
import { openBank, usPerCommand } from "./contracts.ts";
import { inTurn, type RatioGroup } from "./group.ts";

const batchCommands = 64;
const accountCount = 1000;

const kilobytesOf = ({ allocatedBytes = Number.NaN }: NodeStatus): number => allocatedBytes / 1000;

function messagesOf({ counters: { receiver, sender } }: NodeStatus): number {
  return (receiver?.["peer frames"] ?? Number.NaN) + (sender?.commandResponse ?? Number.NaN);
}

export const overheadRatios: RatioGroup = {
  names: ["KB allocated / lone command", "KB allocated / command in a batch", "messages / lone command"],
  obstacle: () => ("total_allocated_bytes" in getHeapStatistics() ? undefined : "this Node.js counts no allocations"),
  measure: async (session, sizes) => {
    const { engine, signal, random } = session;
    // One thread then does all the work.
    await using cluster = await startBenchCluster({
      set: session.set,
      nodes: 4,
      layout: "single",
      threads: 1,
      engine,
      signal,
    });
    const { sender, accounts } = await openBank(cluster, accountCount);
    const send = (length: number) =>
      sendPayloads(
        sender.client,
        Array.from({ length }, () => payloadOf(transferCall(accounts, 0, random))),
      );
    const side = (read: (status: NodeStatus) => number, perMessage: number, count: number) => () =>
      usPerCommand(async () => (await cluster.statuses()).reduce((sum, status) => sum + read(status), 0), send, {
        load: { open: 1, perMessage },
        count,
        signal: cluster.signal,
      });
    const sides = {
      "KB alone": side(kilobytesOf, 1, sizes.alone),
      "KB in a batch": side(kilobytesOf, batchCommands, 16 * batchCommands),
      messages: side(messagesOf, 1, sizes.alone),
    };
    const valuesOf = await inTurn(sides, "for a command", sizes, session);
    return [valuesOf("KB alone"), valuesOf("KB in a batch"), valuesOf("messages")];
  },
};
