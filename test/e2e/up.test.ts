/** `juno up` under npm, as people and service managers run it: it says what is in its way, and a signal to npm ends its nodes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { runJuno, temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "./cluster-processes.ts";

const checkout = fileURLToPath(new URL("../..", import.meta.url));

test("a second `juno up` names the first and ends; SIGTERM to npm ends all nodes", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const dir = join(folder.path, "cluster");
  // Other tests let `up` create the cluster.
  await runJunoHere(["init", "-n", "1", "--threads", "1", "--dir", dir, "--base-port", "0"]);
  const npm = spawn("npm", ["run", "juno", "--", "up", "--dir", dir, "--no-gateway"], {
    cwd: checkout,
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

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
