/**
 * Lets a test call gateways as their own user, on every system:
 *
 *     import "./as-own-user.ts";
 *
 * On Linux that user needs no token, and this module changes nothing. Elsewhere, `fetch` then does what that user would: it
 * repeats a refused request with the token whose file the refusal names. Tests of pages and examples must not import it.
 */

import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { knowsUsers } from "../../config/gateway-token.ts";

const plainFetch = fetch;

async function fileNamedBy(answer: Response): Promise<string | undefined> {
  if (answer.status !== 401) return undefined;
  return /needs the token in (\/.*), which programs send/.exec(await answer.clone().text())?.[1];
}

async function ownFileAt(url: string): Promise<string | undefined> {
  return knowsUsers() ? undefined : fileNamedBy(await plainFetch(new URL("/v1/genesis", url)));
}

const tokenIn = (file: string | undefined): string | undefined => file && readFileSync(file, "utf8").trim();

/** For callers that do not use `fetch`, or whose requests a test counts. Undefined if the gateway's own user needs no token. */
export async function ownTokenAt(url: string): Promise<string | undefined> {
  return tokenIn(await ownFileAt(url));
}

/** The same for a verb in another process. */
export async function tokenFlagsFor(url: string): Promise<string[]> {
  const file = await ownFileAt(url);
  return file === undefined ? [] : ["--token-file", file];
}

/** Gives the console in this page the token, if it needs one and gets no other. */
export async function signIn(page: Page, url: string): Promise<void> {
  const token = await ownTokenAt(url);
  if (token !== undefined) await page.addInitScript(`sessionStorage["juno-token"] ??= ${JSON.stringify(token)}`);
}

if (!knowsUsers()) {
  globalThis.fetch = async (url, init) => {
    const answer = await plainFetch(url, init);
    const headers = new Headers(init?.headers);
    const token = headers.has("authorization") ? undefined : tokenIn(await fileNamedBy(answer));
    if (token === undefined) return answer;
    headers.set("authorization", `Bearer ${token}`);
    return plainFetch(url, { ...init, headers });
  };
}
