/** The messages and signature checks that `juno bench throughput` reports for a batch, next to those that the protocol predicts. */

import test from "ava";
import { batchCosts } from "../../bench/experiment/batch-costs.ts";
import { measured } from "./bench-measured.ts";
import { rowsOf } from "./bench-run-file.ts";

/** The least and the most for a batch of one command, which takes an AE to each follower and two rounds of votes. */
function predicted(nodes: number, isThroughLeader: boolean): Record<string, number[]> {
  const followers = nodes - 1;
  const quorum = nodes - Math.floor(followers / 3);
  const messages = followers + 2 * (isThroughLeader ? 2 * followers : nodes * followers);
  // A certificate comes in a signed message.
  const roundChecks = (votes: number) => (isThroughLeader ? votes + followers * (quorum + 1) : nodes * votes);
  return {
    "messages between nodes per batch": [messages, messages],
    // Each node checks the client's signature, and each follower the leader's. A node that collects votes needs only a quorum with its
    // own, but on a loaded machine it may check all.
    "signatures checked per batch": [quorum - 1, followers].map((votes) => nodes + followers + 2 * roundChecks(votes)),
  };
}

test("a batch costs 4 and 7 nodes what the protocol predicts, with votes to all and through the leader", async (t) => {
  const load = "--workload demo --open 1 --commands 50 --warm-up 0 --runs 1";
  // Long timeouts keep heartbeats and repeated messages rare, also on a loaded machine.
  const settings = "--set consensus.votesThroughLeader=always,never --set consensus.timeoutScale=4";
  const { rows } = await measured(t, `throughput --quick --nodes 4,7 --processes auto ${load} ${settings}`);
  for (const metric of Object.keys(predicted(4, false))) {
    t.is(rowsOf(rows, metric).length, 8);
    for (const { x, series, traits, value } of rowsOf(rows, metric)) {
      const [least, most] = predicted(Number(x), traits?.swept?.votesThroughLeader === "always")[metric];
      t.true(
        value > 0.8 * least && value < 1.2 * most,
        `${metric}, ${x} nodes, ${series}: ${value}, not ${least} to ${most}`,
      );
    }
  }
});

test("a figure is left out if a node lacks its counter, or if there was no batch", (t) => {
  const reading = (segments: number, receiver: Record<string, number>) => ({
    status: { counters: { store: { segments }, receiver } },
  });
  const before = [reading(1, { "peer frames": 5 }), reading(1, {})];
  const after = [reading(3, { "peer frames": 11, "signatures checked": 9 }), reading(2, { "peer frames": 4 })];
  t.deepEqual(batchCosts(before, after), [["messages between nodes per batch", "messages", 5]]);
  t.deepEqual(batchCosts(after, after), []);
});
