/** A cluster with the `std/books` of version 0.4 stays readable, and upgrades by the steps of docs/operating/upgrading.md. */

import { rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { openLedger, postingCall } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { LogIndex } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { eventually } from "../eventually.ts";
import { followSection } from "../pages/operator.ts";
import { newReader } from "../pages/reader.ts";
import { publish } from "../state-machine/keyed-ledger.ts";
import { released } from "../state-machine/released/sources.ts";
import { posting } from "./read-sheet.ts";
import { startBooks } from "./running-books.ts";
import { openByCall, verbsOf } from "./verbs-of.ts";
import "../gateway/as-own-user.ts";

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
  await client.send("ObserveAccounts");
}

test.serial("verbs read the books of the released module, and neither publish it nor write to it", async (t) => {
  t.regex((await books("open", "trade", "--currency", "EUR")).stderr, /rules 4 do not know today's std\/books/);
  await client.send(encodeContractCommand(publish(released("books-of-0.4"))));
  await openByCall(running, 0, "trade", "EUR");
  const { book } = await reader.balances("trade");
  await client.sendAll([postingCall(book, posting("1", "2026-01-30", "5", "", "South", "Sales"))]);
  writeFileSync(at("sorted.csv"), "ref,date,account,amount\n1,2026-01-30,Sales,-5\n1,2026-01-30,South,5");
  t.regex(await must("import", "trade", at("sorted.csv"), "--check"), /0 new, 1 already/);
  for (const words of [
    ["open", "other", "--currency", "EUR"],
    ["import", "trade", at("sorted.csv")],
    ["post", "trade", "2", "South=7", "Sales=-7", ...day],
    ["post", "trade", "2", "South=7", "Sales=-7", ...day, "--cosigner", "client2", "--out", at("post.json")],
  ]) {
    const { code, stderr } = await books(...words);
    t.is(code, 1);
    t.regex(stderr, /std\/books has a known fault/);
  }
  t.regex(await must("statement", "trade", "South", "-o", "csv", "--signers"), /,5\.00,client0\n/);
  writeFileSync(at("receipt.json"), await must("receipt", "trade", "1"));
  t.regex(await juno("verify", at("receipt.json")), /leg +5\.00 EUR {2}South.*balance = 5\.00/s);
});

test.serial("a name stays with its first book, whichever keeper's key is the lower one", async (t) => {
  for (const [first, second] of [
    ["0", "2"],
    ["2", "0"],
  ] as const) {
    await openByCall(running, Number(first), `of${first}`, "EUR");
    await openByCall(running, Number(second), `of${first}`, "USD");
    t.is((await reader.balances(`of${first}`)).book.code, "EUR");
    t.regex(await must("balances", `of${first}`, "--client", "1"), /in EUR/);
  }
});

test.serial("after the admins' upgrade, old postings stay, and a debt needs both sides", async (t) => {
  const check = () => juno("contract", "publish", "std/books", "--check");
  t.regex(await check(), /can follow version/);
  await juno("rules", "5");
  t.regex(await check(), /can follow version/);
  const admin = newReader();
  t.teardown(() => rmSync(admin.root, { recursive: true }));
  symlinkSync(dir, join(admin.folder, "juno-data"));
  await followSection(t, admin, ["upgrading.md", "A module of the admins"]);
  t.regex(await check(), /published already/);
  await openByCall(running, 1, "trade", "EUR");
  const { book } = await reader.balances("trade");
  t.is(book.keeper, client.principal());
  t.is((await reader.balances("of2")).book.code, "EUR");
  const [sorted] = await client.sendAll([postingCall(book, posting("1", "2026-01-30", "-5", "", "Sales", "South"))]);
  t.is(sorted?.fault?.name, "AlreadyPosted");
  t.regex((await books("reverse", "trade", "1", "--day", "2026-01-29")).stderr, /cannot be earlier/);
  await together("south.json", "account", "trade", "South", "--owner", "client2");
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
