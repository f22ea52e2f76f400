/** The console in Chromium gives the true reason when something is refused or waits, and accepts what it shows itself. */
import { existsSync } from "node:fs";
import test from "ava";
import { standardSource } from "../../../client/find-source.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import type { Body } from "../../../wire/types.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { askAt, tokenFor } from "../configured-gateway.ts";
import { executablePath } from "./launch-chromium.ts";
import { openWithFlood } from "./open-console.ts";
import "../as-own-user.ts";

const run = existsSync(executablePath) ? test.serial : test.serial.skip;
if (!existsSync(executablePath)) console.log("the console is not tested: chromium is not installed");

const isCommand = ({ $case }: Body): boolean => $case === "command" || $case === "commandBatch";

run("the demo's panels say what waits and what is missing, and the headline shows read-only mode", async (t) => {
  const { url, dir, proxy, page, button } = await openWithFlood(t);
  await page.goto(url);
  proxy.hold(isCommand);
  await button("Prepare Acct1 and Acct2").press("Enter");
  await page.locator(".flood").getByText("Waiting until enough validators agree").waitFor();
  proxy.release();
  await button("Prepare Acct1 and Acct2").waitFor({ state: "detached" });
  t.is(
    await page
      .locator(".flood :focus")
      .evaluate((one) => one.ownerDocument.defaultView.getComputedStyle(one).outlineStyle),
    "solid",
  );

  const line = page.getByLabel("Command", { exact: true });
  const send = (command: string) => line.fill(command).then(() => line.press("Enter"));
  await send("transfer(Acct1->Nope, 1%1)");
  await page.getByText("Refused: the account Nope does not exist").waitFor();
  proxy.hold(isCommand);
  await send("ObserveAccounts");
  await line.fill("typed meanwhile");
  proxy.release();
  t.regex(await page.getByLabel("Result").innerText(), /Acct1: 1.0e8\nAcct2: 0/);
  t.is(await line.inputValue(), "typed meanwhile");

  let floods = 0;
  page.on("request", (request) => request.url().endsWith("/v1/flood") && floods++);
  await button("Flood 1,000,000").click();
  await button("Stop the flood").click({ position: { x: 20, y: 10 } });
  await page.getByText(/^Stopped after/).waitFor();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });

  t.is((await runJunoHere(["readonly", "on", "an audit", "--dir", dir])).code, 0);
  await page.locator(".health-warning", { hasText: "Read-only: an audit" }).waitFor();
  t.is(floods, 1);
});

run("the panel Flood says that another tab ends a flood, and drops a refusal when read-only mode ends", async (t) => {
  const { url, dir, proxy, page, button } = await openWithFlood(t);
  const follow = (name: string) => page.getByRole("link", { name, exact: true }).click();
  const panel = page.getByRole("region", { name: "Flood" });
  await page.goto(url);
  for (const name of ["Prepare Acct1 and Acct2", "Flood 1,000"]) {
    t.is((await runJunoHere(["readonly", "on", "an audit", "--dir", dir])).code, 0);
    await page.locator(".health-warning", { hasText: "Read-only" }).waitFor();
    await button(name).click();
    await panel.getByText("an audit").waitFor();
    t.is((await runJunoHere(["readonly", "off", "--dir", dir])).code, 0);
    await panel.getByText("an audit").waitFor({ state: "detached" });
    await button(name).click();
    await panel.locator(".said-good, .flood-report").waitFor();
  }

  proxy.hold(isCommand);
  await button("Flood 5,000").click();
  await panel.getByText("Leaving this tab ends the flood").waitFor();
  await follow("Members");
  const notice = page.getByText("Stopped after 0 results: leaving the tab Cluster ends a flood");
  await notice.waitFor();
  await button("Close").click();
  await notice.waitFor({ state: "detached" });
});

run("a contract's forms name their signer, and its filter and its example accept what the page shows", async (t) => {
  const { url, owner, page, button } = await openWithFlood(t);
  const source = standardSource("std/money")?.text ?? "";
  await owner.send(encodeContractCommand({ kind: "publish", path: "std/money", source }));
  const u = { issuer: owner.principal(), code: "USD" };
  for (const [i, name] of ["main", 'rent, "old" (2016)'].entries())
    await owner.call("std/money", "issue", { args: { u, to: { owner: u.issuer, name }, n: 70 + i } });
  await page.goto(`${url}/#/contracts/std/money`);
  await page.locator("summary", { hasText: "issue(" }).click();
  await page.getByRole("form", { name: "issue" }).getByText("Only client1 signs here").waitFor();

  const rows = page.locator("tbody tr");
  for (const amount of ["70", "71"]) {
    await rows.nth(1).waitFor();
    const shown = await rows.filter({ hasText: amount }).getByRole("cell").nth(1).innerText();
    await page.getByLabel("Column").selectOption("a");
    await page.getByLabel("Equals").fill(shown);
    await button("Filter").click();
    await page.getByText("Only rows with").waitFor();
    await rows.filter({ hasText: amount }).waitFor();
    t.is(await rows.count(), 1, shown);
    await page.getByRole("link", { name: "All rows" }).click();
  }

  await page.getByRole("button", { name: /^get purse\[Unit \{ issuer = @client0/ }).click();
  await button("Query").click();
  t.regex(await page.locator(".question .said-good").innerText(), /^7[01] at index/);
});

run("a stopped flood costs a token only the commands that were sent, and the headline says why it waits", async (t) => {
  const { url, owner, proxy, gatewayConfig, page, button } = await openWithFlood(t);
  await owner.sendAll(["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 9000000%1"]);
  const token = await tokenFor(gatewayConfig, "ann", "--scope", "read,demo", "--rate", "50");
  await page.goto(`${url}/#token=${token}`);
  await button("Flood 1,000,000").waitFor();
  // Without answers, the gateway sends only its first few thousand commands.
  proxy.hold(isCommand);
  await button("Flood 1,000,000").click();
  await page.locator(".health-bad", { hasText: "ann has exceeded its rate limit" }).waitFor();
  await button("Stop the flood").click();
  await page.getByText(/^Stopped after/).waitFor();
  const refused = await askAt(`${url}/v1/cluster`, { token });
  t.is(refused.status, 429);
  const charged = 50 * Number(refused.headers.get("Retry-After"));
  t.true(charged < 20_000, `${charged} commands`);
});

run("a token for deals that is revoked is called so, and gives way to the main token", async (t) => {
  const { url, gatewayConfig, page, button } = await openWithFlood(t);
  const tokenOf = (name: string, ...flags: string[]) => tokenFor(gatewayConfig, name, "--scope", "read", ...flags);
  const open = async (token: string): Promise<void> => {
    await page.goto(`${url}/#token=${token}`);
    await page.reload();
  };
  await open(await tokenOf("ann"));
  await page.getByRole("link", { name: "Deals", exact: true }).click();

  const giveToken = async (token: string): Promise<void> => {
    await page.getByLabel("Token for deals").fill(token);
    await button("Show the deals").click();
  };
  // The gateway says this only to a token that may read deals.
  const deals = page.getByText("juno deal card turns them on");
  await giveToken(await tokenOf("reader"));
  await page.getByText("That token does not have this scope").waitFor();
  await giveToken(await tokenOf("dealer", "--scope", "deal-read"));
  await deals.waitFor();
  t.is((await runJunoHere(["gateway", "revoke", "dealer", "--config", gatewayConfig])).code, 0);
  await page.getByText("it is wrong, or was revoked").waitFor();
  await open(await tokenOf("both", "--scope", "deal-read"));
  await page.getByRole("link", { name: "Deals", exact: true }).click();
  await deals.waitFor();
});
