import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { type Ended, runJuno, temporaryFolder } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";

test("juno up makes and runs a cluster that send, status and audit work with, and ends with 0 on SIGTERM", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const dir = join(folder.path, "cluster");
  let stop: () => void = () => undefined;
  const cluster = runJuno(["up", "-n", "1", "--clients", "1", "--base-port", "0", "--dir", dir, "--no-gateway"], {
    onStart: (kill) => {
      stop = () => kill("SIGTERM");
    },
  });
  let up: Ended | undefined;
  try {
    await Promise.race([
      cluster,
      eventually("the node", async () => (await runJunoHere(["status", "--dir", dir])).code === 0),
    ]);
    const sent = await runJuno(["send", "--dir", dir, "CreateAccount Acct1", "ObserveAccount Acct1"]);
    t.deepEqual(sent, { code: 0, stdout: 'Created Account: "Acct1"\nJust (0 % 1)\n', stderr: "" });
    const status = await runJuno(["status", "--dir", dir, "-o", "ndjson"]);
    const { name, up: answers, role, commitIndex } = JSON.parse(status.stdout);
    t.deepEqual({ name, answers, role }, { name: "node0", answers: true, role: "leader" });
    const http = /^http = "(.*)"$/m.exec(readFileSync(join(dir, "node0", "config.toml"), "utf8"))?.[1];
    t.is(await (await fetch(`${http}/readyz`)).text(), "ready\n");
    const metric = /^juno_commit_index (\d+)$/m.exec(await (await fetch(`${http}/metrics`)).text())?.[1];
    const audit = await runJuno(["audit", "--dir", dir, "-o", "json", join(dir, "node0/data")]);
    t.is(audit.code, 0);
    const [report] = JSON.parse(audit.stdout);
    // The validator reports the time after these three entries, at any moment.
    const { [validatorClientsFrom]: reports = 0, ...others } = report.clients;
    t.deepEqual([report.ok, report.entries, others], [true, 3 + reports, { 0: 2, [changerIdOf(0)]: 1 }]);
    t.true(commitIndex >= 3 && commitIndex <= Number(metric) && Number(metric) <= 3 + 3);
  } finally {
    stop();
    up = await cluster;
  }
  t.is(up.code, 0);
  t.regex(up.stderr, /^Created a cluster of 1 node in .*\nStarting 1 node of .*juno repl/);
});
