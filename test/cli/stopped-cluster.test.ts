/** Each verb that waits for a cluster says so when it is stopped, and ends at its `--timeout`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import type { Context } from "../../cli/context.ts";
import { withClient } from "../../cli/with-client.ts";
import { ownClock, steadyClock } from "../own-clock.ts";
import { runJunoHere } from "./juno-here.ts";
import { temporaryFolder } from "./juno-process.ts";

async function stoppedCluster(t: ExecutionContext) {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const dir = join(folder.path, "data");
  await runJunoHere(["init", "--dir", dir, "--transport", "ipc"]);
  return {
    dir,
    file: join(folder.path, "call.json"),
    juno: (...args: string[]) => runJunoHere([...args, "--dir", dir]),
  };
}

test.serial("a stopped cluster is reported as that, never as a missing file or as old rules", async (t) => {
  steadyClock(t);
  const { juno, dir, file } = await stoppedCluster(t);
  const who = (await juno("contract", "who")).stdout.trim();
  const { publicKey } = JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8")).clients[0];
  await juno("contract", "policy", who, who, "--keys", publicKey, "--until", "9", "--out", file);
  t.like(await juno("contract", "sign", file, "--yes"), { code: 0 });
  for (const verb of [
    ["send", "ObserveAccounts"],
    ["contract", "call", "shop/till", "pay(1)"],
    ["contract", "call", "shop/till", "pay", "--args", '{"n":1}'],
    ["contract", "publish", "std/money"],
    ["contract", "publish", "std/money", "--check"],
    ["contract", "policy", who, who],
    ["contract", "submit", file],
    ["contract", "query", "std/money", "1"],
  ]) {
    const { code, stderr } = await juno(...verb, "--timeout", "0.05");
    t.is(code, 4, `${verb}: ${stderr}`);
    t.regex(stderr, /juno status/);
    t.notRegex(stderr, /no such file|rules 3|version 0\.3|may still/);
  }
  t.like(await juno("contract", "call", "till.hop", "pay(1)"), { code: 2 });
});

test.serial("all waits of one verb share its timeout", async (t) => {
  const clock = ownClock(t);
  const { dir } = await stoppedCluster(t);
  const context = { process } as Context;
  const timedOut: boolean[] = [];
  for (const ms of [200, 99, 1])
    await withClient(context, { dir, timeout: 0.3 }, async (_, signal) => {
      await clock.advance(ms);
      timedOut.push(signal.aborted);
    });
  t.deepEqual(timedOut, [false, false, true]);
});

test("--args and files refuse a repeated field and a number that would be rounded", async (t) => {
  const { juno, file } = await stoppedCluster(t);
  for (const [text, message] of [
    ['{"n":1,"n":2}', /n is given twice/],
    ['{"n":4503599627370497.5}', /n would be rounded/],
  ] as const) {
    writeFileSync(file, text);
    for (const verb of [
      ["contract", "call", "std/money", "issue", "--args", text],
      ["contract", "call", "std/money", "issue", "--args", file],
      ["contract", "rows", "std/money.purse", "--where", text],
      ["contract", "submit", file],
      ["change", "show", file],
    ]) {
      const { code, stderr } = await juno(...verb);
      t.is(code, 2, `${verb}`);
      t.regex(stderr, message);
    }
  }
});
