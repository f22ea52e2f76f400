/** `juno up` under npm, as people and service managers run it: it says what is in its way, and a signal to npm ends its nodes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { runJuno, temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";

const checkout = fileURLToPath(new URL("../..", import.meta.url));

test("a second `juno up` names the first and ends; SIGTERM to npm ends all nodes", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const dir = join(folder.path, "cluster");
  // Other tests let `up` create the cluster.
  await runJunoHere(["init", "-n", "1", "--threads", "1", "--dir", dir, "--base-port", "0"]);
  const npm = spawn("npm", ["run", "juno", "--", "up", "--dir", dir, "--no-gateway"], {
    cwd: installedCheckout(join(folder.path, "checkout")),
    stdio: ["ignore", "pipe", "pipe"],
  });
  let shown = "";
  for (const stream of [npm.stdout, npm.stderr]) stream.on("data", (data) => (shown += data));
  await eventually("a node that leads", async () => shown.includes("leader node0") || undefined);
  const pid = Number(readFileSync(join(dir, "node0", "data", "node.pid"), "utf8"));
  t.regex(readFileSync(join(dir, "node0", "node.log"), "utf8"), /"msg":"listening"/);

  const second = await runJuno(["up", "--dir", dir]);
  t.is(second.code, 1);
  t.is(second.stderr.match(/\n/g)?.length, 1);
  t.true(second.stderr.startsWith(`node0 of ${dir} is already running (process ${pid}).`), second.stderr);

  npm.kill("SIGTERM");
  await once(npm, "close");
  t.true(await eventually("the end of the node", async () => !isAlive(pid) || undefined));
});

test("down stops an up in the background, and never signals the process in a stale file", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const dir = join(folder.path, "cluster");
  let stop = (_: NodeJS.Signals): void => undefined;
  let isListening = false;
  const up = runJuno(["up", "-n", "1", "--threads", "1", "--dir", dir, "--base-port", "0", "--no-gateway"], {
    onStart: (kill) => (stop = kill),
    onOutput: (stdout) => (isListening = stdout.includes('"listening"')),
  });
  t.teardown(() => stop("SIGKILL"));
  await eventually("the node", async () => isListening || undefined);
  const pid = Number(readFileSync(join(dir, "node0", "data", "node.pid"), "utf8"));
  t.like(await runJunoHere(["down", "--dir", dir]), { code: 0, stdout: "" });
  t.false(isAlive(pid));
  t.is((await up).code, 0);

  writeFileSync(join(dir, "up.pid"), `${process.pid}\n`);
  t.like(await runJunoHere(["down", "--dir", dir]), { code: 0, stderr: `The cluster of ${dir} is not running.\n` });
  t.is((await runJunoHere(["down", "--dir", folder.path])).code, 2);
});

/** In the real checkout, a changed lockfile would make the script replace node_modules while other tests use it. */
function installedCheckout(path: string): string {
  mkdirSync(join(path, "node_modules"), { recursive: true });
  for (const file of ["package.json", "scripts/juno.sh", "scripts/install.sh"])
    cpSync(join(checkout, file), join(path, file));
  symlinkSync(join(checkout, "cli"), join(path, "cli"));
  for (const file of ["package-lock.json", "node_modules/.juno-installed"]) writeFileSync(join(path, file), "{}");
  return path;
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
