/** The gateway that `juno up` starts, in front of a real node: each Idempotency-Key takes effect once, though it is killed. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { runJuno, temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import { jsonOf } from "../gateway/answers.ts";
import { junoEntry } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const commands = 60;

test("each key takes effect once over kill -9 of the gateway, and the cluster runs on", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const dir = join(folder.path, "cluster");
  const args = [junoEntry, "up", "-n", "1", "--dir", dir, "--base-port", "0"];
  const up = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "pipe"] });
  const ended = once(up, "exit");
  t.teardown(() => up.kill("SIGKILL"));
  let shown = "";
  up.stderr.on("data", (data) => (shown += data));
  const url = await eventually("the gateway's address", async () => /http:\/\/[\d.:]+/.exec(shown)?.[0]);
  const send = (command: string, key: string) =>
    eventually(command, async () => {
      const headers = { "Idempotency-Key": key };
      const answer = await fetch(`${url}/v1/commands`, { method: "POST", body: command, headers }).catch(
        () => undefined,
      );
      return answer?.status === 200 || answer?.status === 422 ? jsonOf(answer) : undefined;
    });
  const created = await send("CreateAccount Acct1", "first");
  t.is(created.text, 'Created Account: "Acct1"');

  const results = Array.from({ length: commands }, async (_, i) => {
    await new Promise((resolve) => setTimeout(resolve, i * 10));
    return send("AdjustAccount Acct1 1%1", `key ${i}`);
  });
  await results[commands / 4];
  const pid = /"pid":(\d+)/.exec(readFileSync(join(dir, "gateway", "gateway.log"), "utf8"))?.[1];
  process.kill(Number(pid), "SIGKILL");
  const indexes = (await Promise.all(results)).map(({ index }) => index);
  t.is(new Set(indexes).size, commands);
  t.is((await send("ObserveAccount Acct1", "last")).text, `Just (${commands} % 1)`);
  t.deepEqual(await send("CreateAccount Acct1", "first"), created);
  t.regex(shown, /gateway crashed \(SIGKILL\)/);

  const second = await runJuno(["gateway", "--config", join(dir, "gateway", "config.toml")]);
  t.is(second.code, 1);
  t.regex(second.stderr, /is in use by a running gateway/);

  const cluster = await jsonOf(await fetch(`${url}/v1/cluster`));
  t.like(cluster, { validators: 1, quorum: 1, up: 1, faultsLeft: 0 });
  up.kill("SIGTERM");
  t.deepEqual(await ended, [0, null]);
});
