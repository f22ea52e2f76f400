/** An overloaded cluster changes its honest leader now and then. That must be cheap and harmless. Whole nodes in virtual time. */
import test from "ava";
import { isLongForm } from "../search-size.ts";
import { type ClosedLoopClusterOptions, createClosedLoopCluster } from "./closed-loop-cluster.ts";
import { applyMs, heavyCall, sendSteadily } from "./worst-leader.ts";

const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");
/** A busy cluster then hands over every few seconds, instead of once a minute. */
const impatient = { fairnessTimeoutMs: 250 };

if (isLongForm)
  test("slow commands at the leader, and one more at the followers, cause hand-overs and no failure", (t) => {
    const cluster = createClosedLoopCluster(1, applyMs, impatient);
    const [leader, startMs] = [cluster.leader(), cluster.now()];
    const indices: number[] = [];
    cluster.send(0, leader, Array(700).fill(heavyCall), true, (position, index) => {
      indices[position] = index;
    });
    cluster.after(100, () => {
      for (const node of [0, 1, 2, 3]) if (node !== leader) cluster.send(0, node, [transfer], false);
    });
    cluster.until(() => cluster.open(0) === 0, 60_000);
    t.true(cluster.ended().planned > 0);
    t.is(cluster.ended().failed, 0);
    t.true(cluster.now() - startMs < 1.05 * 700 * applyMs(heavyCall), `${cluster.now() - startMs} ms`);
    t.deepEqual(
      indices,
      indices.toSorted((a, b) => a - b),
    );
  });

test("the commands of a flood that is longer than the client's window keep their order", (t) => {
  const cluster = createClosedLoopCluster(1, () => 1, impatient);
  const indices: number[] = [];
  cluster.send(0, undefined, Array(10_000).fill(transfer), true, (position, index) => {
    indices[position] = index;
  });
  cluster.until(() => cluster.open(0) === 0, 60_000);
  t.true(cluster.ended().planned >= 2);
  t.is(
    indices.findIndex((index, at) => index <= (indices[at - 1] ?? 0)),
    -1,
  );
});

/** Commands that closed-loop clients complete in 8 s, after the first 2. */
function floodOf(clients: number, payload: Uint8Array, options: ClosedLoopClusterOptions) {
  const cluster = createClosedLoopCluster(clients, applyMs, options);
  let done = 0;
  const send = (client: number): void =>
    cluster.send(client, undefined, [payload], false, () => {
      done++;
      cluster.after(0, () => send(client));
    });
  for (let client = 0; client < clients; client++) send(client);
  const [before = 0, after = 0] = [2000, 10_000].map((ms) => {
    cluster.until(() => cluster.now() >= ms, ms);
    return done;
  });
  return { commands: after - before, ...cluster.ended() };
}

const floods: readonly (readonly [string, number[], Uint8Array, ClosedLoopClusterOptions, number])[] = [
  ["with 4 nodes", [48], heavyCall, impatient, 2],
  ["with 16 nodes", [32], heavyCall, { ...impatient, nodes: 16 }, 2],
  // These clients finish in waves, each of which is a tenth of a run. So one run alone is too coarse.
  ["at 5 Mbit/s from about 256 keys", [250, 256, 262], new Uint8Array(200).fill(32), { linkBitsPerSecond: 5e6 }, 0],
];

for (const [name, sizes, payload, options, handOversMin] of floods) {
  if (!isLongForm && options !== impatient) continue;
  test(`hand-overs cost a flood at most 5 % of its rate ${name}`, (t) => {
    let [withHandOvers, without] = [0, 0];
    for (const clients of sizes) {
      const changing = floodOf(clients, payload, options);
      const stable = floodOf(clients, payload, { ...options, isForgiving: true });
      t.deepEqual([changing.planned >= handOversMin, changing.failed, stable.planned], [true, 0, 0]);
      withHandOvers += changing.commands;
      without += stable.commands;
    }
    t.true(withHandOvers >= 0.95 * without, `${withHandOvers} of ${without}`);
  });
}

if (isLongForm)
  test("with round trips of 160 ms, the leader keeps changing unless timeoutScale is 5", (t) => {
    const [usual, scaled] = [1, 5].map((timeoutScale) => {
      const cluster = createClosedLoopCluster(1, applyMs, { roundTripMs: 160, timeoutScale });
      const waits = sendSteadily(cluster, 0, 50);
      cluster.until(() => cluster.now() >= 60_000, 60_000);
      return { ...cluster.ended(), medianMs: waits().sort((a, b) => a - b)[600] ?? Number.NaN };
    });
    t.true((usual?.planned ?? 0) >= 3 && usual?.failed === 0, JSON.stringify(usual));
    t.like(scaled, { planned: 0, failed: 0 });
    t.true(scaled !== undefined && scaled.medianMs < 500, JSON.stringify(scaled));
  });
