/** Addresses of a new cluster. */
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import test from "ava";
import { freePorts } from "../../../../cluster/ops/init/free-ports.ts";
import { urlsOfHosts, urlsOfNodes } from "../../../../cluster/ops/init/urls-of-nodes.ts";
import { parseAddress } from "../../../../transport/address.ts";
import { pathTooLong } from "../../../../transport/ipc-path.ts";
import { accepted, reasonOf } from "../../reason-of.ts";

test("as many different ports as asked for, which can be listened on at once", async (t) => {
  const ports = await freePorts(40, "127.0.0.1");
  t.is(new Set(ports).size, 40);
  const servers = await Promise.all(
    ports.map(async (port) => {
      const server = createServer();
      server.listen({ port, host: "127.0.0.1" });
      await once(server, "listening");
      return server;
    }),
  );
  t.is(servers.length, 40);
  for (const server of servers) server.close();
});

test("a listener's port is passed over", async (t) => {
  const [before = 0] = await freePorts(1, "127.0.0.1");
  const listener = createServer();
  listener.listen({ port: before + 1, host: "127.0.0.1" });
  await once(listener, "listening");
  t.teardown(() => listener.close());
  t.false((await freePorts(3, "127.0.0.1")).includes(before + 1));
});

test("none is one that an outgoing connection could take while its node is down", async (t) => {
  for (const port of await freePorts(40, "127.0.0.1")) t.true(port < 32_768, String(port));
});

test("none are none", async (t) => t.deepEqual(await freePorts(0, "no host at all"), []));

test("an address of another machine is refused in one line", async (t) => {
  await t.throwsAsync(freePorts(2, "192.0.2.1"), {
    message: "cannot listen there (EADDRNOTAVAIL); give an address of this machine",
  });
});

const dir = "/tmp/juno";

test("ports count up from the base, for clients from 100 above", async (t) => {
  t.deepEqual(accepted(await urlsOfNodes({ nodes: 2, dir, host: "10.0.0.1", basePort: 10_000 })), [
    { peers: "tcp://10.0.0.1:10000", clients: "tcp://10.0.0.1:10100" },
    { peers: "tcp://10.0.0.1:10001", clients: "tcp://10.0.0.1:10101" },
  ]);
});

test("base 0 takes free ports, all of them different; an IPv6 host gets its brackets", async (t) => {
  const urls = accepted(await urlsOfNodes({ nodes: 32, dir, host: "::1", basePort: 0 })).flatMap((it) => [
    it.peers,
    it.clients,
  ]);
  t.is(new Set(urls).size, 64);
  for (const url of urls) t.regex(url, /^tcp:\/\/\[::1\]:[1-9]\d{3,4}$/);
});

test("the highest base that fits is taken, the next one not", async (t) => {
  const at = (basePort: number) => urlsOfNodes({ nodes: 32, dir, host: "localhost", basePort });
  t.is(accepted(await at(65_404))[31]?.clients, "tcp://localhost:65535");
  for (const basePort of [65_405, -1, 1.5, Number.NaN]) {
    t.is(
      reasonOf(await at(basePort)),
      `basePort: must be a whole number from 1 to 65404, or 0 for free ports; is ${basePort}`,
    );
  }
});

test("hosts nobody can dial, or that are none, are refused", async (t) => {
  const reason = async (host: string, basePort = 10_000) =>
    reasonOf(await urlsOfNodes({ nodes: 1, dir, host, basePort }));
  t.is(await reason("0.0.0.0"), "host: 0.0.0.0: other machines cannot connect to it; give the address of this machine");
  t.is(await reason("[::]"), "host: [::]: other machines cannot connect to it; give the address of this machine");
  t.is(await reason("h:1"), "host: h:1: has a port; give the host alone, and the ports with --base-port");
  t.regex(await reason("http://h"), /is a URL; give the host alone/);
  for (const host of ["", "a b"]) t.regex(await reason(host), /^host: .*: \S/, host);
  // TEST-NET-1: documentation only, so this machine cannot have it.
  t.regex(
    await reason("192.0.2.1", 0),
    /^host: 192\.0\.2\.1: cannot listen there \(EADDRNOTAVAIL\); give an address of this machine$/,
  );
});

test("a node on each host of a list, and on all addresses of its machine", (t) => {
  t.deepEqual(accepted(urlsOfHosts(["a.example.", " 10.0.0.2", "[fd00::3]", "10.0.0.2"], 10_000)), [
    {
      peers: "tcp://a.example:10000",
      clients: "tcp://a.example:10100",
      listen: { peers: "tcp://0.0.0.0:10000", clients: "tcp://0.0.0.0:10100" },
    },
    {
      peers: "tcp://10.0.0.2:10000",
      clients: "tcp://10.0.0.2:10100",
      listen: { peers: "tcp://0.0.0.0:10000", clients: "tcp://0.0.0.0:10100" },
    },
    {
      peers: "tcp://[fd00::3]:10000",
      clients: "tcp://[fd00::3]:10100",
      listen: { peers: "tcp://[::]:10000", clients: "tcp://[::]:10100" },
    },
    {
      peers: "tcp://10.0.0.2:10001",
      clients: "tcp://10.0.0.2:10101",
      listen: { peers: "tcp://0.0.0.0:10001", clients: "tcp://0.0.0.0:10101" },
    },
  ]);
  t.regex(reasonOf(urlsOfHosts(["a:1"], 10_000)), /^host: a:1: has a port/);
  t.regex(reasonOf(urlsOfHosts(["a"], 0)), /give a port$/);
});

test("with ipc each node has two sockets in its folder, or short stand-ins where that path is too long", async (t) => {
  const ipc = (folder: string) => urlsOfNodes({ nodes: 2, dir: folder, transport: "ipc", host: "", basePort: 0 });
  t.deepEqual(accepted(await ipc(dir)), [
    { peers: "ipc:///tmp/juno/node0/peers.sock", clients: "ipc:///tmp/juno/node0/clients.sock" },
    { peers: "ipc:///tmp/juno/node1/peers.sock", clients: "ipc:///tmp/juno/node1/clients.sock" },
  ]);
  const long = accepted(await ipc(join(dir, "x".repeat(120)))).flatMap((it) => [it.peers, it.clients]);
  t.is(new Set(long).size, 4);
  for (const url of long) {
    const parsed = parseAddress(url);
    t.true(parsed.ok && parsed.address.scheme === "ipc" && !pathTooLong(parsed.address.path), url);
  }
});
