/** Long runs in which the members of a cluster change: `npm run chaos -- --members`. */
import { setTimeout as sleep } from "node:timers/promises";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { sendChange } from "../e2e/member-changes.ts";
import { changeAndKill, startWatched, switchSteps } from "../e2e/switch-steps.ts";
import { eventually } from "../eventually.ts";
import {
  checkStage,
  endWalk,
  grow,
  replace,
  running,
  shrink,
  startFlood,
  startWalk,
  type WalkReport,
} from "./member-walk.ts";

/** From 1 to 4 to 7 validators and back, all of four replaced under a flood, and down to one that nobody knew at the beginning. */
export async function walkMembers(note: (line: string) => void): Promise<WalkReport> {
  const walk = await startWalk(note);
  try {
    await grow(walk, 3);
    await checkStage(walk, "from 1 to 4 validators");
    await grow(walk, 3);
    await checkStage(walk, "from 4 to 7");
    await shrink(walk, running(walk).slice(0, 3));
    await checkStage(walk, "from 7 to 4");
    const endFlood = await startFlood(walk);
    for (const id of running(walk)) {
      await replace(walk, id);
      await checkStage(walk, `node ${id} replaced under a flood`);
    }
    await endFlood();
    await shrink(walk, running(walk).slice(0, 3));
    return await checkStage(walk, "from 4 to 1");
  } finally {
    await endWalk(walk);
  }
}

/** Kills the leader, then a follower, at each step between a change's commit and the next configuration. Returns the number of kills. */
export async function killAtSwitches(note: (line: string) => void): Promise<number> {
  const cluster = await makeCluster(4, 1, 1);
  const nodes = [0, 1, 2, 3];
  const victims = switchSteps.flatMap((step) => [{ step, ahead: 0 } as const, { step, ahead: 1 } as const]);
  let [sent, isOver] = [0, false];
  try {
    for (const node of nodes) startWatched(cluster, node);
    await cluster.leader();
    await using client = await cluster.client();
    await client.send("CreateAccount a");
    const sending = (async () => {
      for (; !isOver; sent++) {
        await client.send("AdjustAccount a 1%1");
        await sleep(20);
      }
    })();
    for (const { step, ahead } of victims) {
      const leader = await cluster.leader();
      const [victim, other] = [(leader + ahead) % 4, (leader + 2) % 4];
      const index = (await cluster.status(other))?.configurationIndex ?? 0;
      await changeAndKill(cluster, new Map([[victim, step]]), () =>
        sendChange(cluster.layout, other, { index }, [{ $case: "threshold", value: 1 }]),
      );
      const before = sent;
      await eventually("all nodes in the next configuration, and answers", async () => {
        const all = await Promise.all(nodes.map((node) => cluster.status(node)));
        return (sent > before && all.every((one) => (one?.configurationIndex ?? 0) > index)) || undefined;
      });
      note(`${ahead === 0 ? "the leader" : "a follower"} was killed at "${step}"`);
    }
    isOver = true;
    await sending;
    const held = decodeOutcome((await client.send("ObserveAccount a")).outcome);
    const text = held.ok ? held.outcome.text : held.reason;
    if (text !== `Just (${sent} % 1)`) throw new Error(`the account holds ${text} after ${sent} commands`);
    await cluster.agreement();
    return victims.length;
  } finally {
    isOver = true;
    await cluster.dispose();
  }
}
