import test from "ava";
import { sharedWorkloadOf } from "../../bench/testbed/local-generators.ts";
import { chooseLayout } from "../../cluster/node/choose-layout.ts";
import { processCount } from "../../cluster/ops/launch/process-groups.ts";
import { auditThreads, signingThreads, usableProcessors, verifierThreads } from "../../config/processors.ts";

test("threads follow the limits of a container, and stop where more would not help", (t) => {
  for (const [host, mebibytes, layout, verifiers] of [
    [64, 0, "spread", 4],
    [64, 2 ** 44, "spread", 4],
    [64, 1024, "spread", 4],
    [64, 768, "spread", 3],
    [64, 767, "packed", 2],
    [64, 512, "packed", 2],
    [64, 100, "single", 1],
    [64, 256, "single", 1],
    [2, 4096, "spread", 1],
    [1, 4096, "single", 1],
  ] as const) {
    const processors = usableProcessors(host, mebibytes * 2 ** 20 || Infinity);
    const memoryBytes = mebibytes * 2 ** 20 || 2 ** 36;
    const chosen = chooseLayout({ processors, memoryBytes, nodes: 1, syncMs: () => 0, longCommands: () => false });
    t.deepEqual([chosen.layout, verifierThreads(1, processors)], [layout, verifiers], `${host}, ${mebibytes} MiB`);
  }
  t.is(verifierThreads(4, 16), 2);
});

test("a client signs on threads only if the nodes of its machine leave processors free", (t) => {
  const cases = [
    [0, 1, 0],
    [0, 2, 1],
    [1, 2, 0],
    [4, 2, 0],
    [4, 5, 0],
    [4, 6, 1],
    [4, 8, 2],
    [4, 64, 3],
    [32, 16, 0],
  ];
  for (const [nodes, processors, threads] of cases)
    t.is(signingThreads(nodes, processors), threads, `${nodes} on ${processors}`);
});

test("no default grows to 192 processors", (t) => {
  t.deepEqual(
    [1, 7, 8, 9, 192].map((processors) => auditThreads(processors)),
    [1, 7, 8, 8, 8],
  );
  t.is(verifierThreads(1, 192), 4);
  t.is(signingThreads(0, 192), 3);
  t.is(processCount("auto", 4, 192), 4);
  t.is(sharedWorkloadOf({ quick: false }, {}, 192).generators, 8);
});
