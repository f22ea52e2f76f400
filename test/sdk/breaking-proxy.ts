/** A proxy in front of a gateway whose connections break. */
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

export type BreakingProxy = { readonly url: string; readonly connections: () => number; readonly close: () => void };

/** `pass` gets each answer of the gateway with its number, from 0, and passes on as much of it as it wants. Changing a `URL` moves the proxy to another gateway. */
export async function breakingProxy(
  gateway: string | URL,
  pass: (answer: IncomingMessage, to: ServerResponse, number: number) => void,
): Promise<BreakingProxy> {
  let connections = 0;
  const server = createServer((incoming, outgoing) => {
    const { method, url: path } = incoming;
    const headers = { ...incoming.headers, host: new URL(gateway).host };
    const onward = request(`${new URL(gateway).origin}${path}`, { method, headers }, (answer) =>
      pass(answer, outgoing, connections++),
    );
    onward.on("error", () => outgoing.destroy());
    outgoing.on("close", () => onward.destroy());
    incoming.pipe(onward);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections: () => connections,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}
