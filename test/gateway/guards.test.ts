/** Who may use the gateway: no foreign web page, and elsewhere than on loopback nobody without the token. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { problem, problemCodes } from "../../gateway/http/problems.ts";
import { apiTypes } from "../../scripts/write-api-types.ts";
import { gatewayTo, jsonIn } from "./running-gateway.ts";

test.serial(
  "pages of other origins and other host names are refused, unless the configuration names them",
  async (t) => {
    const books = "https://books.example.org";
    const { ask, url, restart, folder } = await gatewayTo(t, ["honest"], {
      origins: [books],
      hosts: ["ledger.example.org"],
    });
    const port = url().split(":")[2];
    const get = (headers: Record<string, string>) => ask("GET", "/v1/genesis", { headers });
    for (const [headers, status] of [
      [{}, 200],
      [{ Host: `localhost:${port}` }, 200],
      [{ Host: `[::1]:${port}` }, 200],
      [{ Host: "ledger.example.org" }, 200],
      [{ Host: "evil.example.org" }, 403],
      [{ Host: `localhost:${port}`, Origin: `http://localhost:${port}` }, 200],
      [{ Origin: "http://localhost:3000" }, 403],
      [{ Origin: "null" }, 403],
      [{ Origin: "https://evil.example.org" }, 403],
      [{ Origin: books }, 200],
    ] as const) {
      const answer = await get(headers);
      t.is(answer.status, status, JSON.stringify(headers));
      if (status === 403) t.is(jsonIn(answer).code, "foreign");
      const isListed = "Origin" in headers && headers.Origin === books;
      t.is(answer.headers["access-control-allow-origin"], isListed ? books : undefined);
    }
    const [listed, foreign] = await Promise.all(
      [books, "https://evil.example.org"].map((Origin) => ask("OPTIONS", "/v1/commands", { headers: { Origin } })),
    );
    t.is(listed?.status, 204);
    t.is(foreign?.status, 403);

    const tokenFile = join(folder, "token");
    writeFileSync(tokenFile, "secret\n", { mode: 0o600 });
    await restart({ tokenFile, unsigned: false });
    t.is((await get({})).status, 401);
    t.is((await get({ Authorization: "Bearer wrong" })).status, 401);
    t.is((await get({ Authorization: "Bearer secret" })).status, 200);
    t.is((await ask("GET", "/livez")).status, 200);
    const unsigned = await ask("POST", "/v1/commands", {
      body: "ObserveAccounts",
      headers: { Authorization: "Bearer secret" },
    });
    t.is(unsigned.status, 403);
    t.is(jsonIn(unsigned).code, "unsigned");
  },
);

test.serial("HTTP by its standards: HEAD, OPTIONS, Allow, absolute targets, and names in any case", async (t) => {
  const { ask, url, restart, folder } = await gatewayTo(t, ["honest"], { hosts: ["Ledger.Example.org"] });
  t.like(await ask("HEAD", "/v1/events"), { status: 200, headers: { "content-type": "text/event-stream" } });
  t.regex((await ask("GET", "/metrics")).text, /^juno_http_streams\S* 0$/m);
  const allow = "GET, HEAD, OPTIONS";
  t.like(await ask("OPTIONS", "/livez"), { status: 204, headers: { allow, "content-length": undefined } });
  t.like(await ask("DELETE", "/livez"), { status: 405, headers: { allow } });
  t.is((await ask("GET", `${url()}/livez?a=b`)).status, 200);
  const proxied = { Host: "LEDGER.example.org", Origin: "https://ledger.example.org" };
  t.is((await ask("GET", "/livez", { headers: proxied })).status, 200);

  const tokenFile = join(folder, "token");
  for (const [text, message] of [
    ["a\nb\n", /several lines/],
    ["sécret", /outside ASCII/],
    ["a".repeat(20_000), /more than/],
  ] as const) {
    writeFileSync(tokenFile, text, { mode: 0o600 });
    await t.throwsAsync(restart({ tokenFile }), { message });
  }
  writeFileSync(tokenFile, "\ufeffSecret\r\n");
  await restart({ tokenFile });
  t.is((await ask("GET", "/v1/genesis", { headers: { Authorization: "bearer  Secret" } })).status, 200);
  t.is((await ask("GET", "/v1/genesis", { headers: { Authorization: "bearer secret" } })).status, 401);
});

test("/openapi.json lists every error code, and the SDK's types are those of the schemas", async (t) => {
  const { ask } = await gatewayTo(t, ["honest"]);
  const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  const listed =
    JSON.parse((await ask("GET", "/openapi.json")).text).info.description.match(/^\| \d+ \| `.*?`/gm) ?? [];
  t.deepEqual(
    [...listed],
    problemCodes.map((code) => `| ${problem(code, "").status} | \`${code}\``),
  );
  const words = (text: string) => text.match(/[\w?[\]]+/g)?.join("");
  t.is(words(read("sdk/types.ts")), words(apiTypes()), "run npm run api");
});
