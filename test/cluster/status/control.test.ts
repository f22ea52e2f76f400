import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { controlPath } from "../../../cluster/status/control-path.ts";
import type { Wanted } from "../../../cluster/status/node-status.ts";
import { readControl } from "../../../cluster/status/read-control.ts";
import { checkStatus, readStatus } from "../../../cluster/status/read-status.ts";
import { serveControl } from "../../../cluster/status/serve-control.ts";
import { eventually } from "../../eventually.ts";
import { ownClock } from "../../own-clock.ts";
import { accepted, reasonOf } from "../reason-of.ts";
import { sampleStatus } from "../sample-status.ts";
import { temporaryFolder } from "../temporary-folder.ts";

async function served(
  t: ExecutionContext,
  status: (wanted: Wanted) => Promise<object>,
): Promise<{ folder: string; path: string }> {
  ownClock(t);
  const folder = temporaryFolder(t);
  const path = controlPath(folder);
  const control = await serveControl(path, status);
  t.teardown(control.close);
  return { folder, path };
}

/** Serves a socket that answers as `answer` does. */
async function listening(
  t: ExecutionContext,
  answer: (socket: Socket) => void,
): Promise<{ folder: string; path: string }> {
  ownClock(t);
  const folder = temporaryFolder(t);
  const path = controlPath(folder);
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => undefined);
    answer(socket);
  });
  server.listen({ path });
  await once(server, "listening");
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { folder, path };
}

test.serial("a status comes as it was sent, and only its owner may ask", async (t) => {
  const { folder, path } = await served(t, async () => sampleStatus());
  t.deepEqual(accepted(await readStatus(folder, 60_000)), sampleStatus());
  t.is(statSync(path).mode & 0o777, 0o600);
});

test.serial("a reader reaches a node by a name of its folder that is too long for a socket", async (t) => {
  const { folder } = await served(t, async () => sampleStatus());
  const longName = join(temporaryFolder(t), "n".repeat(120));
  symlinkSync(folder, longName);
  for (const _ of [1, 2]) t.deepEqual(accepted(await readStatus(longName, 60_000)), sampleStatus());
});

test.serial("two ask at once, and twenty: each gets the whole document", async (t) => {
  const long = sampleStatus({ name: "n".repeat(300_000) });
  for (const count of [2, 20]) {
    let asked = 0;
    const allHaveAsked = Promise.withResolvers<object>();
    const { folder } = await served(t, () => {
      if (++asked === count) allHaveAsked.resolve(long);
      return allHaveAsked.promise;
    });
    const answers = await Promise.all(Array.from({ length: count }, () => readStatus(folder, 60_000, "brief")));
    for (const answer of answers) t.deepEqual(accepted(answer), long);
  }
});

test.serial("garbage from a reader is thrown away, and the next reader is served", async (t) => {
  const { folder, path } = await served(t, async () => sampleStatus());
  const garbage = connect({ path });
  garbage.on("error", () => undefined);
  garbage.write(Buffer.alloc(300_000, 0xff));
  const parts: Buffer[] = [];
  garbage.on("data", (part: Buffer) => parts.push(part));
  await once(garbage, "close");
  t.deepEqual(JSON.parse(Buffer.concat(parts).toString()), sampleStatus());
  // One that only connects and goes away again.
  for (let i = 0; i < 40; i++)
    connect({ path })
      .on("error", () => undefined)
      .destroy();
  await eventually("there is room again", async () => (await readStatus(folder, 60_000)).ok);
});

test.serial("a status that fails is reported to the reader, who does not wait in vain", async (t) => {
  const { folder, path } = await served(t, async () => {
    throw new Error("the log actor does not answer");
  });
  t.is(reasonOf(await readStatus(folder, 60_000)), `${path}: the log actor does not answer`);
});

/** A node whose state takes long to hash, or forever. */
const largeState =
  (hash: Promise<string>) =>
  async (wanted: Wanted): Promise<object> =>
    sampleStatus({ stateHash: wanted === "brief" ? "" : await hash });

test.serial("a brief status does not wait for the hash of the state, whenever it is asked for", async (t) => {
  const { folder, path } = await served(t, largeState(new Promise(() => undefined)));
  t.is(accepted(await readStatus(folder, 60_000, "brief")).stateHash, "");
  const late = connect({ path });
  t.teardown(() => late.destroy());
  await once(late, "connect");
  await ownClock(t).advance(100);
  late.write("brief\n");
  const [document] = await once(late, "data");
  t.is(JSON.parse(String(document)).stateHash, "");
});

test.serial("a request for the brief status after a pause does not make the node hash its state", async (t) => {
  const asked: Wanted[] = [];
  const { path } = await served(t, async (wanted) => sampleStatus({ name: `${asked.push(wanted)}` }));
  const slow = connect({ path });
  t.teardown(() => void slow.destroy());
  await once(slow, "connect");
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  slow.write("brief\n");
  await once(slow, "data");
  t.deepEqual(asked, ["brief"]);
});

/** A node that answers once the test resolves `answer`. */
async function slowNode(t: ExecutionContext) {
  let asked = 0;
  const answer = Promise.withResolvers<object>();
  const node = await served(t, () => {
    asked++;
    return answer.promise;
  });
  const untilAsked = (count: number) => eventually(`${count} requests`, () => asked === count);
  return { ...node, answer, untilAsked };
}

test.serial("a reader waits as long as it says, however long the answer takes, and forever if it says 0", async (t) => {
  const clock = ownClock(t);
  const { folder, answer, untilAsked } = await slowNode(t);
  const answers = Promise.all([0, 60_000, 2 ** 40].map((timeoutMs) => readStatus(folder, timeoutMs)));
  await untilAsked(3);
  clock.jump(59_999);
  answer.resolve(sampleStatus());
  for (const one of await answers) t.deepEqual(accepted(one), sampleStatus());
});

test.serial("a reader gives up on a silent node in time, and knows it from one that is not there", async (t) => {
  const clock = ownClock(t);
  const { folder, path, untilAsked } = await slowNode(t);
  const silent = readStatus(folder, 200);
  await untilAsked(1);
  clock.jump(200);
  t.deepEqual(await silent, {
    ok: false,
    reason: `${path}: no answer within 200 ms; the node is busy or stuck: wait longer, or restart it`,
    silent: true,
  });
  t.like(await readStatus(temporaryFolder(t), 200), { ok: false, silent: false });
});

test.serial("closing ends readers who wait, takes the socket away, and may be done twice", async (t) => {
  ownClock(t);
  const folder = temporaryFolder(t);
  const path = controlPath(folder);
  const asked = Promise.withResolvers<void>();
  const control = await serveControl(path, () => {
    asked.resolve();
    return new Promise(() => undefined);
  });
  const waiting = readStatus(folder, 60_000);
  await asked.promise;
  await Promise.all([control.close(), control.close()]);
  // A reader that had given up would have another reason.
  t.is(
    reasonOf(await waiting),
    `${path}: the answer was cut off, since the node has just stopped; start it with juno start --config FILE`,
  );
  t.false(existsSync(path));
  t.is(
    reasonOf(await readStatus(folder, 60_000)),
    `${path}: no node runs there; start it with juno start --config FILE`,
  );
});

test.serial("a second start on one folder is refused while the first lives, and does not disturb it", async (t) => {
  const { folder, path } = await served(t, async () => sampleStatus());
  await t.throwsAsync(
    serveControl(path, async () => ({})),
    {
      message: `cannot listen on ipc://${path}: another process listens there; stop it or choose another path`,
    },
  );
  t.true((await readStatus(folder, 60_000)).ok);
});

test.serial(
  "the socket of a process that was killed is reported as dead, and replaced by the next start",
  async (t) => {
    ownClock(t);
    const folder = temporaryFolder(t);
    const path = controlPath(folder);
    const script = "require('net').createServer().listen(process.argv[1], () => console.log('ready'))";
    const child = spawn(process.execPath, ["-e", script, path], { stdio: ["ignore", "pipe", "inherit"] });
    await once(child.stdout, "data");
    child.kill("SIGKILL");
    await once(child, "exit");
    t.true(statSync(path).isSocket());
    t.is(
      reasonOf(await readStatus(folder, 60_000)),
      `${path}: no node runs there any more; start it with juno start --config FILE`,
    );
    const control = await serveControl(path, async () => sampleStatus());
    t.teardown(control.close);
    t.true((await readStatus(folder, 60_000)).ok);
  },
);

test.serial("an ordinary file in its place is left as it is", async (t) => {
  const path = controlPath(temporaryFolder(t));
  writeFileSync(path, "mine");
  await t.throwsAsync(
    serveControl(path, async () => ({})),
    { message: /a file that is not a socket is there; move it/ },
  );
  t.true(statSync(path).isFile());
});

test.serial("a folder whose name is too long for a socket is served and read all the same", async (t) => {
  ownClock(t);
  const folder = join(temporaryFolder(t), "x".repeat(120));
  mkdirSync(folder);
  const control = await serveControl(controlPath(folder), async () => sampleStatus());
  t.teardown(control.close);
  t.true((await readStatus(folder, 60_000)).ok);
});

const answers: readonly (readonly [string, string, RegExp])[] = [
  ["nothing", "", /: the answer was cut off, since the node has just stopped; start it with juno start --config FILE$/],
  [
    "half a document",
    '{"name":"no',
    /: the answer was cut off, since the node has just stopped; start it with juno start --config FILE$/,
  ],
  [
    "a document of another kind",
    '{"status":"ok"}',
    /: the answer is not a node's status; use the same version of Juno everywhere$/,
  ],
  ["null", "null", /: the answer is not a node's status/],
  [
    "more than any status has",
    "x".repeat(4 * 1024 * 1024 + 1),
    /: more than 4194304 characters, so this is not a node's status; correct \[node\] data$/,
  ],
];

for (const [what, text, expected] of answers) {
  test.serial(`who answers ${what} is no node`, async (t) => {
    const { folder } = await listening(t, (socket) => socket.end(text));
    t.regex(reasonOf(await readStatus(folder, 60_000)), expected);
  });
}

test.serial("who closes in the middle is reported", async (t) => {
  const { path } = await listening(t, (socket) => socket.write('{"name":', () => socket.destroy()));
  t.regex(reasonOf(await readControl(path, 8000)), /^\/.*: \S/);
});

test("a status has every key in its range; more keys are a newer node's", (t) => {
  const status = sampleStatus();
  t.true(checkStatus({ ...status, invented: 1 }).ok);
  t.true(checkStatus({ ...status, leader: null }).ok);
  for (const key of Object.keys(status)) {
    const { [key as keyof typeof status]: _, ...rest } = status;
    t.false(checkStatus(rest).ok, `without ${key}`);
    t.false(checkStatus({ ...status, [key]: [true] }).ok, `${key} of another type`);
  }
  for (const changes of [
    { role: "king" },
    { term: -1 },
    { mailboxes: { log: { depth: 1 } } },
    { peers: [{ id: 1 }] },
    { rejects: { a: "1" } },
  ]) {
    t.false(checkStatus({ ...status, ...changes }).ok, JSON.stringify(changes));
  }
});

test.serial("a node in a folder with a long path is found through a link, and with another TMPDIR", async (t) => {
  ownClock(t);
  const short = temporaryFolder(t);
  const long = join(short, "x".repeat(120), "node0");
  mkdirSync(long, { recursive: true });
  const control = await serveControl(controlPath(long), async () => sampleStatus());
  t.teardown(control.close);
  symlinkSync(long, join(short, "link"));
  const before = process.env.TMPDIR;
  process.env.TMPDIR = temporaryFolder(t);
  t.teardown(() => {
    if (before === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = before;
  });
  for (const folder of [long, join(short, "link")]) {
    t.deepEqual(accepted(await readStatus(folder, 60_000)), sampleStatus());
  }
});
