/** The promise of docs/internals/consensus.md about faulty leaders, against known attacks and a search (worst-leader.ts). */
import test from "ava";
import { cases, searchSeed } from "../search-size.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";
import { describeWorst, play, type Strategy, searchWorst } from "./worst-leader.ts";

const never = Number.POSITIVE_INFINITY;
const forAll = (choice: string, ms: number): Strategy =>
  Object.fromEntries([0, 1, 2].map((one) => [`${choice} ${one}`, ms]));

const replaced: Readonly<Record<string, Strategy>> = {
  "shows commands to two followers, and holds its commit votes": {
    "entries to 2": never,
    ...forAll("commitVote to", 500),
  },
  "leaves out one client": { "command from 0": never, ...forAll("relay from", never) },
  "lets only one follower commit": {
    ...{ "entries to 2": never, "commitVote to 1": never, "commitVote to 2": never, answers: never },
    ...forAll("syncResponse to", never),
  },
};

for (const [name, strategy] of Object.entries(replaced)) {
  test(`a leader that ${name} is replaced`, (t) => {
    const { goneMs = never, longestMs } = play(strategy, 10_000);
    t.true(goneMs < 8000 && longestMs < 4000, `gone after ${goneMs} ms, longest wait ${longestMs} ms`);
  });
}

for (const [count, bytes] of [
  [8000, 30],
  [400, 8000],
  [100, 60_000],
] as const) {
  test(`${count} commands of ${bytes} bytes that a frozen leader has swallowed are answered within 5 s`, (t) => {
    const cluster = createClosedLoopCluster(1, () => 0.012);
    const [leader, startMs] = [cluster.leader(), cluster.now()];
    cluster.corrupt(leader, () => never);
    cluster.send(0, leader, Array(count).fill(new Uint8Array(bytes).fill(32)), true);
    cluster.until(() => cluster.open(0) === 0, 60_000);
    t.true(cluster.now() - startMs < 5000, `${cluster.now() - startMs} ms`);
  });
}

/** These leaders hold commands back where no follower sees them. */
const hidden: readonly Strategy[] = [
  { ...forAll("command from", 900), ...forAll("relay from", 90) },
  { ...forAll("command from", 500), answers: 0 },
  { dripMs: 240 },
  { "command from 3": 1900, rampMs: 4000 },
];

test("no faulty leader keeps a command for 10 s, or stays while it adds half a second on average", (t) => {
  const starts = [...hidden, ...Object.values(replaced)];
  const { longest, meanIfKept } = searchWorst({ runs: cases(16), seed: searchSeed, forMs: 40_000 }, starts);
  t.true(longest.ms < 10_000, describeWorst(longest));
  t.true(meanIfKept.ms > 50 && meanIfKept.ms < 500, describeWorst(meanIfKept));
});
