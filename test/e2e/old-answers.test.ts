/** A gateway that may lack entries refuses plain reads. With `stale`, it says so, and the verbs and the SDK pass that on. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { behindMs } from "../../consensus/catch-up/limits.ts";
import { GatewayError, openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { ownTokenAt } from "../gateway/as-own-user.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { isLogRequest, startShop } from "../gateway/shop.ts";
import { junoEntry } from "./cluster-processes.ts";

const notes = `
data Note = Note { text : Text }
table notes : Nat => Note
event Noted { text : Text }
command note (text : Text) =
  put notes[1] = Note(text)
  emit Noted { text }
`;
const withFlag = `${notes.replace("Text }", "Text, isRead : Bool }").replace("Note(text)", "Note(text, false)")}
data Before = Before { text : Text }
migrate table notes (old : Before) = Note(old.text, false)
`;
const question = { module: "notes", expression: "(get notes[1] else None).text" };
const old = /may be out of date$/;

for (const fault of ["close", "drop"] as const)
  test.serial(
    `a gateway whose connections ${fault} refuses reads of the state, unless they accept old answers`,
    async (t) => {
      const { dir, owner, publish, proxy, startGateway } = await startShop(t, 4);
      await publish("notes", notes);
      const { index } = await owner.call("notes", 'note("old")');
      const { url, ask } = await startGateway();
      const juno = (...words: string[]) => runJunoHere([...words, "--gateway", url]);
      const books = (...words: string[]) => juno("books", ...words, "--dir", dir);
      t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });
      const warningOf = async () =>
        (await ask("/v1/query?stale=1", { ...question, atLeast: index })).headers.get("Juno-Warnings");
      t.is(await warningOf(), null);

      proxy.cut(fault);
      await owner.call("notes", 'note("new")');
      await eventually("the warning", async () => /reaches 0 of 4/.exec(await warningOf()) ?? undefined);
      const refusal = { status: 503, code: "behind" };
      const reads = ["accounts", "modules", "members", "tables/notes.notes", "books", "books/trade/balances"];
      const verbs = [
        ["contract", "rows", "notes.notes"],
        ["mirror", join(dir, "mirror.sqlite"), "--once"],
        ["books", "balances", "trade", "--timeout", "1"],
        ["entries"],
      ];
      await Promise.all([
        ask("/v1/query", question).then((answer) => t.like(answer, refusal)),
        t.throwsAsync(Array.fromAsync(openLedger(url).rows("notes.notes")), { code: "behind", message: /0 of 4/ }),
        ...reads.map(async (path) => {
          t.like(await ask(`/v1/${path}`), refusal, path);
          t.regex((await ask(`/v1/${path}?stale=1`)).headers.get("Juno-Warnings"), /reaches 0 of 4/, path);
        }),
        ...verbs.map(async (verb) => {
          const { code, stdout, stderr } = await juno(...verb);
          t.deepEqual([code, stdout], [4, ""], stderr);
          t.regex(stderr, /reaches 0 of 4 validators.* --stale/);
        }),
      ]);
      for (const path of [`entries?from=${index}`, `entries/${index}/proof`])
        t.like(await ask(`/v1/${path}`), { status: 200 }, path);
      const answer = await ask("/v1/query?stale=1", question);
      t.like(answer, { status: 200, value: "old" });
      t.is(answer.headers.get("Juno-Behind"), null);
      for (const verb of verbs.slice(0, -1)) {
        const { code, stderr } = await juno(...verb, "--stale");
        t.is(code, 0);
        t.is(stderr.match(/^warning: the gateway reaches 0 of 4 validators/gm)?.length, 1, stderr);
      }
      const stale = openLedger(url, { staleReads: true });
      t.regex((await stale.query(question.module, question.expression)).warnings?.join() ?? "", old);
      // Its command would be computed from the old book.
      const refused = await books("account", "trade", "Cash", "--owner", "client0", "--timeout", "1", "--stale");
      t.is(refused.code, 4);
      t.regex(refused.stderr, /nothing was sent: the gateway reaches 0 of 4/);

      proxy.cut(undefined);
      t.is(await eventually("an answer", async () => (await ask("/v1/query", question)).value), "new");
      t.like(await juno("contract", "rows", "notes.notes"), { code: 0, stderr: "" });
    },
  );

test.serial("a query that has waited for a suspended gateway is not answered from the old state", async (t) => {
  const { owner, publish, proxy, gatewayConfig } = await startShop(t);
  await publish("notes", notes);
  const { index } = await owner.call("notes", 'note("old")');
  const gateway = spawn(process.execPath, [junoEntry, "gateway", "--config", gatewayConfig]);
  const exited = once(gateway, "exit");
  t.teardown(async () => {
    gateway.kill("SIGKILL");
    await exited;
  });
  let output = "";
  for (const stream of [gateway.stdout, gateway.stderr]) stream.on("data", (data) => (output += data));
  const url = await eventually("the gateway", async () => /http:\/\/127\.0\.0\.1:\d+/.exec(output)?.[0]);
  const ask = () => askAt(`${url}/v1/query`, { body: { ...question, atLeast: index } });
  await eventually("the old state", async () => (await ask()).value);
  proxy.hold(isLogRequest);
  await eventually("a request", async () => proxy.held()[0]);
  gateway.kill("SIGSTOP");
  await owner.call("notes", 'note("new")');
  const waiting = ask();
  await sleep(behindMs + 500);
  gateway.kill("SIGCONT");
  for (const answer of await Promise.all([waiting, sleep(500).then(ask)]))
    t.like(answer, { status: 503, code: "behind" });
  proxy.release();
  t.is(await eventually("the new state", async () => (await ask()).value), "new");
});

test.serial("the SDK passes a lag on, and send waits for a gateway that is behind", async (t) => {
  const { owner, publish, proxy, startGateway, holdLog } = await startShop(t);
  await publish("notes", notes);
  await owner.send("CreateAccount Ann");
  const { index } = await owner.call("notes", 'note("old")');
  const { url, ask } = await startGateway();
  t.like(await openLedger(url).query(question.module, question.expression, index), { warnings: undefined });
  await holdLog();
  await publish("notes", withFlag);
  await publish("second", "command hello (n : Nat) = n\n");
  await eventually("the lag", async () => (await ask("/v1/accounts?stale=1")).headers.get("Juno-Behind") ?? undefined);

  const lag = /^the gateway is \d+ entries behind the cluster, so this answer may be out of date$/;
  const stale = openLedger(url, { staleReads: true });
  const answers = [
    await stale.query(question.module, question.expression),
    (await Array.fromAsync(stale.rows("notes.notes")))[0],
    (await stale.accounts())[0],
    (await openLedger(url).entries(index, 1))[0],
    await stale.books.list(),
  ];
  for (const answer of answers) t.regex(answer?.warnings?.join("\n") ?? "", lag);
  t.false("warnings" in (await openLedger(url).proof(1)));

  const newField = [
    ["/v1/query?stale=1", { module: "notes", expression: "(get notes[1] else None).isRead" }],
    [`/v1/tables/notes.notes?stale=1&where=${encodeURIComponent('{"isRead":false}')}`],
  ] as const;
  const askAll = () => Promise.all(newField.map(([path, body]) => ask(path, body)));
  for (const answer of await askAll()) t.like(answer, { status: 503, code: "behind" });
  t.like(await ask("/v1/query?stale=1", { module: "notes", expression: "get notes[2] else None" }), {
    status: 200,
    ok: false,
  });

  const call = { module: "second", command: "hello", args: { n: 1 } };
  const ending = new AbortController();
  const ownToken = (await ownTokenAt(url)) ?? "";
  let requests = 0;
  // The signal ends while the second request is under way.
  const token = () => {
    if (++requests === 2) ending.abort();
    return ownToken;
  };
  const error = await t.throwsAsync(openLedger(url, { token }).send(call, { signal: ending.signal }));
  t.true(error instanceof GatewayError);
  t.like(error, { code: "behind", effect: "never" });
  t.is(requests, 2);
  requests = 0;
  const releasing = () => {
    if (++requests === 2) proxy.release();
    return ownToken;
  };
  t.like(await openLedger(url, { token: releasing }).send(call), { ok: true, value: "1" });
  for (const answer of await askAll()) t.like(answer, { status: 200 });
  t.like(await ask("/v1/query", { module: "notes", expression: "missing" }), { status: 200, ok: false });
});

test.serial("a misspelt filter of the log, or an address without a scheme, is refused", async (t) => {
  const { publish, startGateway } = await startShop(t);
  await publish("notes", notes);
  const { url, ask } = await startGateway();
  t.throws(() => openLedger(url.replace("http://127.0.0.1", "localhost")), {
    instanceOf: TypeError,
    message: /http:\/\//,
  });
  for (const filter of ["event=Noted", "event=notes.Noted", "module=notes"])
    t.like(await ask(`/v1/entries?${filter}`), { status: 200, warnings: undefined });
  t.regex((await ask("/v1/entries?event=notes.noted")).detail, /no event "notes.noted" .* there are: notes.Noted$/);
  t.regex(
    (await runJunoHere(["entries", "--module", "note", "--gateway", url])).stderr,
    /no module "note" .* notes, shop/,
  );

  const refusal = { code: "not-found", message: /^no (event|module) "note/ };
  await t.throwsAsync(openLedger(url).events({ event: "noted" }).next(), refusal);
  await t.throwsAsync(openLedger(url).entries(1, 10, { module: "note" }), refusal);
});
