/** A cluster with the `std/books` of version 0.4 keeps working, and upgrades by the steps of docs/operating/upgrading.md. */

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import test from "ava";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { openLedger, postingCall } from "../../sdk/index.ts";
import type { LogIndex } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { eventually } from "../e2e/cluster-processes.ts";
import { posting } from "./read-sheet.ts";
import { startBooks } from "./running-books.ts";
import { verbsOf } from "./verbs-of.ts";

const running = await startBooks(test.after.always, 4);
const { dir, at, url, client } = running;
const { books, must } = verbsOf(running);
const reader = openLedger(url()).books;
const day = ["--day", "2026-01-30"];

async function juno(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runJunoHere([...args, "--dir", dir]);
  if (code !== 0) throw new Error(`${args.join(" ")}: ${code} ${stdout} ${stderr}`);
  return stdout;
}

async function together(file: string, ...args: string[]): Promise<void> {
  await must(...args, "--cosigner", "client2", "--out", at(file));
  for (const id of ["0", "2"]) await juno("contract", "sign", at(file), "--client", id);
  await juno("contract", "submit", at(file));
  await reader.list({ atLeast: (await client.send("ObserveAccounts")).index });
}

test.serial("under rules 4, books work with the released module", async (t) => {
  await must("open", "trade", "--currency", "EUR");
  await together("south.json", "account", "trade", "South", "--owner", "client2");
  await must("post", "trade", "1", "South=5", "Sales=-5", ...day);
  writeFileSync(at("sorted.csv"), "ref,date,account,amount\n1,2026-01-30,Sales,-5\n1,2026-01-30,South,5");
  t.regex(await must("import", "trade", at("sorted.csv")), /0 new, 1 already/);
  t.regex((await books("reverse", "trade", "1", "--day", "2026-01-29")).stderr, /cannot be earlier/);
  t.regex((await books("debits", "trade", "Sales", "anyone")).stderr, /of version 0\.4/);
  t.regex(await must("statement", "trade", "South", "-o", "csv", "--signers"), /,5\.00,client0\n/);
  writeFileSync(at("receipt.json"), await must("receipt", "trade", "1"));
  t.regex(await juno("verify", at("receipt.json")), /leg +5\.00 EUR {2}South.*balance = 5\.00/s);
});

test.serial("a name stays with its first book, whichever keeper's key is the lower one", async (t) => {
  for (const [first, second] of [
    ["0", "2"],
    ["2", "0"],
  ] as const) {
    await must("open", `of${first}`, "--currency", "EUR", "--client", first);
    await must("open", `of${first}`, "--currency", "USD", "--client", second);
    t.is((await reader.balances(`of${first}`)).book.code, "EUR");
    t.regex(await must("balances", `of${first}`, "--client", "1"), /in EUR/);
  }
});

test.serial("import, post and reverse work without the routes that a gateway of version 0.4 lacks", async (t) => {
  await using proxy = createServer((request, response) => {
    get(`${url()}${request.url?.replace(/\/(journal|references)\?/, "/absent?")}`, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const old = verbsOf({ ...running, url: () => `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` });
  await old.must("post", "of0", "1", "Cash=5", "Sales=-5", ...day);
  writeFileSync(at("two.csv"), "ref,date,from,to,amount\n1,2026-01-30,Sales,Cash,5\n2,2026-01-30,Sales,Cash,7");
  const { stdout, stderr } = await old.books("import", "of0", at("two.csv"));
  t.is(stdout, "2 postings: 1 new, 1 already in the book, 0 refused.\n");
  t.regex(stderr, /warning: the book is not searched/);
  await old.must("reverse", "of0", "1", ...day);
  t.regex(await old.must("balances", "of0"), /Cash +7\.00/);
  t.regex((await old.books("export", "of0")).stderr, /needs a gateway of version 0\.5/);
});

test.serial("after the admins' upgrade, old postings stay, and a debt needs both sides", async (t) => {
  const check = () => juno("contract", "publish", "std/books", "--check");
  t.regex(await check(), /can follow version/);
  await juno("rules", "5");
  t.regex(await check(), /can follow version/);
  const key = JSON.parse(readFileSync(at("genesis.json"), "utf8")).admins[0].publicKey;
  await juno("contract", "publish", "std/books", "--keys", key, "--until", "5000000", "--out", at("books.json"));
  await juno("contract", "sign", at("books.json"), "--key", at("admin0/key.pem"));
  await juno("contract", "submit", at("books.json"));
  t.regex(await check(), /published already/);
  await must("open", "trade", "--currency", "EUR", "--client", "1");
  const { book } = await reader.balances("trade");
  t.is(book.keeper, client.principal());
  t.is((await reader.balances("of2")).book.code, "EUR");
  const [sorted] = await client.sendAll([postingCall(book, posting("1", "2026-01-30", "-5", "", "Sales", "South"))]);
  t.is(sorted?.fault?.name, "AlreadyPosted");
  t.regex((await books("reverse", "trade", "1", ...day, "--client", "2")).stderr, /NotOwner/);
  t.regex((await books("post", "trade", "2", "South=7", "Sales=-7", ...day)).stderr, /NotOwner/);
  await together("reversal.json", "reverse", "trade", "1", ...day);
  t.regex(
    await must("statement", "trade", "South", "-o", "csv", "--signers"),
    /,5\.00,client0\n.*,0\.00,"client0, client2"\n/,
  );
});

test.serial("the first book of a name is also found in a volume", async (t) => {
  const { index: opened } = await client.send("ObserveAccounts");
  const checkpoint = await running.checkpointPast(opened);
  await running.restart(() => {
    const results = openResults(at("gateway/results.sqlite"), accepted(readGenesisFile(at("genesis.json"))).clusterId);
    while (results.prune(checkpoint as LogIndex));
    t.true(results.first > opened);
    results.close();
  });
  await eventually("the gap to close", async () => running.notes.find((note) => /entries are fetched/.test(note)));
  for (const name of ["of0", "of2"]) t.is((await openLedger(url()).books.balances(name)).book.code, "EUR");
});
