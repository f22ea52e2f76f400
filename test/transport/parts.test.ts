/** Small parts of the transport. */
import { execFileSync, spawn } from "node:child_process";
import type { LookupAddress } from "node:dns";
import { chmodSync, mkdirSync, statSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { backoffWaitMs } from "../../transport/backoff.ts";
import { ipcPathBytesMax, pathTooLong } from "../../transport/ipc-path.ts";
import { createLookup } from "../../transport/lookup.ts";
import { socketPath } from "../../transport/socket-path.ts";
import { ownClock } from "../own-clock.ts";
import { temporaryFolder } from "./setting.ts";

const backoff = { min: 40, max: 200 };

test("the wait doubles from min to max with each failure in a row", (t) => {
  const waits = [1, 2, 3, 4, 5, 1e9].map((failures) => backoffWaitMs(failures, backoff, 0));
  t.deepEqual(waits, [40, 80, 160, 200, 200, 200]);
});

test("chance takes off up to half", (t) => {
  t.is(backoffWaitMs(2, backoff, 0.5), 60);
  t.true(backoffWaitMs(9, backoff, 0.999_999) > 100);
});

// A process that used every part and closed it ends by itself: nothing keeps it alive.

const part = (name: string) => JSON.stringify(new URL(`../../transport/${name}.ts`, import.meta.url).href);

test("after close nothing keeps the process alive, with peers present, absent, silent and paused", async (t) => {
  const program = `
    import { connect } from "node:net";
    import { dial } from ${part("dialer")};
    import { listen } from ${part("listener")};
    const neverMs = 3_600_000;
    const limits = { connectionsMax: 9, handshakeMs: neverMs, frameMs: neverMs, frameBytesMax: 1000, queueBytesMax: 1e6, queueFramesMax: 100 };
    const backoffMs = { min: neverMs, max: neverMs };
    const base = { protocol: "pair0", limits, backoffMs };
    const heard = Promise.withResolvers();
    const listener = await listen({ ...base, address: { scheme: "tcp", host: "127.0.0.1", port: 0 }, onFrame: (connection) => {
      connection.pause();
      heard.resolve();
    } });
    const present = dial({ ...base, address: listener.address });
    const absent = dial({ ...base, address: { scheme: "ipc", path: process.argv[1] + "/absent.sock" } });
    const silent = connect({ port: listener.address.port, host: "127.0.0.1" });
    silent.on("error", () => undefined).resume();
    present.send(Buffer.from("a"));
    absent.send(Buffer.from("b"));
    await heard.promise;
    present.send(Buffer.from("c"));
    const other = await listen({ ...base, address: { scheme: "tcp", host: "127.0.0.1", port: 0 }, onFrame: () => undefined });
    const drained = dial({ ...base, address: other.address });
    drained.send(Buffer.from("d"));
    await drained.close(neverMs);
    await other.close();
    await Promise.all([present.close(100), absent.close(100), listener.close()]);
    if (!silent.closed) await new Promise((resolve) => silent.once("close", resolve));
    const left = process.getActiveResourcesInfo().filter((name) => /TCP|TLS|Timeout|Immediate/.test(name));
    console.log(left.join() || "nothing");
  `;
  const child = spawn(process.execPath, ["--input-type=module", "-e", program, temporaryFolder(t)], {
    cwd: fileURLToPath(new URL(".", import.meta.url)),
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.teardown(() => child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk));
  const code = await new Promise((resolve) => child.once("close", resolve));
  t.is(output, "nothing\n");
  t.is(code, 0);
});

type Done = (error: Error | null, addresses: LookupAddress[]) => void;

test.serial(
  "a name is looked up each time, and its last known addresses serve while no name server answers",
  async (t) => {
    const clock = ownClock(t);
    const asked: Done[] = [];
    const lookup = createLookup((_, done) => asked.push(done));
    const find = () =>
      new Promise<string>((resolve) => {
        lookup("node1", { all: true }, (error, found) => resolve(error?.message ?? JSON.stringify(found)));
      });
    const at = (address: string): LookupAddress[] => [{ address, family: 4 }];

    const first = find();
    asked[0]?.(null, at("10.0.0.1"));
    t.is(await first, JSON.stringify(at("10.0.0.1")));

    t.is(await clock.advanceThrough(find()), JSON.stringify(at("10.0.0.1")), "no answer yet");
    t.is(await clock.advanceThrough(find()), JSON.stringify(at("10.0.0.1")));
    t.is(asked.length, 2, "one question at a time");

    const moved = find();
    asked[1]?.(null, at("10.0.0.2"));
    t.is(await moved, JSON.stringify(at("10.0.0.2")));

    const failed = find();
    asked[2]?.(new Error("no such host"), []);
    t.is(await failed, JSON.stringify(at("10.0.0.2")));
  },
);

test("a name that was never found is refused with the system's error", async (t) => {
  const lookup = createLookup((_, done) => done(new Error("no such host"), []));
  const message = await new Promise((resolve) => lookup("node1", {}, (error) => resolve(error?.message)));
  t.is(message, "no such host");
});

// Each test sets TMPDIR, which is the whole process'.
const before = process.env.TMPDIR;
test.afterEach.always(() => {
  if (before === undefined) delete process.env.TMPDIR;
  else process.env.TMPDIR = before;
});

const ofBytes = (bytes: number): string => `/${"a".repeat(bytes - 1)}`;

test.serial("a path that a socket can have stays, by bytes and not by letters", (t) => {
  const longest = ofBytes(ipcPathBytesMax);
  t.is(socketPath(longest), longest);
  t.is(socketPath("relative.sock"), "relative.sock");
  process.env.TMPDIR = temporaryFolder(t);
  t.not(socketPath(`${longest}a`), `${longest}a`);
  const letters = `/${"ü".repeat(ipcPathBytesMax / 2)}`;
  t.true(letters.length < ipcPathBytesMax);
  t.not(socketPath(`${letters}a`), `${letters}a`);
});

test.serial("a longer one gets a short stand-in, always the same, in a folder of this user alone", (t) => {
  const tmp = temporaryFolder(t);
  process.env.TMPDIR = tmp;
  const [a, b] = [ofBytes(200), ofBytes(201)];
  const short = socketPath(a);
  t.is(socketPath(a), short);
  t.not(socketPath(b), short);
  t.false(pathTooLong(short));
  t.is(dirname(short), join(tmp, `juno-${process.geteuid()}`));
  t.is(statSync(dirname(short)).mode & 0o777, 0o700);
});

test.serial("a folder that others may use, or a link in its place, is refused with the remedy", (t) => {
  const tmp = temporaryFolder(t);
  process.env.TMPDIR = tmp;
  const folder = join(tmp, `juno-${process.geteuid()}`);
  mkdirSync(folder);
  for (const mode of [0o710, 0o701, 0o720, 0o777]) {
    chmodSync(folder, mode);
    t.throws(() => socketPath(ofBytes(200)), { message: `${folder}: is open to others; remove it, or set TMPDIR` });
  }
  const other = temporaryFolder(t);
  process.env.TMPDIR = other;
  chmodSync(folder, 0o700);
  symlinkSync(folder, join(other, `juno-${process.geteuid()}`));
  t.throws(() => socketPath(ofBytes(200)), { message: /is open to others; remove it, or set TMPDIR$/ });
});

test.serial("a temporary folder that is itself too long is refused with the remedy", (t) => {
  process.env.TMPDIR = join(temporaryFolder(t), "t".repeat(100));
  t.throws(() => socketPath(ofBytes(200)), {
    message: new RegExp(`is longer than ${ipcPathBytesMax} bytes; set TMPDIR to a shorter folder$`),
  });
});

(process.geteuid?.() === 0 ? test : test.skip)("a user without a name gets a short path too (needs root)", (t) => {
  const program = `const { socketPath } = await import("${new URL("../../transport/socket-path.ts", import.meta.url)}");
    process.seteuid(4243);
    const short = socketPath("/" + "a".repeat(200));
    process.getBuiltinModule("fs").rmdirSync(process.getBuiltinModule("path").dirname(short));
    console.log(short);`;
  const env = { ...process.env, TMPDIR: "/tmp" };
  t.regex(execFileSync(process.execPath, ["--input-type=module", "--eval", program], { env }).toString(), /juno-4243/);
});
