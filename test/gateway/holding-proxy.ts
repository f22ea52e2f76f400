/** A proxy between a client and the nodes that holds back chosen requests, or all bytes. It makes a gateway lag on a machine of any speed. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { ExecutionContext } from "ava";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { open } from "../../wire/envelope.ts";
import type { Body } from "../../wire/types.ts";
import { accepted } from "../cluster/reason-of.ts";

type Rule = (body: Body, connection: Socket) => boolean;
type Fault = "close" | "drop";
type Request = { readonly body: Body; readonly connection: Socket; readonly frame: Uint8Array };

export type HoldingProxy = {
  /** Replaces the rule, and passes on the held requests that the new one allows. */
  readonly hold: (rule: Rule) => void;
  readonly release: () => void;
  readonly held: () => readonly Body[];
  /** Closes all connections, or drops their bytes. Undefined repairs the route. */
  readonly cut: (fault: Fault | undefined) => void;
  /** Keeps the connections open, and holds back the bytes of both directions until the returned function is called. */
  readonly silence: () => () => void;
};

export async function holdingProxy(t: ExecutionContext, layout: ClusterLayout, client = 1): Promise<HoldingProxy> {
  const { clusterId } = accepted(readGenesisFile(layout.genesis));
  const file = layout.clients[client]?.config ?? "";
  const text = readFileSync(file, "utf8");
  const held: Request[] = [];
  const sockets = new Set<Socket>();
  let isHeld: Rule = () => false;
  let fault: Fault | undefined;
  let delayed: (() => void)[] | undefined;
  const write = (socket: Socket, bytes: Uint8Array): void => {
    if (delayed === undefined) socket.write(bytes);
    else delayed.push(() => socket.write(bytes));
  };
  const silence = (): (() => void) => {
    delayed = [];
    return () => {
      for (const pass of delayed ?? []) pass();
      delayed = undefined;
    };
  };
  const pass = (request: Request): void => {
    if (isHeld(request.body, request.connection)) held.push(request);
    else write(request.connection, request.frame);
  };
  const relay = async (inward: Socket, port: number): Promise<void> => {
    sockets.add(inward.on("error", () => undefined).on("close", () => sockets.delete(inward)));
    if (fault === "close") inward.destroy();
    if (fault !== undefined) return;
    const connection = connect(port, "127.0.0.1");
    connection.on("error", () => inward.destroy()).on("end", () => fault ?? inward.end());
    connection.on("data", (bytes: Buffer) => fault ?? write(inward, bytes));
    for await (const frame of framesOf(inward)) {
      if (fault !== undefined) continue;
      const opened = open(frame.subarray(8), clusterId);
      if (opened.ok) pass({ body: opened.value.body, connection, frame });
      else write(connection, frame);
    }
    connection.destroy();
  };
  let redirected = text;
  for (const [url, port] of text.matchAll(/(?<=^url = ")tcp:\/\/127\.0\.0\.1:(\d+)/gm)) {
    const server = createServer((inward) => relay(inward, Number(port)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => void server.close());
    redirected = redirected.replace(`"${url}"`, `"tcp://127.0.0.1:${(server.address() as AddressInfo).port}"`);
  }
  writeFileSync(file, redirected);
  const hold = (rule: Rule): void => {
    isHeld = rule;
    for (const request of held.splice(0)) pass(request);
  };
  const cut = (next: Fault | undefined): void => {
    fault = next;
    if (next !== "drop") for (const socket of sockets) socket.destroy();
  };
  return { hold, release: () => hold(() => false), held: () => held.map(({ body }) => body), cut, silence };
}

/** The transport's hello has eight bytes, and so has the length before each frame. */
async function* framesOf(socket: Socket): AsyncGenerator<Buffer> {
  let bytes = Buffer.alloc(0);
  let isGreeted = false;
  const nextLength = (): number => (bytes.length < 8 || !isGreeted ? 8 : 8 + Number(bytes.readBigUInt64BE()));
  try {
    for await (const more of socket) {
      bytes = Buffer.concat([bytes, more]);
      for (let length = nextLength(); length <= bytes.length; length = nextLength()) {
        yield bytes.subarray(0, length);
        bytes = bytes.subarray(length);
        isGreeted = true;
      }
    }
  } catch {
    // The gateway has closed the connection.
  }
}
