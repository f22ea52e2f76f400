/** A relay in front of a node that is suspended. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import test from "ava";
import { startSlowLink } from "../../bench/testbed/links/slow-link.ts";
import { ownClock } from "../own-clock.ts";

test.serial("a relay closes a connection that its caller has ended and its target has never answered", async (t) => {
  const clock = ownClock(t);
  const silent = createServer({ allowHalfOpen: true }, (socket) => t.teardown(() => socket.destroy()));
  t.teardown(() => silent.close());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const { port } = silent.address() as AddressInfo;
  await using link = await startSlowLink({ target: { host: "127.0.0.1", port }, delayMs: 1 });
  const caller = connect(link.port, "127.0.0.1").resume().end("hello");
  t.deepEqual(await clock.advanceThrough(once(caller, "close")), [false]);
});
