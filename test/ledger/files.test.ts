/** Files of the ledger next to its database, and damaged ones. */
import { createHash } from "node:crypto";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { audit } from "../../ledger/audit/audit.ts";
import {
  type Content,
  createCheckpointWriter,
  fileOfIndex,
  readCheckpoint,
  removeUnfinished,
} from "../../ledger/snapshots/checkpoint-file.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import { openStore } from "../../ledger/store/store.ts";
import { checkWal, renewWal } from "../../ledger/store/wal.ts";
import { sha256 } from "../../pools/sha256.ts";
import { chunkBytesMax } from "../../wire/limits.ts";
import type { LogIndex, Term } from "../../wire/types.ts";
import { steadyClock } from "../own-clock.ts";
import { cases } from "../search-size.ts";
import { history } from "./history.ts";
import { folderFor, genesis, loaded, opened, optionsFor, plain, plainEntries, verify } from "./signed-cluster.ts";

// A store next to other programs: logs that grew because of a reader, and locks that a reader holds.

/** A store with its write-ahead log as a crash would leave them, and their content. */
function crashed(t: ExecutionContext): { readonly file: string; readonly wal: string; readonly held: string } {
  const folder = folderFor(t);
  const [running, file] = [join(folder, "running"), join(folder, "store")];
  const store = opened(running, { create: true });
  for (const write of history()) store.write(write);
  const held = plain(loaded(store));
  copyFileSync(running, file);
  copyFileSync(`${running}-wal`, `${file}-wal`);
  store.close();
  return { file, wal: `${file}-wal`, held };
}

test("a log above 2 GiB is read, by an audit and at a start: a reader can keep SQLite from emptying it", (t) => {
  const { file, wal, held } = crashed(t);
  const committedBytes = statSync(wal).size;
  truncateSync(wal, 2 ** 31 + committedBytes);
  t.deepEqual(checkWal(wal), { ok: true, value: committedBytes });
  t.true(audit({ file, genesis, verify }).ok);
  const store = opened(file);
  t.is(plain(loaded(store)), held);
  store.close();
});

test("renewal changes no byte up to the last commit, and cuts the rest that a crash left", (t) => {
  const { wal } = crashed(t);
  const before = readFileSync(wal);
  appendFileSync(wal, before.subarray(-5000));
  const checked = checkWal(wal);
  t.deepEqual(checked, { ok: true, value: before.length });
  renewWal(wal, before.length);
  t.deepEqual(readFileSync(wal), before);
});

test("a store survives a program that holds the writer's lock for a second", (t) => {
  const file = join(folderFor(t), "store");
  const waits: number[] = [];
  const onWait = (triesLeft: number): void => {
    waits.push(triesLeft);
    other.exec("ROLLBACK");
  };
  const store = opened(file, { create: true, onWait });
  const other = openDatabase(file, "write");
  other.exec("BEGIN IMMEDIATE");
  store.write([{ term: 7 as Term }]);
  other.close();
  t.is(waits.length, 1);
  t.is(loaded(store).term, 7 as Term);
  store.close();
});

/** More than is written and read at a time. */
const state = Uint8Array.from({ length: 2_500_000 }, (_, i) => i % 251);

/** In pieces, and with first bytes that come last. */
async function write(path: string, bytes: Uint8Array, index = 7): Promise<Content> {
  const writer = createCheckpointWriter(path, 1, index);
  writer.write(new Uint8Array(50));
  for (let at = 50; at < bytes.length; at += 70_000) writer.write(bytes.subarray(at, at + 70_000));
  const content = await writer.end(bytes.subarray(0, 50));
  await writer.keep();
  return content;
}

const read = (path: string, format = 1) => readCheckpoint(path, format, ({ length, read }) => read(0, length));

test.serial("hashing a checkpoint rests between its pieces, and gives the same hashes", async (t) => {
  const clock = steadyClock(t);
  const path = join(folderFor(t), "checkpoint");
  const restMs = 20;
  const askedAt: number[] = [];
  const writer = createCheckpointWriter(path, 1, 8, () => {
    askedAt.push(clock.elapsedMs());
    return restMs;
  });
  writer.write(state);
  const content = await writer.end(state.subarray(0, 50));
  await writer.discard();
  t.deepEqual(content, await write(path, state));
  t.true(askedAt.length >= 10);
  t.true(askedAt.at(-1) - askedAt[0] >= (askedAt.length - 1) * restMs);
});

test("the last checkpoint is read; without a file there is none", async (t) => {
  const path = join(folderFor(t), "checkpoint");
  t.deepEqual(read(path), { ok: true, value: undefined });
  const chunks = [state.subarray(0, chunkBytesMax), state.subarray(chunkBytesMax, 2 * chunkBytesMax)];
  const chunkHashes = Buffer.concat([...chunks, state.subarray(2 * chunkBytesMax)].map(sha256));
  t.deepEqual(await write(path, state), {
    length: state.length,
    hash: sha256(state),
    chunkHashes: new Uint8Array(chunkHashes),
  });
  await write(path, state.subarray(7), 8);
  const compared = readCheckpoint(path, 1, (source) =>
    Buffer.compare(source.read(0, source.length), state.subarray(7)),
  );
  t.deepEqual(compared, { ok: true, value: 0 });
  t.deepEqual(readdirSync(join(path, "..")), ["checkpoint"]);
  // In small pieces, as a snapshot is decoded.
  const pieces = readCheckpoint(path, 1, (source) => {
    t.throws(() => source.read(source.length - 3, 4), { instanceOf: RangeError });
    return [0, 1_048_570, 1_048_580, 5].map((at) => source.read(at, 16));
  });
  t.deepEqual(
    pieces.ok && pieces.value,
    [0, 1_048_570, 1_048_580, 5].map((at) => state.slice(at + 7, at + 23)),
  );
});

test("damage at any byte and another program's format are detected", async (t) => {
  const path = join(folderFor(t), "checkpoint");
  await write(path, state.subarray(0, 1000));
  const whole = readFileSync(path);
  for (let at = 4; at < whole.length; at += 97) {
    const damaged = Buffer.from(whole);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    writeFileSync(path, damaged);
    t.deepEqual(read(path), { ok: false, reason: `${path} is damaged` }, `byte ${at}`);
  }
  writeFileSync(path, whole);
  t.deepEqual(read(path, 2), { ok: false, reason: `${path} has format 1, and this program writes 2` });
  truncateSync(path, whole.length - 1);
  t.deepEqual(read(path), { ok: false, reason: `${path} is damaged` });
  truncateSync(path, 20);
  t.deepEqual(read(path), { ok: false, reason: `${path} is cut short` });
});

test("a failed or unfinished checkpoint leaves the previous one", async (t) => {
  const folder = folderFor(t);
  const lost = createCheckpointWriter(join(folder, "none", "checkpoint"), 1, 7);
  lost.write(state);
  await t.throwsAsync(() => lost.end(state.subarray(0, 50)), { code: "ENOENT" });
  await lost.discard();
  const path = join(folder, "checkpoint");
  await write(path, state);
  const unfinished = createCheckpointWriter(path, 1, 9);
  unfinished.write(state);
  await unfinished.end(state.subarray(0, 50));
  t.true(existsSync(fileOfIndex(path, 9)));
  removeUnfinished(path);
  t.deepEqual(readdirSync(folder), ["checkpoint"]);
  t.true(read(path).ok);
  await unfinished.discard();
});

/** A number from a seed and a counter, so that a failure can be repeated. */
function random(seed: string, n: number, below: number): number {
  return createHash("sha256").update(`${seed} ${n}`).digest().readUInt32BE() % below;
}

/** All that a node would read of a store, or the reason why it is refused. Throws only where that does. */
function contentOf(file: string): { readonly content: string } | { readonly refused: string } {
  const store = openStore(optionsFor(file));
  if (!store.ok) return { refused: store.reason };
  try {
    const durable = store.value.load();
    if (!durable.ok) return { refused: durable.reason };
    const log = plainEntries(store.value.read(1 as LogIndex, store.value.lastIndex));
    return { content: JSON.stringify([plain(durable.value), log, store.value.evidence()]) };
  } finally {
    store.value.close();
  }
}

function contentOrFail(file: string): string {
  const found = contentOf(file);
  if ("refused" in found) throw new Error(found.refused);
  return found.content;
}

const flips = cases(100);

test(`each of ${flips} flipped bits of the file is reported, or changes nothing that is read`, (t) => {
  const folder = folderFor(t);
  const file = join(folder, "store");
  const store = opened(file, { create: true });
  for (const write of history()) store.write(write);
  store.close();
  const bytes = readFileSync(file);
  const intact = contentOrFail(file);
  const intactAudit = audit({ file, genesis, verify });
  t.true(intactAudit.ok);

  const seed = process.env.FLIP_SEED ?? "1";
  let reported = 0;
  for (let n = 0; n < flips; n++) {
    const at = random(seed, 2 * n, bytes.length);
    const bit = random(seed, 2 * n + 1, 8);
    const replay = `FLIP_SEED=${seed} ava test/ledger/files.test.ts: bit ${bit} of byte ${at}`;
    const flipped = Buffer.from(bytes);
    flipped.writeUInt8(flipped.readUInt8(at) ^ (1 << bit), at);
    const copy = join(folder, "flipped");
    writeFileSync(copy, flipped);
    const report = audit({ file: copy, genesis, verify });
    t.true(readFileSync(copy).equals(flipped), `${replay}: the audit wrote`);
    const found = contentOf(copy);
    if ("refused" in found) reported++;
    else t.true(found.content === intact, `${replay}: load and read`);
    if (report.ok) t.deepEqual(report, intactAudit, `${replay}: audit`);
  }
  t.log(`${reported} of ${flips} flips reported, the others in places that nothing reads`);
  t.true(reported > flips / 10);
});

test("a flipped bit in the write-ahead log reverts no commit that was synced after it", (t) => {
  const folder = folderFor(t);
  const file = join(folder, "store");
  const store = opened(file, { create: true });
  const copy = join(folder, "copy");
  let beforeLast = 0;
  for (const write of history()) {
    beforeLast = walSize(file);
    store.write(write);
  }
  const wal = readFileSync(`${file}-wal`);
  store.close();
  const main = join(folder, "main");
  // The main file as it was before the write-ahead log was copied into it.
  const young = opened(main, { create: true });
  young.close();
  const restore = (bytes: Buffer): void => {
    copyFileSync(main, copy);
    writeFileSync(`${copy}-wal`, bytes);
  };
  restore(wal);
  const intact = contentOrFail(copy);
  // The frame that ends the last transaction but one: when it is damaged, it looks like a torn last one.
  const ambiguous = beforeLast - 4096 - 24;

  const seed = process.env.FLIP_SEED ?? "1";
  let reported = 0;
  for (let n = 0; n < cases(50); n++) {
    const at = random(seed, 2 * n, ambiguous);
    const flipped = Buffer.from(wal);
    flipped.writeUInt8(flipped.readUInt8(at) ^ (1 << random(seed, 2 * n + 1, 8)), at);
    restore(flipped);
    const replay = `FLIP_SEED=${seed} ava test/ledger/files.test.ts: byte ${at} of ${wal.length}`;
    t.false(audit({ file: copy, genesis, verify }).ok, replay);
    const found = contentOf(copy);
    if ("refused" in found) reported++;
    else t.true(found.content === intact, replay);
  }
  t.is(reported, cases(50));

  for (const cut of [wal.length - 1, wal.length - 4000, beforeLast + 10]) {
    restore(wal.subarray(0, cut));
    t.true("content" in contentOf(copy), `a log that a crash cut at ${cut} is no damage`);
  }
});

function walSize(file: string): number {
  return readFileSync(`${file}-wal`).length;
}

test("a checkpoint's writer does not stay busy after a failure", async (t) => {
  const writer = createCheckpointWriter("/no/such/folder/checkpoint", 1, 1);
  for (let i = 0; i < 20; i++) writer.write(new Uint8Array(1024 * 1024));
  t.true(writer.isBusy());
  await t.throwsAsync(writer.end(new Uint8Array()), { code: "ENOENT" });
  t.false(writer.isBusy());
});

test("a checkpoint that is written and hashed in large steps has the same bytes and hashes", async (t) => {
  const path = join(folderFor(t), "checkpoint");
  const writer = createCheckpointWriter(path, 1, 8, () => undefined);
  const pieces = Array.from({ length: 19 }, (_, i) => state.subarray(i, 1_100_000));
  for (const piece of pieces) writer.write(piece);
  const written = await writer.end(state.subarray(0, 50));
  await writer.keep();
  const found = readCheckpoint(path, 1, ({ length, read }, content) => [
    content,
    Buffer.concat(pieces).equals(read(0, length)),
  ]);
  t.deepEqual(found, { ok: true, value: [written, true] });
});
