/** Clients look up names while the members change, and while their links hold frames back or lose them. */
import test from "ava";
import { isLongForm } from "../search-size.ts";
import { askForMembers } from "./client.ts";
import { simulate } from "./simulation.ts";
import type { Stage } from "./stage.ts";

const everyMs = 100;
const faultMs = 5000;
const silence = { fromMs: 1500, untilMs: 4500 };
/** The promised second, and the time from a change's first commit until f+1 validators have applied it. */
const allowedMs = 1200;

const options = {
  ...{ nodes: 4, clients: 2, processes: 1, commands: 5, faultMs, changeEveryMs: 700, burst: 0, batches: 0 },
  ...{ clientLoss: 0.05, streams: false, clientRestartEveryMs: 0, steadyEveryMs: 0, checkpointEvery: 0 },
  ...{ loss: 0, corrupt: 0, delayMs: 1, distanceMs: 1, heavyTail: 0, linkBitsPerSecond: 0, cutEveryMs: 0, syncMs: 1 },
  ...{ crashEveryMs: 0, allDownEveryMs: 0, pauseEveryMs: 0, jumpEveryMs: 0, slipEveryMs: 0, sourceLie: "" },
};

test("a name never stands for a configuration that was replaced a second before its call", (t) => {
  const outdated: string[] = [];
  let afterChanges = 0;
  const seeds = isLongForm ? [1, 2, 3] : [1];
  for (const seed of seeds) {
    const prepare = ({ schedule, world, clients }: Stage): void => {
      schedule.after(silence.fromMs, () => {
        const [first] = clients.processes();
        if (first !== undefined) first.silentUntil = silence.untilMs;
      });
      for (let ms = 0; ms + allowedMs < faultMs; ms += everyMs)
        schedule.after(ms, () => {
          const wanted = world.membership.newest().configuration.index;
          schedule.after(allowedMs, () => {
            for (const client of clients.processes())
              askForMembers(client, ({ index }) => {
                if (wanted > 0) afterChanges++;
                if (index < wanted) outdated.push(`seed ${seed}, ${ms + allowedMs} ms: ${index} instead of ${wanted}`);
              });
          });
        });
    };
    t.is(simulate({ seed, options, prepare }).failure, undefined);
  }
  t.deepEqual(outdated, []);
  t.true(afterChanges > (50 / 3) * seeds.length, `only ${afterChanges} calls followed a change`);
});
