/** Whether a cluster commits, and how much more it may lose, given its links and what its nodes report. */
import test from "ava";
import { attendanceOf } from "../../../cluster/status/attendance.ts";
import type { NodeStatus } from "../../../cluster/status/node-status.ts";
import { bareQuorum, missingQuorum } from "../../../cluster/status/quorum-line.ts";
import { renderStatusTable } from "../../../cluster/status/status-table.ts";
import { quorumOf } from "../../../wire/quorum.ts";
import fc from "../../properties.ts";
import { type Pair, ring, star, statusesWith } from "../sample-status.ts";

const idsOf = (count: number): number[] => Array.from({ length: count }, (_, id) => id);
const pairsOf = (count: number): Pair[] => idsOf(count).flatMap((b) => idsOf(b).map((a): Pair => [a, b]));
const subsetsOf = <T>(items: readonly T[]): T[][] =>
  idsOf(2 ** items.length).map((bits) => items.filter((_, place) => (bits >> place) & 1));
const attend = (statuses: readonly NodeStatus[], validators = statuses.length) =>
  attendanceOf({ validators, statuses, down: [] });
const tableOf = (statuses: readonly NodeStatus[]): string =>
  renderStatusTable(statuses.map((status) => ({ name: status.name, status })));

test("of the 64 sets of links of four validators, 54 commit", (t) => {
  t.is(subsetsOf(pairsOf(4)).filter((broken) => attend(statusesWith(4, broken)).stop === undefined).length, 54);
});

test("faultsLeft is the number of crashes that always leave a hub", async (t) => {
  const clusters = fc.integer({ min: 1, max: 8 }).chain((n) => fc.tuple(fc.constant(n), fc.subarray(pairsOf(n))));
  await fc.assert(
    fc.property(clusters, ([count, broken]) => {
      const isLinked = (a: number, b: number) =>
        !broken.some((pair) => a !== b && pair.includes(a) && pair.includes(b));
      const hasHub = (alive: number[]) =>
        alive.some((a) => alive.filter((b) => isLinked(a, b)).length >= quorumOf(count));
      const fatal = subsetsOf(idsOf(count)).filter((alive) => !hasHub(alive));
      const expected = count - Math.max(...fatal.map((alive) => alive.length)) - 1;
      t.is(Math.max(-1, attend(statusesWith(count, broken)).faultsLeft), expected);
    }),
  );
});

test("a large cluster keeps its reserve with a broken link, and has none as a star", (t) => {
  t.is(attend(statusesWith(64, [])).faultsLeft, 21);
  t.is(attend(statusesWith(64, [[0, 1]])).faultsLeft, 21);
  const leaves = statusesWith(64, pairsOf(63));
  t.like(attend(leaves), { faultsLeft: 0, cutOff: [] });
  t.regex(tableOf(leaves), /between node0 and node7 \(and 1946 more\)/);
});

test("each reason for a stop has its line, and broken links are named", (t) => {
  t.is(missingQuorum(statusesWith(4, ring), []), undefined);
  t.is(bareQuorum(statusesWith(4, ring), []), undefined);
  t.regex(
    tableOf(statusesWith(4, ring)),
    /WARNING: the link is broken between node0 and node2, between node1 and node3;/,
  );
  t.regex(bareQuorum(statusesWith(4, star), []) ?? "", /with these links, the next failure can stop/);
  const circle = pairsOf(7).filter(([a, b]) => b - a !== 1 && b - a !== 6);
  t.regex(missingQuorum(statusesWith(7, circle), []) ?? "", /^NO QUORUM: no validator has links to 4 others/);
  t.deepEqual(attend(statusesWith(7, circle)).cutOff, []);
});

test("links count from five seconds after the replay, however long that took", (t) => {
  const alone: Pair[] = [
    [0, 3],
    [1, 3],
    [2, 3],
  ];
  const after = (sinceReplayMs: number) => attend(statusesWith(4, alone, { sinceReplayMs })).cutOff;
  t.deepEqual([after(4_999), after(5_000)], [[], [3]]);
});

test("waiting commands prove a stop only at more validators than a quorum can do without", (t) => {
  const stalledAt = (count: number) =>
    statusesWith(4, []).map((status) => (status.id < count ? { ...status, stalledMs: 45_000 } : status));
  t.like(attend(stalledAt(1)), { stop: undefined, faultsLeft: 1 });
  t.regex(tableOf(stalledAt(1)), /WARNING: node0: commands have waited for 45s without a commit/);
  const withOneDown = { validators: 4, statuses: stalledAt(1).slice(0, 3), down: [3] };
  t.like(attendanceOf(withOneDown), { stop: "stalled", faultsLeft: -1 });
  t.like(attend(stalledAt(2)), { stop: "stalled", faultsLeft: -1 });
  t.regex(missingQuorum(stalledAt(2), []) ?? "", /^STALLED: commands have waited for 45s/);
});

test("a leaf of a star that is asked alone knows from its commits that the cluster works", (t) => {
  const leaf = (changes: Partial<NodeStatus>) => statusesWith(4, star, changes).slice(0, 1);
  t.is(missingQuorum(leaf({ sinceCommitMs: 1000 }), []), undefined);
  t.is(attend(leaf({ sinceCommitMs: 1000 }), 4).faultsLeft, 0);
  for (const changes of [{}, { sinceCommitMs: 59_000 }, { sinceCommitMs: 31_000, stalledMs: 30_000 }])
    t.regex(missingQuorum(leaf(changes), []) ?? "", /^NO QUORUM/);
  t.regex(missingQuorum(leaf({ leader: 3 }), []) ?? "", /no command is answered, unless the leader, node 3, reaches/);
  t.regex(missingQuorum(leaf({ leader: 3 }), [1, 2]) ?? "", /no command is answered$/);
  t.regex(missingQuorum(leaf({ sinceCommitMs: 1000 }), [3]) ?? "", /^NO QUORUM/, "its only peer is known to be down");
});

test("a validator that abstains is named, and is no vote", (t) => {
  const statuses = statusesWith(4, []).map((status) => (status.id === 2 ? { ...status, isAbstaining: true } : status));
  t.like(attend(statuses), { faultsLeft: 0 });
  t.regex(tableOf(statuses), /WARNING: node2 does not vote in term \d+, .*restart the leader/);
  t.regex(bareQuorum(statuses, []) ?? "", /only 3 of 4 validators .* can stop the cluster until the next term$/);
});
