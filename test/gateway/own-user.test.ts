/** How a gateway finds the user at the other end of a connection. test/operator/owners.test.ts has other users. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import ava, { type ExecutionContext } from "ava";
import { knowsUsers } from "../../config/gateway-token.ts";
import { isOwnUser } from "../../gateway/callers/own-user.ts";

const test = (title: string, run: (t: ExecutionContext) => Promise<void>): void =>
  knowsUsers() ? ava(title, run) : ava.skip(`${title} (skipped: needs Linux's list of sockets)`, run);

/** Undefined on a machine without IPv6, or without a second address of loopback. */
async function pairOf(t: ExecutionContext, listen: string, host: string): Promise<[Socket, Socket] | undefined> {
  const server = createServer({ allowHalfOpen: true }).listen(0, listen);
  t.teardown(() => void server.close());
  try {
    await once(server, "listening");
    const client = connect({ host, port: (server.address() as AddressInfo).port });
    const [[accepted]] = await Promise.all([once(server, "connection"), once(client, "connect")]);
    t.teardown(() => void [client.destroy(), accepted.destroy()]);
    return [client, accepted];
  } catch (error) {
    const lacksAddress = host === "127.0.0.2" && (error as NodeJS.ErrnoException).code === "EADDRNOTAVAIL";
    if (!lacksAddress && !host.includes(":")) throw error;
    return undefined;
  }
}

test("a connection of this user is recognised from sockets of both families", async (t) => {
  for (const [listen, host] of [
    ["127.0.0.1", "127.0.0.1"],
    ["127.0.0.2", "127.0.0.2"],
    ["127.0.0.1", "::ffff:127.0.0.1"],
    ["::1", "::1"],
  ]) {
    const pair = await pairOf(t, listen, host);
    if (pair !== undefined) t.true(await isOwnUser(pair[1]), host);
  }
});

test("a socket that its program has closed is nobody's, although Linux lists it as root's", async (t) => {
  const [client, accepted] = await pairOf(t, "127.0.0.1", "127.0.0.1");
  client.destroy();
  await once(accepted.resume(), "end");
  t.false(accepted.destroyed);
  t.false(await isOwnUser(accepted));
});
