/**
 * The members of a running cluster change as an operator does it. `npm run chaos -- --members` goes further: seven validators, and all
 * replaced under a flood.
 */
import test from "ava";
import {
  checkStage,
  connectNewcomer,
  endWalk,
  grow,
  type MemberWalk,
  newMachine,
  operate,
  present,
  running,
  startWalk,
} from "../chaos/member-walk.ts";
import { eventually } from "../eventually.ts";
import { oneThread } from "./cluster-processes.ts";

// Nodes inherit it. configuration.test.ts changes the members with a thread for each actor.
Object.assign(process.env, oneThread);

let walk: MemberWalk | undefined;
test.after.always(() => (walk === undefined ? undefined : endWalk(walk)));

test("one validator becomes four, a standby replaces a dead one, and one remains that joined later", async (t) => {
  walk = await startWalk((line) => t.log(line), 150);
  const { cluster } = walk;
  await grow(walk, 3);
  await checkStage(walk, "from 1 to 4 validators");

  await operate(walk, "member", "add", "--standby", await newMachine(walk));
  cluster.start(4);
  const follows = async () => ((await cluster.status(4))?.membership === "standby" ? true : undefined);
  await eventually("the standby", follows);
  const trusting = await connectNewcomer(walk, 4, true);
  const { nodes } = await trusting.query("std/none\n1");
  t.deepEqual(nodes, [4], "a standby is a read replica");
  await trusting.close();
  await cluster.end(3, "SIGKILL");
  await operate(walk, "member", "promote", "node4");
  await present(cluster, 4);

  const leader = await cluster.leader();
  const last = running(walk).findLast((id) => id !== leader);
  const gone = [0, 1, 2, 3, 4].filter((id) => id !== last);
  await operate(walk, "member", "remove", ...gone.map((id) => `node${id}`), "--force");
  // The dead node was away during these changes, and no member has a link to it.
  cluster.start(3);
  for (const id of gone) {
    const isAdvised = async () => cluster.processes[id]?.output.includes("may be switched off") || undefined;
    await eventually(`the advice of node ${id}`, isAdvised);
    t.is((await cluster.status(id))?.membership, "removed");
    await cluster.end(id, "SIGKILL");
  }
  const report = await checkStage(walk, "one remains");
  t.is(report.unknown, 0);
  // The client's own file names only a node that is gone.
  t.regex(await operate(walk, "send", "--client", "3", "ObserveAccount g0a"), /^Just/);
});
