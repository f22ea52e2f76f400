import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { briefs } from "../../cli/verb-list.ts";
import { costTableHash, defaultRules } from "../../hopper/ir/rules.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type Manner, startTestCluster } from "../client/test-cluster.ts";
import { eventually } from "../eventually.ts";
import { steadyClock } from "../own-clock.ts";
import { runJunoHere } from "./juno-here.ts";
import { runJuno, temporaryFolder, writeClientFiles } from "./juno-process.ts";

function folderOf(t: ExecutionContext): string {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  return folder.path;
}

async function clientOf(t: ExecutionContext, manners: readonly Manner[]): Promise<string> {
  const cluster = await startTestCluster(manners);
  t.teardown(cluster.close);
  return writeClientFiles(folderOf(t), cluster);
}

const fourHonest: readonly Manner[] = ["honest", "honest", "honest", "honest"];

for (const [title, args, stderr] of [
  ["an unknown verb", ["sned"], /No command registered for `sned`, did you mean `send`\?/],
  ["an unknown flag", ["up", "--frobnicate"], /No flag registered for --frobnicate/],
  ["a missing argument", ["send"], /Expected at least 1 argument/],
  ["a missing flag", ["start"], /Expected input for flag --config; --help shows an example/],
  ["a number out of range", ["up", "-n", "0"], /must be a whole number from 1 to 64/],
  ["a word for a number", ["init", "-n", "four"], /must be a whole number from 1 to 64/],
  ["a form that does not exist", ["status", "-o", "xml"], /table/],
  ["a time that is none", ["send", "--timeout", "soon", "ObserveAccounts"], /must be a number of seconds/],
  [
    "a command with a typo",
    ["send", "CreatAccount A"],
    /^CreatAccount A\n\^\nParse error at character 1.*\ndid you mean CreateAccount\?\n$/,
  ],
  ["a folder without a cluster", ["status", "--dir", "/nonexistent"], /there is no cluster.*juno init/],
  ["a prompt without a cluster", ["repl", "--dir", "/nonexistent"], /there is no cluster.*juno init/],
  ["a configuration that is not there", ["start", "--config", "/nonexistent/config.toml"], /no such file.*juno init/],
  ["a setting without a value", ["start", "--config", "x", "--set", "log.level"], /write section\.key=value/],
  ["a ledger that is not there", ["audit", "/nonexistent", "--genesis", "/nonexistent"], /--genesis FILE/],
] as const) {
  test(`${title} ends with 2 and a line on stderr`, async (t) => {
    const ended = await runJunoHere(args);
    t.is(ended.code, 2);
    t.is(ended.stdout, "");
    t.regex(ended.stderr, stderr);
  });
}

test("the process ends with the verb's exit code", async (t) => {
  t.like(await runJuno(["sned"]), { code: 2, stdout: "" });
});

test("help shows an example first, and every verb", async (t) => {
  const all = await runJunoHere(["--help"]);
  t.is(all.code, 0);
  t.regex(all.stdout, /Example: {2}juno up -n 4/);
  const listed = all.stdout.match(/(?<=^ {2})[a-z]+/gm) ?? [];
  t.deepEqual(listed.toSorted(), Object.keys(briefs).sort());
  t.deepEqual(listed.slice(0, 5), ["up", "repl", "send", "status", "down"]);
  t.regex(all.stdout, /^Get started\n {2}up /m);
  for (const words of [[], ["-h"], ["help"]]) t.like(await runJunoHere(words), { code: 0, stdout: all.stdout });
  t.regex((await runJunoHere(["help", "up"])).stdout, /^USAGE\n {2}juno up -n 4\n/);
});

test("version tells the package's, in every form", async (t) => {
  const { version } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8"));
  const [text, json, flag] = await Promise.all(
    [["version"], ["version", "-o", "ndjson"], ["--version"]].map((args) => runJunoHere(args)),
  );
  t.true(text?.stdout.startsWith(`juno ${version} (Node v`));
  t.is(JSON.parse(json?.stdout ?? "").juno, version);
  t.is(JSON.parse(json?.stdout ?? "").costTable, Buffer.from(costTableHash(sha256, defaultRules)).toString("hex"));
  t.is(flag?.stdout, `${version}\n`);
});

test("send prints results in order and ends with 0", async (t) => {
  const config = await clientOf(t, fourHonest);
  const ended = await runJuno([
    "send",
    "--config",
    config,
    "--timeout",
    "0",
    "CreateAccount Acct1",
    "AdjustAccount Acct1 5%1",
    "ObserveAccount Acct1",
  ]);
  t.like(ended, { code: 0, stdout: 'Created Account: "Acct1"\nAdjusted Account "Acct1" by 5 % 1\nJust (5 % 1)\n' });
  t.regex(ended.stderr, /^(waiting for .*\n)?$/);
});

test.serial("send -o json gives request, index, ok, text and diff; a refused command ends with 1", async (t) => {
  steadyClock(t);
  const config = await clientOf(t, fourHonest);
  const ended = await runJunoHere([
    "send",
    "--config",
    config,
    "-o",
    "json",
    "CreateAccount Acct1",
    "CreateAccount Acct1",
  ]);
  t.is(ended.code, 1);
  const [first, second] = JSON.parse(ended.stdout);
  t.true(Number.isSafeInteger(first.request));
  t.true(first.request < second.request);
  t.deepEqual(
    { ...first, request: 0 },
    {
      request: 0,
      index: 1,
      ok: true,
      text: 'Created Account: "Acct1"',
      diff: [{ key: "Acct1", before: null, after: "0%1" }],
    },
  );
  t.deepEqual({ ...second, request: 0 }, { request: 0, index: 2, ok: false, text: "Account Already Exists", diff: [] });
});

const fourSilent: readonly Manner[] = ["silent", "silent", "silent", "silent"];

test.serial("send that is not answered in time ends with 4 and names the request", async (t) => {
  const clock = steadyClock(t);
  const timedOut = async (...flags: string[]) => {
    const cluster = await startTestCluster(fourSilent);
    t.teardown(cluster.close);
    const args = ["--config", writeClientFiles(folderOf(t), cluster), "--timeout", "3600", ...flags];
    const ended = runJunoHere(["send", ...args, "CreateAccount A", "CreateAccount B"]);
    await eventually("the first command", () => cluster.validators.some(({ commands }) => commands > 0));
    clock.jump(3_600_000);
    return ended;
  };
  const text = await timedOut();
  t.like(text, { code: 4, stdout: "" });
  t.regex(
    text.stderr,
    /^waiting for .*\nno result in time: command 1 \(request \d+\) may still take effect; 1 more were not sent\. Next: juno status\n$/,
  );
  const json = await timedOut("-o", "ndjson");
  t.is(json.code, 4);
  const [line = ""] = json.stdout.split("\n");
  t.true(JSON.parse(line).pending);
});

test("the process of a send that is not answered ends at its timeout", async (t) => {
  const args = ["--config", await clientOf(t, fourSilent), "--timeout", "0.3"];
  t.like(await runJuno(["send", ...args, "CreateAccount A"]), { code: 4, stdout: "" });
});

test("init writes a cluster whose files hold, and writes over nothing", async (t) => {
  const dir = join(folderOf(t), "cluster");
  const args = ["init", "-n", "2", "--clients", "1", "--base-port", "0", "--dir", dir];
  const made = await runJunoHere(args);
  t.is(made.code, 0);
  const files = made.stdout.trim().split("\n");
  t.deepEqual(
    files,
    [
      "genesis.json",
      ...["node0", "node1", "client0", "client1", "admin0", "gateway"].map((name) => `${name}/config.toml`),
    ].map((file) => join(dir, file)),
  );
  const [node, client, gateway, admin, again, keys, print] = await Promise.all([
    runJunoHere(["config", "check", join(dir, "node0/config.toml")]),
    runJunoHere(["config", "check", join(dir, "client0/config.toml")]),
    runJunoHere(["config", "check", join(dir, "gateway/config.toml")]),
    runJunoHere(["config", "check", join(dir, "admin0/config.toml")]),
    runJunoHere(args),
    runJunoHere(["keys", "show", join(dir, "node0/key.pem")]),
    runJunoHere(["config", "print", join(dir, "node0/config.toml"), "--set", "log.level=warn"]),
  ]);
  t.is(node.stdout, `${join(dir, "node0/config.toml")}: ok\n`);
  t.is(client.code, 0);
  t.is(gateway.code, 0);
  t.is(admin.stdout, `${join(dir, "admin0/config.toml")}: ok\n`);
  t.is(again.code, 2);
  t.regex(again.stderr, /already exists/);
  t.is(keys.stdout.trim(), JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8")).validators[0].publicKey);
  t.regex(print.stdout, /level = "warn"/);
  copyFileSync(join(dir, "node0/config.toml"), join(dir, "node1/config.toml"));
  writeFileSync(
    join(dir, "client0/config.toml"),
    readFileSync(join(dir, "client0/config.toml"), "utf8").replace("id = 0", "id = 9"),
  );
  const [wrongNode, wrongClient] = await Promise.all(
    ["node1", "client0"].map((member) => runJunoHere(["config", "check", join(dir, member, "config.toml")])),
  );
  t.is(wrongNode?.code, 2);
  t.regex(wrongNode?.stderr ?? "", /public key/);
  t.is(wrongClient?.code, 2);
});

test("status of a cluster that is down ends with 1, with a row for each node", async (t) => {
  const dir = join(folderOf(t), "cluster");
  await runJunoHere(["init", "-n", "2", "--base-port", "0", "--dir", dir]);
  const [table, json, up] = await Promise.all([
    runJunoHere(["status", "--dir", dir]),
    runJunoHere(["status", "--dir", dir, "-o", "json"]),
    runJunoHere(["up", "--dir", dir, "-n", "3"]),
  ]);
  t.is(table.code, 1);
  t.regex(table.stdout, /^NODE .*\nnode0 .*down.*\nnode1 .*down/);
  t.regex(table.stderr, /no node answers\. Next: juno up/);
  t.is(json.code, 1);
  t.deepEqual(
    JSON.parse(json.stdout).map(({ name, up: answers }: { name: string; up: boolean }) => [name, answers]),
    [
      ["node0", false],
      ["node1", false],
    ],
  );
  t.is(up.code, 2);
  t.regex(up.stderr, /has 2 nodes; leave --nodes out/);
});

test("keys new makes a key that keys show reads, once", async (t) => {
  const file = join(folderOf(t), "key.pem");
  const made = await runJunoHere(["keys", "new", file]);
  t.regex(made.stdout, /^[0-9a-f]{64}\n$/);
  const [shown, again] = await Promise.all([runJunoHere(["keys", "show", file]), runJunoHere(["keys", "new", file])]);
  t.is(shown.stdout, made.stdout);
  t.is(again.code, 1);
});
