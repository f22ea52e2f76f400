/** Real nodes that run the key-value example. */

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import test from "ava";
import { runRepl } from "../../cli/repl/repl.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { checkReceipt } from "../../sdk/check-receipt.ts";
import { openLedger } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { eventually } from "../eventually.ts";
import { clusterIn, example, gatewayOf, initWith, juno, saved, untilLogged } from "./application-cluster.ts";
import { mostlyIdle } from "./cluster-processes.ts";
import { must } from "./member-changes.ts";
import "../gateway/as-own-user.ts";

/** Reading a snapshot takes as long as the environment says. */
const slowLoad =
  "if (snapshot !== undefined) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(process.env.LOAD_MS ?? 0));";

const off = /contracts, books and deals are off/;

test.serial("clients, verbs and the gateway pass commands on unparsed, and contracts are off", async (t) => {
  const dir = await initWith(1, example);
  const cluster = clusterIn(t, dir);
  cluster.start(0, mostlyIdle);
  await using client = await cluster.client();
  const [ledger, startedAt] = [ledgerOf(client), Date.now()];
  const genesis = JSON.parse(readFileSync(cluster.layout.genesis, "utf8"));
  const { index, receipt } = await ledger.send("set @nobody 1", { receipt: true });
  t.like(receipt && must(checkReceipt(genesis, receipt)), { command: "set @nobody 1", text: `${index}` });
  t.true(JSON.parse((await ledger.query("application", "get @nobody")).text).time >= startedAt);
  const binary = await ledger.query("application", Uint8Array.of(0, 255), { receipt: true });
  t.like(binary.receipt && must(checkReceipt(genesis, binary.receipt)), {
    query: { expression: "0x00ff" },
    text: "expected get KEY",
  });
  await juno(t, 0, dir, "send", `cas @nobody ${index} 2`);
  const query = ["contract", "query", "application", "get @nobody"];
  t.regex(await juno(t, 0, dir, ...query), /"value":"2"/);
  const output = new PassThrough() as unknown as NodeJS.WriteStream;
  await runRepl({
    client,
    input: Readable.from([Buffer.from("get @nobody\n")]),
    output,
    talk: output,
    terminal: false,
  });
  t.regex((await output.end().toArray()).join(""), /result>> {"value":"2"/);

  const url = await gatewayOf(t, cluster);
  const http = openLedger(url);
  const post = async (path: string, body: string): Promise<string> =>
    (await fetch(url + path, { method: "POST", body })).text();
  await post("/v1/commands", "set blanks x \n");
  t.is(JSON.parse((await http.query("application", "get blanks")).text).value, "x \n");
  for (const path of ["/hopper", "/api/juno/v1/accounts/create"])
    t.regex(await post(path, '{"payload":{"account":"Ann"}}'), off);
  const first = await http.send("cas once 0 x", { key: "k" });
  t.like(await http.send("cas once 0 x", { key: "k" }), { index: first.index, ok: true });
  await t.throwsAsync(http.send("cas once 0 x ", { key: "k" }), { code: "key-reused" });
  t.regex((await http.query("application", "get @nobody")).text, /"value":"2"/);
  const [lookalike] = await ledger.sendAll([encodeContractCommand({ kind: "publish", path: "k", source: "v" })]);
  t.regex(lookalike?.text ?? "", /^expected set/);
  t.is(must(checkReceipt(genesis, await http.receipt(lookalike?.index ?? 0))).command, "0x8300616b6176");
  t.regex(await juno(t, 0, dir, "entries"), /cas once 0 x.*0x8300616b6176/s);

  await t.throwsAsync(ledger.call("std/money", "issue"), { message: off });
  await t.throwsAsync(http.send({ module: "std/money", command: "issue" }), { message: off });
  t.regex((await ledger.query("std/money", "1")).text, off);
  for (const verb of ["contract publish std/money", "books list", "books open trade --currency USD", "deal list"])
    t.regex(await juno(t, 2, dir, ...verb.split(" ")), off);
  t.regex(await juno(t, 1, dir, "quota"), off);
  t.regex(await juno(t, 2, dir, "keys", "reclaim", "client0"), off);
  for (const verb of ["client add shop", "keys rotate shop --stolen", "client remove shop"])
    t.notRegex(await juno(t, 0, dir, ...verb.split(" ")), /reclaim|revoke|policies/);

  const backup = join(dir, "backup.sqlite");
  await juno(t, 0, dir, "backup", "node0", backup);
  t.regex(await juno(t, 2, dir, ...query, "--ledger", backup), /--application: is missing/);
  t.regex(await juno(t, 0, dir, ...query, "--ledger", backup, "--application", join(dir, "store.mjs")), /"value":"2"/);
  await cluster.end(0, "SIGTERM");
  appendFileSync(join(dir, "application.mjs"), "throw new Error('this must not run');");
  await juno(t, 0, dir, "audit", backup);
  const refused = cluster.start(0, mostlyIdle);
  t.is(await refused.exited, 2);
  t.regex(refused.output, /runs the application with SHA-256 \w{64}, but /);
});

test.serial(
  "four validators go through kill -9 of the leader, pruning and a new member; one that differs stops",
  async (t) => {
    const dir = await initWith(
      4,
      example
        .replace('"deleted"', 'process.env.ODD_TEXT ?? "deleted"')
        .replace("  const rows =", `${slowLoad}\n  const rows =`),
    );
    const card = join(dir, "node4.card");
    await juno(t, 0, dir, "member", "card", "--name", "node4", "--host", "127.0.0.1");
    const cluster = clusterIn(t, dir);
    const pruning = { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "200", JUNO_LOG_KEEP_ENTRIES: "50" };
    for (const node of [0, 1, 2, 3]) cluster.start(node, pruning);
    await using ledger = ledgerOf(await cluster.client());
    let keys = 0;
    // A second application of any of these commands would be a conflict.
    const write = async (): Promise<boolean> =>
      t.true(
        (await ledger.sendAll(Array.from({ length: 200 }, () => `cas k${keys} 0 v${keys++}`))).every(({ ok }) => ok),
      );
    await write();
    const leader = await cluster.leader();
    await Promise.all([write(), cluster.end(leader, "SIGKILL")]);
    const odd = cluster.start(leader, { ...pruning, ODD_TEXT: "gone" });
    await eventually("pruned logs", async () => {
      await write();
      await cluster.agreement();
      const all = await Promise.all([0, 1, 2, 3].map(cluster.status));
      return all.every((status) => (status?.logFrom ?? 0) > 100) || undefined;
    });
    cluster.start(4, { ...pruning, LOAD_MS: "3000" });
    await juno(t, 0, dir, "member", "add", card, "--timeout", "0");
    await untilLogged(cluster, 4, /starting again with the state of other nodes/);
    const loading = must(await readStatus(join(cluster.layout.nodes[4].dir, "data"), 2_000));
    t.truthy(loading.starting, "it answers while it reads the snapshot");
    await eventually("its promotion", async () => (await cluster.status(4))?.membership === "validator" || undefined);
    await cluster.agreement();
    t.is((await cluster.status(4))?.membership, "validator");

    t.is((await ledger.send("delete k1")).text, "deleted");
    t.not(await odd.exited, 0);
    t.regex(odd.output, /state at index \d+ differs from the one that validators agree on/);
    const { receipt } = await ledger.send("get k0", { receipt: true });
    t.regex(
      await juno(t, 0, dir, "verify", saved(dir, "receipt.json", JSON.stringify(receipt))),
      /result +{"value":"v0"/,
    );
  },
);

test.serial("recover moves to a new version, also after a command that never returns", async (t) => {
  const hang =
    'process.getBuiltinModule("fs").mkdirSync(process.env.MARK), Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)';
  const dir = await initWith(1, example.replace('accept("deleted")', `(${hang})`));
  const old = clusterIn(t, dir);
  old.start(0, { ...mostlyIdle, MARK: join(dir, "hanging") });
  {
    await using ledger = ledgerOf(await old.client());
    const [, last] = await ledger.sendAll(["set a 1", "set b 2"]);
    await eventually(
      "a report of both",
      async () => ((await old.status(0))?.commitIndex ?? 0) > (last?.index ?? 0) + 1 || undefined,
    );
    ledger.send("delete b").catch(() => undefined);
    await eventually("the endless command", async () => existsSync(join(dir, "hanging")) || undefined);
  }
  await old.end(0, "SIGKILL");
  const [next, fixed] = [join(dir, "next"), saved(dir, "fixed.mjs", example)];
  const recover = (code: number, to: string, application: string, ...more: string[]): Promise<string> =>
    juno(
      t,
      code,
      to,
      "recover",
      join(dir, "node0"),
      "-n",
      "1",
      "--base-port",
      "0",
      "--application",
      application,
      ...more,
    );
  t.regex(await recover(2, next, fixed), /A new version/);
  const unable = saved(
    dir,
    "unable.mjs",
    example.replace("function get", 'if (rows.size > 0) throw new Error("old format");\n$&'),
  );
  t.regex(await recover(1, next, unable, "--replay-with", fixed), /create failed: Error: old format/);
  t.false(existsSync(next));
  const second = saved(dir, "second.mjs", example.replace("String(index)", '"stored"'));
  t.regex(await recover(1, join(dir, "wrong"), second, "--replay-with", second), /RESULTS DIFFER: by index \d+/);
  t.notRegex(
    await recover(0, next, second, "--replay-with", fixed),
    /DIFFER|NOT carried over: (earlier|the statements)/,
  );

  const successor = clusterIn(t, next);
  successor.start(0, mostlyIdle);
  const http = openLedger(await gatewayOf(t, successor));
  const results = await http.batch(["get a", "get b", "set c 3"]);
  t.regex(results.map(({ text }) => text).join(), /^{"value":"1".*,no such key,stored$/);
  const audit = ["audit", join(next, "node0/data"), "--origin", join(dir, "node0")];
  t.regex(await juno(t, 2, next, ...audit), /name it with --application/);
  await juno(t, 0, next, ...audit, "--application", fixed);
});
