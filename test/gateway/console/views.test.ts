/** What the console computes from the gateway's answers, without a browser. */
import test from "ava";
import { type ClusterAnswer, viewOf } from "../../../gateway/console/cluster-view.ts";
import { commitLatency } from "../../../gateway/console/commit-latency.ts";
import { amount, refusalOf } from "../../../gateway/console/format.ts";
import { advance, emptyHistory } from "../../../gateway/console/history.ts";
import { briefly } from "../../../gateway/console/values.ts";
import { sampleStatus } from "../../cluster/sample-status.ts";

test("amounts are exact", (t) => {
  const shown = ["0%1", "-1234567%1", "3%2", "1796325%2", "-1%1000", "1%3", "text"].map(amount);
  t.deepEqual(shown, ["0", "-1,234,567", "1.5", "898,162.5", "-0.001", "1/3", "text"]);
  t.is(refusalOf('Execution issue InL (InR (PrimFailure "too little"))'), "too little");
});

test("a text cannot pass for a member or for further arguments", (t) => {
  const principal = `key:${"ab".repeat(32)}`;
  const members = [{ role: "client", id: 0, name: "bank", principal, former: [] }] as const;
  const args = { to: principal, item: "Tea", name: "bank", memo: "x, 500)", empty: "", n: "5" };
  t.is(briefly(args, members), '(bank, Tea, "bank", "x, 500)", "", 5)');
});

/** Three nodes that have committed so much after so many seconds; node 0 has another process after its death. */
function answer(seconds: number, committed: number, isDown = false): ClusterAnswer {
  const counts = [committed, committed / 50, 0];
  const status = (id: number) =>
    sampleStatus({
      id,
      pid: 100 + id,
      commitIndex: committed,
      uptimeMs: seconds * 1000,
      durations: { commit_duration: { bounds: [0.004, 0.064], counts, sum: 0 } },
    });
  const nodes = [0, 1, 2, 3].map((id) => {
    const up = id > 0 || !isDown;
    return { id, name: `node${id}`, up, connected: up, status: up ? status(id) : null };
  });
  return { name: "juno", quorum: 3, leader: isDown ? 1 : 0, term: 3, commitIndex: committed, nodes };
}

test("the history has rates by the nodes' clocks, and marks failures and new leaders", (t) => {
  let history = emptyHistory;
  for (const [time, view] of [answer(1, 1000), answer(3, 3000), answer(4, 3500, true)].entries()) {
    history = advance(history, viewOf(view, history.last), time);
  }
  t.deepEqual(history.rates, [null, 1000, 500]);
  t.deepEqual(
    history.marks.map(({ text }) => text),
    ["node0 down", "node1 leads"],
  );
  t.like(history.last, { up: 3, faultsLeft: 0 });
  history = advance(emptyHistory, viewOf(answer(1, 1000), undefined), 0);
  history = advance(history, viewOf(answer(2, 2000), history.last), 1);
  t.deepEqual(commitLatency(history.timings), { halfMs: 4, mostMs: 64 });
});

test("a node that has left answers, but takes no part", (t) => {
  const whole = answer(1, 1000);
  const left = { index: 50, ownHash: "a", agreedHash: "b", dump: "diverged-50" };
  const nodes = whole.nodes.map((node) =>
    node.id === 3 ? { ...node, status: sampleStatus({ left, membership: "left" }) } : node,
  );
  const shown = viewOf({ ...whole, nodes }, undefined);
  t.like(shown, { up: 3, faultsLeft: 0 });
  t.like(shown.nodes[3], { role: "left", left });
});
