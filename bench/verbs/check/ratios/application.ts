/** The price of the time limit on an application's queries, under YCSB's mix B. */
import { join } from "node:path";
import { applicationPath } from "../../../../state-machine/application.ts";
import { versionQuestion } from "../../../../wire/application-version.ts";
import { at } from "../../../data/at.ts";
import { packageRoot } from "../../../data/installation.ts";
import { measureLoad } from "../../../load/measure-flood.ts";
import { type Driver, requireOk, workloadOf } from "../../../load/workloads.ts";
import { startLoadedCluster } from "../../../testbed/bench-cluster.ts";
import { inTurn, over, type RatioGroup } from "./group.ts";

const keys = 16;
const readPercent = 95;
const load = { open: 256, perMessage: 1 };
/** As long as the hash that answers `versionQuestion`. */
const value = "v".repeat(64);

/** No setting turns the limit off. So the other side reads the application's version, a query that takes the same path without a limit. */
export const applicationRatios: RatioGroup = {
  names: ["95 % queries of an application / the same without a time limit"],
  measure: async (session, sizes) => {
    const folder = join(packageRoot, "examples", "key-value");
    const files = { workload: join(folder, "writes.mjs"), application: join(folder, "store.mjs") };
    await using cluster = await startLoadedCluster({ nodes: 4 }, workloadOf({ ...files, keys, quick: false }), session);
    const { driver, signal } = cluster;
    requireOk(await at(driver.senders, 0).client.send(`set record ${value}`, { signal }));
    const rateOf = (question: string) => async (): Promise<number> => {
      const send: Driver["send"] = async (key) => {
        if (session.random.below(100) >= readPercent) return driver.send(key, 1);
        requireOk(await at(driver.senders, key).client.query(question));
      };
      return (await measureLoad({ ...cluster, driver: { ...driver, send } }, load, sizes.commands)).commandsPerSecond;
    };
    const sides = { limited: rateOf(`${applicationPath}\nget record`), unlimited: rateOf(versionQuestion) };
    // The first seconds of a node count too.
    const rates = await inTurn(sides, "requests/s", { runs: sizes.runs, warmUps: 1 }, session);
    return [over(rates("limited"), rates("unlimited"))];
  },
};
