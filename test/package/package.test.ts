/**
 * The installed package, outside of the checkout, used as its pages say: from an empty folder to a shop and a receipt, and the console
 * behind nginx. Most tests share one cluster. journeys/package.test.ts checks its files, Getting started and the README.
 */

import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { serialize } from "node:v8";
import test, { type ExecutionContext } from "ava";
import { build } from "esbuild";
import type { Browser } from "playwright-core";
import { checkApplication } from "../../cluster/check-application.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { openLedger, principalOf } from "../../sdk/index.ts";
import { startTestCluster, testClient } from "../client/test-cluster.ts";
import { mostlyIdle } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { executablePath, launchChromium } from "../gateway/console/launch-chromium.ts";
import { hasNginx, startNginx } from "../gateway/nginx.ts";
import { tokenOf } from "../gateway/token-of.ts";
import { untilGateway } from "../pages/reader.ts";
import { checkReceipts, readLog, useContract } from "./console-tour.ts";
import { blocksOf, follow, type Reader, run, stopAll } from "./follow-page.ts";
import { installPackage, linkPackage } from "./installed-package.ts";
import { newcomer, packageEnv } from "./newcomer.ts";

const execute = promisify(execFile);
const withBrowser = existsSync(executablePath) ? test.serial : test.serial.skip;
const withNginx = hasNginx ? withBrowser : test.serial.skip;
if (!existsSync(executablePath) || !hasNginx) console.log("parts of the package's test need chromium and nginx");

const installed = installPackage();
const { folder, own, remove } = installed;
const [shopPort] = await freePorts(1, "127.0.0.1");
const shop = `http://localhost:${shopPort}`;
const config = join(folder, "shop/juno-data/gateway/config.toml");
const env = { ...packageEnv(folder), GATEWAY: "", PORT: String(shopPort) };
const reader: Reader = {
  folder,
  env,
  running: [],
  adapt: (command) =>
    command.replace(/juno up$/, "$& --base-port 0").replace("npx juno", `node "${own}/dist/cli/juno.js"`),
};
let browser: Browser | undefined;

const section = (heading: string, language = "console") =>
  blocksOf(join(own, "docs/clients/build-an-application.md"), language, heading);
const answers = (url: string) =>
  eventually(url, async () => (await fetch(url).catch(() => undefined))?.ok || undefined);

/** `bench cluster` refuses settings for nodes, since it cannot apply them. */
const envWithoutSettings = () => Object.fromEntries(Object.entries(env).filter(([name]) => !(name in mostlyIdle)));

async function clusterIsUp() {
  env.GATEWAY = await eventually("the gateway's address", async () =>
    existsSync(config) ? /^listen = "(.*)"/m.exec(readFileSync(config, "utf8"))?.[1] : undefined,
  );
  await answers(`${env.GATEWAY}/readyz`);
  const tokenFile = join(config, "../token");
  if (existsSync(tokenFile)) reader.env.TOKEN_FILE = tokenFile;
}

async function openPage(t: ExecutionContext, url: string) {
  browser ??= await launchChromium("--no-proxy-server", "--host-resolver-rules=MAP books.example 127.0.0.1");
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  t.teardown(() => page.close());
  page.setDefaultTimeout(30_000);
  await eventually(url, () => page.goto(url).catch(() => undefined));
  return page;
}

/** The output of the compiler for files in the reader's folder, in strict mode. */
async function typeErrorsIn(files: readonly string[]): Promise<string> {
  const tsc = fileURLToPath(new URL("../../node_modules/typescript/bin/tsc", import.meta.url));
  const flags =
    "--ignoreConfig --strict --skipDefaultLibCheck --noEmit --allowImportingTsExtensions --module nodenext --target esnext --types node";
  const types = ["--typeRoots", fileURLToPath(new URL("../../node_modules/@types", import.meta.url))];
  const args = [tsc, ...flags.split(" "), ...types, ...files];
  return (await execute(process.execPath, args, { cwd: reader.folder }).catch((error) => error)).stdout;
}

test.after.always(async () => {
  await browser?.close();
  await stopAll(reader);
  remove();
});

test.serial("starts a shop from an empty folder", async (t) => {
  await follow(t, reader, section("The contract"), () => clusterIsUp());
  await follow(t, reader, section("The service"), () => answers(shop));
  t.deepEqual(await cachedFiles(env.GATEWAY), ["icon.svg", "console.css", "console.js"]);
});

test.serial("runs a program in plain JavaScript", async (t) => {
  const program = `import { connect, Refused } from "juno-bft";
const ledger = await connect("juno-data/client1/config.toml");
const { index, text, ok, changes, nodes } = await ledger.send("CreateAccount Acct1");
const again = await ledger.send("CreateAccount Acct1").catch((error) => error);
const results = await ledger.sendAll(["AdjustAccount Acct1 5%1", "AdjustAccount Acct2 5%1"]);
console.log(JSON.stringify({ text, ok, changes, agree: nodes.length, refused: again instanceof Refused, isLater: again.result.index > index, all: results.map((one) => one.ok) }));
await ledger.close();
`;
  writeFileSync(join(reader.folder, "program.js"), program);
  const { stdout } = await execute(process.execPath, ["program.js"], { cwd: reader.folder, env, timeout: 120_000 });
  t.deepEqual(JSON.parse(stdout), {
    text: 'Created Account: "Acct1"',
    ok: true,
    changes: [{ key: "Acct1", before: null, after: "0%1" }],
    agree: 2,
    refused: true,
    isLater: true,
    all: [true, false],
  });
});

for (const format of ["esm", "cjs"] as const) {
  test.serial(`runs a program that esbuild has bundled as ${format}`, async (t) => {
    const contents = `import { connect } from "juno-bft";
connect("juno-data/client1/config.toml").then(async (ledger) => {
  console.log((await ledger.send("CreateAccount ${format}")).text);
  await ledger.close();
});`;
    const outfile = join(folder, "bundled", format === "esm" ? "program.mjs" : "program.cjs");
    await build({ stdin: { contents, resolveDir: folder }, bundle: true, platform: "node", format, outfile });
    const { stdout } = await execute(process.execPath, [outfile], { cwd: reader.folder, env, timeout: 120_000 });
    t.is(stdout, `Created Account: "${format}"\n`);
  });
}

for (const format of [undefined, "esm", "cjs"] as const) {
  const title = format
    ? `signs a large job on its own thread when bundled as ${format}`
    : "signs a large job on worker threads";
  test.serial(title, async (t) => {
    const { genesis, urls, clientKey, close } = await startTestCluster(["honest"]);
    t.teardown(close);
    const options = { genesis, urls, client: testClient, secretSeed: clientKey.secretSeed, signingThreads: 1 };
    const contents = `import { connect } from "juno-bft";
import { deserialize } from "node:v8";
connect(deserialize(Buffer.from("${serialize(options).toString("base64")}", "base64"))).then(async (ledger) => {
  let results;
  do results = await ledger.sendAll(Array(1100).fill("ObserveAccounts"));
  while (${format === undefined} && ledger.status().signedOnThreads === 0);
  console.log(results.filter(({ ok }) => ok).length, ledger.status().signedOnThreads > 0);
  await ledger.close();
});`;
    const outfile = join(folder, format ? "bundled" : "", format === "cjs" ? "large.cjs" : "large.mjs");
    if (format === undefined) writeFileSync(outfile, contents);
    else await build({ stdin: { contents, resolveDir: folder }, bundle: true, platform: "node", format, outfile });
    const { stdout, stderr } = await execute(process.execPath, [outfile], { env, timeout: 120_000 });
    t.deepEqual([stdout, stderr], [`1100 ${format === undefined}\n`, ""]);
  });
}

test.serial(
  "type-checks programs in strict TypeScript, and refuses a call that does not fit the contract",
  async (t) => {
    writeFileSync(join(reader.folder, "program.ts"), readFileSync(join(reader.folder, "program.js")));
    const typed = `import { openLedger } from "juno-bft/http"; import { shop } from "./shop.ts"; declare const seller: string;\n${section("The service", "ts")[0]}`;
    writeFileSync(join(reader.folder, "right.ts"), typed);
    writeFileSync(join(reader.folder, "wrong.ts"), typed.replace("item:", "itme:"));
    t.regex(await typeErrorsIn(["program.ts", "service.ts", "right.ts", "wrong.ts"]), /^wrong.ts.*'itme'.*\n$/);
  },
);

withBrowser("sells to a browser's own key, with a receipt that is checked offline", async (t) => {
  const page = await openPage(t, shop);
  const memo = '=1+1 ", 99) <b>José</b> \\ 🫖';
  await page.getByLabel("Address").fill("1 Tea Street");
  await page.getByLabel("Memo").fill(memo);
  await page.getByRole("button", { name: "Buy" }).click();
  t.is(await page.getByRole("listitem").innerText(), `Tea, Paid. ${memo}`);
  t.regex(await page.getByRole("status").innerText(), /^Paid at index \d+, according to validators/);
  const [saved] = await Promise.all([page.waitForEvent("download"), page.getByText("Save the receipt").click()]);
  await saved.saveAs(join(reader.folder, "receipt.json"));
  await follow(t, reader, [...section("The receipt"), ...section("Other languages, spreadsheets and SQL")]);
});

withNginx("serves the console behind nginx, with TLS and a token, under a path", async (t) => {
  const ledger = openLedger(env.GATEWAY, { token: tokenOf(join(config, "../..")) });
  const seller = principalOf((await ledger.genesis()).clients.at(-1)?.publicKey ?? "");
  t.is((await ledger.entries(1))[0]?.command, "rules 7");
  for (let i = 0; i < 20; i++)
    await ledger.send({
      module: "shop",
      command: "offer",
      args: { seller, item: `<b>item</b> ${i}`, price: 1 },
    });
  // The shop does not have the new token.
  await stopAll({ ...reader, running: reader.running.splice(1) });

  const recipe = (language: string) => blocksOf(join(own, "docs/operating/deploying.md"), language).join("");
  const token = "0123456789abcdef".repeat(4);
  writeFileSync(
    config,
    readFileSync(config, "utf8")
      .replaceAll(/^(hosts|tokenFile) = .*\n/gm, "")
      .replace("[gateway]\n", recipe("toml")),
  );
  writeFileSync(join(config, "../token"), `${token}\n`, { mode: 0o600 });
  // `juno up` starts it again.
  process.kill(Number(/"pid":(\d+)/.exec(readFileSync(join(config, "../gateway.log"), "utf8"))?.[1]), "SIGKILL");
  await eventually("the gateway to ask for its token", async () => {
    const answer = await fetch(`${env.GATEWAY}/v1/accounts`).catch(() => undefined);
    // Without `hosts`, a refusal would name the token's file.
    return (answer?.status === 401 && (await answer.text()).includes("setting tokenFile")) || undefined;
  });
  await clusterIsUp();
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=books.example -keyout books.key -out books.crt";
  await execute("openssl", request.split(" "), { cwd: folder });
  const [port] = await freePorts(1, "127.0.0.1");
  const server = recipe("nginx")
    .replaceAll(/^server \{|^\}/gm, "")
    .replace("443", `127.0.0.1:${port}`);
  const nginx = await startNginx(
    folder,
    server.replace("http://127.0.0.1:10300", env.GATEWAY).replaceAll("/etc/nginx", folder),
  );
  t.teardown(nginx.stop);

  const page = await openPage(t, `https://books.example:${port}/juno`);
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
  await readLog(t, page);
  await checkReceipts(t, page, await useContract(t, page));
});

// After the console's tour, which expects the shop's entries and modules alone.
test.serial("measures the running cluster once it may, and draws once the packages for that are there", async (t) => {
  const plain = envWithoutSettings();
  const juno = (...args: string[]) =>
    execute(process.execPath, [join(own, "dist/cli/juno.js"), "bench", ...args], { cwd: reader.folder, env: plain });
  const line = ["cluster", "juno-data/client1/config.toml", "--quick", "--accounts", "10", "--commands", "20"];
  const asked = await t.throwsAsync(juno(...line));
  t.regex(asked.message, /This writes to the ledger .*\n.*bench\/accounts.*\n.* 11 accounts [\s\S]*Nothing was sent/);
  const { stdout, stderr } = await juno(...line, "--yes", "--out", "figures");
  t.regex(stdout, /^rate, money, sending singles +[\d,.]+ /m);
  const [, packages = ""] = /For pictures as SVG and PNG: npm install (.*?)(?: --prefix .*)?$/m.exec(stderr) ?? [];
  t.true(readFileSync(join(own, "docs/benchmarking.md"), "utf8").includes(`\`npm install ${packages}\``));
  t.false(existsSync(join(reader.folder, "figures/cluster.svg")));
  for (const name of packages.split(" ")) linkPackage(folder, join("node_modules", name));
  await juno("hopper", "--quick", "--accounts", "10", "--runs", "1", "--out", "figures");
  t.true(existsSync(join(reader.folder, "figures/hopper.png")));
  const smallbank = ["--workload", join(own, "examples/workload/smallbank.mjs"), "--out", "figures"];
  await juno(..."throughput --quick -n 1 --processes auto --accounts 10 --keys 2 --runs 1".split(" "), ...smallbank);
  t.regex(readFileSync(join(reader.folder, "figures/throughput.svg"), "utf8"), /successful commands/);
});

test.serial("makes typed calls as the page says, next to the package.json of `npm init --yes`", async (t) => {
  t.is(JSON.parse(readFileSync(join(folder, "package.json"), "utf8")).type, "commonjs");
  const page = join(own, "docs/clients/javascript.md");
  const [, generate = "", types = ""] = /`(juno hopper types \S+ > (\S+))`/.exec(readFileSync(page, "utf8")) ?? [];
  const author = { ...reader, folder };
  writeFileSync(join(folder, "scores.hop"), readFileSync(join(own, "examples/workload/scores.hop")));
  await run(author, `npx ${generate}`);
  await run(author, "npx juno contract publish scores.hop --dir shop/juno-data");
  // The test with nginx gives the gateway a token.
  const tokenFile = join(config, "../token");
  const access = existsSync(tokenFile) ? { token: readFileSync(tokenFile, "utf8").trim() } : {};
  const programs = {
    "library.mts": `import { connect } from "juno-bft";
await using ledger = await connect("shop/juno-data/client1/config.toml");
${blocksOf(page, "ts", "Contracts").join("")}`,
    "http.mts": `import { openLedger } from "juno-bft/http";
import { scores, scoresCall } from "./${types}";
const ledger = openLedger(process.env.GATEWAY ?? "", ${JSON.stringify(access)});
const args = { player: await ledger.principal(), game: 1n, points: 20n };
await ledger.send(scoresCall("report", args));
await ledger.contract(scores).call.report(args);`,
    "load.mts": `import type { Workload } from "juno-bft";
import { scoresCall } from "./${types}";
export const next: Workload["next"] = ({ key, principals }) =>
  scoresCall("report", { player: principals[key] ?? "", game: 1n, points: 1n });`,
  };
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(folder, name), text);
  for (const name of ["library.mts", "http.mts"]) await run(author, `node ${name}`);
  const bench = "bench cluster shop/juno-data/client1/config.toml --workload load.mts --yes --quick --commands 16";
  t.regex(await run({ ...author, env: envWithoutSettings() }, `npx juno ${bench}`), /^rate, /m);
  t.is(await typeErrorsIn(Object.keys(programs).map((name) => join(folder, name))), "");
});

test.serial("walks through a private deal", async (t) => {
  const page = join(own, "docs/clients/deals.md");
  const ports = await freePorts(3, "127.0.0.1");
  const withPorts = (text: string) =>
    ["10301", "10400", "10401"].reduce(
      (all, port, i) => all.replaceAll(`127.0.0.1:${port}`, `127.0.0.1:${ports[i]}`),
      text,
    );
  for (const [file, language] of Object.entries({
    "east.toml": "toml",
    "supply.hop": "hopper",
    "fund.mjs": "js",
    "sell.mts": "ts",
  }))
    writeFileSync(join(reader.folder, file), withPorts(blocksOf(page, language).join("")));
  const trader: Reader = { ...reader, running: [], adapt: (command) => reader.adapt(withPorts(command)) };
  // The page needs only the project of `npm init`, and the shop's folder would make each file an ES module.
  const manifest = join(reader.folder, "package.json");
  const ofShop = readFileSync(manifest);
  writeFileSync(manifest, readFileSync(join(folder, "package.json")));
  t.teardown(() => writeFileSync(manifest, ofShop));
  t.teardown(async () => void (await stopAll(trader)));
  // The shop's cluster has std/money already.
  const headings = ["Two gateways", "A deal", "Disclosure", "Erasure", "From a program"];
  const text = headings.flatMap((heading) => blocksOf(page, "console", heading)).join("");
  // A step is answered within a second, even if the partner lacks it yet.
  const [offering, buying, rest] = text.split(/^(?=\$ npx juno deal (?:get .*|show \$\(cat deal\.id\))$)/m);
  const untilShown = (step: number, flags: string) =>
    eventually(`step ${step} at the partner`, async () => {
      const shown = await run(trader, `npx juno deal show $(cat deal.id) ${flags}`).catch(String);
      return shown.includes(`last step ${step}`) || undefined;
    });
  await follow(t, trader, [offering], () => answers(`http://127.0.0.1:${ports[0]}/readyz`));
  await untilShown(1, "--config east.toml");
  await follow(t, trader, [buying]);
  await untilShown(2, "");
  await follow(t, trader, [rest]);
  t.is(readFileSync(join(reader.folder, "shown/1.1-terms.txt"), "utf8"), "Delivery within ten days.\n");
  t.is(readFileSync(join(reader.folder, "received.txt"), "utf8"), "Delivery within ten days.\n");
  const right = readFileSync(join(reader.folder, "sell.mts"), "utf8");
  writeFileSync(join(reader.folder, "wrong.mts"), right.replace("price:", "prize:"));
  t.regex(
    await typeErrorsIn(["sell.mts", "wrong.mts"]),
    /^wrong.mts.*\n( .*\n)* .*'price'.*\n$|^wrong.mts.*'price'.*\n$/,
  );
});

withBrowser("lists that deal with its steps in the console", async (t) => {
  const page = await openPage(t, env.GATEWAY);
  const shared = join(config, "../token");
  if (existsSync(shared))
    await page
      .getByLabel("Token")
      .fill(readFileSync(shared, "utf8"))
      .then(() => page.keyboard.press("Enter"));
  await page.getByRole("link", { name: "Deals", exact: true }).click();
  if (!existsSync(shared)) {
    await page
      .getByLabel("Token for deals")
      .fill(readFileSync(join(reader.folder, "juno-data/client2/deals/token"), "utf8"));
    await page.keyboard.press("Enter");
  }
  await page.getByText("supply: north, east; last step 2").click();
  t.regex(await page.getByRole("row", { name: "offer" }).innerText(), /north.*offer\(tea, .*"terms.txt"/s);
  t.regex(await page.getByRole("row", { name: "buy" }).innerText(), /east.*24000 of Unit\(client1, USD\)/s);
  await page.getByText("east has erased the document").waitFor();
});

test.serial("ends at SIGTERM with exit code 0", async (t) => {
  t.is((await stopAll(reader)).at(-1), 0);
});

test.serial("keeps books from an empty folder to a verified receipt, and starts without a warning", async (t) => {
  const accountant = newcomer(t, installed, "accountant");
  const [start = "", ...rest] = [
    "Start a cluster",
    "Import postings",
    "Print balances and a statement",
    "See a year's profit, and export the book",
    "Correct a posting, and close a month",
    "Give an auditor a receipt",
  ].flatMap((heading) => blocksOf(join(own, "docs/books.md"), "console", heading));
  await follow(t, accountant, [start]);
  const logs = ["up.log", "gateway/gateway.log", ...[0, 1, 2, 3].map((n) => `node${n}/node.log`)];
  for (const log of logs)
    t.notRegex(
      readFileSync(join(accountant.folder, "juno-data", log), "utf8"),
      /"level":[4-6]0|warning|no leader/i,
      log,
    );
  await follow(t, accountant, rest);
});

test.serial("runs its own state machine from an empty folder to a verified receipt", async (t) => {
  const [author, page] = [newcomer(t, installed, "store"), join(own, "docs/clients/state-machine.md")];
  const at = (file: string) => join(author.folder, file);
  const [counter = "", change = "", check = ""] = blocksOf(page, "js");
  writeFileSync(at("counter.mjs"), counter);
  t.like(await checkApplication(at("counter.mjs"), ["increment", "", "increment"], [""]), { ok: true });
  writeFileSync(at("change.mjs"), change);
  writeFileSync(at("check.mjs"), check);
  const next = `${readFileSync(join(own, "examples/key-value/store.mjs"))}\nexport const version = 2;`;
  for (const file of ["store.ts", "store2.mjs"]) writeFileSync(at(file), next);
  await follow(t, author, blocksOf(page, "console"), () => untilGateway(author));
  t.is(readFileSync(at("next/application.mjs"), "utf8"), next);
});

/** The files that the gateway's page names and that browsers may keep. */
async function cachedFiles(url: string): Promise<string[]> {
  const page = await (await fetch(url)).text();
  const answers = await Promise.all(
    [...page.matchAll(/(?:src|href)="(.*?)"/g)].map(([, name = ""]) => fetch(new URL(name, url))),
  );
  return answers
    .filter(({ headers }) => headers.get("Cache-Control")?.includes("immutable"))
    .map(({ url }) => basename(url));
}
