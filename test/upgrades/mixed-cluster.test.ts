/** Real processes of the last release and of this version in one cluster. The old program comes from the git history. */

import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { junoEntry, makeCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { testWith, unpackReleased } from "./released.ts";
import { lastRelease } from "./releases.ts";

testWith(
  lastRelease.commit,
  `nodes and clients of ${lastRelease.version} and new ones commit, catch up and agree on the state, under leaders of both versions`,
  (t) => runMixed(t, lastRelease.commit, lastRelease.rules),
);

async function runMixed(t: ExecutionContext, released: string, rules: number): Promise<void> {
  const cluster = await makeCluster(4, 2, 0, rules);
  t.teardown(() => cluster.dispose());
  const oldEntry = unpackReleased(released, join(cluster.layout.dir, "released"));
  const isOld = (node: number): boolean => node % 2 === 1;
  const votes = { JUNO_CONSENSUS_VOTES_THROUGH_LEADER: "always" };
  const start = (node: number) =>
    cluster.start(
      node,
      { JUNO_THREADS_LAYOUT: "single", ...(!isOld(node) && votes) },
      isOld(node) ? oldEntry : junoEntry,
    );
  for (const node of [0, 1, 2, 3]) start(node);
  await using client = await connect(join(cluster.layout.dir, "client0/config.toml"));
  const oldLibrary: typeof import("../../client/index.ts") = await import(
    new URL("../client/index.ts", pathToFileURL(oldEntry)).href
  );
  await using oldClient = await oldLibrary.connect(join(cluster.layout.dir, "client1/config.toml"));

  const leadersOld = new Set<boolean>();
  let sent = 0;
  const commitSome = async (): Promise<number> => {
    const sending = [client, oldClient].map(async (sender) => {
      const first = await sender.send(`CreateAccount a${sent++}`);
      const rest = await sender.sendAll(Array.from({ length: 100 }, () => `CreateAccount a${sent++}`));
      t.true([first, ...rest].every(({ ok }) => ok));
    });
    await Promise.all(sending);
    const leader = await cluster.leader();
    leadersOld.add(isOld(leader));
    return leader;
  };

  let leader = await commitSome();
  // Each quorum has nodes of both versions, and the office passes to the next node.
  for (let round = 0; round < 8 && leadersOld.size < 2; round++) {
    const stopped = leader;
    await cluster.end(stopped, "SIGKILL");
    leader = await commitSome();
    start(stopped);
    await cluster.agreement();
  }
  t.is(leadersOld.size, 2);
  // Nodes ping while their leader is frozen. The old ones must understand every message.
  const frozen = cluster.processes[leader]?.child;
  frozen?.kill("SIGSTOP");
  t.true((await client.send(`CreateAccount a${sent++}`)).ok);
  frozen?.kill("SIGCONT");
  for (const node of [1, 3]) {
    const { rejects } = await eventually("a status", () => cluster.status(node));
    t.false("malformed or non-canonical message" in rejects, JSON.stringify(rejects));
  }
  t.true((await cluster.agreement()).commitIndex >= sent);
}

for (const isLeaderOld of [false, true]) {
  const leading = isLeaderOld ? lastRelease.version : "this version";
  testWith(lastRelease.commit, `a leader of ${leading} sends parts to both versions, in every layout`, async (t) => {
    // Loopback is never full, but a leader of seven validators sends its first large batches in parts.
    const cluster = await makeCluster(7, 2, 0, lastRelease.rules);
    t.teardown(() => cluster.dispose());
    const oldEntry = unpackReleased(lastRelease.commit, join(cluster.layout.dir, "released"));
    const [first, last] = isLeaderOld ? [oldEntry, junoEntry] : [junoEntry, oldEntry];
    const settings = { JUNO_CONSENSUS_TIMEOUT_SCALE: "10", JUNO_CONSENSUS_VOTES_THROUGH_LEADER: "never" };
    for (const [node, layout] of ["single", "single", "single", "packed", "spread"].entries())
      cluster.start(node, { ...settings, JUNO_THREADS_LAYOUT: layout }, first);
    const leader = await cluster.leader();
    for (const node of [5, 6]) cluster.start(node, { ...settings, JUNO_THREADS_LAYOUT: "single" }, last);
    await cluster.agreement();
    await using client = await connect(join(cluster.layout.dir, "client0/config.toml"));
    await client.sendAll(Array(6).fill(`ObserveAccounts${" ".repeat(50_000)}`));
    await cluster.agreement();
    for (const node of [0, 1, 2, 3, 4, 5, 6].filter((other) => other !== leader)) {
      const { counters, rejects } = await eventually("a status", () => cluster.status(node));
      t.true(counters.receiver["batches rebuilt"] > 0, `node${node}`);
      t.deepEqual(rejects, {});
    }
  });
}
