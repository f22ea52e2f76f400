/** Starts a shop's gateway, and opens an empty page in Chromium. Any uncaught error of the page fails the test. */

import type { ExecutionContext } from "ava";
import type { Locator, Page } from "playwright-core";
import { signIn } from "../as-own-user.ts";
import type { Shop } from "../shop.ts";
import { launchChromium, newPage } from "./launch-chromium.ts";

type Gateway = Awaited<ReturnType<Shop["startGateway"]>>;
type OpenConsole = Shop & Gateway & { readonly page: Page; readonly button: (name: string) => Locator };

export async function openConsole(t: ExecutionContext, shop: Shop): Promise<OpenConsole> {
  const gateway = await shop.startGateway();
  const browser = await launchChromium();
  t.teardown(() => browser.close());
  const page = await newPage(browser);
  await signIn(page, gateway.url);
  page.on("pageerror", (error) => t.fail(String(error)));
  return { ...shop, ...gateway, page, button: (name: string) => page.getByRole("button", { name, exact: true }) };
}
