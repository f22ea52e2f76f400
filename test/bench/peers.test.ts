import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import test from "ava";
import { keepOpen } from "../../bench/load/keep-open.ts";
import { decodeStatus, encodePut, encodeTransaction, put } from "../../bench/testbed/peers/etcd-calls.ts";
import { nextPut } from "../../bench/verbs/peers/systems.ts";
import { requireCompatible } from "../../bench/verbs/refused-flags.ts";
import { floodCommand } from "../../client/flood.ts";

const entry = fileURLToPath(new URL("../../cli/juno.ts", import.meta.url));

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

test("without etcd, juno bench peers says in one line how to install it", (t) => {
  const empty = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(empty, { recursive: true, force: true }));
  const env = { ...process.env, PATH: empty, TMPDIR: empty };
  const { status, stdout, stderr } = spawnSync(process.execPath, [entry, "bench", "peers"], { encoding: "utf8", env });
  t.is(status, 2);
  t.is(stdout, "");
  t.is(stderr, "peers: etcd is not installed (Debian: apt-get install etcd-server)\n");
  t.deepEqual(readdirSync(empty), []);
});

test("with --workload, a load that has its own workload is refused", (t) => {
  const check = (...only) => requireCompatible("peers", { workload: "demo", only }, new Map());
  t.throws(() => check("clients", "batches"), { message: /--only can name only clients and steady/ });
  t.notThrows(() => check("clients", "steady"));
});

test("messages for etcd have its field numbers", (t) => {
  // PutRequest: key = 1, value = 2, each with its length.
  t.is(hex(encodePut({ key: "ab", value: "c" })), "0a026162" + "120163");
  // TxnRequest: success = 2, a RequestOp of 9 bytes: request_put = 2 of 7 bytes.
  const one = "1209" + "1207" + "0a026162120163";
  t.is(hex(encodeTransaction([{ key: "ab", value: "c" }])), one);
  t.is(hex(encodeTransaction(Array(2).fill({ key: "ab", value: "c" }))), one + one);
  t.is(hex(encodeTransaction([])), "");
  // StatusResponse: header = 1 with cluster_id = 1, member_id = 2; version = 2; leader = 4.
  const status = Buffer.from("0a05" + "0807" + "10ac02" + "1203332e34" + "20ac02", "hex");
  t.deepEqual(decodeStatus(status), { member: "300", leader: "300" });
  t.deepEqual(decodeStatus(new Uint8Array()), { member: "0", leader: "0" });
});

test("a put is as long as Juno's command, and no transaction has a key twice", (t) => {
  const puts = Array.from({ length: 128 }, () => nextPut(floodCommand.length));
  t.true(puts.every(({ key, value }) => key.length + value.length === floodCommand.length));
  t.is(new Set(puts.map(({ key }) => key)).size, 128);
});

test("a call fails unless its status is 0, in the trailers or in the headers", async (t) => {
  const answers: ReadonlyMap<string, string | undefined> = new Map([
    ["fine", "0"],
    ["full", "8"],
    ["mute", undefined],
  ]);
  const server = createServer();
  server.on("stream", (stream: ServerHttp2Stream) => {
    stream.once("data", (frame: Buffer) => {
      t.is(frame.readUInt32BE(1), frame.length - 5);
      const [, key = ""] = /(fine|full|mute|head)/.exec(frame.toString("latin1")) ?? [];
      if (key === "head") {
        stream.respond({ ":status": 200, "grpc-status": "14", "grpc-message": "no leader" }, { endStream: true });
        return;
      }
      const status = answers.get(key);
      stream.respond({ ":status": 200 }, { waitForTrailers: true });
      stream.once("wantTrailers", () => stream.sendTrailers(status === undefined ? {} : { "grpc-status": status }));
      stream.end(Buffer.alloc(5));
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  t.teardown(() => {
    session.destroy();
    server.close();
  });
  await t.notThrowsAsync(put(session, { key: "fine", value: "" }));
  await t.throwsAsync(put(session, { key: "full", value: "" }), { message: /KV\/Put with status 8$/ });
  await t.throwsAsync(put(session, { key: "mute", value: "" }), { message: /with status missing$/ });
  await t.throwsAsync(put(session, { key: "head", value: "" }), { message: /with status 14 no leader$/ });
});

test("a load keeps its number of messages open, and ends with its signal or the first failure", async (t) => {
  let open = 0;
  let openMax = 0;
  let sent = 0;
  const send = async (commands: number): Promise<void> => {
    openMax = Math.max(openMax, ++open);
    await nextTurn();
    sent += commands;
    open--;
  };
  const load = { open: 3, perMessage: 4 };
  const figures = await keepOpen(load, 37, send, new AbortController().signal);
  t.is(openMax, 3);
  t.is(sent, 40, "whole messages");
  t.true(figures.commandsPerSecond > 0 && figures.p50Ms > 0);

  const stop = new AbortController();
  const never = keepOpen(load, 37, () => new Promise(() => undefined), stop.signal);
  stop.abort(new Error("stopped"));
  await t.throwsAsync(never, { message: "stopped" });
  const failing = () => Promise.reject(new Error("refused"));
  await t.throwsAsync(keepOpen(load, 37, failing, new AbortController().signal), { message: "refused" });
});
