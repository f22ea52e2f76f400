/** The console of a running shop, as a person uses it. `JUNO_SCREENSHOTS` names a folder for a picture of each view. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import type { Page } from "playwright-core";

async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env.JUNO_SCREENSHOTS;
  if (folder !== undefined) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}

const follow = (page: Page, name: string) => page.getByRole("link", { name, exact: true }).first().click();
const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).first().click();

export async function readLog(t: ExecutionContext, page: Page): Promise<void> {
  for (const [command, result] of [
    [`CreateAccount ${"W".repeat(60)}`, "Created"],
    ["CreateAccount José", 'Created Account: "José"'],
    ["AdjustAccount José 1234567%2", "Adjusted"],
  ] as const) {
    await page.getByLabel("Command", { exact: true }).fill(command);
    await page.keyboard.press("Enter");
    await page.locator("output strong").filter({ hasText: result }).waitFor();
  }
  const [balance, title] = [
    page.getByRole("cell", { name: "617,283.5" }),
    page.getByRole("columnheader", { name: "Name" }),
  ];
  t.true(((await balance.boundingBox())?.height ?? 99) < 1.5 * ((await title.boundingBox())?.height ?? 0), "one line");
  await follow(page, "Log");
  const coin = page.locator(".entry .change").filter({ hasText: "amount 100 → 96" });
  t.regex(await coin.innerText(), /^purse\[Unit\(client2, EUR\)/);
  t.true(await coin.evaluate((element) => element.scrollWidth <= element.clientWidth));
  await screenshot(page, "log");
}

/** The table of prices has more than one page. Returns the file of the call's receipt. */
export async function useContract(t: ExecutionContext, page: Page): Promise<string> {
  await follow(page, "Contracts");
  await page.getByText(/^offer\(/).click();
  const form = page.getByRole("form", { name: "offer" });
  for (const [label, text] of [
    ["seller", "client2"],
    ["item", "Tea"],
    ["price", "five"],
  ] as const)
    await form.getByLabel(label).fill(text);
  await click(page, "Call");
  await form.getByText(/args.price: expected a whole number/).waitFor();
  await form.getByLabel("price").fill("5000");
  await click(page, "Call");
  const [saved] = await Promise.all([page.waitForEvent("download"), form.getByText("Save the receipt").click()]);
  await page
    .getByRole("row", { name: /client2 Tea 5,000/ })
    .getByRole("link")
    .click();
  t.regex(await page.locator(".row-history").innerText(), /shop.offer\s+4\s.*shop.offer\s+4 → 5000/s);
  await screenshot(page, "contract");
  await follow(page, "Next");
  await page.getByRole("cell", { name: "<b>item</b> 19" }).waitFor();
  return saved.path();
}

export async function checkReceipts(t: ExecutionContext, page: Page, file: string): Promise<void> {
  await follow(page, "Receipts");
  await page.getByLabel("Check a receipt").setInputFiles(file);
  t.regex(await page.locator(".certificate-proven").innerText(), /^Valid: .*shop.offer\(client2, Tea, 5000\)/s);
  await screenshot(page, "receipt");
  const buffer = Buffer.from(JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), question: "" }));
  await page.getByLabel("Check a receipt").setInputFiles({ name: "false.json", mimeType: "application/json", buffer });
  await page.getByText("Not valid: the answers are to another question").waitFor();
}
