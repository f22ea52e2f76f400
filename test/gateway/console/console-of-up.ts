/** Starts `juno up` with four nodes, and opens its console in Chromium on a phone's screen. A file's tests share both. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { temporaryFolder } from "../../cli/juno-process.ts";
import { junoEntry, mostlyIdle } from "../../e2e/cluster-processes.ts";
import { eventually } from "../../eventually.ts";
import { headersOf } from "../token-of.ts";
import { executablePath, launchChromium, newPage } from "./launch-chromium.ts";

export type ConsoleOfUp = {
  readonly dir: string;
  readonly url: string;
  /** The errors that the page has logged or thrown. */
  readonly errors: readonly string[];
  /** Without Chromium, there is no browser and no page. */
  readonly browser?: Browser;
  readonly page?: Page;
};

/** Disposing of `stack` ends everything, also after a failed start. */
export async function openConsoleOfUp(stack: AsyncDisposableStack, env: NodeJS.ProcessEnv = {}): Promise<ConsoleOfUp> {
  const folder = stack.adopt(temporaryFolder(), ({ remove }) => remove());
  const dir = join(folder.path, "cluster");
  const up = spawn(process.execPath, [junoEntry, "up", "-n", "4", "--dir", dir, "--base-port", "0"], {
    env: { ...process.env, ...mostlyIdle, ...env },
    stdio: ["ignore", "ignore", "pipe"],
  });
  stack.defer(async () => {
    if (up.kill("SIGTERM")) await once(up, "exit");
  });
  let shown = "";
  up.stderr.on("data", (data) => (shown += data));
  const link = await eventually(
    () => `the page's address in: ${shown}`,
    () => /In a browser: (\S+)/.exec(shown)?.[1],
  );
  const url = new URL(link).origin;
  const headers = headersOf(dir);
  await eventually(
    "the gateway",
    async () => (await fetch(`${url}/v1/accounts`, { headers }).catch(() => undefined))?.ok,
  );
  const errors: string[] = [];
  if (executablePath === "") return { dir, url, errors };
  const browser = stack.use(await launchChromium());
  const page = await newPage(browser, { viewport: { width: 360, height: 800 } });
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.goto(link);
  return { dir, url, errors, browser, page };
}
