/** `juno entries`, and the filters of the log, at the gateway of a real node. All tests share one ledger. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { rowsThatMayPass } from "../../gateway/replica/may-pass.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { type Entry, openLedger } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { junoEntry, makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { tokenFlagsFor } from "./as-own-user.ts";
import { localSettings } from "./local-settings.ts";
import { waitingForGateway } from "./until-entry.ts";

const cluster = await makeCluster(1, 2, 1);
const at = (name: string) => join(cluster.layout.dir, name);
cluster.start(0, oneThread);
const client = waitingForGateway(await connect(at("client0/config.toml")), () => gateway.url);
const files = { client: at("client1/config.toml"), data: at("gateway") };
const own = localSettings(files);
const gateway = accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote: () => undefined }));
const ledger = openLedger(gateway.url);
test.after.always(async () => {
  await Promise.all([gateway.stop(), client.close()]);
  await cluster.dispose();
});

const sources = {
  permits: `module permits
table held : Nat => Text
event Granted { n : Nat }
event Revoked { n : Nat }
command grant (n : Nat, memo : Text) =
  put held[n] = memo
  emit Granted { n }
command revoke (n : Nat) = emit Revoked { n }
command idle () = 1`,
  echo: "module echo\ncommand say (text : Text) = text",
};
const say = (text: string) => ({ module: "echo", command: "say", args: { text } });
const indexesOf = (entries: readonly { readonly index: number }[]) => entries.map(({ index }) => index);
const entries = (...flags: string[]) => runJunoHere(["entries", "--gateway", gateway.url, ...flags]);
const listed = async (...flags: string[]): Promise<Entry[]> =>
  JSON.parse((await entries(...flags, "-o", "json")).stdout);

/** Passes requests on to the gateway. `onLaterPage` gets the answer to each request for entries but the first. */
async function withOnePage(t: ExecutionContext, onLaterPage: (fail: () => void, pass: () => void) => void) {
  let pages = 0;
  const server = createServer(async ({ url = "" }, response) => {
    const answer = await fetch(gateway.url + url);
    const text = await answer.text();
    const pass = () => void response.writeHead(answer.status, { "Content-Type": "application/json" }).end(text);
    if (url.startsWith("/v1/entries") && pages++ > 0) onLaterPage(() => void response.writeHead(502).end(), pass);
    else pass();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.serial("a filter lists exactly the entries that have its event, table or module", async (t) => {
  for (const [path, source] of Object.entries(sources)) {
    await client.send(encodeContractCommand({ kind: "publish", path, source }));
  }
  const { value } = await ledger.send(say("permits.Revoked { n = 1 }\nand 5 more permits.held[1]"));
  t.truthy(value);
  const { hash } = (await (await fetch(`${gateway.url}/v1/modules/permits`)).json()).interface;
  const byHash = { kind: "call", module: hash, command: "idle", args: [], gasLimit: 10_000, expect: [] } as const;
  const idle = await client.send(encodeContractCommand(byHash));
  const granted = await ledger.send({ module: "permits", command: "grant", args: { n: 1, memo: "Revoked " } });
  t.deepEqual(await ledger.entries(1, 100, { event: "permits.Revoked" }), []);
  const revoked = await ledger.send({ module: "permits", command: "revoke", args: { n: 1 } });
  for (const event of ["Revoked", "permits.Revoked"])
    t.deepEqual(indexesOf(await ledger.entries(1, 100, { event })), [revoked.index]);
  t.deepEqual(indexesOf(await ledger.entries(1, 100, { table: "permits.held" })), [granted.index]);
  const [publication, ...calls] = await ledger.entries(1, 100, { module: "permits", typed: true });
  t.is(publication?.published, "permits");
  t.deepEqual(indexesOf(calls), indexesOf([idle, granted, revoked]));
});

test.serial("an event's filter leaves only the entries with its name to be decoded", (t) => {
  const texts = ["a.Granted { n = 1 }", "a.Revoked { n = 1 }", "a.RevokedAll { n = 1 }", "and 2 more"];
  const outcomes = texts.map((text) => encodeOutcome({ ok: true, text: `() for 9 gas\n${text}`, diff: [] }));
  const chunk = Object({ commands: [], outcomes: [...outcomes, undefined] });
  const filter = { event: "a.Revoked", withText: false };
  t.deepEqual(rowsThatMayPass(chunk, { start: 0, end: 5 }, filter, Object({})), [1, 3]);
});

test.serial("--from=-10 lists the newest ten commands, also with a filter", async (t) => {
  await client.sendAll(Array.from({ length: 2100 }, (_, i) => say(`${i}`)));
  await ledger.send(say("last"));
  const all = await listed();
  t.is(new Set(indexesOf(all)).size, all.length);
  for (const count of [1, 10, 1000]) t.deepEqual(await listed(`--from=-${count}`), all.slice(-count));
  t.like(await listed("--from=-10", "--event", "Revoked"), [{ call: { command: "revoke" } }]);
  t.regex((await entries("--from=-2")).stdout, /^.*echo\.say\("2099"\).*\n.*echo\.say\("last"\).*\n$/);
  t.is((await entries("-o", "csv")).stdout.match(/^index,time/gm)?.length, 1);
  for (const from of ["-1001", "0", "-0", "x"])
    t.regex((await entries(`--from=${from}`)).stderr, /must be a log index, or -1 to -1000/);
});

test.serial("`before` pages backwards through the log, with and without filters", async (t) => {
  const read = async (query: string): Promise<number[]> =>
    indexesOf((await (await fetch(`${gateway.url}/v1/entries?limit=1000&${query}`)).json()).entries);
  const end = (await ledger.send(say("end"))).index;
  for (const filter of ["", "&reports=0", "&module=permits", "&client=0"]) {
    const forwards: number[] = [];
    for (let page = await read(`from=1${filter}`); page.length > 0 && (page[0] ?? end) < end;) {
      forwards.push(...page.filter((index) => index < end));
      page = await read(`from=${Math.max(...page) + 1}${filter}`);
    }
    const backwards: number[] = [];
    for (let page = await read(`from=-700&before=${end}${filter}`); page.length > 0;) {
      backwards.unshift(...page);
      page = await read(`from=-700&before=${page[0]}${filter}`);
    }
    t.true(forwards.length > 0);
    t.deepEqual(backwards, forwards, filter);
  }
  const refused = await (await fetch(`${gateway.url}/v1/entries?from=3&before=5`)).json();
  t.like(refused, { code: "malformed", detail: "before: it needs a negative `from`, such as from=-100" });
  const { paths } = await (await fetch(`${gateway.url}/openapi.json`)).json();
  t.true(paths["/v1/entries"].get.parameters.some(({ name }: { name: string }) => name === "before"));
});

test.serial("the first page is printed before the second is read, and a closed pipe ends the verb", async (t) => {
  const closed = Promise.withResolvers<void>();
  let laterPages = 0;
  const url = await withOnePage(t, (_, pass) => {
    if (++laterPages === 1) void closed.promise.then(pass);
  });
  const child = spawn(process.execPath, [junoEntry, "entries", "--gateway", url], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.teardown(() => void child.kill());
  await once(child.stdout, "data");
  child.stdout.destroy();
  closed.resolve();
  t.deepEqual(await once(child, "exit"), [0, null]);
});

test.serial("a listing that fails halfway ends with a line that says so", async (t) => {
  for (const output of ["table", "csv", "json", "ndjson"]) {
    const url = await withOnePage(t, (fail) => fail());
    const { code, stdout } = await runJunoHere(["entries", "--gateway", url, "-o", output]);
    t.is(code, 1);
    t.regex(stdout, /[^\n]\nINCOMPLETE: .*\n$/);
  }
});

test.serial("newest commands that do not fit into one answer are all listed", async (t) => {
  await client.sendAll(Array.from({ length: 700 }, () => say("x".repeat(4000))));
  await ledger.send(say("last"));
  t.true((await ledger.entries(-700, 700, { text: true, typed: true })).length < 700);
  const newest = indexesOf(await listed("--from=-700"));
  t.deepEqual(newest, indexesOf(await listed()).slice(-700));
});

test.serial("a pipe that closes while it is full ends the verb without an error", async (t) => {
  // The long commands of the test above are far more than a pipe holds.
  const args = [
    "entries",
    "--gateway",
    gateway.url,
    ...(await tokenFlagsFor(gateway.url)),
    "--from=-300",
    "-o",
    "json",
  ];
  const child = spawn(process.execPath, [junoEntry, ...args]);
  t.teardown(() => void child.kill());
  const errors = child.stderr.toArray();
  const exited = once(child, "exit");
  await once(child.stdout, "readable");
  child.stdout.destroy();
  t.is((await errors).join(""), "");
  t.deepEqual(await exited, [0, null]);
});
