/** A gateway that may lack entries says so, and the verbs and the SDK pass that on. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { behindMs } from "../../consensus/catch-up/limits.ts";
import { GatewayError, openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { isLogRequest, startShop } from "../gateway/shop.ts";
import { eventually, junoEntry } from "./cluster-processes.ts";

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
  test.serial(`a gateway whose connections ${fault} still answers, and says that it is cut off`, async (t) => {
    const { dir, owner, publish, proxy, startGateway } = await startShop(t, 4);
    await publish("notes", notes);
    const { index } = await owner.call("notes", 'note("old")');
    const { url, ask } = await startGateway();
    const juno = (...words: string[]) => runJunoHere([...words, "--gateway", url]);
    const books = (...words: string[]) => juno("books", ...words, "--dir", dir);
    t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });
    const warningOf = async () =>
      (await ask("/v1/query", { ...question, atLeast: index })).headers.get("Juno-Warnings");
    t.is(await warningOf(), null);

    proxy.cut(fault);
    await owner.call("notes", 'note("new")');
    await eventually("the warning", async () => /reaches 0 of 4/.exec(await warningOf()) ?? undefined, 120_000);
    const answer = await ask("/v1/query?colour=red", question);
    t.like(answer, { status: 200, value: "old" });
    t.is(answer.headers.get("Juno-Behind"), null);
    t.regex((await ask("/v1/members")).headers.get("Juno-Warnings"), /reaches 0 of 4/);
    t.regex(
      answer.headers.get("Juno-Warnings"),
      /^\["the gateway reaches 0 of 4 validators, so .*","the parameter colour/,
    );
    for (const verb of [
      ["contract", "rows", "notes.notes"],
      ["mirror", join(dir, "mirror.sqlite"), "--once"],
      ["books", "list"],
    ]) {
      const { code, stderr } = await juno(...verb);
      t.is(code, 0);
      t.is(stderr.match(/^warning: the gateway reaches 0 of 4 validators/gm)?.length, 1, stderr);
    }
    t.regex((await openLedger(url).query(question.module, question.expression)).warnings?.join() ?? "", old);
    // Its command would be computed from the old book.
    const refused = await books("account", "trade", "Cash", "--owner", "client0", "--timeout", "1");
    t.is(refused.code, 4);
    t.regex(refused.stderr, /nothing was sent: the gateway reaches 0 of 4/);

    proxy.cut(undefined);
    const current = await eventually("an answer without a warning", async () => {
      const next = await ask("/v1/query", question);
      return next.headers.has("Juno-Warnings") ? undefined : next;
    });
    t.is(current.value, "new");
    t.like(await juno("contract", "rows", "notes.notes"), { code: 0, stderr: "" });
  });

test.serial(
  "a query that has waited for a suspended gateway is not answered from the old state in silence",
  async (t) => {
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
    for (const answer of [await waiting, await sleep(500).then(ask)]) {
      t.is(answer.value, "old");
      t.regex(JSON.parse(answer.headers.get("Juno-Warnings"))[0], old);
    }
    proxy.release();
    t.like(
      await eventually("the new state", () =>
        ask().then((one) => (one.headers.has("Juno-Warnings") ? undefined : one)),
      ),
      { value: "new" },
    );
  },
);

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
  await eventually("the lag", async () => (await ask("/v1/accounts")).headers.get("Juno-Behind") ?? undefined);

  const lag = /^the gateway is \d+ entries behind the cluster, so this answer may be out of date$/;
  const answers = [
    await openLedger(url).query(question.module, question.expression),
    (await Array.fromAsync(openLedger(url).rows("notes.notes")))[0],
    (await openLedger(url).accounts())[0],
    (await openLedger(url).entries(index, 1))[0],
    await openLedger(url).books.list(),
  ];
  for (const answer of answers) t.regex(answer?.warnings?.join("\n") ?? "", lag);
  t.false("warnings" in (await openLedger(url).proof(1)));

  const newField = [
    ["/v1/query", { module: "notes", expression: "(get notes[1] else None).isRead" }],
    [`/v1/tables/notes.notes?where=${encodeURIComponent('{"isRead":false}')}`],
  ] as const;
  const askAll = () => Promise.all(newField.map(([path, body]) => ask(path, body)));
  for (const answer of await askAll()) t.like(answer, { status: 503, code: "behind" });
  t.like(await ask("/v1/query", { module: "notes", expression: "get notes[2] else None" }), { status: 200, ok: false });

  const call = { module: "second", command: "hello", args: { n: 1 } };
  const ending = new AbortController();
  let requests = 0;
  // The signal ends while the second request is under way.
  const token = () => {
    if (++requests === 2) ending.abort();
    return "";
  };
  const error = await t.throwsAsync(openLedger(url, { token }).send(call, { signal: ending.signal }));
  t.true(error instanceof GatewayError);
  t.like(error, { code: "behind", effect: "never" });
  t.is(requests, 2);
  requests = 0;
  const releasing = () => {
    if (++requests === 2) proxy.release();
    return "";
  };
  t.like(await openLedger(url, { token: releasing }).send(call), { ok: true, value: "1" });
  for (const answer of await askAll()) t.like(answer, { status: 200 });
  t.like(await ask("/v1/query", { module: "notes", expression: "missing" }), { status: 200, ok: false });
});

test.serial("a misspelt filter of the log, or an address without a scheme, is reported", async (t) => {
  const { publish, startGateway } = await startShop(t);
  await publish("notes", notes);
  const { url, ask } = await startGateway();
  t.throws(() => openLedger(url.replace("http://127.0.0.1", "localhost")), {
    instanceOf: TypeError,
    message: /http:\/\//,
  });
  for (const filter of ["event=Noted", "event=notes.Noted", "module=notes"])
    t.like(await ask(`/v1/entries?${filter}`), { status: 200, warnings: undefined });
  t.regex(
    (await ask("/v1/entries?event=notes.noted")).warnings[0],
    /no event "notes.noted" .* there are: notes.Noted$/,
  );
  t.regex(
    (await runJunoHere(["entries", "--module", "note", "--gateway", url])).stderr,
    /no module "note" .* notes, shop/,
  );

  const { warn } = console;
  const lines: string[] = [];
  console.warn = (...parts) => void lines.push(parts.join(" "));
  t.teardown(() => void Object.assign(console, { warn }));
  const ending = new AbortController();
  const following = openLedger(url).events({ event: "noted", signal: ending.signal }).next();
  t.regex(await eventually("the feed's warning", async () => lines[0]), /no event "noted"/);
  ending.abort();
  await following;
  t.deepEqual(await openLedger(url).entries(1, 10, { module: "note" }), []);
  t.regex(lines[1] ?? "", /no module "note"/);
});
