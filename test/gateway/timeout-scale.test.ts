/** The waits of a gateway and of its links for slow peers. The test owns the timers; the hook gives it its own process. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import test from "ava";
import { openLinks } from "../../config/links.ts";
import { transferMs } from "../../gateway/deals/limits.ts";
import { type Freshness, waitUntilFresh } from "../../gateway/replica/fresh-reads.ts";
import type { NodeId } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";

test.afterEach.always(() => mock.reset());

for (const timeoutScale of [1, 10]) {
  test.serial(`at timeoutScale ${timeoutScale}, a read waits for the replica that many times 2 or 10 s`, async (t) => {
    mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
    const replica = {
      timeoutScale,
      written: { index: 0 },
      progress: () => ({ applied: 0, isReady: false }),
      onNews: () => () => undefined,
    } as unknown as Freshness;
    for (const [atLeast, ms] of [
      [undefined, 2_000],
      [5, 10_000],
    ] as const) {
      const read = waitUntilFresh(replica, new AbortController().signal, atLeast);
      mock.timers.tick(timeoutScale * ms - 1);
      t.is(await Promise.race([read, nextTurn("waits")]), "waits");
      mock.timers.tick(1);
      t.false(await read);
    }
  });
}

test.serial("a link waits for a node's hello for five seconds times the scale", async (t) => {
  let now = 0;
  mock.method(performance, "now", () => now);
  mock.timers.enable({ apis: ["setTimeout"] });
  const silent = createServer();
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const node = 0 as NodeId;
  const urls = new Map([[node, `tcp://127.0.0.1:${(silent.address() as AddressInfo).port}`]]);
  const links = openLinks({ urls, timeoutScale: 10, onOpen: t.fail, onClose: t.fail, onFrame: t.fail });
  const [socket] = await once(silent, "connection");
  await once(socket, "data");
  const hasFailed = (): boolean => links.stats().get(node)?.failedDials === 1;
  for (; now < 49_900; await nextTurn()) {
    now += 100;
    mock.timers.tick(100);
  }
  t.false(hasFailed());
  now += 100;
  mock.timers.tick(100);
  await eventually("the end of the attempt", hasFailed);
  silent.close();
  await links.close(0);
});

test.serial("a partner has eight seconds, and one for each 256 KiB, times the scale", (t) => {
  t.deepEqual([transferMs(0, 1), transferMs(512 * 1024, 1), transferMs(512 * 1024, 10)], [8_000, 10_000, 100_000]);
});
