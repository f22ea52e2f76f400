/** What the gateway says of the cluster, while one of four nodes lies and another one is down. */
import test from "ava";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { Statuses } from "../../gateway/node-status.ts";
import { clusterView } from "../../gateway/routes/cluster-routes.ts";
import { ring, sampleStatus, star, statusesWith } from "../cluster/sample-status.ts";

const ids = [0, 1, 2, 3];
const validators = ids.map((id) => ({ id, name: `node${id}`, publicKey: new Uint8Array(32), peers: "", clients: "" }));
const connections = ids.map((id) => ({
  id,
  connected: id !== 3,
  lastFailure: undefined,
  queuedBytes: 0,
  late: 0,
  disagreed: 0,
}));
const client = () => ({
  validators: connections,
  preferred: 0,
  inFlight: 0,
  waiting: 0,
  repeated: 0,
  silentRounds: 0,
  readOnly: "",
  rejected: {},
});

function view(statuses: readonly Partial<NodeStatus>[], stalledMs?: number) {
  const known: Statuses = new Map(statuses.map((one, id) => [id, { ok: true, value: sampleStatus({ id, ...one }) }]));
  return clusterView(
    {
      name: "books",
      validators: () => validators,
      clusterId: "ab",
      statuses: async () => known,
      client,
      stalledMs: () => stalledMs,
    },
    known,
  );
}

test("one node's lies about leader, term and index are not believed; faults left are counted", (t) => {
  const honest = { term: 7, leader: 1, commitIndex: 100 };
  const lie = { term: 999, leader: 0, commitIndex: 1e9 };
  const shown = view([lie, honest, { ...honest, commitIndex: 90 }]);
  t.like(shown, { leader: 1, term: 7, commitIndex: 100, up: 3, faultsLeft: 0, quorum: 3, validators: 4 });
  t.like(shown.nodes[3], { name: "node3", up: false, connected: false, status: null });
  t.like(view([{ ...honest, leader: null }, honest]), { leader: null, up: 3, faultsLeft: 0 });
  const left = { index: 50, ownHash: "a", agreedHash: "b", dump: "diverged-50" };
  t.like(view([{ left, membership: "left" }, honest, honest]), { up: 3, faultsLeft: -1 });
});

test("a node that is starting has no vote", (t) => {
  t.like(view([{ starting: { applied: 5, total: 10 } }, {}, {}]), { up: 3, faultsLeft: -1 });
});

test("faults left depend on the links, and a stall stops the cluster whatever they are", (t) => {
  t.like(view(statusesWith(4, ring)), { faultsLeft: 1, brokenLinks: ring, cutOff: [], stalled: false });
  t.like(view(statusesWith(4, star)), { faultsLeft: 0, brokenLinks: star, cutOff: [] });
  t.like(view(statusesWith(4, [], { stalledMs: 30_000 })), { faultsLeft: -1, stalled: true });
});

test("a validator that only the gateway cannot reach still counts", (t) => {
  t.like(view(statusesWith(4, []).slice(0, 1)), { up: 3, faultsLeft: 1 });
});

test("a gateway warns of its own stall, unless it knows that the cluster has stopped", (t) => {
  const ownStall = /^this gateway: commands have waited for 45s, and it has seen no commit/;
  t.deepEqual(view([]).faults, []);
  for (const statuses of [[], statusesWith(4, [])]) {
    const shown = view(statuses, 45_000);
    t.regex(shown.faults.join("\n"), ownStall);
    t.like(shown, { stalled: false, faultsLeft: view(statuses).faultsLeft });
  }
  t.notRegex(view(statusesWith(4, [], { stalledMs: 30_000 }), 45_000).faults.join("\n"), /this gateway/);
});
