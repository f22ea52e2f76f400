/** The promise of docs/internals/elections.md about faulty leaders, against known attacks and a search (worst-leader.ts). */
import { setImmediate } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { faultyMax } from "../../wire/quorum.ts";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import { createClosedLoopCluster, type Passage } from "./closed-loop-cluster.ts";
import { describeWorst, meanMsMaxOf, play, type Strategy, searchWorst, sendSteadily } from "./worst-leader.ts";

// A simulation never yields to the event loop. Without this, ava would see no progress during the long form's serial tests.
test.afterEach.always(() => setImmediate());

const never = Number.POSITIVE_INFINITY;
const forAll = (choice: string, ms: number): Strategy =>
  Object.fromEntries([0, 1, 2].map((one) => [`${choice} ${one}`, ms]));

const replaced: Readonly<Record<string, Strategy>> = {
  "shows commands to two followers, and holds its commit votes": {
    "entries to 2": never,
    ...forAll("commitVote to", 500),
    // A leader passes these in place of its commit votes once a round has stalled.
    ...forAll("commit certificate to", 500),
  },
  "leaves out one client": { "command from 0": never, ...forAll("relay from", never) },
  "lets only one follower commit": {
    ...{ "entries to 2": never, "commitVote to 1": never, "commitVote to 2": never, answers: never },
    ...forAll("syncResponse to", never),
    ...forAll("commit certificate to", never),
  },
  "withholds all certificates": {
    votesThroughLeader: 1,
    ...forAll("replication certificate to", never),
    ...forAll("commit certificate to", never),
  },
  "withholds commit certificates from two followers": {
    ...{ votesThroughLeader: 1, "commit certificate to 1": never, "commit certificate to 2": never, answers: never },
    ...forAll("syncResponse to", never),
  },
};

if (isLongForm)
  test("behind its own filler commands, a leader that censors stays for under 8 s, and one that delays for under 40 s", (t) => {
    const censoring = play({ fillers: 400, ...replaced["leaves out one client"] }, 10_000);
    t.true((censoring.goneMs ?? never) < 8000 && censoring.longestMs < 8000, JSON.stringify(censoring));
    const delaying = play({ fillers: 400, ...forAll("entries to", 900), ...forAll("heartbeat to", 900) }, 40_000);
    t.true(delaying.goneMs !== undefined && delaying.longestMs < 8000, JSON.stringify(delaying));
  });

test("followers that miss 70 % of their ticks replace a busy leader that censors within 8 s", (t) => {
  const verdict = play({ fillers: 400, tickDelayMs: 23, ...replaced["leaves out one client"] }, 10_000);
  t.true((verdict.goneMs ?? never) < 8000 && verdict.longestMs < 8000, JSON.stringify(verdict));
});

for (const [name, strategy] of Object.entries(replaced)) {
  test(`a leader that ${name} is replaced`, (t) => {
    const { goneMs = never, longestMs } = play(strategy, 10_000);
    t.true(goneMs < 8000 && longestMs < 4000, `gone after ${goneMs} ms, longest wait ${longestMs} ms`);
  });

  if (!isLongForm) continue;
  test(`a leader that ${name} is replaced by followers that miss 70 % of their ticks`, (t) => {
    const { goneMs = never, longestMs } = play({ ...strategy, tickDelayMs: 23 }, 12_000);
    t.true(goneMs < 10_000 && longestMs < 10_000, `gone after ${goneMs} ms, longest wait ${longestMs} ms`);
  });
}

for (const [count, bytes] of [
  [8000, 30],
  [400, 8000],
  [100, 60_000],
] as const) {
  if (!isLongForm && count !== 400) continue;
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

const ignoresClients = { ...forAll("command from", never), "command from 3": never };
const hiding: readonly Strategy[] = [0, 1, 2].flatMap((hidesFrom) => [
  { hidesFrom, ...ignoresClients, ...forAll("relay from", 90) },
  { hidesFrom, ...ignoresClients, fillers: 400, firstRelaysMs: 3900 },
]);

test("a leader that one follower never learns of keeps no command for 8 s, and does not stay while it adds half a second", (t) => {
  const strategies = [...hiding, ...hiding.map((strategy) => ({ ...strategy, hidesCandidacy: 1 }))];
  for (const strategy of isLongForm ? strategies : strategies.slice(0, 1)) {
    const verdict = play(strategy, 20_000);
    t.true(verdict.longestMs < 8000 && verdict.meanIfKeptMs < 500, JSON.stringify({ strategy, verdict }));
  }
});

const needsWitnesses = { ...ignoresClients, ...forAll("relay from", 90) };
const starving: Readonly<Record<string, Strategy>> = {
  "hides from it": { hidesFrom: 0, "commitVote to 0": 340 },
  "hides from it while ticks lag": { hidesFrom: 0, "commitVote to 0": 340, "relay from 0": 140, tickDelayMs: 23 },
  "ignores it": { "entries to 0": never, "commitVote to 0": never, "syncResponse to 0": never, "relay from 0": never },
};

for (const [name, strategy] of Object.entries(starving)) {
  test(`a leader that keeps a witness behind and ${name} adds under half a second on average`, (t) => {
    const { meanIfKeptMs } = play({ ...needsWitnesses, ...strategy }, 15_000);
    t.true(meanIfKeptMs > 250 && meanIfKeptMs < 500, `${meanIfKeptMs} ms`);
  });
}

// A command becomes late after ten ticks (`latePart`), and here each takes 23 ms longer.
if (isLongForm)
  test("if followers miss 70 % of their ticks, a leader can stay while it adds between 500 and 730 ms on average", (t) => {
    const strategy = { ...ignoresClients, ...forAll("relay from", 340), tickDelayMs: 23 };
    const { meanIfKeptMs } = play(strategy, 15_000);
    t.true(meanIfKeptMs > 500 && meanIfKeptMs < 730, `${meanIfKeptMs} ms`);
  });

if (isLongForm)
  test("the search judges each strategy by the bound for its own delay of ticks", (t) => {
    const hides = { ...ignoresClients, hidesFrom: 0, "commitVote to 0": 340 };
    const lagsALittle = { ...hides, ...forAll("relay from", 140), tickDelayMs: 7 };
    const lagsMuch = { ...hides, ...forAll("relay from", 240), tickDelayMs: 23 };
    t.deepEqual([hides, lagsALittle, lagsMuch].map(meanMsMaxOf), [500, 570, 730]);
    const { meanIfKeptMs } = play(lagsMuch, 15_000);
    t.true(meanIfKeptMs > 500 && meanIfKeptMs < 730, `${meanIfKeptMs} ms`);
    const { meanIfKept } = searchWorst({ runs: 2, seed: 1, forMs: 15_000 }, [lagsALittle, lagsMuch]);
    t.is(meanIfKept.strategy, lagsALittle, "a higher mean with a wider bound hides no other");
  });

if (isLongForm)
  test("no faulty leader keeps a command for 10 s, or stays while it adds more on average than the manual allows", (t) => {
    const starts = [...hidden, ...Object.values(replaced), ...hiding.slice(0, 2)];
    const runs = cases(20);
    const { longest, meanIfKept } = searchWorst({ runs, seed: searchSeed, forMs: 40_000 }, starts);
    t.true(longest.ms < 10_000, describeWorst(longest));
    t.true(meanIfKept.ms > 50 && meanIfKept.ms < meanMsMaxOf(meanIfKept.strategy), describeWorst(meanIfKept));
  });

const largeBytes = 60_000;

/** Large commands make a cluster busy, so the bounds on the mean do not apply. */
const known: Readonly<Record<string, Strategy>> = {
  ...replaced,
  "censors behind its own filler commands": { fillers: 400, ...replaced["leaves out one client"] },
  "delays its AEs": { ...forAll("entries to", 900), ...forAll("heartbeat to", 900) },
  ...Object.fromEntries(hidden.map((strategy, at) => [`holds commands back unseen (${at + 1})`, strategy])),
  ...Object.fromEntries(hiding.map((strategy, at) => [`hides from a follower (${at + 1})`, strategy])),
  ...Object.fromEntries(
    Object.entries(starving).map(([name, strategy]) => [
      `keeps a witness behind and ${name}`,
      { ...needsWitnesses, ...strategy },
    ]),
  ),
};

if (isLongForm)
  for (const [name, strategy] of Object.entries(known)) {
    // Dripping lets a queue grow behind the 64 KiB that a client shows. The promise leaves out the end of such a queue.
    if (strategy.dripMs !== undefined) continue;
    test.serial(`a leader that ${name} keeps no large command for 10 s`, (t) => {
      const { longestMs, goneMs = never } = play(strategy, 40_000, new Uint8Array(largeBytes).fill(32));
      t.log(`longest wait ${Math.round(longestMs)} ms, gone after ${Math.round(goneMs)} ms`);
      t.true(longestMs < 10_000);
    });
  }

/** How long the leader after a hand-over can leave a command out. It keeps the cluster busy for `busyMs` of that time. */
function waitAfterHandOver(t: ExecutionContext, trick: "hides" | "distracts", busyMs: number, bytes: number): number {
  const cluster = createClosedLoopCluster(2, () => 0.012);
  const marked = Buffer.alloc(bytes, "the command that is left out");
  const carriesMarked = ({ direction, body }: Passage): boolean =>
    direction === "in" &&
    ((body.$case === "command" && marked.equals(body.value.payload)) ||
      (body.$case === "relay" && body.value.commands.some((command) => Buffer.from(command).includes(marked))));
  const waitMs = (): number => {
    const startMs = cluster.now();
    cluster.send(0, undefined, [marked], false);
    cluster.until(() => cluster.open(0) === 0, 60_000);
    return cluster.now() - startMs;
  };
  let busyUntil = never;
  const fill = (): void => {
    if (cluster.now() > busyUntil) return;
    cluster.send(1, cluster.leader() < 0 ? undefined : cluster.leader(), Array(25).fill(new Uint8Array(1)), true);
    cluster.after(100, fill);
  };
  const first = cluster.leader();
  const next = (first + 1) % 4;
  const witness = (first + 3) % 4;
  let heldUntil = 0;
  cluster.corrupt(first, (passage) => (cluster.leader() === first && carriesMarked(passage) ? never : 0));
  cluster.corrupt(next, (passage) => {
    const { other, body } = passage;
    if (cluster.leader() !== next) return 0;
    if (trick === "hides" && body.$case === "appendEntries" && "node" in other && other.node === witness) return never;
    if (body.$case === "timeout") return never;
    return carriesMarked(passage) ? Math.max(0, heldUntil - cluster.now()) : 0;
  });
  fill();
  waitMs();
  // A slow answer makes the client wait longer before it sends to all.
  heldUntil = cluster.now() + 2000;
  waitMs();
  t.deepEqual([cluster.leader(), cluster.ended().planned], [next, 1]);
  heldUntil = never;
  for (const { core } of cluster.clients) {
    core.witnesses.turn = witness > next ? witness - 1 : witness;
    core.witnesses.skippedUntil.clear();
  }
  busyUntil = cluster.now() + busyMs;
  // A witness shows its oldest commands first, so an accomplice's older ones can keep it from showing this one.
  const isShown = (passage: Passage): boolean => passage.body.$case === "relay" && carriesMarked(passage);
  for (const node of trick === "distracts" ? [0, 1, 2, 3].filter((node) => node !== next) : [])
    cluster.corrupt(node, (passage) => (cluster.leader() === next && isShown(passage) ? never : 0));
  return waitMs();
}

for (const trick of ["hides", "distracts"] as const) {
  const verb = trick === "hides" ? "hides from a witness" : "distracts the witnesses";
  test(`after a hand-over, a busy leader that ${verb} cannot keep a command for 10 s`, (t) => {
    const waits = (isLongForm ? [5000, never] : [5000]).map((busyMs) => waitAfterHandOver(t, trick, busyMs, 28));
    t.log(waits.join());
    t.true(Math.min(...waits) > 4000 && Math.max(...waits) < 10_000);
  });

  if (!isLongForm && trick !== "hides") continue;
  test(`after a hand-over, a busy leader that ${verb} cannot keep a large command for 10 s`, (t) => {
    const waits = (isLongForm ? [5000, never] : [5000]).map((busyMs) =>
      waitAfterHandOver(t, trick, busyMs, largeBytes),
    );
    t.log(waits.join());
    t.true(Math.min(...waits) > 4000 && Math.max(...waits) < 10_000);
  });
}

/** The figures of the table in consensus.md. */
for (const [nodes, meanMsMax] of [
  [4, 500],
  [7, 700],
  [16, 1000],
]) {
  if (!isLongForm && nodes > 4) continue;
  test(`a leader that hides from f of ${nodes} validators adds under ${meanMsMax} ms on average while it stays`, (t) => {
    const leader = 1;
    const hides = ({ direction, other, body }: Passage): number => {
      if (direction === "in" && "client" in other) return body.$case.startsWith("command") ? never : 0;
      if (direction === "in") return body.$case === "relay" ? 90 : 0;
      const isHidden = "node" in other && other.node > leader && other.node <= leader + faultyMax(nodes);
      return isHidden && body.$case === "appendEntries" ? never : 0;
    };
    const cluster = createClosedLoopCluster(1, () => 0.012, { nodes, holds: new Map([[leader, hides]]) });
    t.is(cluster.leader(), leader);
    const waitsOf = sendSteadily(cluster, 0, 100);
    cluster.until(() => cluster.now() > 15_000 || cluster.term() > 1, 20_000);
    const waits = waitsOf();
    const meanMs = waits.reduce((sum, ms) => sum + ms) / waits.length;
    t.log(`mean ${Math.round(meanMs)} ms, longest ${Math.round(Math.max(...waits))} ms`);
    t.true(meanMs > 100 && meanMs < meanMsMax && Math.max(...waits) < 10_000);
  });
}
