/** The console in Chromium pays once for each intention, and shows no old figure as a current one. */

import { existsSync } from "node:fs";
import test from "ava";
import type { Page } from "playwright-core";
import { standardSource } from "../../../client/find-source.ts";
import { postingCall } from "../../../sdk/index.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import type { Body } from "../../../wire/types.ts";
import { eventually } from "../../eventually.ts";
import { ownTokenAt, signIn } from "../as-own-user.ts";
import type { HoldingProxy } from "../holding-proxy.ts";
import { startShop } from "../shop.ts";
import { executablePath, newTab } from "./launch-chromium.ts";
import { openConsole, openWithFlood } from "./open-console.ts";

const run = existsSync(executablePath) ? test.serial : test.serial.skip;
if (!existsSync(executablePath)) console.log("the console is not tested: chromium is not installed");

const isCommand = ({ $case }: Body): boolean => $case === "command" || $case === "commandBatch";

run("a double click, a reload and a later repeat each pay as often as they say", async (t) => {
  const { url, ask, proxy, page, button } = await openConsole(t, await startShop(t));
  const paid = async (to: string) =>
    (await ask("/v1/query", { module: "shop", expression: `get paid["${to}"] or 0` })).value;
  const done = page.locator("form .said-good");
  const open = page.getByText("has no known result");
  const fill = async (to: string): Promise<void> => {
    await page.locator("summary", { hasText: "pay(" }).click();
    await page.getByLabel("to", { exact: true }).fill(to);
    await page.getByLabel("n", { exact: true }).fill("1");
  };
  /** The validator gets the command only after `proxy.release`, and the page is reloaded meanwhile. */
  const sendAndReload = async (to: string): Promise<void> => {
    await page.getByLabel("to", { exact: true }).fill(to);
    proxy.hold(isCommand);
    await button("Call").click();
    await eventually("the command", async () => proxy.held()[0]);
    await page.reload();
    await open.waitFor();
    await fill(to);
  };
  await page.goto(`${url}/#/contracts/shop`);
  await fill("twice");
  await page.getByLabel("most gas").fill("5,0");
  await button("Call").click();
  await page.getByText("Not sent: most gas").waitFor();
  await page.getByLabel("most gas").fill("100000");

  // The second click comes after the result of the first.
  await button("Call").click();
  await done.waitFor();
  await page.mouse.down();
  await page.mouse.up();
  await page.getByLabel("n", { exact: true }).press("Enter");
  await done.filter({ hasText: "not repeated" }).waitFor();
  t.is(await paid("twice"), "1");
  const repeated = done.filter({ hasNotText: "not repeated" });
  await button("Repeat it").press("Enter");
  await repeated.waitFor();
  await page.keyboard.press("Enter");
  await button("Call").click();
  await done.filter({ hasText: "not repeated" }).waitFor();
  t.is(await paid("twice"), "2");
  await button("Repeat it").click();
  await repeated.waitFor();
  await page.mouse.down();
  await page.mouse.up();
  await button("Call").click();
  await done.filter({ hasText: "not repeated" }).waitFor();
  t.is(await paid("twice"), "3");

  await sendAndReload("reloaded");
  await page.getByLabel("most gas").fill("200000");
  await button("Call").click();
  await page.locator("form").getByText("Waiting until").waitFor();
  proxy.release();
  t.regex(await done.innerText(), /result of your earlier command/);
  await open.waitFor({ state: "detached" });
  t.is(await paid("reloaded"), "1");

  await sendAndReload("later");
  proxy.release();
  await eventually("the payment", async () => (await paid("later")) === "1" || undefined);
  await button("Call").click();
  t.regex(await done.innerText(), /result of your earlier command/);
  t.is(await paid("later"), "1");
  await button("Repeat it").click();
  await done.filter({ hasNotText: "earlier" }).waitFor();
  t.is(await paid("later"), "2");

  // After Forget, the form uses its key for as long as the gateway knows it.
  await sendAndReload("forgotten");
  proxy.release();
  await button("Forget").click();
  await button("Repeat it").waitFor();
  await button("Call").click();
  t.regex(await done.innerText(), /result of your earlier command/);
  t.is(await paid("forgotten"), "1");

  // The gateway may have forgotten a key of yesterday.
  await sendAndReload("old");
  proxy.release();
  await page.clock.setFixedTime(Date.now() + 86_400_000);
  await button("Complete it").click();
  await page.locator("form").getByText("Not sent: the earlier command may have taken effect").waitFor();
  await button("Forget").and(page.locator(":enabled")).click();
  await button("Call").click();
  await page.locator("form :is(.said-good, .said-bad)").waitFor();
  t.is(await paid("old"), "2");
  t.is(await page.locator(".open-command.lag").count(), 0);
});

const accounts = ["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 9000000%1"];

/** Sends from the command line, and reloads the page before the result. The proxy still holds the command afterwards. */
async function leaveOpen(page: Page, proxy: HoldingProxy, command: string): Promise<void> {
  proxy.hold(isCommand);
  await page.getByLabel("Command", { exact: true }).fill(command);
  await Promise.all([page.waitForRequest(/v1\/commands/), page.keyboard.press("Enter")]);
  await page.reload();
  await page.locator(".open-command", { hasText: command }).waitFor();
}

run("Complete it in two tabs pays once, also if one tab has the result before the other one's click", async (t) => {
  const { url, owner, proxy, page, button } = await openWithFlood(t);
  await owner.sendAll(accounts);
  await page.goto(url);
  await leaveOpen(page, proxy, "transfer(Acct1->Acct2, 500%1)");
  const other = await newTab(page.context());
  await signIn(other, url);
  await other.addInitScript("AbortSignal.timeout = () => new AbortController().signal");
  await other.goto(`${url}/#/receipts`);
  const late = other.getByRole("button", { name: "Complete it" });
  await late.waitFor();
  // The second tab is drawn again only when one of its reads ends.
  const held = new Set<string>();
  await other.route(/v1\/(cluster|members)/, (route) => held.add(route.request().url()));
  await eventually("both reads", () => held.size === 2);
  proxy.release();
  await button("Complete it").click();
  await page.locator(".open-command").getByText("Success at index").waitFor();
  await late.click();
  await other.getByText("Success at index").waitFor();
  t.is((await owner.send("ObserveAccount Acct2")).text, "Just (500 % 1)");
});

run("Prepare in two tabs funds Acct1 once, and again when both have shown the funds and their end", async (t) => {
  const { url, owner, page, button } = await openWithFlood(t);
  const name = "Prepare Acct1 and Acct2";
  await page.goto(url);
  const other = await newTab(page.context());
  await signIn(other, url);
  await other.addInitScript("AbortSignal.timeout = () => new AbortController().signal");
  await other.goto(url);
  const late = other.getByRole("button", { name });
  await late.waitFor();
  const balance = async () => (await owner.send("ObserveAccount Acct1")).text;
  /** The second tab is not drawn again while the first one's command is open. */
  const prepareInFirstTab = async (): Promise<() => void> => {
    const held = new Set<string>();
    const { promise, resolve } = Promise.withResolvers<void>();
    await other.route(/v1\/(cluster|members|accounts|entries)/, (route) => {
      held.add(new URL(route.request().url()).pathname);
      return promise.then(() => route.continue());
    });
    await eventually("all reads", () => held.size === 4);
    await button(name).click();
    await button(name).waitFor({ state: "detached" });
    await eventually("the end of the open command", () => other.evaluate<boolean>("localStorage.length === 0"));
    return resolve;
  };
  const spendFunds = async (): Promise<void> => {
    await late.waitFor({ state: "detached" });
    await owner.send("transfer(Acct1->Acct2, 100000000%1)");
    await late.waitFor();
  };

  const release = await prepareInFirstTab();
  await late.click();
  await other.locator(".flood .said-good").waitFor();
  t.is(await balance(), "Just (100000000 % 1)");
  release();

  await spendFunds();
  (await prepareInFirstTab())();
  await spendFunds();
  await Promise.all([other.waitForResponse(/v1\/(commands|batch)/), late.click()]);
  t.is(await balance(), "Just (100000000 % 1)");
});

run("Prepare funds Acct1 once across a reload and with Enter held, and a double click floods once", async (t) => {
  const { url, owner, proxy, page, button } = await openWithFlood(t);
  const prepare = button("Prepare Acct1 and Acct2");
  await page.goto(url);
  proxy.hold(isCommand);
  await prepare.click();
  await eventually("the commands", async () => proxy.held()[0]);
  await page.reload();
  await prepare.waitFor();
  // The button stays after its result, until the page reads the balances.
  await page.route("**/v1/accounts**", (route) => route.abort());
  await prepare.press("Enter");
  await page.keyboard.down("Enter");
  proxy.release();
  await page.locator(".flood .said-good").waitFor();
  for (let i = 0; i < 3; i++) await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await page.unrouteAll();
  await prepare.waitFor({ state: "detached" });
  t.is((await owner.send("ObserveAccount Acct1")).text, "Just (100000000 % 1)");

  await button("Flood 1,000").click();
  await page.locator(".flood-report").waitFor();
  await page.mouse.down();
  await page.mouse.up();
  await button("Close the report").click();
  t.true(await button("Flood 1,000").isEnabled());
  t.is((await owner.send("ObserveAccount Acct2")).text, "Just (1000 % 1)");
});

run("a double click forgets one open command, and Complete it shows a result as its form does", async (t) => {
  const { url, owner, publish, proxy, page, button } = await openWithFlood(t);
  await owner.sendAll(accounts);
  await publish("names", "command show (who : Principal, day : Time) = (who, day)");
  await page.goto(`${url}/#/contracts/names`);
  await page.locator("summary", { hasText: "show(" }).click();
  await page.getByLabel("who").fill("client0");
  await page.getByLabel("day").fill("2016-03-01");
  proxy.hold(isCommand);
  await button("Call").click();
  await eventually("the call", async () => proxy.held()[0]);
  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  for (const to of ["Acct2, 1", "Acct2, 2", "Nope, 3"]) await leaveOpen(page, proxy, `transfer(Acct1->${to}%1)`);
  proxy.release();
  const rowOf = (hasText: string) => page.locator(".open-command", { hasText });
  const press = (row: string, name: string) => rowOf(row).getByRole("button", { name }).press("Enter");

  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    t.true(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
  }
  await rowOf("1%1").getByRole("button", { name: "Forget" }).dblclick({ delay: 50 });
  await rowOf("1%1").getByRole("button", { name: "Close" }).dblclick({ delay: 50 });
  await page.reload();
  await rowOf("2%1").waitFor();
  t.is(await page.getByText("has no known result").count(), 3);

  await press("2%1", "Complete it");
  t.regex(await rowOf("2%1").locator(".said-good").innerText(), /Success at index \d+ after .*, node 0 agrees/);
  t.is(await page.evaluate("getComputedStyle(document.activeElement).outlineStyle"), "solid");
  await rowOf("Nope").getByRole("button", { name: "Complete it" }).click();
  await rowOf("Nope").getByText("Refused: the account Nope does not exist").waitFor();
  t.is(await page.evaluate("getComputedStyle(document.activeElement).outlineStyle"), "solid");
  await press("names.show", "Complete it");
  await rowOf("names.show").getByText("[client0, 2016-03-01]").waitFor();
  await press("Nope", "Close");
  await rowOf("Nope").waitFor({ state: "detached" });
  t.is(await page.locator(".open-command").count(), 2);
  await page.getByRole("link", { name: "Receipts" }).click();
  await page.getByLabel("Check a receipt").waitFor();
  t.is(await page.locator(".open-command").count(), 0);
});

run("a result that arrives after its form has left the page stays an open command", async (t) => {
  const { url, owner, proxy, page, button } = await openWithFlood(t);
  await page.goto(url);
  proxy.hold(isCommand);
  await page.getByLabel("Command", { exact: true }).fill("CreateAccount Acct1");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Receipts" }).click();
  await page.getByLabel("Check a receipt").waitFor();
  proxy.release();
  await button("Complete it").click();
  await page.getByText('Created Account: "Acct1"').waitFor();
  t.true((await owner.send("ObserveAccount Acct1")).ok);
});

run("each view that polls marks its figures from a failed read until a read succeeds", async (t) => {
  const { url, owner, page } = await openWithFlood(t);
  await owner.sendAll(accounts);
  await owner.call("shop", "pay", { args: { to: "somebody", n: 5 } });
  const mark = page.getByRole("alert").filter({ hasText: "The figures below may be old" });
  for (const [address, figure, route] of [
    ["cluster", page.getByRole("cell", { name: "9,000,000" }), "accounts"],
    ["tables/shop.paid", page.getByRole("cell", { name: "somebody" }), "tables"],
    ['tables/shop.paid?row=["somebody"]', page.locator(".row-history li"), "entries"],
    ["contracts/shop", page.getByRole("link", { name: "tariff" }), "modules"],
    ["log", page.locator(".entry").first(), "entries"],
    ["members", page.getByRole("link", { name: "client0" }), "members"],
  ] as const) {
    await page.goto(`${url}/#/${address}`);
    await figure.waitFor();
    await page.route(new RegExp(`/v1/${route}`), (request) => request.abort());
    t.regex(await mark.innerText(), /The gateway does not answer/, address);
    t.is(await page.locator("main.stale").count(), 1);
    t.true(await figure.isVisible());
    await page.unrouteAll();
    await mark.waitFor({ state: "detached" });
  }
});

run("Show and Enter read again, a failed search says so, and so does an old figure", async (t) => {
  const { url, ask, owner, proxy, page, button } = await openConsole(t, await startShop(t));
  const source = standardSource("std/books")?.text ?? "";
  await owner.send(encodeContractCommand({ kind: "publish", path: "std/books", source }));
  const book = { keeper: owner.principal(), name: "trade" };
  await owner.call("std/books", "open", { args: { book, code: "USD", decimals: 2 } });
  const legs = [
    { account: "Bank", amount: "11.11" },
    { account: "Sales", amount: "-11.11" },
  ];
  const post = (ref: string) => owner.send(postingCall({ ...book, decimals: 2 }, { ref, day: "2016-03-01", legs }));
  const postAndWait = async (ref: string) => ask(`/v1/books?atLeast=${(await post(ref)).index}`);
  const figure = (text: string) => page.getByText(text).first().waitFor();
  const search = async (text: string): Promise<void> => {
    await page.getByLabel("Search").fill(text);
    await page.getByLabel("Search").press("Enter");
  };

  await postAndWait("PAY-1");
  // The link that `juno up` prints on other systems than Linux.
  const token = (await ownTokenAt(url)) ?? "secret";
  await page.goto(`${url}/#token=${token}`);
  await page.waitForURL(`${url}/#/`);
  t.is(await page.evaluate("sessionStorage.getItem('juno-token')"), token);
  await page.goto(`${url}/#/books/trade/Bank?month=2016-03`);
  await figure("11.11");
  for (const [ref, closing] of [
    ["PAY-2", "22.22"],
    ["PAY-3", "33.33"],
  ]) {
    await postAndWait(ref);
    await button("Show").click();
    await figure(closing);
  }

  await search("PAY-4");
  await figure("Nothing found");
  const { index } = await postAndWait("PAY-4");
  await search("PAY-4");
  await page.waitForURL(/#\/entry\/\d+$/);
  t.true(Number(page.url().split("/").at(-1)) <= index);

  await page.route("**/v1/books**", (route) => route.abort());
  await search("PAY-2");
  await figure("The search is incomplete");
  t.is(await page.getByText("Nothing found").count(), 0);
  await page.unrouteAll();

  proxy.cut("close");
  await post("PAY-5");
  await page.goto(`${url}/#/books/trade/Bank?month=2016-03`);
  await figure("This gateway reaches 0 of 1 validator.");
  await page.reload();
  await figure("44.44");
  t.is(await page.getByText("may be out of date").count(), 1);
  proxy.cut(undefined);
  await figure("55.55");
  t.is(await page.locator(".lag").count(), 0);
});
