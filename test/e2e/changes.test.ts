/** An operator changes a running cluster, whose validators approve changes because it has no admins. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { junoEntry, makeCluster } from "./cluster-processes.ts";

test("clients, keys and nodes change while a cluster runs", async (t) => {
  const cluster = await makeCluster(1, 1, 0, 1);
  t.teardown(() => cluster.dispose());
  cluster.start(0);
  await cluster.leader();
  const { dir } = cluster.layout;
  const run = async (code: number, ...args: string[]) => {
    const ended = await runJunoHere([...args, "--dir", dir]);
    t.is(ended.code, code, `${args.join(" ")}: ${ended.stderr}`);
    return ended;
  };

  await run(0, "client", "add", "shop");
  await run(0, "send", "--config", join(dir, "shop/config.toml"), "CreateAccount Acct1");
  t.regex((await run(4, "keys", "rotate", "client0", "--stolen")).stderr, /needs rules 3.*keys reclaim client0/s);
  await run(0, "send", "CreateAccount Acct2");

  await run(0, "readonly", "on", "stolen key");
  const refused = await run(4, "send", "--timeout", "4", "CreateAccount Acct3");
  t.regex(refused.stderr, /the cluster is read-only: stolen key/);
  await run(0, "readonly", "off");
  await run(0, "send", "CreateAccount Acct3");

  // Its types name values.
  const early = await run(1, "contract", "publish", "std/money");
  t.regex(early.stderr, /needs newer rules than rules 1/);
  const unknown = await run(2, "rules", "8");
  t.regex(unknown.stderr, /would stop: install a version of Juno there that knows rules 8/);
  await run(0, "rules", "2");
  t.is((await run(0, "rules")).stdout, "rules 2 are in force\n");
  await run(0, "contract", "publish", "std/money");

  // The change retires the key that approves it.
  await run(0, "keys", "rotate", "node0");
  await run(0, "send", "ObserveAccount Acct3");
  await cluster.agreement();

  // Another node gets the log, and takes its place.
  const replaced = await run(0, "member", "replace", "node0");
  t.regex(replaced.stderr, /node1 becomes a validator when caught up; node0 leaves then/);
  const file = join(dir, "node1/config.toml");
  const added = spawn(process.execPath, [junoEntry, "start", "--config", file], { stdio: "ignore" });
  t.teardown(() => added.kill("SIGKILL"));
  const { stdout } = await run(0, "member", "list", "--wait");
  t.regex(stdout, /^validator +1 +node1 +votes/m);
  t.notRegex(stdout, /^validator +0 /m);
  await run(0, "send", "CreateAccount Acct4");
  const audit = await run(0, "audit", join(dir, "node1", "data"));
  t.regex(audit.stdout, /ok/);
});
