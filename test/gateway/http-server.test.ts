/** Streams to readers that stop reading or go away, and requests that handlers fail at. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { promisify } from "node:util";
import test, { type ExecutionContext } from "ava";
import { nobody } from "../../gateway/callers/callers.ts";
import { traceOf } from "../../gateway/http/access-log.ts";
import { plainText, type Route } from "../../gateway/http/route.ts";
import { type HttpServer, serve } from "../../gateway/http/server.ts";
import { streamsMax } from "../../gateway/limits.ts";
import { eventually } from "../eventually.ts";

async function served(
  t: ExecutionContext,
  handle: Route["handle"],
  onFailure: (error: unknown) => void = () => undefined,
) {
  const route: Route = { id: "any", method: "GET", path: "/{name}", summary: "", scope: "open", answers: {}, handle };
  const server = await serve({
    address: { host: "127.0.0.1", port: 0 },
    guards: { host: "127.0.0.1", scheme: "http", hosts: [], origins: [] },
    identify: async () => nobody,
    idleMs: 600_000,
    onAccess: () => undefined,
    routes: [route],
    tls: undefined,
    onAnswered: () => undefined,
    onFailure,
  });
  t.teardown(server.close);
  return server;
}

async function ask({ address }: HttpServer, headers = {}): Promise<IncomingMessage> {
  const asked = get({ host: address.host, port: address.port, path: "/x", headers });
  asked.on("error", () => undefined);
  const [response] = (await once(asked, "response")) as [IncomingMessage];
  response.on("error", () => undefined);
  return response;
}

test("a reader that stops reading costs little memory, and one that goes away ends its stream", async (t) => {
  const pieceBytes = 256 * 1024;
  // The buffers of the system take some.
  const bufferedBytesMax = 32 * 1024 * 1024;
  let sent = 0;
  let ended = 0;
  const server = await served(t, async () => ({
    status: 200,
    type: "text/plain",
    content: (async function* () {
      try {
        while (sent * pieceBytes < 2 * bufferedBytesMax) {
          sent++;
          yield new Uint8Array(pieceBytes);
        }
      } finally {
        ended++;
      }
    })(),
  }));
  const response = await ask(server);
  await eventually("a stream that stands still while the server answers another request", async () => {
    const before = sent;
    await (await ask(server, { Host: "foreign.example" })).toArray();
    return sent === before;
  });
  t.true(sent * pieceBytes < bufferedBytesMax, `${sent} pieces were sent to nobody`);
  response.destroy();
  await eventually("the stream's end", () => ended === 1 && server.streams() === 0);
});

test("more streams than the limit are refused; a handler that throws is a 500 and is reported", async (t) => {
  const server = await served(t, async ({ signal }) => ({
    status: 200,
    type: "text/plain",
    content: (async function* () {
      yield "first";
      if (!signal.aborted) await once(signal, "abort");
    })(),
  }));
  const open = await Promise.all(Array.from({ length: streamsMax }, () => ask(server)));
  t.true(open.every(({ statusCode }) => statusCode === 200));
  t.is((await ask(server)).statusCode, 429);
  // An EventSource would give up at that status.
  const forBrowser = await ask(server, { Accept: "text/event-stream" });
  t.like(forBrowser, { statusCode: 200, headers: { "content-type": "text/event-stream" } });
  t.regex((await forBrowser.toArray()).join(""), /^: .*streams are open.*\nretry: \d+\n\n$/);
  for (const response of open) response.destroy();
  await eventually("all streams' ends", () => server.streams() === 0);
  t.is((await ask(server)).statusCode, 200);

  const failures: unknown[] = [];
  let broken = true;
  const failing = await served(
    t,
    async () => {
      if (broken) throw new Error("broken");
      return plainText("fine");
    },
    (error) => failures.push(error),
  );
  t.is((await ask(failing)).statusCode, 500);
  t.is(failures.length, 1);
  broken = false;
  t.is((await ask(failing)).statusCode, 200);
});

// Serial, since the server waits only some seconds for each part of the body.
test.serial("a caller that sends its whole body before it reads gets its refusal", async (t) => {
  const { address } = await served(t, async () => plainText(""));
  const socket = connect(address).on("error", () => undefined);
  const body = "x".repeat(20_000_000);
  await promisify<string>(socket.write.bind(socket))(
    `POST /x HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  t.regex((await socket.toArray()).join(""), /^HTTP\/1.1 405.*"code":"method"/s);
});

test("only a valid traceparent is logged", (t) => {
  const [trace, parent] = ["1".repeat(32), "2".repeat(16)];
  const rest = `${trace}-${parent}-01`;
  for (const traceparent of [
    `ff-${rest}`,
    `00-${rest}-more`,
    `00-${"0".repeat(32)}-${parent}-01`,
    `00-${trace}-${"0".repeat(16)}-01`,
  ])
    t.deepEqual(traceOf({ traceparent }), {}, traceparent);
  t.deepEqual(traceOf({ traceparent: `01-${rest}-more` }), { traceparent: `01-${rest}` });
});
