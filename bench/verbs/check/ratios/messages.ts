/** The messages that a command causes in a large cluster, and in overload. Unlike time, their number hardly depends on the machine. */

import { measureLoad } from "../../../load/measure-flood.ts";
import { demoOf } from "../../../load/workloads.ts";
import { startLoadedCluster } from "../../../testbed/bench-cluster.ts";
import { inTurn, type RatioGroup } from "./group.ts";

const nodes = 10;
const keys = 256;

export const messageRatios: RatioGroup = {
  names: ["messages to nodes / lone command, 10 nodes", "messages to nodes / command, 10 nodes and 256 keys"],
  measure: async (session, sizes) => {
    const set = ["consensus.votesThroughLeader=always", ...session.set];
    await using cluster = await startLoadedCluster({ nodes }, demoOf(keys), { ...session, set });
    const received = async (): Promise<number> =>
      (await cluster.statuses())
        .flatMap(({ counters: { receiver } }) => [receiver?.["peer frames"], receiver?.["client frames"]])
        .reduce((sum: number, frames = Number.NaN) => sum + frames, 0);
    const perCommand = (open: number, count: number) => async () => {
      const before = await received();
      const send: typeof cluster.driver.send = (key, length) => cluster.driver.send(key % open, length);
      await measureLoad({ ...cluster, driver: { ...cluster.driver, send } }, { open, perMessage: 1 }, count);
      return ((await received()) - before) / count;
    };
    const sides = { alone: perCommand(1, sizes.alone), overloaded: perCommand(keys, sizes.commands / 2) };
    const valuesOf = await inTurn(sides, "messages for a command", { ...sizes, warmUps: 1 }, session);
    return [valuesOf("alone"), valuesOf("overloaded")];
  },
};
