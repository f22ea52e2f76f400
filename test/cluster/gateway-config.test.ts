import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { readGatewayConfig, renderGatewayConfig } from "../../config/gateway-config.ts";
import { accepted, reasonOf } from "./reason-of.ts";
import { temporaryFolder } from "./temporary-folder.ts";

test("a gateway's configuration reads back; one that would let strangers in is refused with the way out", (t) => {
  const file = join(temporaryFolder(t), "config.toml");
  const read = (text: string, env: Readonly<Record<string, string>> = {}) => {
    writeFileSync(file, text);
    return readGatewayConfig(file, env, {});
  };
  const least = '[gateway]\nclient = "/c.toml"\n';
  const config = accepted(read(`${least}[[node]]\nid = 0\nhttp = "http://127.0.0.1:10200"\n`));
  t.deepEqual(config.gateway, {
    listen: "http://127.0.0.1:10300",
    client: "/c.toml",
    unsigned: true,
    data: join(file, "..", "data"),
    keyHours: 24,
    keepEntries: 0,
    keyBytesMax: 8 * 2 ** 30,
    flood: false,
    hosts: [],
    origins: [],
  });
  t.deepEqual(accepted(read(renderGatewayConfig(config))), config);
  const env = { JUNO_GATEWAY_UNSIGNED: "false", JUNO_GATEWAY_HOSTS: "a.example,b.example" };
  t.like(accepted(read(`${least}tokenFile = "token"\n`, env)).gateway, {
    unsigned: false,
    hosts: ["a.example", "b.example"],
  });
  for (const [more, reason] of [
    ['listen = "http://0.0.0.0:80"', /other machines reach this address; add tokenFile/],
    ['listen = "http://0.0.0.0:80"\ntokenFile = "token"\nflood = true', /flood: must be false/],
    ['hosts = ["books.example"]', /hosts: others reach the gateway by these names; name a caller/],
    ['listen = "https://127.0.0.1:443"', /add the section \[tls\]/],
    ['listen = "http://127.0.0.1:80"\n[tls]\ncert = "c"\nkey = "k"', /would not be encrypted/],
    ['listen = "127.0.0.1:80"', /must be http:\/\/host:port or https:\/\/host:port/],
    ["unsigned = 1", /must be true or false/],
    ["[[node]]\nid = 0\n", /http: is missing/],
  ] as const) {
    t.regex(reasonOf(read(`${least}${more}\n`)), reason);
  }
});
