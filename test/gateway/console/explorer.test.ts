/** The console as an accountant and an auditor use it, in Chromium. The gateway gets no status from its node, as if another organisation ran it. */

import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { promisify } from "node:util";
import test from "ava";
import type { Browser, Page } from "playwright-core";
import { standardSource } from "../../../client/find-source.ts";
import { checkReceipt, openLedger, postingCall } from "../../../sdk/index.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { type RunningBooks, startBooks } from "../../books/running-books.ts";
import { junoEntry } from "../../e2e/cluster-processes.ts";
import { eventually } from "../../eventually.ts";
import { signIn } from "../as-own-user.ts";
import { executablePath, launchChromium } from "./launch-chromium.ts";

const run = existsSync(executablePath) ? test.serial : test.serial.skip;
if (!existsSync(executablePath)) console.log("the explorer is not tested: chromium is not installed");

let dir: string;
let client: RunningBooks["client"];
let url: () => string;
const stops: (() => Promise<void>)[] = [];
const memo = '=1+1 <img src="x" onerror="document.title = 1">';
const odd = `Odd/<b>?#%41 & ${"W".repeat(60)}`;
const errors: string[] = [];
let browser: Browser | undefined;
let page: Page;
let paidAt = 0;

test.before(async () => {
  ({ dir, client, url } = await startBooks((stop) => stops.push(stop)));
  await client.send(
    encodeContractCommand({ kind: "publish", path: "std/books", source: standardSource("std/books")?.text ?? "" }),
  );
  const book = { keeper: client.principal(), name: "trade" };
  await client.call("std/books", "open", { args: { book, code: "USD", decimals: 2 } });
  const posting = (ref: string, day: string, account: string, amount: string, text = "") => {
    const legs = [
      { account, amount },
      { account: "Income:Sales", amount: `-${amount}` },
    ];
    return postingCall({ ...book, decimals: 2 }, { ref, day, memo: text, legs });
  };
  const results = await client.sendAll([
    posting("PAY-1", "2016-03-01", "Assets:Bank", "1234.50", memo),
    posting("odd", "2016-03-02", odd, "0.05"),
    ...Array.from({ length: 101 }, (_, i) => posting(`FEB-${i}`, "2016-02-29", "Assets:Bank", "1.00")),
  ]);
  paidAt = results[0]?.index ?? 0;
  await openLedger(url()).books.list({ atLeast: Math.max(...results.map(({ index }) => index)) });
  browser = await launchChromium();
  page = await browser.newPage({ viewport: { width: 360, height: 640 }, timezoneId: "America/Los_Angeles" });
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => errors.push(String(error)));
  await signIn(page, url());
  await page.goto(url());
});

test.after.always(() => Promise.all([browser?.close(), ...stops.map((stop) => stop())]));

const follow = (name: string) => page.getByRole("link", { name, exact: true }).first().click();
const fits = () => page.evaluate<boolean>("document.documentElement.scrollWidth <= innerWidth");

async function search(text: string): Promise<void> {
  await page.getByLabel("Search").fill(text);
  await page.keyboard.press("Enter");
}

async function download(button: string): Promise<string> {
  const [saved] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: button }).click(),
  ]);
  return readFileSync(await saved.path(), "utf8");
}

run("a phone has the tabs on its first screen, and a node without a status shows what is known of it", async (t) => {
  await page.getByText(/^last report in entry \d+$/).waitFor();
  t.regex(await page.locator(".node").innerText(), /connected/);
  t.regex(await page.locator(".figures").innerText(), /Commit index\s+1\d\d\s.*Leader\s+unknown/s);
  t.true(((await page.getByRole("link", { name: "Receipts" }).boundingBox())?.y ?? 640) < 200);
  t.true(await fits());
});

run("a reference leads to its entry, which has a time, names, decimals and a valid receipt", async (t) => {
  await search("PAY-1");
  await page.getByRole("row", { name: "Assets:Bank 1,234.50" }).waitFor();
  await page.getByText(/^20\d\d-\d\d-\d\d [\d:.]+ UTC$/).waitFor();
  t.true(page.url().endsWith(`#/entry/${paidAt}`));
  const text = await page.locator("main").innerText();
  t.regex(text, /Signed by\s+client0.*day\s+2016-03-01\s.*Leg\(Income:Sales, -1234.50\)/s);
  t.true(text.includes(memo));
  t.is(await page.locator("main img").count(), 0);
  t.true(await fits());
  const receipt = await download("Download receipt");
  t.like(checkReceipt(await openLedger(url()).genesis(), JSON.parse(receipt)), {
    ok: true,
    value: { index: paidAt, ok: true, isResultProved: true },
  });
  await page.goBack();
  await page.locator(".node").waitFor();
  await follow("Receipts");
  await page
    .getByLabel("Check a receipt")
    .setInputFiles({ name: "r.json", mimeType: "application/json", buffer: Buffer.from(receipt) });
  t.regex(
    await page.locator(".certificate-proven").innerText(),
    /^Valid: .*"PAY-1" of 2016-03-01.*Assets:Bank 1234.50 USD.*PAY-1, 2016-03-01, .*Line\(Assets:Bank, 1234.50\)/s,
  );
});

run("an account has a statement in pages, a chart and a CSV file, and Back and reload keep the place", async (t) => {
  await follow("Books");
  await follow("trade");
  await follow("Assets:Bank");
  await page.getByRole("img", { name: "from 0.00 to 1,335.50 on 2016-03-01" }).waitFor();
  await follow("Next lines");
  await follow("2016-03-01");
  await page.waitForURL(/#\/books\/trade\/Assets:Bank\?month=2016-03$/);
  await page.reload();
  t.regex(await page.locator(".totals").innerText(), /2016-03-01\s+101.00 USD.*2016-03-31\s+1,335.50 USD/s);
  t.true(await fits());
  t.true(((await page.locator("input[type=date]").first().boundingBox())?.width ?? 0) >= 145, "the year is visible");
  const csv = await download("Download CSV");
  t.regex(
    csv,
    /Opening balance.*,101.00,\r?\n2016-03-01,PAY-1,"'=1\+1 .*,1234.50,1335.50,client0\r?\n.*Closing balance.*,1335.50,\s*$/,
  );
  await page.goBack();
  await page.getByRole("link", { name: "First lines" }).waitFor();
  t.is(await page.locator("tbody tr").count(), 2);
});

run("the search box takes an index, an account, a member and a hash, and says when it finds nothing", async (t) => {
  const { hash } = await (await fetch(`${url()}/v1/modules/std/books`)).json();
  for (const [text, heading] of [
    [String(paidAt), `Entry ${paidAt}`],
    ["@client1", "client1"],
    [hash.slice(0, 12), "std/books"],
    [String(client.principal()).slice(4, 16), "client0"],
    ["odd/<B>", `trade / ${odd}`],
  ] as const) {
    await search(text);
    await page.getByRole("heading", { name: heading, exact: true }).waitFor();
  }
  await page.reload();
  await page.getByRole("img", { name: "to 0.05" }).waitFor();
  t.true(await fits());
  await search("850.00");
  t.regex(
    await page.getByText("Nothing found").innerText(),
    /covers .* references and memos .* does not cover amounts/,
  );
});

run("a memo and a part of a reference are found, and a book has a journal and balances of a period", async (t) => {
  await search("ONERROR");
  await page.waitForURL(new RegExp(`#/entry/${paidAt}$`));
  await search("eb-10");
  await page.getByRole("link", { name: "FEB-100" }).waitFor();
  await page.goto(`${url()}/#/books/trade?from=2016-03-01`);
  await page.getByRole("row", { name: "Assets:Bank 101.00 1,234.50 0.00 1,335.50" }).waitFor();
  t.true(await fits());
  await follow("Journal");
  await page.getByRole("row", { name: /PAY-1 .*signed by client0/ }).waitFor();
  t.true(await fits());
  t.regex(await download("Download CSV"), /signers\nPAY-1,2016-03-01,Assets:Bank,1234.50,USD,.*Z,client0\n/);
  t.regex(await download("For hledger"), /\n2016-03-01 \(PAY-1\) .*\n +Assets:Bank +1234.50 USD\n/);
});

run("on a phone, the balances of a period have whole names and all their amounts", async (t) => {
  await page.goto(`${url()}/#/books/trade?from=2016-02-01&at=2016-03-31`);
  const row = page.getByRole("row", { name: "Assets:Bank 0.00 1,335.50 0.00 1,335.50" });
  const [name, closing] = await Promise.all([
    row.getByRole("link").boundingBox(),
    row.getByRole("cell").last().boundingBox(),
  ]);
  t.true(Number(name?.height) < 25, "one line");
  t.true(Number(closing?.x) + Number(closing?.width) <= 360);
  t.true(await page.locator(".rows").evaluate((rows) => rows.scrollWidth <= rows.clientWidth));
});

run("Earlier and Later lead through the log without a repeat or an empty page, also with a filter", async (t) => {
  const shown = async (): Promise<number[]> => (await page.locator(".entry-index").allInnerTexts()).map(Number);
  const links = (): Promise<string[]> => page.locator(".pager a").allInnerTexts();
  const turn = async (name: string, old: readonly number[]): Promise<number[]> => {
    await follow(name);
    return eventually("the next page", async () => {
      const now = await shown();
      return now.length > 0 && now[0] !== old[0] ? now : undefined;
    });
  };
  for (const [query, filter] of [
    ["", { reports: false }],
    ["?module=std/books", { module: "std/books" }],
    ["?by=client0&reports=1", { client: 0 }],
  ] as const) {
    const all = (await openLedger(url()).entries(1, 1000, filter)).map(({ index }) => index).reverse();
    await page.goto(`${url()}/#/receipts`);
    await page.getByLabel("Check a receipt").waitFor();
    await page.goto(`${url()}/#/log${query}`);
    await page.locator(".entry").first().waitFor();
    const pages = [await shown()];
    for (let i = 0; i < 3; i++) pages.push(await turn("Earlier", pages[i] ?? []));
    t.deepEqual(pages.flat(), all);
    t.deepEqual(await links(), ["Oldest", "Later", "Newest"], "the oldest page");
    for (const i of [2, 1, 0]) t.deepEqual(await turn("Later", pages[i + 1] ?? []), pages[i]);
    t.deepEqual(await links(), ["Oldest", "Earlier", "Newest"], "the newest page");
  }
  t.is((await fetch(`${url()}/v1/entries?before=5`)).status, 400);
});

run("the keyboard keeps its place after a search, a download and a change of the month", async (t) => {
  const focused = page.locator(":focus");
  await search("Assets:Bank");
  await page.locator(".totals").waitFor();
  await page.getByLabel("Search").and(focused).waitFor();
  await page.goto(`${url()}/#/books/trade/Assets:Bank?month=2016-03`);
  await page.getByRole("link", { name: "Month before" }).press("Enter");
  await page.getByText("Closing balance, 2016-02-29").waitFor();
  await page.getByRole("link", { name: "Month before" }).and(focused).waitFor();
  const button = page.getByRole("button", { name: "Download CSV" });
  await Promise.all([page.waitForEvent("download"), button.press("Enter")]);
  await t.notThrowsAsync(button.and(page.locator(":enabled:focus")).waitFor());
});

run("a table is filtered by a member's name and a day, and wrong addresses get a reason", async (t) => {
  await page.goto(`${url()}/#/tables/std/books.accounts?where={"owner":"@client0"}`);
  await page.getByRole("row", { name: "Income:Sales" }).waitFor();
  await page.getByLabel("Column").selectOption("owner");
  await page.getByLabel("Equals").fill("client1");
  await page.keyboard.press("Enter");
  await page.getByText("no rows, as of entry").waitFor();
  await page.goBack();
  await page.getByRole("row", { name: "Income:Sales" }).waitFor();
  await page.getByLabel("Column").selectOption("latest");
  await page.getByLabel("Equals").fill('{"$":"Just","0":"2016-03-01"}');
  await page.keyboard.press("Enter");
  await page.getByText(/^\{"owner".*"latest"/).waitFor();
  t.regex(await page.locator("tbody").innerText(), /Assets:Bank.*client0.*1,335.50\s+102\s+2016-03-01/s);
  for (const [address, reason] of [
    ["entry/999999", "The log does not reach entry 999,999 yet."],
    ["books/trade/None", 'has no account "None"'],
    ["books/trade/Assets:Bank?month=March", "expected a month"],
    ["tables/std/books.accounts?where={", "where is not JSON"],
    ["log?by=nobody", 'No client is called "nobody".'],
    ["%", "no view with this address"],
  ] as const) {
    await page.goto(`${url()}/#/${address}`);
    await page.getByRole("alert").filter({ hasText: reason }).waitFor();
  }
});

run("each download has the state of the screen, although postings have arrived since it was drawn", async (t) => {
  const book = { keeper: client.principal(), name: "trade", decimals: 2 };
  const legs = [
    { account: "Assets:Bank", amount: "7.00" },
    { account: "Income:Late", amount: "-7.00" },
  ];
  for (const [i, address] of ["/Assets:Bank?month=2016-03", "?view=journal", "", "?from=2016-03-01"].entries()) {
    await page.goto(`${url()}/#/books/trade${address}`);
    await page.reload();
    const before = await download("Download CSV");
    await client.sendAll(
      ["2016-01-05", "2016-03-05"].map((day) => postingCall(book, { ref: `${day}/${i}`, day, legs })),
    );
    t.is(await download("Download CSV"), before, address);
    await page.reload();
    t.not(await download("Download CSV"), before, address);
  }
});

run("the demo's panels go when the demo is turned off, and a gateway without floods offers none", async (t) => {
  await follow("Cluster");
  const line = page.getByLabel("Command", { exact: true });
  await line.waitFor();
  t.is(await page.locator(".flood").count(), 0);
  await promisify(execFile)(process.execPath, [junoEntry, "demo", "off", "--dir", dir]);
  await line.waitFor({ state: "detached" });
  t.is(await page.locator(".accounts").count(), 0);
  t.deepEqual(errors, []);
});
