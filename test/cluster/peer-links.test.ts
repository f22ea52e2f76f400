import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import test, { type ExecutionContext } from "ava";
import {
  closeLinks,
  createPeerLinks,
  followConfiguration,
  transmit,
  validatorLinks,
} from "../../cluster/threads/sender/peer-links.ts";
import { listen } from "../../transport/listener.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { NodeId } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";
import { ownClock } from "../own-clock.ts";
import { address, limits, text } from "../transport/setting.ts";
import { temporaryFolder } from "./temporary-folder.ts";

test.serial(
  "with timeoutScale, a node keeps its connection to a peer that takes seven seconds to say hello",
  async (t) => {
    const clock = ownClock(t);
    const path = `${temporaryFolder(t)}/socket`;
    const sockets: Socket[] = [];
    const silent = createServer((socket) => sockets.push(socket)).listen(path);
    t.teardown(() => {
      for (const socket of sockets) socket.destroy();
      silent.close();
    });
    await once(silent, "listening");
    const peers = new Map([[1 as NodeId, `ipc://${path}`]]);
    const links = createPeerLinks({
      setup: { self: 0 as NodeId, peers, tls: undefined, queueBytesMax: 1024 * 1024, timeoutScale: 60 },
      greetingFor: () => Uint8Array.of(1),
      warn: () => undefined,
      onRefused: () => undefined,
    });
    t.teardown(() => closeLinks(links));
    const validators = [0, 1].map((id) => ({ id, name: `node${id}`, publicKey: new Uint8Array(32).fill(id) }));
    followConfiguration(links, configurationOf({ name: "test", validators, clients: [], admins: [] }));
    const [socket] = await once(silent, "connection");
    await once(socket, "data");
    await clock.advance(7_000);
    t.like(links.byNode.get(1 as NodeId)?.dialer.stats(), { failedDials: 0 });
  },
);

test("a validator without an address still counts, and is reported until the configuration drops it", (t) => {
  const warnings: (string | undefined)[] = [];
  const links = createPeerLinks({
    setup: { self: 0 as NodeId, peers: new Map(), tls: undefined, queueBytesMax: 1024 },
    greetingFor: () => Uint8Array.of(1),
    warn: (text) => warnings.push(text),
    onRefused: () => undefined,
  });
  const validators = [0, 1].map((id) => ({ id, name: `node${id}`, publicKey: new Uint8Array(32).fill(id) }));
  const genesis = { name: "test", validators, clients: [], admins: [] };
  followConfiguration(links, configurationOf(genesis));
  t.like(validatorLinks(links), [{ id: 1, connected: false }]);
  t.regex(warnings.at(-1) ?? "", /node 1 cannot be reached/);
  followConfiguration(links, configurationOf({ ...genesis, validators: validators.slice(0, 1) }));
  t.is(warnings.at(-1), undefined);
});

const peer = 1 as NodeId;
const fresh = { isStale: () => false };

/** Node 0's link to a peer that records the frames of each connection. `place` gives that peer another address. */
async function linkToPeer(t: ExecutionContext) {
  const url = `ipc://${temporaryFolder(t)}/socket`;
  const open = new Map<unknown, string[]>();
  const listener = await listen({
    ...{ address: address(url), protocol: "pull", limits },
    onFrame: (connection, frame) => open.set(connection, [...(open.get(connection) ?? []), text(frame)]),
    onClose: (connection) => open.delete(connection),
  });
  const links = createPeerLinks({
    setup: { self: 0 as NodeId, peers: new Map(), tls: undefined, queueBytesMax: 1024, timeoutScale: 60 },
    greetingFor: () => Buffer.from("hello"),
    warn: () => undefined,
    onRefused: () => undefined,
  });
  t.teardown(() => listener.close());
  t.teardown(() => closeLinks(links));
  const validators = [0, 1].map((id) => ({ id, name: `node${id}`, publicKey: new Uint8Array(32).fill(id) }));
  const configuration = configurationOf({ name: "test", validators, clients: [], admins: [] });
  const place = (peers: string): void =>
    followConfiguration(links, {
      ...configuration,
      validators: configuration.validators.map((node) => ({ ...node, peers })),
    });
  place(url);
  const arrived = (frame: string) => eventually(frame, () => open.values().some((frames) => frames.includes(frame)));
  return { links, open, place, arrived };
}

test("the first frame of bulk opens a second connection, which carries only bulk", async (t) => {
  const { links, open, arrived } = await linkToPeer(t);
  transmit(links, peer, Buffer.from("vote 1"), undefined);
  await arrived("vote 1");
  t.is(links.byNode.get(peer)?.bulk, undefined);
  transmit(links, peer, Buffer.from("batch 1"), fresh);
  transmit(links, peer, Buffer.from("vote 2"), undefined);
  transmit(links, peer, Buffer.from("batch 2"), fresh);
  await Promise.all([arrived("vote 2"), arrived("batch 2")]);
  t.deepEqual(
    [...open.values()],
    [
      ["hello", "vote 1", "vote 2"],
      ["hello", "batch 1", "batch 2"],
    ],
  );
});

test("the status adds up both connections", async (t) => {
  const { links } = await linkToPeer(t);
  transmit(links, peer, new Uint8Array(1), undefined);
  transmit(links, peer, new Uint8Array(10), { isStale: () => true });
  transmit(links, peer, new Uint8Array(100), fresh);
  t.like(validatorLinks(links), [{ queuedBytes: 101, sentBytes: 0, dropped: 1 }]);
  await eventually("empty queues", () => validatorLinks(links)[0]?.queuedBytes === 0);
  t.like(validatorLinks(links), [{ connected: true, sentBytes: 101, dropped: 1 }]);
});

for (const cause of ["the node stops", "the peer's address changes"] as const) {
  test(`both connections close when ${cause}`, async (t) => {
    const { links, open, place } = await linkToPeer(t);
    transmit(links, peer, Buffer.from("batch"), fresh);
    await eventually("two connections", () => open.size === 2);
    if (cause === "the node stops") await closeLinks(links);
    else place(`ipc://${temporaryFolder(t)}/elsewhere`);
    await t.notThrowsAsync(eventually("no connection", () => open.size === 0));
  });
}
