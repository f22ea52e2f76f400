/** What the console computes from the gateway's answers, without a browser. */

import test from "ava";
import { type ComponentChildren, type FunctionComponent, toChildArray } from "preact";
import { renderStatusTable } from "../../../cluster/status/status-table.ts";
import { hrefOf, readAddress, readIndex } from "../../../gateway/console/address.ts";
import { type ClusterAnswer, viewOf } from "../../../gateway/console/cluster-view.ts";
import { commitLatency } from "../../../gateway/console/commit-latency.ts";
import { amount, grouped, moment, refusalOf } from "../../../gateway/console/format.ts";
import { advance, curveOf, emptyHistory } from "../../../gateway/console/history.ts";
import { NodeCards } from "../../../gateway/console/node-cards.ts";
import { healthOf, Overview } from "../../../gateway/console/overview.ts";
import { parseInput } from "../../../gateway/console/read-input.ts";
import { briefly } from "../../../gateway/console/values.ts";
import { invalidAccounts } from "../../../state-machine/demo/texts.ts";
import { sampleStatus } from "../../cluster/sample-status.ts";
import fc from "../../properties.ts";

test("amounts are exact", (t) => {
  const shown = ["0%1", "-1234567%1", "3%2", "1796325%2", "-1%1000", "1%3", "text"].map(amount);
  t.deepEqual(shown, ["0", "-1,234,567", "1.5", "898,162.5", "-0.001", "1/3", "text"]);
  t.is(refusalOf('Execution issue InL (InR (PrimFailure "too little"))'), "too little");
  t.is(refusalOf(invalidAccounts("José", "b")), "the account José or b does not exist");
});

test("a text cannot pass for a member or for further arguments", (t) => {
  const principal = `key:${"ab".repeat(32)}`;
  const members = [{ role: "client", id: 0, name: "bank", principal, former: [] }] as const;
  const args = { to: principal, item: "Tea", name: "bank", memo: "x, 500)", empty: "", n: "5" };
  t.is(briefly(args, members), '(bank, Tea, "bank", "x, 500)", "", 5)');
});

test("any name survives an address, and any address can be read", async (t) => {
  const name = fc.oneof(
    fc.string({ unit: "binary", minLength: 1 }),
    fc.string({ unit: fc.constantFrom(..."/?#%&=+ :.3A"), minLength: 1 }),
  );
  await fc.assert(
    fc.property(fc.array(name), name, (path, q) => {
      t.deepEqual(readAddress(new URL(hrefOf(path, { q }), "http://localhost").hash), { path, query: { q } });
      t.notThrows(() => readAddress(q));
    }),
  );
  t.deepEqual(["16,537", "7", "1,5", "0", "1e3"].map(readIndex), [16537, 7, undefined, undefined, undefined]);
});

test("values are shown and read by their types", (t) => {
  const principal = `key:${"ab".repeat(32)}`;
  const members = [{ role: "client", id: 0, name: "bank", principal, former: [] }] as const;
  const items = [
    { of: "Time" },
    { of: "Int" },
    { of: "Nat" },
    { of: "Duration" },
    { of: "Principal" },
    { of: "Text" },
  ] as const;
  const shape = { of: "tuple", items } as const;
  const value = ["757900800000", "-5", "5", "90000", principal, principal];
  t.is(
    briefly(value, members, { shape, shapes: [], decimals: 2 }),
    `[1994-01-07, -0.05, 5, 90 s, bank, "${principal}"]`,
  );
  t.regex(briefly(value, members, { shape, shapes: [], decimals: null }), /, -5 smallest units, /);
  t.deepEqual([1, 1000, 9e15].map(moment), [
    "1970-01-01 00:00:00.001 UTC",
    "1970-01-01 00:00:01 UTC",
    "9000000000000000 ms after 1970",
  ]);
  t.deepEqual(["-0.05", "-1234.5678", "123456789012345678901"].map(grouped), [
    "-0.05",
    "-1,234.5678",
    "123,456,789,012,345,678,901",
  ]);
  const typed = ["2016-03-01 12:00:00 UTC", " 1", "2", "3", "bank ", "@bank "];
  t.deepEqual(
    typed.map((text, i) => parseInput(text, items[i], "")),
    ["2016-03-01T12:00:00Z", "1", "2", "3", "@bank", "@bank "],
  );
});

test("an organisation is shown by its name, which no text can imitate", (t) => {
  const members = ["north-client", "north-gateway"].map((name, id) => ({
    role: "client" as const,
    id,
    name,
    principal: `key:${String(id).repeat(64)}`,
    former: [],
  }));
  const keeper = { $: "atLeast", 0: "1", 1: members.map(({ principal }) => principal) };
  t.is(briefly({ $: "Book", keeper, name: "north" }, members), 'Book(north, "north")');
});

/** Three nodes that have committed so much after so many seconds; node 0 has another process after its death. */
function answer(seconds: number, committed: number, isDown = false): ClusterAnswer {
  const counts = [committed, committed / 50, 0];
  const status = (id: number) =>
    sampleStatus({
      id,
      pid: 100 + id,
      role: id === (isDown ? 1 : 0) ? "leader" : "follower",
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

test("the history has the rate of commits, and marks failures and new leaders", (t) => {
  let history = emptyHistory;
  for (const [time, view] of [answer(0, 1000), answer(4, 5000), answer(8, 7000, true)].entries()) {
    history = advance(history, viewOf(view, history.last), 4 * time);
  }
  t.deepEqual(curveOf(history), [
    [0, 4, 4, 8],
    [1000, 1000, 500, 500],
  ]);
  t.deepEqual(
    history.marks.map(({ text }) => text),
    ["node0 down", "node1 leads"],
  );
  t.like(history.last, { up: 3, faultsLeft: 0 });
  history = advance(emptyHistory, viewOf(answer(1, 1000), undefined), 0);
  history = advance(history, viewOf(answer(2, 2000), history.last), 1);
  t.deepEqual(commitLatency(history.timings), { halfMs: 4, mostMs: 64 });
});

test("a leader that has restarted does not lead, although its followers still name it", (t) => {
  const whole = answer(1, 1000);
  for (const status of [sampleStatus({ starting: { applied: 0, total: 9 } }), sampleStatus()]) {
    const nodes = whole.nodes.map((node) => (node.id === 0 ? { ...node, status } : node));
    t.is(viewOf({ ...whole, nodes }, undefined).leader, undefined);
  }
});

test("a new leader in the same process has its own latencies", (t) => {
  const inOneProcess = (view: ClusterAnswer): ClusterAnswer => ({
    ...view,
    nodes: view.nodes.map((node) => ({ ...node, status: node.status && { ...node.status, pid: 100 } })),
  });
  let history = advance(emptyHistory, viewOf(inOneProcess(answer(1, 1000)), undefined), 0);
  history = advance(history, viewOf(inOneProcess(answer(2, 2000, true)), history.last), 1);
  t.is(commitLatency(history.timings), undefined);
});

test("an organisation's console takes the leader from its own node", (t) => {
  const nodes = answer(1, 1000).nodes.map((node) => ({
    ...node,
    status: node.id === 0 ? sampleStatus({ leader: 2, term: 7, commitIndex: 1000 }) : null,
  }));
  const shown = viewOf({ ...answer(1, 1000), leader: null, term: null, commitIndex: null, nodes }, undefined);
  t.like(shown, { up: 4, leader: { id: 2 }, term: 7, commitIndex: 1000 });
  t.is(healthOf(shown).level, "good");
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

test("a connected node whose first status comes late has not failed", (t) => {
  const whole = answer(1, 1000);
  const nodes = whole.nodes.map((node) => ({ ...node, up: false, connected: true, status: null }));
  const late = advance(emptyHistory, viewOf({ ...whole, nodes }, undefined), 0);
  const { downAt, marks } = advance(late, viewOf(whole, late.last), 1);
  t.deepEqual([...downAt, ...marks], []);
});

/** For components without hooks. */
function textOf(children: ComponentChildren): string {
  const texts = toChildArray(children).map((child) => {
    if (typeof child !== "object") return child;
    const { type, props } = child;
    return textOf(typeof type === "string" ? props.children : (type as FunctionComponent)(props));
  });
  return texts.join("");
}

test("the leader's card names its process, also while a follower reports a higher index", (t) => {
  const cluster = answer(60, 5000);
  const status = sampleStatus({ id: 0, pid: 4321, role: "leader", commitIndex: 4016 });
  const nodes = cluster.nodes.map((node) => (node.id === 0 ? { ...node, status } : node));
  const view = viewOf({ ...cluster, nodes }, undefined);
  const cards = NodeCards({ view, reports: undefined, downAt: new Map(), now: 1000 });
  t.regex(textOf(cards), /^node0Leader.*984 behind, process 4321.*node1/);
});

test("the console and the terminal name a node that has returned, until it has nearly caught up", (t) => {
  const whole = answer(1, 34_023);
  for (const missed of [999, 1000, 19_990]) {
    const catchUp = { stage: "learning", isBehind: false, isStarting: true, knownIndex: 34_023 } as const;
    const status = sampleStatus({ name: "node2", appliedIndex: 34_023 - missed, catchUp });
    const view = viewOf({ ...whole, nodes: whole.nodes.with(2, { ...whole.nodes[2], status }) }, undefined);
    t.is(healthOf(view).text, missed < 1000 ? "All nodes work" : "node2 is catching up");
    t.is(renderStatusTable([{ name: "node2", status }]).includes("node2 is behind"), missed >= 1000);
  }
});

test("the overview lists the cluster's warnings", (t) => {
  const view = viewOf({ ...answer(1, 1000), faults: ["node1: check the disk"] }, undefined);
  t.regex(textOf(Overview({ view, rate: null })), /node1: check the disk$/);
});

test("a gateway that reaches fewer than a quorum says so, whatever the nodes' statuses say", (t) => {
  const whole = answer(1, 1000);
  const headline = (reached: number, changes = {}): string => {
    const nodes = whole.nodes.map((node) => ({ ...node, connected: node.id < reached, ...changes }));
    return healthOf(viewOf({ ...whole, nodes }, undefined)).text;
  };
  t.is(headline(3), "All nodes work");
  t.regex(headline(2), /^This gateway is cut off: it reaches 2 of 4 validators/);
  t.regex(headline(0, { up: false, status: null }), /^This gateway reaches no validator/);
});

test("a few late statuses change no headline, but old ones do not show that nodes work", (t) => {
  const whole = answer(1, 1000);
  const late = { ...whole, nodes: whole.nodes.map((node) => ({ ...node, up: false, status: null })) };
  t.is(healthOf(viewOf(late, undefined)).text, "All nodes are connected");
  let view = viewOf(whole, undefined);
  for (let poll = 1; poll <= 6; poll++) {
    view = viewOf(late, view);
    t.is(healthOf(view).text, poll <= 5 ? "All nodes work" : "node0 and 3 others are slow to answer");
  }
  t.is(healthOf(viewOf(whole, view)).text, "All nodes work");
});
