/**
 * The gateway of `juno up` in front of four real nodes, as people use it: the console in Chromium. All
 * tests share the cluster and the page.
 */

import { spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import type { Browser, Page } from "playwright-core";
import { readStatus } from "../../../cluster/status/read-status.ts";
import { actorNames } from "../../../cluster/threads/layout.ts";
import { findCluster } from "../../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import type { ClusterAnswer } from "../../../gateway/console/cluster-view.ts";
import { openLedger } from "../../../sdk/index.ts";
import { accepted } from "../../cluster/reason-of.ts";
import { junoEntry, mostlyIdle } from "../../e2e/cluster-processes.ts";
import { sendChange } from "../../e2e/member-changes.ts";
import { eventually } from "../../eventually.ts";
import { linkedCluster, untilPages } from "../../monitoring/watched-cluster.ts";
import { breakingProxy } from "../../sdk/breaking-proxy.ts";
import { ownTokenAt, signIn } from "../as-own-user.ts";
import { openConsoleOfUp } from "./console-of-up.ts";
import { executablePath, newPage } from "./launch-chromium.ts";

const stack = new AsyncDisposableStack();
let dir: string;
let url: string;
let errors: readonly string[];
let browser: Browser;
let page: Page;

const run = existsSync(executablePath) ? test.serial : test.serial.skip;
if (!existsSync(executablePath)) console.log("the console is not tested: chromium is not installed");

test.before(async () => {
  ({ dir, url, errors, browser, page } = await openConsoleOfUp(stack));
});

test.after.always(() => stack.disposeAsync());

run("says on each tab how far the gateway is behind, until it has caught up", async (t) => {
  let behind = 494_192;
  await page.route("**/v1/cluster", async (route) => {
    const answer = await (await route.fetch()).json();
    await route.fulfill({ json: { ...answer, gateway: { ...answer.gateway, behind } } });
  });
  const notice = page.getByText("This gateway is 494,192 entries behind the cluster.");
  for (const name of ["Log", "Cluster"]) {
    await page.getByRole("link", { name, exact: true }).click();
    await page.locator('.tabs [aria-current="true"]', { hasText: name }).waitFor();
    await notice.waitFor();
  }
  behind = 0;
  await t.notThrowsAsync(page.locator(".lag").waitFor({ state: "detached" }));
  await page.unrouteAll({ behavior: "wait" });
});

run("sends a flood, which draws the curve, and then a typed command", async (t) => {
  await page.getByRole("button", { name: "Prepare Acct1 and Acct2" }).click();
  await page.getByRole("button", { name: "Flood 1,000", exact: true }).click();
  await page.locator(".flood-report").waitFor();
  await page.locator('.chart[aria-label*="at most "]:not([aria-label$="at most 0"])').waitFor();
  await page.getByLabel("Command", { exact: true }).fill("transfer(Acct1->Acct2, 1%1)");
  await page.keyboard.press("Enter");
  t.regex(await page.getByText("Success at index").innerText(), /nodes \d and \d agree/);
});

run("the commit index reaches that of a result, although the nodes' statuses are late", async (t) => {
  const [asked, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  t.teardown(() => released.resolve());
  await page.route("**/v1/cluster", (route) => {
    asked.resolve();
    return released.promise.then(() => route.continue());
  });
  await asked.promise;
  await page.getByLabel("Command", { exact: true }).fill("ObserveAccount Acct1");
  await page.keyboard.press("Enter");
  const [, index] = /at index (\S+)/.exec(await page.getByText(/^Just .* at index/).innerText()) ?? [];
  await t.notThrowsAsync(page.locator(".figure", { hasText: `Commit index${index}` }).waitFor());
});

test.serial("a program that follows the log gets each entry once, although its connections break", async (t) => {
  await openLedger(url).batch(Array.from({ length: 300 }, () => "ObserveAccount Acct1"));
  const proxy = await breakingProxy(url, (answer, to) => {
    // In the middle of a line.
    answer.once("data", (data: Buffer) => to.write(data.subarray(0, 20_000), () => to.destroy()));
  });
  t.teardown(proxy.close);
  const indexes: number[] = [];
  for await (const { index } of openLedger(proxy.url, { token: await ownTokenAt(url) }).events({ from: 3 })) {
    if (indexes.push(index) === 300) break;
  }
  t.deepEqual(
    indexes,
    Array.from({ length: 300 }, (_, i) => i + 3),
  );
  t.true(proxy.connections() > 1);
});

run("after kill -9 of the leader, its card is red and the page continues", async (t) => {
  const leader = await page.locator(".node-leader h3").innerText();
  process.kill(Number(readFileSync(join(dir, leader, "data", "node.pid"), "utf8")), "SIGKILL");
  await page.locator(".node-down, .node-scar").filter({ hasText: leader }).waitFor();
  await page.locator(".node-leader").filter({ hasNotText: leader }).waitFor();
  await page.getByLabel("Command", { exact: true }).fill("ObserveAccount Acct2");
  await page.keyboard.press("Enter");
  t.regex(await page.getByText("Just (1001 % 1) at index").innerText(), /agree/);
});

run(
  "after a change of the configuration, a program in the browser signs a command itself and checks the validators' signatures",
  async (t) => {
    const layout = findCluster(dir);
    if (!layout.ok) return t.fail(layout.reason);
    const status = () => readStatus(join(dir, "node1", "data"), 1_000, "brief");
    const index = await eventually("the configuration", async () => {
      const read = await status();
      return read.ok ? read.value.configurationIndex : undefined;
    });
    await sendChange(layout.value, 1, { index }, [{ $case: "threshold", value: 1 }]);
    await eventually("the change", async () => {
      const read = await status();
      return (read.ok && (read.value.configurationIndex ?? 0) > index) || undefined;
    });
    const pem = readFileSync(join(dir, "client0", "key.pem"), "utf8");
    const key = /BEGIN PRIVATE KEY-----([^-]*)/.exec(pem)?.[1]?.replaceAll(/\s/g, "");
    const genesis = readFileSync(join(dir, "genesis.json"), "utf8");
    const program = `(async () => {
    const { openLedger, signerOf } = await import("/assets/sdk/index.js");
    const bytes = Uint8Array.from(atob("${key}"), (letter) => letter.charCodeAt(0));
    const key = await crypto.subtle.importKey("pkcs8", bytes, "Ed25519", false, ["sign"]);
    const token = sessionStorage["juno-token"];
    const ledger = openLedger(location.origin, { token, signer: signerOf(key, 0), genesis: ${genesis} });
    return ledger.send("ObserveAccount Acct2");
  })()`;
    t.like(await page.evaluate(program), { client: 0, ok: true, text: "Just (1001 % 1)" });
    return undefined;
  },
);

run("a page of another origin learns why it is refused", async (t) => {
  const { port } = new URL(url);
  const other = await newPage(browser);
  await other.goto(`http://localhost:${port}/livez`);
  const program = `import("/assets/sdk/index.js")
    .then(({ openLedger }) => openLedger("http://127.0.0.1:${port}").send("ObserveAccounts"))
    .catch(({ code, effect, message }) => [code, effect, message].join())`;
  t.regex(await other.evaluate<string>(program), /^foreign,never,.*add it to origins/);
  await other.close();
});

run("shows the actors of a chosen node, and their load during a flood", async (t) => {
  const panel = page.getByRole("region", { name: "Actors" });
  const choice = panel.getByRole("combobox");
  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  const follower = await page.locator(".node-follower h3").first().innerText();
  await choice.selectOption({ label: follower });
  t.deepEqual(await panel.locator(".stages h3").allInnerTexts(), actorNames);
  await panel
    .getByText(/^verify-\d+$/)
    .first()
    .waitFor();
  const applier = panel.getByRole("meter", { name: "applier busy" });
  // A meter that has been at zero from the start has no such attribute, so this reads the property.
  const isIdle = () => applier.evaluate((meter: { value: number }) => meter.value < 0.01);
  await eventually("an idle applier", async () => (await isIdle()) || undefined);
  await page.getByRole("button", { name: "Flood 1,000,000" }).click();
  await eventually("a busy applier", async () => !(await isIdle()) || undefined);
  await panel.getByText(/^Busiest thread: \S+ [1-9]\d+%\. Busiest actor: [a-z]+ \d+%\. Fullest mailbox: /).waitFor();
  await page.getByRole("button", { name: "Stop the flood" }).click();
  t.is(await choice.locator(":checked").innerText(), follower);
});

run("the long flood outlasts the kill of its leader, and ends with its button", async (t) => {
  await page.goto(`${url}/#/cluster`);
  await page.getByText("All nodes work").waitFor();
  await page.getByRole("button", { name: "Flood 1,000,000" }).click();
  const done = async () => Number(await page.locator(".flood progress").getAttribute("value"));
  await eventually("the first results", async () => (await done()) > 0 || undefined);
  const leader = await page.locator(".node-leader h3").first().innerText();
  process.kill(Number(readFileSync(join(dir, leader, "data", "node.pid"), "utf8")), "SIGKILL");
  await page.locator(".node-leader").filter({ hasNotText: leader }).waitFor();
  const before = await done();
  await eventually("results under the next leader", async () => (await done()) > before || undefined);
  await page.getByRole("button", { name: "Stop the flood" }).click();
  t.regex(await page.locator(".flood-now", { hasText: "Stopped" }).innerText(), /^Stopped after [1-9][\d,]* results/);
  const balance = async () => (await openLedger(url).send("ObserveAccount Acct2")).text;
  await eventually("the end of the transfers", async () => {
    const first = await balance();
    await sleep(300);
    return first === (await balance()) || undefined;
  });
});

run("labels of failures that follow each other closely do not overprint", async (t) => {
  const other = await newPage(browser, { viewport: { width: 1200, height: 800 } });
  t.teardown(() => other.close());
  // Every node seems to have another process in each answer.
  let answers = 0;
  await other.route("**/v1/cluster", async (route) => {
    const text = await (await route.fetch()).text();
    answers++;
    await route.fulfill({ contentType: "application/json", body: text.replaceAll(/"pid": ?\d+/g, `"pid":${answers}`) });
  });
  await other.addInitScript(`{
    const context = CanvasRenderingContext2D.prototype;
    const { fillText, clearRect } = context;
    context.clearRect = function (...args) { window.labels = []; clearRect.apply(this, args); };
    context.fillText = function (text, x, y) {
      if (/ (down|leads)$/.test(text)) window.labels.push({ x, y, end: x + this.measureText(text).width });
      fillText.call(this, text, x, y);
    };
  }`);
  await signIn(other, url);
  await other.goto(url);
  await eventually("several failures", async () => answers > 3 || undefined);
  const labels = await other.evaluate<{ x: number; y: number; end: number }[]>("window.labels");
  await other.unrouteAll({ behavior: "ignoreErrors" });
  t.is(new Set(labels.map(({ y }) => y)).size, 2);
  t.deepEqual(
    labels.filter((a) => labels.some((b) => a !== b && a.y === b.y && a.x < b.end && b.x < a.end)),
    [],
  );
});

for (const count of [4, 64]) {
  run(
    `with ${count} nodes, chart and flood are on the first screen, and a quarter that fails gets one mark`,
    async (t) => {
      const other = await newPage(browser, { viewport: { width: 1440, height: 790 } });
      t.teardown(() => other.close());
      // Copies of a real answer's node, since 64 nodes would take a minute.
      const real: ClusterAnswer = JSON.parse(await (await fetch(`${url}/v1/cluster`)).text());
      let failed = 0;
      await other.route("**/v1/cluster", (route) => {
        const nodes = Array.from({ length: count }, (_, id) => ({
          ...real.nodes.find(({ connected }) => connected),
          id,
          name: `node${id}`,
          ...(id < failed && { up: false, connected: false, status: null }),
        }));
        return route.fulfill({ json: { ...real, nodes } });
      });
      await signIn(other, url);
      await other.goto(url);
      for (const part of [other.getByRole("button", { name: "Flood 1,000,000" }), other.locator(".chart")]) {
        const box = await part.boundingBox();
        t.true(box !== null && box.y + box.height <= 790, JSON.stringify(box));
      }
      t.is(await other.locator(".node").count(), count);
      failed = count / 4;
      const label = await other.locator('.chart[aria-label*=" down"]').getAttribute("aria-label");
      t.regex(label ?? "", count === 4 ? /: node0 down; now/ : /: 16 nodes down; now/);
    },
  );
}

run("the headline tells a busy gateway from one that is frozen or has lost the validators", async (t) => {
  const cluster = await linkedCluster(t, 1);
  cluster.start(0, mostlyIdle);
  const gateway = spawn(process.execPath, [junoEntry, "gateway", "--config", cluster.layout.gateway], {
    stdio: "ignore",
  });
  t.teardown(() => gateway.kill("SIGKILL"));
  const { listen } = accepted(readGatewayConfig(cluster.layout.gateway, {}, {})).gateway;
  await untilPages([...cluster.urls, listen], "/readyz", /^ready/);
  const other = await newPage(browser);
  t.teardown(() => other.close());
  await signIn(other, listen);
  await other.goto(listen);
  const good = other.locator(".health-good", { hasText: "All nodes work" });
  const bad = (hasText: string) => other.locator(".health-bad", { hasText });
  await good.waitFor();

  await other.evaluate(`{
    const headline = document.querySelector(".health");
    window.changes = [];
    new MutationObserver(() => changes.push(headline.textContent)).observe(headline, { subtree: true, characterData: true, attributes: true });
  }`);
  for (let pause = 0; pause < 2; pause++) {
    gateway.kill("SIGSTOP");
    await sleep(3000);
    const answered = other.waitForResponse("**/v1/cluster");
    gateway.kill("SIGCONT");
    await answered;
  }
  t.deepEqual(await other.evaluate("changes"), []);

  gateway.kill("SIGSTOP");
  await bad("The gateway does not answer").waitFor();
  t.regex(await other.evaluate<string>("changes.join()"), /does not answer/);
  gateway.kill("SIGCONT");
  await good.waitFor();

  for (const link of cluster.links.clients.values()) link.cut();
  await bad("This gateway is cut off: it reaches 0 of 1 validator").waitFor();
  for (const link of cluster.links.clients.values()) link.repair();
  await good.waitFor();
  await cluster.end(0, "SIGKILL");
  await bad("This gateway reaches no validator").waitFor();
});

run("after all this, it still fits on a phone, and the browser has logged no error", async (t) => {
  t.true(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
  t.deepEqual(errors, []);
});
