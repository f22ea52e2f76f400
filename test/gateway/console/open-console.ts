/** Starts a shop's gateway, and opens an empty page in Chromium. Any uncaught error of the page fails the test. */

import { join } from "node:path";
import type { ExecutionContext } from "ava";
import type { Locator, Page } from "playwright-core";
import { signIn } from "../as-own-user.ts";
import { writeConfig } from "../configured-gateway.ts";
import { type Shop, startShop } from "../shop.ts";
import { launchChromium, newTab } from "./launch-chromium.ts";

type Gateway = Awaited<ReturnType<Shop["startGateway"]>>;
type OpenConsole = Shop & Gateway & { readonly page: Page; readonly button: (name: string) => Locator };

/** With the demo's panel Flood. */
export async function openWithFlood(t: ExecutionContext): Promise<OpenConsole> {
  const shop = await startShop(t);
  writeConfig(join(shop.dir, "gateway"), join(shop.dir, "client1/config.toml"), "unsigned = true\nflood = true");
  return openConsole(t, shop);
}

export async function openConsole(t: ExecutionContext, shop: Shop): Promise<OpenConsole> {
  const gateway = await shop.startGateway();
  const browser = await launchChromium();
  t.teardown(() => browser.close());
  const page = await newTab(await browser.newContext());
  await signIn(page, gateway.url);
  page.on("pageerror", (error) => t.fail(String(error)));
  return { ...shop, ...gateway, page, button: (name: string) => page.getByRole("button", { name, exact: true }) };
}
