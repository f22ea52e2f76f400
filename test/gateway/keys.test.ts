/** How long a key holds, and that each answer to it is true. */
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { holdAnswers } from "../client/test-cluster.ts";
import { eventually } from "../eventually.ts";
import { gatewayTo, jsonIn } from "./running-gateway.ts";
import "./as-own-user.ts";

const keyed = (key: string) => ({ "Idempotency-Key": key });
const batchOf = (count: number) => JSON.stringify({ commands: Array(count).fill("ObserveAccounts") });

function change(data: string, sql: string): void {
  using file = new DatabaseSync(join(data, "keys.sqlite"));
  file.exec(sql);
}

test("a known key is done in any notation, and in any refusal of its request", async (t) => {
  const { post, restart } = await gatewayTo(t, ["honest"]);
  const first = await post("/v1/commands", "CreateAccount Ann", keyed('a"b'));
  await restart({ unsigned: false });
  for (const body of ["CreateAccount Ann\r\n", '{ "try": 2, "command" : "CreateAccount \\u0041nn" }']) {
    const { warnings, ...result } = jsonIn(await post("/v1/commands", body, keyed('"a\\"b"')));
    t.deepEqual([result, warnings], [jsonIn(first), body.includes("try") ? ["try was ignored"] : undefined]);
  }
  const other = jsonIn(await post("/v1/commands", "CreateAccount  Ann", keyed('a"b')));
  t.like(other, { code: "key-reused", effect: "done", results: [jsonIn(first)] });
  t.like(jsonIn(await post("/v1/commands?wait=99", "{", keyed('a"b'))), { status: 400, effect: "done" });
  t.like(jsonIn(await post("/v1/commands", "{", keyed("new"))), { status: 400, effect: "never" });
  t.like(jsonIn(await post("/v1/commands", "", { ...keyed('a"b'), Origin: "null" })), {
    status: 403,
    effect: "unknown",
  });
});

test("without room, new commands are refused and no key is forgotten; a batch expires as a whole, after its time", async (t) => {
  const { post, restart, data } = await gatewayTo(t, ["honest"], { keyBytesMax: 2 ** 17 });
  const send = async (key: string) => jsonIn(await post("/v1/batch?wait=60", batchOf(300), keyed(key.repeat(200))));
  const first = await send("a");
  change(data, "UPDATE age SET written_ms = written_ms - 23.75 * 3600000");
  await restart();
  t.like(await send("b"), { status: 503, code: "full", effect: "never" });
  t.deepEqual(await send("a"), first);
  change(data, "UPDATE age SET written_ms = written_ms - 0.5 * 3600000");
  await restart();
  t.like(await send("a"), { results: Array.from({ length: 300 }, (_, i) => ({ index: 301 + i })) });
});

test("a key outlasts a long outage, and does not expire while its command may still take effect", async (t) => {
  const { post, restart, data } = await gatewayTo(t, ["honest"]);
  const first = await post("/v1/commands", "CreateAccount Ann", keyed("done"));
  await post("/v1/commands", "CreateAccount Bob", keyed("open"));
  change(data, "UPDATE age SET written_ms = written_ms - 72 * 3600000");
  await restart();
  t.is((await post("/v1/commands", "CreateAccount Ann", keyed("done"))).text, first.text);
  change(data, "UPDATE command SET outcome = NULL, envelope = x'00', failure = 'read-only' WHERE key = 'open'");
  await restart({ keyBytesMax: 1 });
  using file = new DatabaseSync(join(data, "keys.sqlite"), { timeout: 10_000 });
  const expired = file.prepare("SELECT 1 FROM age WHERE written_ms < unixepoch('now', '-1 day') * 1000");
  await eventually("the expiry", () => expired.get() === undefined);
  t.like(jsonIn(await post("/v1/commands", "{", keyed("done"))), { effect: "never" });
  t.like(jsonIn(await post("/v1/commands", "{", keyed("open"))), { effect: "unknown" });
});

test("keys of version 0.2 hold: with quotes, by their bodies' bytes, and with the beginning of a batch forgotten", async (t) => {
  const { post, restart, data } = await gatewayTo(t, ["honest"]);
  const first = await post("/v1/batch", batchOf(2), keyed("a"));
  await post("/v1/batch", batchOf(2), keyed("b"));
  change(
    data,
    `DROP TABLE age; DROP TABLE key_note; PRAGMA user_version = 0; DELETE FROM command WHERE key = 'b' AND position = 0;
     UPDATE command SET key = '"' || key || '"', body = x'${createHash("sha256").update(batchOf(2)).digest("hex")}'`,
  );
  await restart();
  t.is((await post("/v1/batch", batchOf(2), keyed('"a"'))).text, first.text);
  t.like(jsonIn(await post("/v1/batch", batchOf(2), keyed("b"))), { code: "gone", effect: "unknown" });
  t.like(jsonIn(await post("/v1/commands", "ObserveAccounts")), { index: 5 });
});

test("a batch of which only the beginning was signed before a crash goes on after it", async (t) => {
  const { post, data } = await gatewayTo(t, ["honest"]);
  change(
    data,
    "CREATE TRIGGER broken BEFORE INSERT ON command WHEN new.position = 299 BEGIN SELECT RAISE(ABORT, 'crash'); END",
  );
  t.like(jsonIn(await post("/v1/batch?wait=60", batchOf(300), keyed("a"))), { status: 503, effect: "unknown" });
  change(data, "DROP TRIGGER broken");
  t.like(jsonIn(await post("/v1/batch?wait=60", batchOf(300), keyed("a"))), {
    results: Array.from({ length: 300 }, (_, i) => ({ index: 1 + i })),
  });
});

test("a command whose key cannot be written is not sent", async (t) => {
  const { post, data, cluster } = await gatewayTo(t, ["honest"]);
  change(data, "CREATE TRIGGER broken BEFORE INSERT ON command BEGIN SELECT RAISE(ABORT, 'disk is full'); END");
  t.like(jsonIn(await post("/v1/commands", "CreateAccount Ann", keyed("a"))), { code: "full" });
  t.is(cluster.validators[0]?.commands, 0);
  change(data, "DROP TRIGGER broken");
  t.like(jsonIn(await post("/v1/commands", "CreateAccount Ann", keyed("a"))), { ok: true, index: 1 });
});

test("a backup of a running gateway keeps its keys, and sends nothing that was under way", async (t) => {
  const { post, restart, data, folder, cluster } = await gatewayTo(t, ["honest"]);
  const first = await post("/v1/commands", "CreateAccount Ann", keyed("a"));
  for (const validator of cluster.validators) validator.manner = "silent";
  await post("/v1/commands?wait=0", "CreateAccount Bob", keyed("b"));
  writeFileSync(join(data, "config.toml"), '[gateway]\nclient = "unused"\ndata = "."\n');
  t.like(await runJunoHere(["backup", data, join(folder, "copy")]), { code: 0 });
  mkdirSync(join(folder, "new"));
  copyFileSync(join(folder, "copy"), join(folder, "new", "keys.sqlite"));
  await restart({ data: join(folder, "new") });
  t.is((await post("/v1/commands", "CreateAccount Ann", keyed("a"))).text, first.text);
  t.like(jsonIn(await post("/v1/commands", "CreateAccount Bob", keyed("b"))), { code: "gone", effect: "unknown" });
});

test("a gateway that stops lets a request finish, and answers one without a result as pending", async (t) => {
  const { post, restart, cluster } = await gatewayTo(t, ["honest"]);
  for (const validator of cluster.validators) {
    for (const [manner, status] of [
      ["honest", 200],
      ["silent", 202],
    ] as const) {
      Object.assign(validator, { manner, commands: 0 });
      const release = holdAnswers([validator]);
      const answer = post("/v1/commands?wait=60", "ObserveAccounts");
      await eventually("the command", () => validator.commands > 0);
      const restarted = restart();
      await new Promise(setImmediate);
      release();
      await restarted;
      t.is((await answer).status, status);
    }
  }
});
