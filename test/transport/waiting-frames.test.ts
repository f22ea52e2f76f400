/** Frames that cannot go out at once. */
import test from "ava";
import { openLinks } from "../../config/links.ts";
import { formatAddress } from "../../transport/address.ts";
import type { Connection } from "../../transport/connection.ts";
import { encodeHello } from "../../transport/hello.ts";
import { listen } from "../../transport/listener.ts";
import type { NodeId } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";
import { steadyClock } from "../own-clock.ts";
import { address, limits, rawPeer, temporaryFolder, text } from "./setting.ts";

test.serial("a small frame that waits for a slow reader lets go of its slab", async (t) => {
  const opened = Promise.withResolvers<Connection>();
  // The system buffers far less for a Unix socket than the large frame has.
  const at = address(`ipc://${temporaryFolder(t)}/socket`);
  const listener = await listen({
    address: at,
    protocol: "pair0",
    limits,
    onOpen: opened.resolve,
    onFrame: () => undefined,
  });
  t.teardown(() => listener.close());
  const peer = await rawPeer(t, at);
  peer.socket.pause().write(encodeHello("pair0"));
  const connection = await opened.promise;
  connection.send(Buffer.alloc(4_000_000));
  await eventually("the write has begun", () => peer.socket.bytesRead > 1000);
  const slab = Buffer.alloc(32 * 1024, "a");
  connection.send(slab.subarray(0, 5));
  // A frame that still viewed the slab would go out with these bytes.
  slab.fill("b");
  peer.socket.resume();
  const last = (): string => text(peer.received().subarray(-5));
  await eventually("the small frame came", () => /^[ab]+$/.test(last()));
  t.is(last(), "aaaaa");
});

test.serial(
  "a client's waiting frames end with their connection, so none overtakes those that were lost",
  async (t) => {
    steadyClock(t);
    const node = 0 as NodeId;
    const connections: Connection[] = [];
    const frames: string[] = [];
    const listener = await listen({
      address: address(`ipc://${temporaryFolder(t)}/socket`),
      protocol: "pair0",
      limits,
      onOpen: (connection) => void connections.push(connection),
      onFrame: (connection, frame) => {
        if (connection === connections[0]) connection.close("broken");
        else frames.push(text(frame.subarray(0, 3)));
      },
    });
    t.teardown(() => listener.close());
    const toSend = [Array(16).fill(Buffer.alloc(1_000_000, "old")), [Buffer.from("new")]];
    const links = openLinks({
      urls: new Map([[node, formatAddress(listener.address)]]),
      onOpen: () => {
        for (const frame of toSend.shift() ?? []) t.true(links.send(node, frame));
      },
      onClose: () => undefined,
      onFrame: () => undefined,
    });
    t.teardown(() => links.close(0));
    await eventually("the new frame came", () => frames.includes("new"));
    t.deepEqual(frames, ["new"]);
  },
);
