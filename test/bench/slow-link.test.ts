/** A relay in front of a node that is suspended, and one that is cut. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { text } from "node:stream/consumers";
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

test("a cut holds the bytes of old and new connections in both directions, and then delivers all in order", async (t) => {
  const server = createServer({ allowHalfOpen: true });
  t.teardown(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const options = { target: { host: "127.0.0.1", port: (server.address() as AddressInfo).port }, delayMs: 0 };
  await using link = await startSlowLink(options);
  await using slower = await startSlowLink({ ...options, delayMs: 50 });
  const endsOf = async ({ port }: typeof link): Promise<Socket[]> => {
    const near = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
    return [near, ...(await once(server, "connection"))];
  };
  const exchange = (ends: Socket[]) => Promise.all(ends.map((end) => text(end.end("a"))));
  const old = await endsOf(link);
  link.setCut(true);
  const ends = [...old, ...(await endsOf(link))];
  for (const end of ends) end.write("held ");
  const arrived = exchange(ends);
  // Later bytes on a slower link overtake them.
  await exchange(await endsOf(slower));
  t.deepEqual(
    ends.map(({ bytesRead, readableEnded }) => bytesRead > 0 || readableEnded),
    [false, false, false, false],
  );
  link.setCut(false);
  t.deepEqual(await arrived, Array(4).fill("held a"));
});
