import test from "ava";
import { chooseLayout } from "../../cluster/node/choose-layout.ts";
import { usableProcessors, verifierThreads } from "../../config/processors.ts";

test("threads follow the limits of a container, and stop where more would not help", (t) => {
  for (const [host, mebibytes, layout, verifiers] of [
    [64, 0, "spread", 4],
    [64, 2 ** 44, "spread", 4],
    [64, 1024, "spread", 4],
    [64, 1023, "packed", 3],
    [64, 512, "packed", 2],
    [64, 100, "single", 1],
    [2, 4096, "single", 1],
  ] as const) {
    const processors = usableProcessors(host, mebibytes * 2 ** 20);
    const chosen = chooseLayout({ processors, nodes: 1, syncMs: () => 0, longCommands: () => false });
    t.deepEqual([chosen, verifierThreads(1, processors)], [layout, verifiers], `${host}, ${mebibytes} MiB`);
  }
  t.is(verifierThreads(4, 16), 2);
});
