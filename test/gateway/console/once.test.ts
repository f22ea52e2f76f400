/** The console in Chromium pays once for each intention, and shows no old figure as a current one. */

import { existsSync } from "node:fs";
import test from "ava";
import { standardSource } from "../../../client/find-source.ts";
import { postingCall } from "../../../sdk/index.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import type { Body } from "../../../wire/types.ts";
import { eventually } from "../../eventually.ts";
import { ownTokenAt } from "../as-own-user.ts";
import { startShop } from "../shop.ts";
import { executablePath } from "./launch-chromium.ts";
import { openConsole } from "./open-console.ts";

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
  t.true(await button("Call").isDisabled());
  const first = await done.innerText();
  await button("Repeat it").click();
  await done.filter({ hasNotText: first }).waitFor();
  t.is(await paid("twice"), "2");

  await sendAndReload("reloaded");
  await button("Call").click();
  await page.getByText("Waiting until").waitFor();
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

  // The gateway may have forgotten a key of yesterday.
  await sendAndReload("old");
  proxy.release();
  await page.clock.setFixedTime(Date.now() + 86_400_000);
  await button("Complete it").click();
  await page.getByText("Not sent: the earlier command may have taken effect").waitFor();
  await button("Forget").click();
  await open.waitFor({ state: "detached" });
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
