/** The console of `juno up` in Chromium. gateway/console has its other tests. */
import { join } from "node:path";
import test from "ava";
import type { Page } from "playwright-core";
import { openClientOf } from "../../client/open-client.ts";
import { patient } from "../e2e/cluster-processes.ts";
import { openConsoleOfUp } from "../gateway/console/console-of-up.ts";
import { executablePath } from "../gateway/console/launch-chromium.ts";

const stack = new AsyncDisposableStack();
let dir: string;
let errors: readonly string[];
let page: Page;

const run = executablePath === "" ? test.serial.skip : test.serial;
if (executablePath === "") console.log("the console is not tested: chromium is not installed");

test.before(async () => {
  ({ dir, errors, page } = await openConsoleOfUp(stack, patient));
});

test.after.always(() => stack.disposeAsync());

run("shows four nodes, one of them as the leader", async (t) => {
  await page.locator(".node-leader").waitFor();
  t.is(await page.locator(".node").count(), 4);
  await page.getByText("All nodes work").waitFor();
});

run("sends a typed command", async (t) => {
  await page.getByLabel("Command", { exact: true }).fill("CreateAccount Acct1");
  await page.keyboard.press("Enter");
  t.regex(await page.getByText(/Created Account: "Acct1" at index/).innerText(), /nodes \d and \d agree/);
});

run("a row of the ledger leads to its certificate, and the text of others stays text", async (t) => {
  const opened = await openClientOf(join(dir, "client1", "config.toml"), {});
  if (!opened.ok) return t.fail(opened.reason);
  await opened.value.client.send('<img src="x" onerror="document.title = 1">');
  await opened.value.client.close();
  await page.getByRole("link", { name: "<img src" }).first().click();
  t.regex(await page.getByText("validators signed").innerText(), /^Committed: a quorum of 3 /);
  t.regex(await page.title(), /^entry \/ \d+ · Juno$/);
  t.is(await page.locator("main img").count(), 0);
});

run("fits on a phone, and the browser logs no error", async (t) => {
  t.true(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
  t.deepEqual(errors, []);
});
