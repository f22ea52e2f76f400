/** The first steps on a machine where sodium-native does not load, such as Alpine or RHEL 8. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { runJuno, temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import { withoutAddon } from "../pools/without-addon.ts";
import { benchFolders, runBench } from "./bench-process.ts";
import "../gateway/as-own-user.ts";

const folder = temporaryFolder();
const dir = join(folder.path, "cluster");

test.before(() => void Object.assign(process.env, withoutAddon(folder.path)));

test.after.always(async () => {
  await runJuno(["down", "--dir", dir]);
  folder.remove();
});

test.serial("a node, its gateway and juno send work", async (t) => {
  const up = await runJuno(["up", "-n", "1", "--dir", dir, "--base-port", "0", "--detach"]);
  t.is(up.code, 0, up.stderr);
  const sent = await runJuno(["send", "--dir", dir, "CreateAccount Acct1"]);
  t.like(sent, { code: 0, stdout: 'Created Account: "Acct1"\n' }, sent.stderr);
  const url = new URL("/v1/commands", /In a browser: (\S+)/.exec(up.stderr)?.[1]);
  const answer = await eventually("the gateway", async () => {
    const response = await fetch(url, { method: "POST", body: "ObserveAccount Acct1" }).catch(() => undefined);
    return response?.ok ? response.text() : undefined;
  });
  t.regex(answer, /Just \(0 % 1\)/);
  t.notRegex(readFileSync(join(dir, "up.log"), "utf8"), /crashed/);
});

test.serial("the benchmark's faulty program signs as a validator and as a client", async (t) => {
  const folders = benchFolders(t);
  const line = `recovery --quick --rate 50 --warm-up 0 --fault noisy-client --out ${folders.out}`;
  const { code, stderr } = await runBench(folders, line.split(" "));
  t.is(code, 0, stderr);
});
