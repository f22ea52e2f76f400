/** Starts Debian's Chromium for the tests of pages. */

import { type Browser, type BrowserContext, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { findProgram } from "../../find-program.ts";

/** Empty if it is not installed. */
export const executablePath: string = findProgram("chromium") ?? "";

const unusedFeatures = [
  // Chromium renders its own address bar as pages, which takes longer than most tests.
  "WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,InitialWebUI,WebUIReloadButton",
  "SpareRendererForSitePerProcess",
  // This flag replaces Playwright's, so it repeats that one's features.
  "AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable",
  "LensOverlay,MediaRouter,PaintHolding,ThirdPartyStoragePartitioning,AvoidCorsURLLoaderRestartOnRedirect",
  "OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch",
];

export function launchChromium(...more: readonly string[]): Promise<Browser> {
  // Root needs --no-sandbox. The pages are this checkout's own.
  const args = ["--no-sandbox", "--disable-gpu", `--disable-features=${unusedFeatures.join()}`, ...more];
  return chromium.launch({ executablePath, args, timeout: 0 });
}

/** A page whose waits have no deadline, as in eventually.ts. */
export async function newPage(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage(options);
  page.setDefaultTimeout(0);
  return page;
}

/** The same for one of several tabs, which share their storage. */
export async function newTab(context: BrowserContext): Promise<Page> {
  const page = await context.newPage();
  page.setDefaultTimeout(0);
  return page;
}
