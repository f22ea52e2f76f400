/**
 * Serves the console. Its page names each file with the hash of its content, so browsers keep the files until they change. Addresses are
 * relative, so a proxy may put the page under any path.
 */

import { createHash } from "node:crypto";
import { extname } from "node:path";
import { z } from "zod";
import { type BrowserFile, isBrowserFile, readBrowserFile } from "../console-bundle.ts";
import { problem } from "../http/problems.ts";
import type { Answer, Route } from "../http/route.ts";
import { route } from "../http/route.ts";

type Asset = { readonly content: string; readonly hash: string };

const types: Readonly<Record<string, string>> = {
  ".css": "text/css; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};

const assets = new Map<BrowserFile, Promise<Asset>>();

/** The routes of the page and its files. They need no token: the page asks for it, and sends it with its own requests. */
export function consoleRoutes(): readonly Route[] {
  return [
    route({
      id: "getConsole",
      method: "GET",
      path: "/",
      summary: "The console, a page for browsers",
      answers: { 200: { about: "The page.", type: "text/html" } },
      scope: "open",
      handle: pageAnswer,
    }),
    route({
      id: "getConsoleFile",
      method: "GET",
      path: "/assets/{path*}",
      params: { path: z.string() },
      summary: "The console's files",
      answers: { 200: { about: "The file.", type: "*/*" } },
      scope: "open",
      handle: ({ params }) => assetAnswer(params.path ?? ""),
    }),
  ];
}

function assetOf(name: BrowserFile): Promise<Asset> {
  const asset =
    assets.get(name) ??
    readBrowserFile(name).then((content) => ({
      content,
      hash: createHash("sha256").update(content).digest("hex").slice(0, 16),
    }));
  assets.set(name, asset);
  return asset;
}

/** `path` is `HASH/NAME`, or `sdk/index.js` for the SDK. */
async function assetAnswer(path: string): Promise<Answer> {
  const [version, name = ""] = /^sdk\/index\.[jt]s$/.test(path) ? ["", "sdk.js"] : path.split("/");
  const type = types[extname(name)];
  if (!isBrowserFile(name) || type === undefined) return problem("not-found", "the console has no such file");
  const { content, hash } = await assetOf(name);
  const headers = version === hash ? { "Cache-Control": "public, max-age=31536000, immutable" } : {};
  return { status: 200, type, headers, content };
}

async function pageAnswer(): Promise<Answer> {
  let { content } = await assetOf("index.html");
  for (const name of ["icon.svg", "console.css", "console.js"] as const)
    content = content.replace(`"${name}"`, `"assets/${(await assetOf(name)).hash}/${name}"`);
  return {
    status: 200,
    type: "text/html; charset=utf-8",
    headers: {
      "Content-Security-Policy":
        "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'",
      "Referrer-Policy": "no-referrer",
    },
    content,
  };
}
