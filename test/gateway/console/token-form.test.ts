/** A gateway of an older cluster is started by hand on a Mac, and a person opens its address without the token. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { follow, run } from "../../package/follow-page.ts";
import { asOnMac } from "../../package/newcomer.ts";
import { dismiss, newReader, untilGateway } from "../../pages/reader.ts";
import { executablePath, launchChromium, newPage } from "./launch-chromium.ts";

const withBrowser = executablePath === "" ? test.skip : test;

withBrowser("the gateway gets a token, and the console's form names its file (needs chromium)", async (t) => {
  const reader = newReader();
  t.teardown(() => dismiss(reader));
  reader.env.NODE_OPTIONS += ` ${asOnMac}`;
  await run(reader, "juno init -n 1 && rm juno-data/gateway/token");
  const config = join(reader.folder, "juno-data/gateway/config.toml");
  writeFileSync(config, readFileSync(config, "utf8").replace(/^tokenFile = .*/m, ""));
  await follow(t, reader, [
    "$ juno start --config juno-data/node0/config.toml &\n",
    `$ juno gateway --config ${config} &`,
  ]);
  const url = await untilGateway(reader);

  await using browser = await launchChromium();
  const page = await newPage(browser, { viewport: { width: 360, height: 800 } });
  await page.goto(url);
  const [, file = ""] = /token in (\S+),/.exec(await page.getByText("This gateway needs").innerText()) ?? [];
  t.true(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
  await page.getByLabel("Token").fill(readFileSync(file, "utf8").trim());
  await page.keyboard.press("Enter");
  await page.locator(".node-leader").waitFor();
});
