/** Honest clients get lost results again after one silence, at the pace of the nodes' budget. Whole nodes and clients in virtual time. */
import test from "ava";
import { repeatedBytesPerMs } from "../../actors/applier/large-repeats.ts";
import { limitsDefault } from "../../client/client.ts";
import fc from "../properties.ts";
import { cases, isLongForm } from "../search-size.ts";
import { connect, disconnect, sendWishes } from "./client.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";

const text = (command) => new TextEncoder().encode(command);
/** Each account adds about so much to the result of `ObserveAccounts`. */
const accountBytes = 64;

/**
 * Nodes' answers are lost for `lossMs`, and closed connections stay down for `downMs` more. Returns the bytes of all results, and the
 * time from then until clients have them.
 */
function recover({ clients, accounts, megabytes, lossMs, isClosed, downMs = 0, seed }) {
  const cluster = createClosedLoopCluster(clients, () => 0.012, { seed });
  const names = Array.from({ length: accounts }, (_, at) => text(`CreateAccount ${"a".repeat(56)}${at}`));
  const isDone = () => cluster.clients.every((_, client) => cluster.open(client) === 0);
  cluster.send(0, undefined, names, true);
  cluster.until(isDone, 60_000);

  const count = Math.ceil(Math.min((megabytes * 1e6) / (accounts * accountBytes), 2000) / clients);
  const endAt = cluster.now() + lossMs;
  let bytes = 0;
  for (const { id } of cluster.nodes)
    cluster.corrupt(id, ({ direction, other }) =>
      direction === "out" && "client" in other && cluster.now() < endAt ? Infinity : 0,
    );
  for (const client of cluster.clients) {
    const onEnd = ({ outcome }) => {
      bytes += outcome.length;
    };
    sendWishes(
      client,
      Array.from({ length: count }, () => ({ payload: text("ObserveAccounts"), onEnd })),
      true,
    );
  }
  cluster.until(() => cluster.now() >= endAt, 60_000);
  const backAt = endAt + (isClosed ? downMs : 0);
  if (backAt > endAt) {
    for (const client of cluster.clients) for (const { id } of cluster.nodes) disconnect(client, id);
    cluster.until(() => cluster.now() >= backAt, 60_000);
  }
  if (isClosed) for (const client of cluster.clients) for (const { id } of cluster.nodes) connect(client, id);
  cluster.until(isDone, 120_000);
  return { bytes, ms: cluster.now() - backAt };
}

test("lost results of any size return after one silence, and the time that their bytes take", async (t) => {
  const losses = fc.record({
    clients: fc.integer({ min: 1, max: 16 }),
    accounts: fc.constantFrom(256, 100, 20, 8),
    megabytes: fc.integer({ min: 1, max: 8 }),
    lossMs: fc.integer({ min: 500, max: 5000 }),
    isClosed: fc.boolean(),
    downMs: fc.constantFrom(0, 200, 3000),
    seed: fc.integer({ min: 1, max: 1000 }),
  });
  const isQuick = fc.property(losses, (loss) => {
    const { bytes, ms } = recover(loss);
    const silenceMs = loss.isClosed ? 0 : 2 * limitsDefault.minMs;
    return ms <= silenceMs + 1000 + (2 * bytes) / repeatedBytesPerMs;
  });
  const large = [
    [{ clients: 16, accounts: 256, megabytes: 8, lossMs: 1000, isClosed: true, seed: 1 }],
    [{ clients: 1, accounts: 150, megabytes: 8, lossMs: 1000, isClosed: true, seed: 1 }],
  ];
  const examples = [
    ...(isLongForm ? large : []),
    [{ clients: 1, accounts: 20, megabytes: 1, lossMs: 1000, isClosed: true, downMs: 300, seed: 1 }],
    [{ clients: 4, accounts: 256, megabytes: 3, lossMs: 3000, isClosed: false, seed: 1 }],
  ];
  const numRuns = examples.length + (isLongForm ? cases(3) : 0);
  await t.notThrowsAsync(fc.assert(isQuick, { numRuns, examples, endOnFailure: true }));
});
