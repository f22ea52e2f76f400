/** A simulated cluster whose clients each wait for one answer after the other, while one follower misleads them and then falls silent. */
import { encodeTrailer } from "../../wire/answer-trailer.ts";
import type { Body, NodeId } from "../../wire/types.ts";
import { type ClosedLoopCluster, createClosedLoopCluster } from "../sim/closed-loop-cluster.ts";

const clients = Array.from({ length: 24 }, (_, client) => client);
const payload = new TextEncoder().encode("ObserveAccount a");

/** What breaks; undefined if nothing does. */
export function runBusy(): { readonly invariant: string; readonly message: string } | undefined {
  const cluster = createClosedLoopCluster(clients.length, () => 0.012);
  const usual = answersWithin(cluster, 200);
  const [leader, liar] = [cluster.leader(), keptFollower(cluster)];

  cluster.falsify(liar, (body) => claimToLead(liar as NodeId, body));
  let misled: number | undefined;
  answersWithin(cluster, 50, () => {
    misled ??= clients.find((client) => cluster.chosenBy(client) !== leader);
  });
  if (misled !== undefined) return { invariant: "LeaderByAgreement", message: `client ${misled} has left the leader` };

  // The next choice of spare validators comes after a pause, which passes without commands.
  const pauseEnd = cluster.now() + 2_100;
  cluster.until(() => cluster.now() >= pauseEnd, 3_000);
  cluster.falsify(liar, undefined);
  answersWithin(cluster, 200);
  cluster.falsify(keptFollower(cluster), () => undefined);
  answersWithin(cluster, 400);
  const later = answersWithin(cluster, 200);
  if (later >= usual / 2) return undefined;
  return {
    invariant: "SpareAnswerAgain",
    message: `${later} answers instead of ${usual}, after one validator fell silent`,
  };
}

/** The follower that most clients depend on, since they call other validators spare. */
function keptFollower(cluster: ClosedLoopCluster): number {
  const spares = clients.map(cluster.spareOf).filter((spare) => spare.length > 0);
  if (spares.length < clients.length / 2) throw new Error("the cluster is not busy enough for spare validators");
  const sparedBy = (node: number): number => spares.filter((spare) => spare.includes(node)).length;
  const followers = [0, 1, 2, 3].filter((node) => node !== cluster.leader());
  return followers.reduce((kept, node) => (sparedBy(node) < sparedBy(kept) ? node : kept));
}

function claimToLead(node: NodeId, body: Body): Body {
  if (body.$case !== "commandResponse") return body;
  const claim = encodeTrailer(node, []);
  const results = body.value.results.map((one) =>
    one.request === 0 ? { ...one, outcome: Uint8Array.of(...claim, ...one.outcome.subarray(claim.length)) } : one,
  );
  return { ...body, value: { ...body.value, results, leading: true } };
}

function answersWithin(cluster: ClosedLoopCluster, ms: number, look?: () => void): number {
  const end = cluster.now() + ms;
  let answers = 0;
  cluster.until(() => {
    look?.();
    for (const client of clients) {
      if (cluster.open(client) > 0) continue;
      answers++;
      cluster.send(client, undefined, [payload], false);
    }
    return cluster.now() >= end;
  }, 2 * ms);
  return answers;
}
