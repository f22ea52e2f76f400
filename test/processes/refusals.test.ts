/** How nodes are grouped, what is suggested, and what is refused before anything starts. */

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { setUpNode } from "../../cluster/node/node-setup.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { flawOfCapacity, memoryWarning } from "../../cluster/ops/launch/capacity.ts";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import {
  processCount,
  processesAdvice,
  processGroups,
  timeoutScaleIn,
} from "../../cluster/ops/launch/process-groups.ts";
import { nodeOfLine } from "../../cluster/text-log.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { heartbeatScale } from "../../config/shared-processors.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";

function writeApplication(path: string): string {
  const application = join(path, "empty.mjs");
  writeFileSync(
    application,
    "export const create = () => ({ apply() {}, query() {}, snapshot: () => new Uint8Array() });\n",
  );
  return application;
}

test("any number of nodes fills any number of processes evenly, in their order", (t) => {
  for (let count = 1; count <= 64; count++) {
    const nodes = [...Array(count).keys()];
    for (let asked = 1; asked <= 64; asked++) {
      const groups = processGroups(nodes, processCount(asked, count, 2));
      const sizes = groups.map(({ length }) => length);
      const isRight = groups.length === Math.min(asked, count) && Math.max(...sizes) - Math.min(...sizes) <= 1;
      if (!isRight || groups.flat().join() !== nodes.join()) t.fail(`${count} nodes in ${asked} processes: ${sizes}`);
    }
  }
  t.deepEqual([processCount("auto", 64, 2), processCount("auto", 4, 16)], [2, 4]);
});

test("timeouts follow the processes, if there are fewer than processors", (t) => {
  t.deepEqual([timeoutScaleIn(64, 2, 64), timeoutScaleIn(64, 16, 2), timeoutScaleIn(64, 64, 64)], [16, 16, 1]);
});

test("heartbeats are rarer only in a process of many nodes, and keep their distance from the election timeout", (t) => {
  t.deepEqual([heartbeatScale(1, 16), heartbeatScale(4, 16), heartbeatScale(32, 16), heartbeatScale(32)], [1, 1, 8, 1]);
});

test("a node's setup has the heartbeat of its process", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const layout = accepted(await initCluster({ dir: path, nodes: 1, clients: 1, basePort: 0 }));
  const config = accepted(
    readNodeConfig(layout.nodes[0].config, { JUNO_CONSENSUS_TIMEOUT_SCALE: "16", JUNO_THREADS_LAYOUT: "single" }, {}),
  );
  const factorAmong = (nodes: number): number =>
    accepted(setUpNode(config, nodes)).heartbeatMs / config.consensus.heartbeatMs;
  t.deepEqual([factorAmong(1), factorAmong(32)], [1, 8]);
});

test("start refuses an application for two nodes", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const dir = join(path, "cluster");
  t.like(await runJunoHere(["init", "--dir", dir, "--base-port", "0", "--application", writeApplication(path)]), {
    code: 0,
  });
  const configs = [0, 1].flatMap((node) => ["--config", join(dir, `node${node}/config.toml`)]);
  const { status, stderr } = spawnSync(process.execPath, [junoEntry(), "start", ...configs], { encoding: "utf8" });
  t.is(status, 2, stderr);
  t.regex(stderr, /node0 needs a process of its own: an application/);
});

test("the flag is suggested where nodes crowd the processors or lack memory", (t) => {
  t.is(processesAdvice(7, false, 2), undefined);
  t.regex(processesAdvice(8, false, 2) ?? "", /^With --processes auto, 8 nodes [^\n]*$/);
  t.regex(processesAdvice(4, true, 2) ?? "", /--processes auto/);
  t.regex(processesAdvice(4, true, 16) ?? "", /--processes 1/);
  t.is(processesAdvice(1, true, 2), undefined);
});

test("shared processes need less memory, and more open files each", (t) => {
  const laptop = { memoryBytes: 3 * 2 ** 30, openFiles: 65_536 };
  t.regex(flawOfCapacity(64, laptop) ?? "", /needs at least 4.* of memory/);
  t.deepEqual([flawOfCapacity(64, laptop, 2), memoryWarning(64, laptop, 2)], [undefined, undefined]);
  t.regex(memoryWarning(64, { ...laptop, memoryBytes: 2 ** 30 }, 2) ?? "", /under load/);
  t.regex(
    flawOfCapacity(64, { ...laptop, openFiles: 4096 }, 2) ?? "",
    /32 of 64 nodes in one process .*; use more --processes \(at least 5\), or raise the hard limit/,
  );
});

test("the advised number of processes is the least that fits the open files", (t) => {
  for (const openFiles of [400, 1024, 2048, 4096]) {
    const flawWith = (processes: number) => flawOfCapacity(64, { memoryBytes: 2 ** 40, openFiles }, processes);
    const advised = Number(/\(at least (\d+)\)/.exec(flawWith(1) ?? "")?.[1]);
    t.is(flawWith(advised), undefined);
    t.truthy(flawWith(advised - 1));
  }
});

test("a log line belongs to its writer, also if its facts name another node", (t) => {
  t.is(nodeOfLine('{"level":30,"time":17,"node":"north","node":"south","msg":""}'), "north");
  t.is(nodeOfLine('the node has stopped: {"level":30,"time":17,"node":"north"}'), undefined);
});

test("up refuses another layout and an application, and leaves no cluster behind", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const dir = join(path, "cluster");
  const up = (...flags: string[]) => runJunoHere(["up", "--dir", dir, "--base-port", "0", "--processes", ...flags]);
  const application = writeApplication(path);
  for (const [flags, reason] of [
    [["auto", "--layout", "spread"], /layout spread.*; leave out --processes, or use --layout single\n$/],
    [["2", "--application", application], /state at the top level.*; leave out --processes\n$/],
    [["0"], /auto, or a whole number from 1 to 64/],
  ] as const) {
    const { code, stderr } = await up(...flags);
    t.is(code, 2);
    t.regex(stderr, reason);
    t.false(existsSync(dir));
  }
});

for (const [line, other] of [
  ["flood --fault kill", "--fault"],
  ["throughput --hosts hosts.toml", "--hosts"],
  ["latency --application machine.mjs", "--application"],
  ["throughput --set threads.layout=single,packed", "threads.layout=packed"],
] as const) {
  test(`bench ${line} is refused with --processes`, async (t) => {
    const { path, remove } = temporaryFolder();
    t.teardown(remove);
    const { code, stderr } = await runJunoHere(["bench", ...line.split(" "), "--processes", "auto", "--out", path]);
    t.is(code, 2);
    t.regex(stderr, new RegExp(`^\\w+: .+; leave out ${other} or --processes\n$`));
    t.deepEqual(readdirSync(path), []);
  });
}
