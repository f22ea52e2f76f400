import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { flawOfCapacity, memoryWarning } from "../../cluster/ops/launch/capacity.ts";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import { lockForLauncher } from "../../cluster/ops/launch/launcher-lock.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { runJunoHere } from "./juno-here.ts";

test("64 nodes need 4 GiB and 360 open files, and 11 GiB under load", (t) => {
  const least = { memoryBytes: 4 * 2 ** 30, openFiles: 360 };
  t.is(flawOfCapacity(64, least), undefined);
  t.regex(flawOfCapacity(64, { ...least, memoryBytes: least.memoryBytes - 1 }) ?? "", /of memory.*fewer nodes/);
  t.regex(flawOfCapacity(64, { ...least, openFiles: 359 }) ?? "", /the limit is 359.*ulimit -n 1024/);
  t.regex(memoryWarning(64, { ...least, memoryBytes: 11 * 2 ** 30 - 1 }) ?? "", /^under load/);
  t.is(memoryWarning(64, { ...least, memoryBytes: 11 * 2 ** 30 }), undefined);
});

test("up refuses too few open files, and leaves nothing", (t) => {
  const dir = join(temporaryFolder(t), "cluster");
  const up = [process.execPath, junoEntry(), "up", "-n", "8", "--base-port", "0", "--dir", dir];
  const { status, stderr } = spawnSync("sh", ["-c", 'ulimit -n 319 && exec "$0" "$@"', ...up], {
    encoding: "utf8",
  });
  t.regex(stderr, /needs at least 320 open files, but the limit is 319/);
  t.is(status, 1);
  t.false(existsSync(dir));
});

test("a failed first up removes its copy of the application, but not the user's own file", async (t) => {
  const [port] = await freePorts(1, "127.0.0.1");
  await using taken = createServer().listen(port, "127.0.0.1");
  await once(taken, "listening");
  const dir = join(temporaryFolder(t), "cluster");
  const up = (file: string) =>
    runJunoHere(["up", "-n", "1", "--base-port", `${port}`, "--dir", dir, "--application", file]);
  const example = join(import.meta.dirname, "../../examples/key-value/store.mjs");
  t.is((await up(example)).code, 1);
  t.false(existsSync(dir));
  mkdirSync(dir);
  copyFileSync(example, join(dir, "application.mjs"));
  t.is((await up(join(dir, "application.mjs"))).code, 1);
  t.deepEqual(readdirSync(dir), ["application.mjs"]);
});

test("up --detach keeps the earlier log, and quotes only its own lines", async (t) => {
  const dir = temporaryFolder(t);
  await runJunoHere(["init", "-n", "1", "--base-port", "0", "--dir", dir]);
  writeFileSync(join(dir, "up.log"), "an earlier crash\n");
  using _lock = lockForLauncher(dir, () => undefined);
  const { stderr } = await runJunoHere(["up", "--detach", "--no-gateway", "--dir", dir]);
  t.regex(stderr, /stopped while it was starting:.*already being started/s);
  t.notRegex(stderr, /earlier crash/);
  t.regex(readFileSync(join(dir, "up.log"), "utf8"), /^an earlier crash\n.*already being started/s);
});
