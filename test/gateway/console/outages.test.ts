/** The console in Chromium while nodes or the gateway stop and return. All tests share four nodes, their gateway and the browser. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import test from "ava";
import type { BrowserContext, Page } from "playwright-core";
import { connect, type Ledger } from "../../../client/index.ts";
import { initCluster } from "../../../cluster/ops/init/init-cluster.ts";
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { temporaryFolder } from "../../cli/juno-process.ts";
import { accepted } from "../../cluster/reason-of.ts";
import { clusterOf, junoEntry, mostlyIdle, type TestCluster } from "../../e2e/cluster-processes.ts";
import { eventually } from "../../eventually.ts";
import { untilPages } from "../../monitoring/watched-cluster.ts";
import { signIn } from "../as-own-user.ts";
import { executablePath, launchChromium, newTab } from "./launch-chromium.ts";

const run = executablePath === "" ? test.serial.skip : test.serial;
if (executablePath === "") console.log("the console is not tested: chromium is not installed");

const source = `module till
table paid : Text => Nat
command pay (to : Text, n : Nat) =
  put paid[to] = n + (get paid[to] or 0)
  n
`;
const nodes = [0, 1, 2, 3];
const stack = new AsyncDisposableStack();
let cluster: TestCluster;
let client: Ledger;
let gateway: ChildProcess;
let url: string;
let context: BrowserContext;

async function startGateway(): Promise<void> {
  gateway = spawn(process.execPath, [junoEntry, "gateway", "--config", cluster.layout.gateway], { stdio: "ignore" });
  await untilPages([url], "/livez", /./);
}

test.before(async () => {
  const { path: dir } = stack.adopt(temporaryFolder(), ({ remove }) => remove());
  const members = { nodes: nodes.length, clients: 2, admins: 1, gateway: true };
  const layout = accepted(await initCluster({ dir, ...members, rules: newestRules, basePort: 0, threads: 1 }));
  cluster = stack.adopt(clusterOf(layout), ({ dispose }) => dispose());
  for (const node of nodes) cluster.start(node, mostlyIdle);
  client = stack.adopt(await connect(cluster.layout.clients[0]?.config ?? ""), (one) => one.close());
  await client.send(encodeContractCommand({ kind: "publish", path: "till", source }));
  await client.sendAll(["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 9000000%1"]);
  url = accepted(readGatewayConfig(cluster.layout.gateway, {}, {})).gateway.listen;
  stack.defer(() => void gateway.kill("SIGKILL"));
  await startGateway();
  await untilPages([url], "/readyz", /^ready/);
  context = await stack.use(await launchChromium()).newContext();
});

test.afterEach.always(() => Promise.all(context.pages().map((page) => page.close())));
test.after.always(() => stack.disposeAsync());

async function open(address: string): Promise<Page> {
  const page = await newTab(context);
  await signIn(page, url);
  await page.goto(`${url}/#/${address}`);
  await page.getByText("All nodes work").waitFor();
  return page;
}

run("with two frozen nodes, the headline and the figures give one account", async (t) => {
  const page = await open("cluster");
  await page.evaluate(`{
    window.accounts = new Set();
    const textOf = (selector) => document.querySelector(selector).textContent;
    new MutationObserver(() => accounts.add(textOf(".health") + " / " + textOf(".figure:nth-child(3) dd")))
      .observe(document.body, { subtree: true, characterData: true, childList: true });
  }`);
  const frozen = cluster.processes.slice(2);
  for (const node of frozen) node?.child.kill("SIGSTOP");
  await page.getByText("Stopped: 1 more node must return").waitFor();
  const accounts = await page.evaluate<string[]>("[...accounts]");
  for (const node of frozen) node?.child.kill("SIGCONT");
  t.true(accounts.includes("Stopped: 1 more node must return to commit anything / 2 of 4"));
  t.notRegex(accounts.join("\n"), /^Stopped.* [34] of 4$/m);
});

run("after Complete it, following the form's advice to send again does not pay again", async (t) => {
  const demo = await open("cluster");
  const till = await open("contracts/till");
  const line = demo.getByLabel("Command", { exact: true });
  await line.fill("transfer(Acct1->Acct2, 500%1)");
  await till.locator("summary", { hasText: "pay(" }).click();
  await till.getByLabel("to", { exact: true }).fill("ann");
  await till.getByLabel("n", { exact: true }).fill("500");
  const call = till.getByRole("button", { name: "Call" });
  for (const node of [2, 3]) await cluster.end(node, "SIGTERM");
  await line.press("Enter");
  await call.click();
  for (const page of [demo, till]) await page.getByText("It takes effect once").waitFor();
  for (const node of [2, 3]) cluster.start(node, mostlyIdle);
  await client.send("ObserveAccounts");
  const complete = (page: Page, hasText: string) =>
    page.locator(".open-command", { hasText }).getByRole("button", { name: "Complete it" }).click();

  // The form learns the result from the open commands of its own tab.
  await complete(demo, "transfer");
  await demo.locator(".command").getByText("Success at index").waitFor();
  await line.press("Enter");
  // In another tab, it still has its advice and its key.
  await complete(demo, "till.pay");
  await demo.locator(".open-command", { hasText: "till.pay" }).locator(".said-good").waitFor();
  await till.getByText("It takes effect once").waitFor();
  await call.click();
  await till.locator("form").getByText("not repeated").waitFor();
  t.is((await client.send("ObserveAccount Acct2")).text, "Just (500 % 1)");
  t.regex((await client.query("till", 'get paid["ann"] or 0')).text, /^500 /);
});

run("an edited form follows its advice with its own key, after another tab has completed the command", async (t) => {
  await client.send("CreateAccount Acct0");
  const demo = await open("cluster");
  const till = await open("contracts/till");
  const other = await open("receipts");
  const line = demo.getByLabel("Command", { exact: true });
  await till.locator("summary", { hasText: "pay(" }).click();
  await till.getByLabel("to", { exact: true }).fill("bob");
  await till.getByLabel("n", { exact: true }).fill("30");
  const call = till.getByRole("button", { name: "Call" });
  const frozen = cluster.processes.slice(2);
  for (const node of frozen) node?.child.kill("SIGSTOP");
  for (const amount of [400, 30]) {
    await line.fill(`transfer(Acct1->Acct0, ${amount}%1)`);
    await line.press("Enter");
  }
  await call.click();
  for (const page of [demo, till]) await page.getByText("It takes effect once").first().waitFor();
  for (const node of frozen) node?.child.kill("SIGCONT");
  await client.send("ObserveAccounts");
  for (const hasText of ["400%1", "30%1", "till.pay"]) {
    const row = other.locator(".open-command", { hasText });
    await row.getByRole("button", { name: "Complete it" }).click();
    await row.locator(".said-good").waitFor();
  }

  for (const key of ["ArrowDown", "ArrowUp", "Enter"]) await line.press(key);
  await demo.locator(".command .said-good").waitFor();
  t.is((await client.send("ObserveAccount Acct0")).text, "Just (430 % 1)");
  const sendEarlierLine = async (): Promise<string> => {
    await line.fill("transfer(Acct1->Acct0, 400%1)");
    await line.press("Enter");
    await eventually("the result", async () => (await line.inputValue()) === "");
    return (await client.send("ObserveAccount Acct0")).text;
  };
  t.is(await sendEarlierLine(), "Just (430 % 1)");
  t.is(await sendEarlierLine(), "Just (830 % 1)", "the form has shown the result, so this is a further payment");

  await till.getByLabel("most gas").fill("200000");
  await call.click();
  await till.locator("form .said-good").waitFor();
  t.regex((await client.query("till", 'get paid["bob"] or 0')).text, /^30 /);
});

run("a frozen gateway's figures are marked while their reads still wait", async (t) => {
  const page = await open("cluster");
  await page.getByRole("cell", { name: "Acct1", exact: true }).waitFor();
  await page.evaluate(`{
    new MutationObserver(() => (window.firstMark ??= document.querySelector(".old-figures")?.textContent))
      .observe(document.body, { childList: true });
  }`);
  gateway.kill("SIGSTOP");
  await page.locator("main.stale").waitFor();
  gateway.kill("SIGCONT");
  t.regex(await page.evaluate<string>("firstMark"), /has not answered within 5 seconds/);
  await page.locator("main.stale").waitFor({ state: "detached" });
});

run("a balance stays marked from the gateway's stop until it is read again", async (t) => {
  const page = await open("cluster");
  await page.getByRole("cell", { name: "500", exact: true }).waitFor();
  gateway.kill("SIGTERM");
  await once(gateway, "exit");
  await page.getByRole("button", { name: "Flood 1,000", exact: true }).click();
  await page.locator(".flood").getByText("The gateway does not answer").waitFor();
  await page.locator("main.stale").waitFor();
  t.notRegex(await page.locator("body").innerText(), /failed to fetch|network error/i);
  await page.evaluate(`{
    window.unmarked = new Set();
    const record = () => document.querySelector(".stale, .lag") ?? unmarked.add(document.querySelector(".accounts tr:last-child td + td").textContent);
    new MutationObserver(record).observe(document.body, { subtree: true, characterData: true, childList: true, attributes: true });
  }`);
  await client.send("transfer(Acct1->Acct2, 7%1)");
  for (const node of nodes) await cluster.end(node, "SIGTERM");
  for (const node of nodes) cluster.start(node, mostlyIdle);
  // The balances stay unreadable until the cluster is well again, as they do while a gateway catches up.
  await page.route("**/v1/accounts**", (route) => route.abort());
  await startGateway();
  await untilPages([url], "/readyz", /^ready/);
  await page.getByText("All nodes work").waitFor();
  await page.locator("main .lag").waitFor({ state: "detached" });
  await page.unrouteAll();
  await page.getByRole("cell", { name: "507", exact: true }).waitFor();
  await eventually("a balance without a mark", () => page.evaluate<boolean>("unmarked.size > 0"));
  t.deepEqual(await page.evaluate("[...unmarked]"), ["507"]);
});
