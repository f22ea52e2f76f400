import test from "ava";
import { cpuPercent, renderStatusTable, type StatusRow, tableLines } from "../../../cluster/status/status-table.ts";
import { sampleStatus } from "../sample-status.ts";

const leader = sampleStatus({
  name: "node1",
  id: 1,
  pid: 101,
  role: "leader",
  commitIndex: 1290,
  appliedIndex: 1290,
  logHash: "eeee",
  stateHash: "ffff",
});
const load = {
  seconds: 3,
  threads: { actors: 0.4, "verify-2": 0.93 },
  actors: {},
  mailboxes: { log: 0.01, "consensus waiting room": 0.21 },
};
const rows: readonly StatusRow[] = [
  {
    name: "node0",
    status: sampleStatus({ layout: "single", version: "0.2.0", load }),
    before: sampleStatus({ uptimeMs: 89_500, appliedIndex: 700, cpuMs: 44_750 }),
    rate: 1000,
    restarts: 0,
  },
  { name: "node1", status: leader, restarts: 12 },
  { name: "node2", note: "crashed", restarts: 3 },
  { name: "node3" },
];

test("the whole table, in which node1 reports no load", (t) => {
  t.is(
    renderStatusTable(rows),
    `\
NODE   ROLE       TERM  LEADER  COMMIT  BEHIND  APPLIED  LOG HASH  CMD/S  CPU  MEMORY  VERSION  LAYOUT  REJECTS  PEERS     UP  RESTARTS  BUSIEST THREAD  FULLEST MAILBOX
node0  follower      3       1    1200      90     1200  aaaaaaaa   1000  50%    200M  0.2.0    single        3    2/3  1m30s         0  verify-2 93%    consensus waiting room 21%
node1  leader        3       1    1290       0     1290  eeee          -  50%    200M  -        -             3    2/3  1m30s        12  -               log 25%
node2  crashed       -       -       -       -        -  -             -    -       -  -        -             -      -      -         3  -               -
node3  no answer     -       -       -       -        -  -             -    -       -  -        -             -      -      -         -  -               -`,
  );
});

test("the newest configuration and read-only mode stand below, and members that do not vote are named", (t) => {
  const status = sampleStatus({ configurationIndex: 184, readOnly: "stolen key", membership: "standby" });
  const lines = renderStatusTable([
    { name: "node1", status: leader },
    { name: "node0", status },
  ]).split("\n");
  t.regex(lines[2] ?? "", /^node0 {2}standby /);
  t.deepEqual(lines.slice(3, 5), ["configuration of entry 184", "READ-ONLY: stolen key"]);
});

test("a node that has left says why", (t) => {
  const left = { index: 400, ownHash: "1234567890", agreedHash: "abcdef1234", dump: "/data/diverged-400" };
  const lines = renderStatusTable([
    { name: "node1", status: leader },
    { name: "node0", status: sampleStatus({ membership: "left", left }) },
  ]).split("\n");
  t.regex(lines[2] ?? "", /^node0 {2}left /);
  t.regex(
    lines[3] ?? "",
    /^node0 HAS LEFT: its state diverged at index 400 \(12345678, agreed on: abcdef12\), kept in \/data\/diverged-400\. Next: /,
  );
});

test("without a launcher nobody knows restarts, rate and recent processor use, so their columns are left out", (t) => {
  t.is(
    renderStatusTable([{ name: "node3" }], { width: 40 }),
    "NODE   ROLE       TERM  COMMIT  PEERS\nnode3  no answer     -       -      -",
  );
  t.notRegex(renderStatusTable([{ name: "node1", status: leader }]), /RESTARTS|CMD\/S|CPU/);
});

test("on a narrow screen the columns of least use are left out, and the load has a table of its own", (t) => {
  t.is(
    renderStatusTable(rows, { width: 79 }),
    `\
NODE   ROLE       TERM  COMMIT  LOG HASH  CMD/S  CPU  PEERS  RESTARTS
node0  follower      3    1200  aaaaaaaa   1000  50%    2/3         0
node1  leader        3    1290  eeee          -  50%    2/3        12
node2  crashed       -       -  -             -    -      -         3
node3  no answer     -       -  -             -    -      -         -

NODE   BUSIEST THREAD  FULLEST MAILBOX
node0  verify-2 93%    consensus waiting room 21%
node1  -               log 25%`,
  );
  t.is(
    renderStatusTable(rows, { width: 10 }),
    "NODE   ROLE       COMMIT\nnode0  follower     1200\nnode1  leader       1290\nnode2  crashed         -\nnode3  no answer       -",
  );
});

test("a live table keeps its columns when a flood begins", (t) => {
  const idle = { ...load, threads: { actors: 0 }, mailboxes: { log: 0 } };
  for (let width = 60; width < 190; width++) {
    const [before, during] = [idle, load].map(
      (one) => tableLines([{ name: "n", status: sampleStatus({ load: one }) }], { width })[0],
    );
    t.is(during, before);
  }
});

test("a table never is wider than the screen, down to the columns that stay", (t) => {
  for (let width = 24; width < 125; width++) {
    const widest = Math.max(
      ...renderStatusTable(rows, { width })
        .split("\n")
        .map((line) => line.length),
    );
    t.true(widest <= width, `${widest} > ${width}`);
  }
  const whole = renderStatusTable(rows);
  const width = Math.max(...whole.split("\n").map((line) => line.length));
  t.is(renderStatusTable(rows, { width }), whole);
  t.not(renderStatusTable(rows, { width: width - 1 }), whole);
});

test("a busy node shows its role if it answers, and what it reported last if it does not", (t) => {
  const busy = sampleStatus({ busy: ["applier"] });
  t.is(
    renderStatusTable(
      [
        { name: "node0", status: busy, restarts: 0 },
        { name: "node1", note: "busy", last: leader, restarts: 0 },
      ],
      { width: 50 },
    ),
    `\
NODE   ROLE            TERM  COMMIT  CMD/S  CPU
node0  follower, busy     3    1200      -  50%
node1  busy               3    1290      -    -

NODE   BUSIEST THREAD  FULLEST MAILBOX
node0  -               log 25%`,
  );
});

test("a node that others have not heard for seconds has a line, with its name where it is known", (t) => {
  const peers = [1, 3].map((id) => ({ id, connected: true, queuedBytes: 0, dropped: 0, silentMs: id * 4_000 }));
  const quick = [{ id: 0, connected: true, queuedBytes: 0, dropped: 0, silentMs: 2_999 }];
  const table = renderStatusTable([
    { name: "node0", status: sampleStatus({ peers }) },
    { name: "node1", status: { ...leader, peers: quick } },
  ]);
  t.deepEqual(table.split("\n").slice(3), ["node1 not heard for 4s by node0", "node 3 not heard for 12s by node0"]);
});

test("colours: the title, each role, and a node that does not answer", (t) => {
  const candidate = { name: "c", status: sampleStatus({ name: "c", role: "candidate" }) };
  const starts = renderStatusTable([...rows, candidate], { colour: true })
    .split("\n")
    .map((line) => [line.slice(0, line.indexOf("m") + 1), line.slice(line.lastIndexOf("\u001b"))]);
  t.deepEqual(
    starts,
    [1, 32, 34, 31, 31, 33].map((code) => [`\u001b[${code}m`, `\u001b[${code === 1 ? 22 : 39}m`]),
  );
  t.false(renderStatusTable(rows).includes("\u001b"));
});

test("equal indices with different hashes are reported below the table, different indices are not", (t) => {
  const other = sampleStatus({ name: "node1", logHash: "99999999aaaa", stateHash: "88888888aaaa" });
  const lines = (status: typeof other) =>
    renderStatusTable([
      { name: "node0", status: sampleStatus() },
      { name: "node1", status },
    ])
      .split("\n")
      .slice(3);
  t.deepEqual(lines(other), [
    "DIFFERENT LOGS at index 1200: node0 aaaaaaaa, node1 99999999",
    "DIFFERENT STATES at index 1200: node0 cccccccc, node1 88888888",
  ]);
  t.deepEqual(lines({ ...other, commitIndex: 1199, appliedIndex: 1199 }), []);
  t.deepEqual(lines({ ...other, commitIndex: 1199, stateHash: "" }), []);
  t.deepEqual(lines(sampleStatus({ name: "node1" })), []);
});

test("what a node tells cannot steer the terminal", (t) => {
  const status = sampleStatus({ logHash: "\u001b[2J\u0007ab\ncd", role: "leader" });
  const text = renderStatusTable([{ name: "no\u001b[31mde\u009b0\r", status }]);
  t.is(text.split("\n").length, 2);
  t.notRegex(text.replaceAll("\n", ""), /\p{Cc}/u);
});

test("processor use is that of the time between two statuses of one process, by its own clock", (t) => {
  const now = sampleStatus();
  t.is(cpuPercent(now, now), 50, "no time between them");
  t.is(cpuPercent(undefined, now), 50, "of its whole life");
  t.is(cpuPercent(sampleStatus({ uptimeMs: 88_000, cpuMs: 42_000 }), now), 150);
  t.is(cpuPercent(sampleStatus({ uptimeMs: 80_000, cpuMs: 0, pid: 99 }), now), 50, "started anew");
});

test("times are shown in two units, empty mailboxes and no peers as such", (t) => {
  const cells = (changes: Parameters<typeof sampleStatus>[0]) => {
    const [, row = ""] = renderStatusTable([{ name: "n", status: sampleStatus(changes) }]).split("\n");
    return row.split(/ +/);
  };
  const up = (uptimeMs: number) => cells({ uptimeMs })[13];
  t.deepEqual([0, 59_999, 60_000, 3_599_999, 3_600_000, 360_000_000].map(up), [
    "0s",
    "59s",
    "1m00s",
    "59m59s",
    "1h00m",
    "100h00m",
  ]);
  t.is(cells({ mailboxes: {} })[15], "-");
  t.is(cells({ mailboxes: { a: { depth: 3, max: 0 } } })[15], "0%");
  t.is(cells({ peers: [] })[12], "0/0");
  t.is(cells({ leader: null })[3], "-");
});

test("a warning if no node has the whole log", (t) => {
  const rowsFrom = (...from: number[]): StatusRow[] =>
    from.map((logFrom, i) => ({ name: `node${i}`, status: sampleStatus({ logFrom, name: `node${i}` }) }));
  t.notRegex(renderStatusTable(rowsFrom(1, 1)), /LOG FROM|whole log/);
  t.regex(renderStatusTable(rowsFrom(1, 501)), /LOG FROM(.*\n)+node1 .* 501 /);
  t.notRegex(renderStatusTable(rowsFrom(1, 501)), /whole log/);
  t.regex(
    renderStatusTable(rowsFrom(301, 501)),
    /no node has the whole log: entries up to 300 are only in archives or a predecessor's ledger, so keep these$/,
  );
});

test("kept results show once they take room on the disk", (t) => {
  const tableWith = (mebibytes: number): string => {
    const store = { keptResultsBytes: mebibytes * 2 ** 20, nextCheckpointIndex: 9 };
    return renderStatusTable([{ name: "node0", status: sampleStatus({ counters: { store } }) }]);
  };
  t.notRegex(tableWith(31), /repeats/);
  t.regex(tableWith(80), /take 80 MiB; the next checkpoint is at index 9/);
});

test("a node that is behind tells applied entries from fetched ones", (t) => {
  const catchUp = { stage: "syncing", knownIndex: 500, isBehind: true } as const;
  const status = sampleStatus({ appliedIndex: 119, commitIndex: 449, catchUp });
  t.regex(renderStatusTable([{ name: "node0", status }]), /is behind: at index 119 of 500, fetched up to 449/);
});

test("a node that gives no answer is named, and may have the whole log", (t) => {
  const peers = [{ id: 1, connected: false, queuedBytes: 0, dropped: 0, silentMs: 9_000 }];
  const table = renderStatusTable([
    { name: "north", status: sampleStatus({ name: "north", peers, logFrom: 301 }) },
    { name: "south", id: 1, note: "busy" },
  ]);
  t.regex(table, /south not heard for 9s by north\n.*lack entries up to 300; south may have them/);
  t.notRegex(table, /no node has/);
});
