/** Real nodes on narrow links, with each of the two common congestion controls. The tests count bytes and terms, and no seconds. */
import test, { type ExecutionContext } from "ava";
import { at } from "../../bench/data/at.ts";
import { namespacesObstacle } from "../../bench/testbed/links/network-namespace.ts";
import { measureManyClients, measureSlowUplink, usualManyClients, usualSlowUplink } from "./link-floods.ts";

function untilEnd(t: ExecutionContext): AbortSignal {
  const end = new AbortController();
  t.teardown(() => end.abort());
  return end.signal;
}

for (const tcp of ["cubic", "bbr"]) {
  const obstacle = namespacesObstacle(tcp);
  const withHosts = obstacle === undefined ? test.serial : test.serial.skip;
  const suffix = obstacle === undefined ? `with ${tcp}` : `with ${tcp} (skipped: ${obstacle})`;

  withHosts(`a new leader does not wait for a slow uplink's stale parts, ${suffix}`, async (t) => {
    // The leader's link has to be full, since it would send no parts otherwise.
    const flood = { ...usualSlowUplink, tcp, mbit: 20, downMbit: 0 };
    const figures = await measureSlowUplink(flood, untilEnd(t));
    t.log(JSON.stringify(figures));
    const slow = at(figures.nodes, figures.slowNode);
    // Its parts for the two other followers are together as large as the flood. Its uplink carries a tenth of them.
    const backlogBytesMax = (flood.megabytes * 1e6) / 4;
    t.true(slow.partsForwarded > 0, "the slow node has had parts to forward");
    t.true(slow.droppedFrames > 0, "it has dropped stale parts");
    t.true(slow.queuedBytes < backlogBytesMax, "its queues stay short");
    t.true(figures.sentInWaitBytes < backlogBytesMax, "the answer does not wait for its backlog");
  });

  withHosts(
    `many clients with large commands depose no leader, and leave the links to batches, ${suffix}`,
    async (t) => {
      const flood = { ...usualManyClients, tcp };
      const figures = await measureManyClients(flood, untilEnd(t));
      t.log(JSON.stringify(figures));
      t.is(figures.failedTerms, 0);
      // The fullest link limits the rate. With one client, it carries each command a little more than twice.
      const busiestBytes = Math.max(...figures.nodes.flatMap((node) => [node.receivedBytes, node.sentBytes]));
      const copies = busiestBytes / (figures.answered * flood.commandBytes);
      t.true(copies < 3.5, `a link has carried ${copies.toFixed(1)} copies of each answered command`);
    },
  );
}
