import { rmSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { join } from "node:path";
import test from "ava";
import { chooseLayout, type Place, placeOf } from "../../../cluster/node/choose-layout.ts";
import { layoutLine } from "../../../cluster/ops/launch/layout-line.ts";
import { watchLongCommands } from "../../../cluster/threads/applier/long-commands.ts";
import type { Layout } from "../../../config/layouts.ts";
import { nodeDefaults } from "../../../config/node-config.ts";
import { temporaryFolder } from "../temporary-folder.ts";

const laptop: Place = {
  processors: 2,
  memoryBytes: 8 * 2 ** 30,
  nodes: 4,
  syncMs: () => 0.3,
  longCommands: () => false,
};

const cases: readonly (readonly [string, Partial<Place>, Layout])[] = [
  ["four nodes on two processors", {}, "single"],
  ["four nodes on seven processors", { processors: 7 }, "single"],
  ["one node on one processor", { nodes: 1, processors: 1 }, "single"],
  ["one node on two processors", { nodes: 1 }, "spread"],
  ["one node on three processors", { processors: 3, nodes: 1 }, "spread"],
  ["a slow disk", { syncMs: () => 2.1 }, "packed"],
  ["syncs that are slow since 32 nodes start at once", { nodes: 32, syncMs: () => 50 }, "single"],
  ["a disk that refuses writes", { syncMs: () => Number.POSITIVE_INFINITY }, "packed"],
  ["commands that take long", { longCommands: () => true }, "packed"],
  ["four nodes on eight processors", { processors: 8 }, "spread"],
  [
    "eight processors, a slow disk and long commands",
    { processors: 8, syncMs: () => 9, longCommands: () => true },
    "spread",
  ],
  ["eight processors, and just enough memory", { processors: 8, memoryBytes: 3 * 2 ** 30 }, "spread"],
  ["eight processors, and too little memory", { processors: 8, memoryBytes: 3 * 2 ** 30 - 1 }, "single"],
  ["twelve processors, and too little memory", { processors: 12, memoryBytes: 2 ** 31 }, "packed"],
  ["four nodes on 32 processors", { processors: 32 }, "spread"],
];

for (const [title, changes, layout] of cases) {
  test(`${title}: ${layout}`, (t) => t.is(chooseLayout({ ...laptop, ...changes }).layout, layout));
}

test("the line of `up` says which layout runs and why, and how to get a thread for each actor", (t) => {
  const lineOf = (...places) =>
    layoutLine(
      places.map((changes, id) => {
        const { layout, reason } = chooseLayout({ ...laptop, ...changes });
        return { name: `node${id}`, layout, layoutReason: reason };
      }),
    );
  const hint = "For a thread for each actor, use --layout spread.";
  t.is(lineOf({ processors: 8 }), "Layout spread: a thread for each actor, since 4 nodes share 8 processors.");
  t.is(lineOf({}, {}), `Layout single: one thread for a node's six actors, since 4 nodes share 2 processors. ${hint}`);
  t.regex(
    lineOf({ nodes: 1, memoryBytes: 2 ** 28 }),
    /^Layout single: .*, since a node has less than 768 MiB of memory\./,
  );
  t.regex(lineOf({ longCommands: () => true }), /^Layout packed: three threads .* and commands took long\./);
  t.regex(
    lineOf({}, { syncMs: () => 3 }, {}),
    /^Layout single on node0, node2: .*\. Layout packed on node1: .* the disk is slow\. For/,
  );
  t.is(layoutLine([{ name: "node0" }]), undefined);
});

test("a node finds the other nodes of its machine, and measures its disk", (t) => {
  const data = temporaryFolder(t);
  const urls = ["tcp://127.0.0.1:1", "tls+tcp://localhost:2", "ipc:///tmp/3", "tcp://[::1]:4", "tcp://192.0.2.5:5"];
  const { node } = nodeDefaults(0, "node0");
  const place = placeOf({ node: { ...node, data }, peers: urls.map((url, i) => ({ id: i + 1, url })) });
  t.is(place.nodes, 5);
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) =>
    all.filter((one) => one.family === "IPv4"),
  );
  const own = [hostname(), ...addresses.map(({ address }) => address)];
  t.is(placeOf({ node, peers: own.map((host, i) => ({ id: i + 1, url: `tcp://${host}:1` })) }).nodes, 1 + own.length);
  t.true(place.syncMs() > 0 && place.syncMs() < 10_000);
  rmSync(data, { recursive: true });
  t.is(place.syncMs(), Number.POSITIVE_INFINITY);
});

test("commands that take long again and again are remembered for the next start", (t) => {
  const data = temporaryFolder(t);
  const { longCommands } = placeOf({ node: { ...nodeDefaults(0, "node0").node, data }, peers: [] });
  const warnings: string[] = [];
  const applied = watchLongCommands(data, (text) => warnings.push(text));
  for (let i = 0; i < 100; i++) applied(1000, 50);
  for (let i = 0; i < 9; i++) applied(1, 30);
  t.deepEqual([longCommands(), warnings.length], [false, 0]);
  for (let i = 0; i < 9; i++) applied(1, 30);
  t.deepEqual([longCommands(), warnings.length], [true, 1]);
  t.notThrows(() => watchLongCommands(join(data, "missing"), () => undefined)(1, 30));
});
