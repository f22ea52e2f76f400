import { stripVTControlCharacters } from "node:util";
import test, { type ExecutionContext } from "ava";
import { launcherView } from "../../../../cluster/ops/launch/launcher-view.ts";
import type { Watched } from "../../../../cluster/ops/launch/node-polling.ts";
import { supervise } from "../../../../cluster/ops/launch/supervisor.ts";
import type { NodeStatus } from "../../../../cluster/status/node-status.ts";
import { ownClock } from "../../../own-clock.ts";
import { sampleStatus } from "../../sample-status.ts";
import { capturedOutput } from "./captured-output.ts";

/** A node that was started and has ended: its supervisor is down. */
async function watchedNode(t: ExecutionContext, name: string): Promise<Watched> {
  const command = {
    args: ["-e", ""],
    env: process.env,
    backOff: { firstMs: 1, maxMs: 1, recoveredMs: 1 },
    stopMs: 1000,
  };
  const supervisor = supervise(command, { onLine: () => undefined, onCrash: () => undefined, onGone: () => undefined });
  t.teardown(() => supervisor.kill());
  await supervisor.down;
  return { name, dataFolder: "", supervisor, status: undefined, before: undefined };
}

function view(
  terminal?: { readonly columns: number; readonly rows: number },
  env: Record<string, string> = {},
  summaryMs = 10_000,
  pinned: readonly string[] = [],
) {
  const [stdout, stderr] = [capturedOutput(terminal, env), capturedOutput()];
  const holds: boolean[] = [];
  const shown = launcherView({
    names: ["node0", "node1"],
    stdout: stdout.output,
    stderr: stderr.output,
    summaryMs,
    pinned,
    hold: (held) => holds.push(held),
  });
  return { shown, stdout, stderr, holds };
}

const record = '{"level":30,"time":1,"msg":"hello"}';

test("without a terminal, records go to stdout as they are and the rest to stderr", (t) => {
  const { shown, stdout, stderr } = view();
  shown.log(0, record);
  shown.log(1, "oops");
  shown.log(undefined, "stopping 2 nodes");
  shown.close();
  t.is(stdout.text(), `${record}\n`);
  t.is(stderr.text(), "node1 | oops\njuno  | stopping 2 nodes\n");
});

test("a reader of stdout that is slow holds the nodes until it has read", (t) => {
  const { shown, stdout, holds } = view();
  shown.log(0, record);
  t.deepEqual(holds, []);
  stdout.block();
  shown.log(0, record);
  shown.log(1, "talk goes elsewhere");
  t.deepEqual(holds, [true]);
  stdout.drain();
  t.deepEqual(holds, [true, false]);
  shown.close();
  stdout.drain();
  t.deepEqual(holds, [true, false], "a closed view asks for nothing");
});

test.serial("a line tells at once who is there and who leads; numbers alone wait their time", async (t) => {
  const clock = ownClock(t);
  const [one, two] = [await watchedNode(t, "node0"), await watchedNode(t, "node1")];
  const { shown, stderr } = view();
  const printed = () => stderr.text().trimEnd().split("\n");
  shown.watch([one, two], false);
  one.status = sampleStatus({ role: "leader", leader: 0 });
  two.status = sampleStatus({ name: "node1", commitIndex: 1300, appliedIndex: 1300 });
  shown.watch([one, two], false);
  clock.jump(1000);
  two.status = sampleStatus({ name: "node1", commitIndex: 1400 });
  shown.watch([one, two], false);
  // A deposed leader that does not know yet: the newest term counts.
  two.status = sampleStatus({ name: "node1", role: "leader", term: 4 });
  shown.watch([one, two], false);
  shown.watch([one, two], true);
  t.deepEqual(printed(), [
    "juno  | starting: 0 of 2 nodes answer so far, commit index 0, 0 commands/s",
    "juno  | 2 of 2 nodes answer, leader node0, term 3, commit index 1300, 0 commands/s",
    "juno  | 2 of 2 nodes answer, leader node1, term 4, commit index 1400, 100 commands/s",
  ]);
});

test("a node that replays its log adds nothing to the rate, and a busy leader still leads", async (t) => {
  const one = await watchedNode(t, "node0");
  const two = await watchedNode(t, "node1");
  const { shown, stdout } = view({ columns: 80, rows: 24 }, { NO_COLOR: "1" });
  two.busy = { last: sampleStatus({ name: "node1", id: 1, role: "leader" }) };
  const starting = sampleStatus({ starting: { applied: 0, total: 0 }, commitIndex: 0, appliedIndex: 0, uptimeMs: 1 });
  for (const status of [sampleStatus({ lastIndex: 0 }), sampleStatus({ lastIndex: 0 }), starting, sampleStatus()]) {
    one.before = one.status;
    one.status = status;
    shown.watch([one, two], false);
  }
  shown.close();
  const screen = stripVTControlCharacters(stdout.text());
  t.regex(screen, /node0 +follower +3 +1200 +aaaaaaaa +- /);
  t.regex(screen, /1 of 2 nodes answer, 1 busy, leader node1, term 3\ncommit index 1200, 0 commands/);
});

test("64 nodes on 80 by 24: every kind of warning, the leader and failed nodes stay, and healthy followers give way", async (t) => {
  const down = await watchedNode(t, "");
  const screenOf = (changes: (id: number) => Partial<NodeStatus>, rows = 24): string => {
    const { shown, stdout } = view({ columns: 80, rows }, {}, 10_000, ["In a browser: http://127.0.0.1:10300"]);
    const nodes = Array.from({ length: 64 }, (_, id) => {
      const name = `node${id}`;
      const own = { id, name, processNodes: 64, ...(id === 62 && { logHash: "ffff" }), ...changes(id) };
      const status = sampleStatus({ ...own, role: id === 50 ? "leader" : "follower" });
      return { ...down, name, status: id === 63 ? undefined : status };
    });
    shown.watch(nodes, false);
    shown.close();
    return stripVTControlCharacters(stdout.text());
  };
  const peers = Array.from({ length: 16 }, (_, id) => ({
    id,
    connected: true,
    queuedBytes: 0,
    dropped: 0,
    silentMs: 9000,
  }));
  const catchUp = { stage: "current", knownIndex: 9000, isBehind: true } as const;
  const calm = screenOf(() => ({}));
  const troubled = screenOf((id) =>
    id < 16 ? { catchUp } : { peers, clockAheadMs: 600_000, configurationIndex: 9, readOnly: "audit" },
  );
  for (const screen of [calm, troubled, screenOf(() => ({}), 9)]) {
    t.true(screen.split("\n").length <= 24);
    t.regex(
      screen,
      /In a browser: .*DIFFERENT LOGS at index 1200: node62 ffff.*63 of 64 nodes answer, leader node50.*Ctrl-C stops/s,
    );
  }
  t.regex(calm, /\nnode50 +leader .*\nnode63 +down .*\n\.\.\. and \d+ followers\nCPU and MEMORY/);
  t.is(Number(/and (\d+) followers/.exec(calm)?.[1]) + [...calm.matchAll(/^node\d+ /gm)].length, 64);
  t.regex(
    troubled,
    /READ-ONLY: audit.*WARNING: node16: .*node0 and 15 others not heard for 9s by node16 and 46 others.*node0 is behind/s,
  );
});

test.serial("the numbers are printed again when their time has come and they have changed", async (t) => {
  const clock = ownClock(t);
  const one = await watchedNode(t, "node0");
  const { shown, stderr } = view(undefined, {}, 50);
  for (const commitIndex of [1, 2, 2, 3]) {
    one.status = sampleStatus({ commitIndex });
    shown.watch([one], false);
    await clock.advance(60);
  }
  t.deepEqual(
    [...stderr.text().matchAll(/commit index (\d+)/g)].map(([, index]) => index),
    ["1", "2", "3"],
  );
});

test.serial("on a terminal: the logs, then the table with what each node does, then what Ctrl-C does", async (t) => {
  const clock = ownClock(t);
  const [one, two] = [await watchedNode(t, "node0"), await watchedNode(t, "node1")];
  const { shown, stdout, stderr } = view({ columns: 60, rows: 24 }, { NO_COLOR: "1" });
  one.status = sampleStatus();
  shown.log(0, record);
  shown.log(1, "oops");
  shown.watch([one, two], false);
  await clock.advance(100);
  const lines = stripVTControlCharacters(stdout.text()).replaceAll("\r", "").split("\n");
  t.regex(lines[0] ?? "", /^node0 \| \[.*\] INFO: hello$/);
  t.deepEqual(lines.slice(1), [
    "node1 | oops",
    "",
    "45%: loading the program, 1 of 2 nodes done",
    "NODE   ROLE      TERM  COMMIT  CMD/S  CPU  PEERS  RESTARTS",
    "node0  follower     3    1200      -  50%    2/3         0",
    "node1  down         -       -      -    -      -         0",
    "starting: 1 of 2 nodes answer so far",
    "commit index 1200, 0 commands/s",
    "Ctrl-C stops all nodes.",
    "",
  ]);
  shown.watch([one, two], true);
  shown.close();
  t.true(stripVTControlCharacters(stdout.text()).endsWith("Stopping; a second Ctrl-C kills.\n"));
  t.is(stderr.text(), "");
});

test("the console's address stays on the screen after many log lines, even if the table does not fit", async (t) => {
  const node = await watchedNode(t, "node0");
  const pinned = ["In a browser: http://127.0.0.1:10300", "In another terminal: juno repl"];
  const { shown, stdout } = view({ columns: 100, rows: 30 }, { NO_COLOR: "1" }, 10_000, pinned);
  const screen = () => stripVTControlCharacters(stdout.text()).replaceAll("\r", "").split("\n").slice(-30);
  for (const count of [4, 50]) {
    for (let line = 0; line < 100; line++) shown.log(0, record);
    shown.watch(Array(count).fill(node), false);
    shown.close();
    for (const line of pinned) t.true(screen().includes(line), `${count} nodes: ${line}`);
  }
  shown.watch(Array(50).fill(node), true);
  shown.close();
  t.false(screen().includes(pinned[0] ?? ""), "a cluster that stops has no console");
});

test("a link with a token is not cut at the screen's edge, and the next draw replaces all of its rows", async (t) => {
  const node = await watchedNode(t, "node0");
  const link = `In a browser: http://127.0.0.1:10300/#token=${"a".repeat(64)}`;
  for (const columns of [80, link.length, link.length + 1]) {
    const { shown, stdout } = view({ columns, rows: 24 }, { NO_COLOR: "1" }, 10_000, [link]);
    shown.watch(Array(50).fill(node), false);
    shown.close();
    const first = stdout.text();
    t.true(first.includes(link));
    const lines = stripVTControlCharacters(first).replaceAll("\r", "").split("\n").slice(0, -1);
    const rows = lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / columns)), 0);
    t.is(rows, 22);
    shown.close();
    t.true(stdout.text().slice(first.length).includes(`\u001b[${rows}A`));
  }
});

test("NO_COLOR is honoured, where it is not empty", (t) => {
  const coloured = (env: Record<string, string>) => {
    const { shown, stdout } = view({ columns: 80, rows: 24 }, env);
    shown.log(0, "x");
    shown.close();
    return stdout.text().includes("\u001b[36m");
  };
  t.deepEqual([coloured({}), coloured({ NO_COLOR: "" }), coloured({ NO_COLOR: "1" })], [true, true, false]);
});
