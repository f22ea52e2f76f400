/** Files of a node's folder. */
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import test from "ava";
import { endFirstStart, mayStartEmpty, permitFirstStart, permitOf } from "../../../cluster/files/first-start.ts";
import { flawOfOldStore, noteReached, reachedFile } from "../../../cluster/files/reached.ts";
import { setUpNode } from "../../../cluster/node/node-setup.ts";
import { initCluster } from "../../../cluster/ops/init/init-cluster.ts";
import { readPrivateFile, writePrivateFile } from "../../../config/files/private-file.ts";
import { decodeText, readTextFile, textBytesMax } from "../../../config/files/text-file.ts";
import { readNodeConfig } from "../../../config/node-config.ts";
import { accepted, reasonOf } from "../reason-of.ts";
import { temporaryFolder } from "../temporary-folder.ts";

test("a permit is good for one first start; a second is not made over it", (t) => {
  const folder = temporaryFolder(t);
  const [key, data] = [join(folder, "key.pem"), join(folder, "data")];
  mkdirSync(data);
  t.false(mayStartEmpty(key));
  permitFirstStart(key);
  t.true(mayStartEmpty(key));
  t.throws(() => permitFirstStart(key), { code: "EEXIST" });
  accepted(endFirstStart(key, data));
  t.false(mayStartEmpty(key));
  t.false(existsSync(permitOf(key)));
  accepted(endFirstStart(key, data));
});

test("a permit that cannot be removed is named, with the remedy", (t) => {
  const folder = temporaryFolder(t);
  const key = join(folder, "key.pem");
  // Not a file: removing it fails for root as well.
  mkdirSync(permitOf(key));
  t.regex(
    reasonOf(endFirstStart(key, folder)),
    /key\.pem\.unused.*the node must delete this file before it signs: give this user permission to delete it$/,
  );
});

test("each node of a new cluster has a permit, no client has one; without it no empty store is made, wherever the data is", async (t) => {
  const dir = temporaryFolder(t);
  const layout = accepted(await initCluster({ dir, nodes: 2, clients: 1, basePort: 12_000 }));
  t.false(existsSync(permitOf(join(dir, "client0", "key.pem"))));
  for (const node of layout.nodes) {
    const config = accepted(readNodeConfig(node.config, {}, {}));
    t.true(accepted(setUpNode(config)).createStore);
    accepted(endFirstStart(config.node.key, config.node.data));
    t.false(accepted(setUpNode(config)).createStore);
    rmSync(config.node.data, { recursive: true });
    t.false(accepted(setUpNode(config)).createStore, "its data folder is gone");
    const elsewhere = { ...config, node: { ...config.node, data: join(dir, "elsewhere") } };
    t.false(accepted(setUpNode(elsewhere)).createStore, "another data folder is given");
    writeFileSync(permitOf(config.node.key), "");
    t.true(accepted(setUpNode(config)).createStore, "a person says that the key has never signed");
  }
});

// Only term, commit index and the change before it are looked at.
const store = (term: number, index: number, change = 0) =>
  ({ term, commit: { index }, origin: { index: change } }) as never;

test("a store is refused where it is behind the note in term or commit index", (t) => {
  const key = join(temporaryFolder(t), "key.pem");
  t.is(flawOfOldStore(key, store(1, 0)), undefined);
  noteReached(key, { term: 3, commitIndex: 50 });
  t.is(flawOfOldStore(key, store(3, 50)), undefined);
  t.is(flawOfOldStore(key, store(4, 60)), undefined);
  t.regex(
    flawOfOldStore(key, store(3, 49)) ?? "",
    /ends at index 49 in term 3, and this node was at index 50 in term 3/,
  );
  t.regex(flawOfOldStore(key, store(2, 50)) ?? "", /ends at index 50 in term 2/);
  t.is(flawOfOldStore(key, store(2, 50, 50)), undefined, "terms begin again at a change of the configuration");
  noteReached(key, { term: 2, commitIndex: 50, changeIndex: 50 });
  t.truthy(flawOfOldStore(key, store(1, 50, 50)));
  writeFileSync(reachedFile(key), '{"term":');
  t.is(flawOfOldStore(key, store(1, 0)), undefined);
});

const text = 'module std/x\n// Übung → "ok"\n';

test("text is the same with and without a byte-order mark", (t) => {
  t.is(decodeText(Buffer.from(text)), text);
  t.is(decodeText(Buffer.from(`\ufeff${text}`)), text);
  t.is(decodeText(Buffer.of()), "");
  t.is(decodeText(Buffer.from("x")), "x");
});

test("another encoding is refused with the line and the way out", (t) => {
  const windows1252 = Buffer.from('# gut\nname = "\xdcbung"\n', "latin1");
  t.throws(() => decodeText(windows1252), { message: "line 2 is not UTF-8; save the file as UTF-8" });
  t.throws(() => decodeText(Buffer.from(`\ufeff${text}`, "utf16le")), { message: /^line 1 is not UTF-8/ });
});

test("a written file is its owner's only whatever the umask, and reads back", (t) => {
  const folder = temporaryFolder(t);
  for (const [i, umask] of [0o000, 0o022, 0o277].entries()) {
    const path = join(folder, `${i}`);
    const before = process.umask(umask);
    try {
      accepted(writePrivateFile(path, "secret\n"));
    } finally {
      process.umask(before);
    }
    t.is(statSync(path).mode & 0o7777, 0o600);
    t.is(accepted(readPrivateFile(path)), "secret\n");
  }
});

test("nothing is written over, and a folder that is not there is named", (t) => {
  const path = join(temporaryFolder(t), "key");
  accepted(writePrivateFile(path, "first"));
  t.is(reasonOf(writePrivateFile(path, "second")), `${path}: it exists already; choose another path`);
  t.is(readFileSync(path, "utf8"), "first");
  t.is(
    reasonOf(writePrivateFile(`${path}.d/key`, "x")),
    `${path}.d/key: there is no such file or folder; choose another path`,
  );
});

for (const mode of [0o640, 0o604, 0o620, 0o601, 0o660, 0o644, 0o777]) {
  test(`mode ${mode.toString(8)} is refused, with the command that corrects it`, (t) => {
    const path = join(temporaryFolder(t), "key");
    writeFileSync(path, "secret");
    chmodSync(path, mode);
    const shown = mode.toString(8);
    const ofWsl =
      "on a Windows drive in WSL, where chmod has no effect, move the folder to the Linux file system, such as your home folder; elsewhere ";
    t.is(
      reasonOf(readPrivateFile(path)),
      `${path}: other users can read this secret (mode ${shown}); ${mode === 0o777 ? ofWsl : ""}run: chmod 600 ${path}`,
    );
    execFileSync("chmod", ["600", path]);
    t.is(accepted(readPrivateFile(path)), "secret");
  });
}

test("modes 600, 400 and 700 are fine", (t) => {
  for (const mode of [0o600, 0o400, 0o700]) {
    const path = join(temporaryFolder(t), "key");
    writeFileSync(path, "secret");
    chmodSync(path, mode);
    t.true(readPrivateFile(path).ok);
  }
});

test("what is no file is refused, and a pipe does not hang", (t) => {
  const folder = temporaryFolder(t);
  const [directory, pipe, link] = ["d", "p", "l"].map((name) => join(folder, name)) as [string, string, string];
  mkdirSync(directory, { mode: 0o700 });
  execFileSync("mkfifo", ["-m", "600", pipe]);
  symlinkSync(join(folder, "nothing"), link);
  t.is(reasonOf(readPrivateFile(directory)), `${directory}: is not a file; correct the path`);
  t.is(reasonOf(readPrivateFile(pipe)), `${pipe}: is not a file; correct the path`);
  t.regex(reasonOf(readPrivateFile(link)), /\/l: there is no such file or folder; correct the path, or make/);
});

test("of a link, the mode of the file counts", (t) => {
  const folder = temporaryFolder(t);
  const [path, link] = [join(folder, "key"), join(folder, "link")];
  accepted(writePrivateFile(path, "secret"));
  symlinkSync(path, link);
  t.is(accepted(readPrivateFile(link)), "secret");
  chmodSync(path, 0o644);
  t.false(readPrivateFile(link).ok);
});

test("64 KiB are read, a byte more is no key file", (t) => {
  const folder = temporaryFolder(t);
  for (const [bytes, taken] of [
    [65_535, true],
    [65_536, true],
    [65_537, false],
  ] as const) {
    const path = join(folder, `${bytes}`);
    accepted(writePrivateFile(path, "x".repeat(bytes)));
    t.is(readPrivateFile(path).ok, taken, `${bytes}`);
  }
});

test("a text file above the limit is refused, and so is one without an end", (t) => {
  const file = join(temporaryFolder(t), "large");
  writeFileSync(file, "ab");
  truncateSync(file, textBytesMax);
  t.is(readTextFile(file).length, textBytesMax);
  truncateSync(file, textBytesMax + 1);
  for (const path of [file, "/dev/zero"]) t.throws(() => readTextFile(path), { message: /larger than 64 MiB/ });
});
