/** When a gateway needs a token, how it gets one, and what its refusals say. */
import fs, { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { findGateway } from "../../cli/cluster/up-gateway.ts";
import type { Context } from "../../cli/context.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers, socketLists, writeToken } from "../../config/gateway-token.ts";
import { addMissingToken } from "../../gateway/callers/edit-callers.ts";
import { accepted } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { run } from "../package/follow-page.ts";
import { askAt, startConfigured, tokenFor, writeConfig } from "./configured-gateway.ts";
import { gatewayTo, jsonIn, testWithoutToken } from "./running-gateway.ts";
import { tokenOf } from "./token-of.ts";

function replace<T extends object>(t: ExecutionContext, module: T, functions: Partial<T>): void {
  const real = Object.fromEntries(Object.keys(functions).map((name) => [name, Reflect.get(module, name)]));
  const set = (values: object): void => {
    Object.assign(module, values);
    syncBuiltinESMExports();
  };
  set(functions);
  t.teardown(() => set(real));
}

function imitateWsl(t: ExecutionContext): void {
  replace(t, os, { release: () => "6.6.87.2-microsoft-standard-WSL2" });
}

function replaceSocketList(t: ExecutionContext, file: string): void {
  const real = fs.readFileSync;
  const read = (path: string, options: never) => real(path === socketLists.tcp ? file : path, options);
  replace(t, fs, { readFileSync: read as typeof real });
}

const systems: Readonly<Record<string, (t: ExecutionContext) => void>> = {
  "in WSL 2": imitateWsl,
  "in WSL 1": (t) => replace(t, os, { release: () => "4.4.0-19041-Microsoft" }),
  "with an empty list of sockets": (t) => replaceSocketList(t, "/dev/null"),
  "without a list of sockets": (t) => replaceSocketList(t, "/missing"),
};

test.serial("on plain Linux, a gateway sees its callers' users, so the tests without a token are not skipped", (t) => {
  t.is(knowsUsers(), process.platform === "linux" && !/microsoft/i.test(os.release()));
  if (process.env.TEST_OTHER_MACHINE) t.is(process.platform, "darwin");
});

for (const [where, imitate] of Object.entries(systems))
  test.serial(`${where}, a gateway cannot see its callers' users`, (t) => {
    imitate(t);
    t.false(knowsUsers());
  });

/** A cluster in a folder whose name the shell would split. `up` returns what `juno up` says about its gateway. */
async function newCluster(t: ExecutionContext) {
  const dir = join(temporaryFolder(t), "Ann's $cluster");
  const layout = accepted(await initCluster({ dir, nodes: 1, clients: 1, basePort: 0, gateway: true }));
  const up = async (): Promise<string> => {
    let shown = "";
    const stderr = { write: (text: string) => (shown += text) };
    await findGateway({ process: { env: {}, stderr } } as unknown as Context, layout, []);
    return shown;
  };
  const edit = (setting: RegExp, line: string): void =>
    writeFileSync(layout.gateway, readFileSync(layout.gateway, "utf8").replace(setting, line));
  return { dir, file: layout.gateway, tokenFile: join(dirname(layout.gateway), "token"), up, edit };
}

/** The arguments that curl gets when the line is pasted into a shell. */
async function pasted(shown: string): Promise<string[]> {
  const shell = { folder: "/", env: process.env, running: [], adapt: (line: string) => line };
  const words = await run(shell, `curl() { printf '%s\\n' "$@"; }; ${/^Over HTTP: (.*)/m.exec(shown)?.[1]}`);
  return words.trimEnd().split("\n");
}

test.serial("there, init writes a token, up adds one to an older cluster, and its lines work", async (t) => {
  imitateWsl(t);
  const { dir, file, tokenFile, up, edit } = await newCluster(t);
  const written = readFileSync(file, "utf8");
  const withdrawn = tokenOf(dir);
  t.regex(await up(), new RegExp(`^In a browser: \\S+/#token=${withdrawn}\n`));

  edit(/^tokenFile/m, "# tokenFile");
  const shown = await up();
  t.true(shown.includes(`callers now need the token in ${tokenFile}\n`));
  t.is(readFileSync(file, "utf8"), written);
  t.is(statSync(tokenFile).mode & 0o777, 0o600);
  const token = tokenOf(dir);
  t.not(token, withdrawn);
  t.true(shown.includes(`/#token=${token}\n`));

  const { url, stop } = await startConfigured(file);
  t.teardown(stop);
  t.deepEqual(await pasted(shown), [
    "-H",
    `Authorization: Bearer ${token}`,
    "-d",
    "ObserveAccounts",
    `${url}/v1/commands`,
  ]);
  t.like(await askAt(`${url}/v1/genesis`, { token }), { status: 200 });
  t.like(await askAt(`${url}/v1/genesis`, { token: withdrawn }), { status: 401 });
});

test.serial("up's curl reads an operator's token from its file, and needs none of a named caller", async (t) => {
  const { file, tokenFile, up, edit } = await newCluster(t);
  edit(/^(# )?tokenFile = .*/m, 'tokenFile = "token"');
  writeFileSync(tokenFile, 'my "$secret"\n', { mode: 0o600 });
  const shown = await up();
  t.is((await pasted(shown))[1], 'Authorization: Bearer my "$secret"');
  t.false(shown.includes("secret"));

  rmSync(tokenFile);
  const [, remedy] =
    /^Without the HTTP gateway: .*token: is missing; .* new token with (\(.*\))/.exec(await up()) ?? [];
  await run({ folder: "/", env: process.env, running: [], adapt: (line) => line }, remedy);
  t.regex(await up(), /^In a browser: /);

  writeFileSync(tokenFile, "");
  t.regex(await up(), /^Without the HTTP gateway: .*token: is empty/);

  edit(/^tokenFile/m, "# tokenFile");
  await tokenFor(file, "shop", "--scope", "read");
  imitateWsl(t);
  t.regex((await pasted(await up())).join(" "), /^http:\S+\/readyz$/);
  t.notRegex(readFileSync(file, "utf8"), /^tokenFile/m);
});

test.serial("a token is added to a configuration of one's own, and overwrites no file of another purpose", (t) => {
  imitateWsl(t);
  const folder = temporaryFolder(t);
  const read = (file: string) => accepted(readGatewayConfig(file, {}, {}));
  const add = (file: string) => addMissingToken(file, read(file)) ?? "";
  writeFileSync(join(folder, "token"), "of a node");
  const node = '[[node]]\nid = 0\nhttp = "http://127.0.0.1:1"\n';
  const config = writeConfig(folder, "client.toml", `${node}tokenFile = "token"`);
  t.regex(add(config), /refuses everyone until .*has a node's token/);

  const own = join(folder, "east.toml");
  writeFileSync(own, `[gateway] # mine\r\nclient = "client.toml"\r\n${node}# tokenFile = "token"\r\n`);
  t.regex(add(own), /now need the token in .*east\.toml\.token$/);
  t.like(read(own), { gateway: { tokenFile: `${own}.token` }, node: [{ tokenFile: undefined }] });
  t.is(add(own), "");

  writeFileSync(own, 'gateway.client = "client.toml"\n');
  t.regex(add(own), /refuses everyone until .*has no section \[gateway\]/);
  t.is(readFileSync(join(folder, "token"), "utf8"), "of a node");
});

test.serial("a gateway that cannot see users refuses everyone without a token, and says why", async (t) => {
  imitateWsl(t);
  const { ask } = await gatewayTo(t, ["honest"], { tokenFile: undefined });
  const answer = await ask("GET", "/v1/genesis");
  t.is(answer.status, 401);
  t.regex(answer.text, /cannot see on this system which user has connected; .* juno gateway token/);
});

testWithoutToken("a request that shows a proxy needs a token, even from the gateway's own user", async (t) => {
  const { ask } = await gatewayTo(t, ["honest"]);
  const names = "Forwarded Via X-Forwarded-For X-Forwarded-Host X-Forwarded-Proto X-Real-IP CF-Connecting-IP CDN-Loop";
  for (const name of names.split(" ")) {
    // The connection stays open, and its earlier request does not vouch for the next one.
    t.is((await ask("GET", "/v1/genesis")).status, 200);
    const answer = await ask("GET", "/v1/genesis", { headers: { [name]: "" } });
    t.is(answer.status, 401, name);
    t.true(answer.text.includes(`behind a proxy, and the request has the header ${name.toLowerCase()};`));
  }
  t.is((await ask("GET", "/livez", { headers: { Via: "1.1 proxy" } })).status, 200);
});

test.serial("a refusal names the token's file, but not to a caller who may be on another machine", async (t) => {
  const tokenFile = join(temporaryFolder(t), "token");
  const Authorization = `Bearer ${writeToken(tokenFile)}`;
  const { ask, restart } = await gatewayTo(t, ["honest"], { tokenFile });
  const refusal = async (headers = {}) => String(jsonIn(await ask("GET", "/v1/genesis", { headers })).detail);
  t.true((await refusal()).includes(`the token in ${tokenFile},`));
  const proxied = { "X-Forwarded-For": "192.0.2.1" };
  t.regex(await refusal(proxied), /^[^/]*setting tokenFile[^/]*$/);
  t.is((await ask("GET", "/v1/genesis", { headers: { ...proxied, Authorization } })).status, 200);
  await restart({ hosts: ["books.example"] });
  t.regex(await refusal(), /^[^/]*setting tokenFile[^/]*$/);
});
