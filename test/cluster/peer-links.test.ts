import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import test from "ava";
import { closeLinks, createPeerLinks, followConfiguration, validatorLinks } from "../../cluster/threads/peer-links.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { NodeId } from "../../wire/types.ts";
import { ownClock } from "../own-clock.ts";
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
