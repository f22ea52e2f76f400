/** The installed package, outside of the checkout: a cluster, a program in plain JavaScript, and its types. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import test from "ava";
import { tooOldNode } from "../../client/node-version.ts";
import { eventually } from "../e2e/cluster-processes.ts";
import { installPackage } from "./installed-package.ts";

const execute = promisify(execFile);

test("runs a cluster and a program, and type-checks in strict TypeScript", async (t) => {
  const { folder, own, remove } = installPackage();
  t.teardown(remove);
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    TMPDIR: process.env.TMPDIR,
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
  };

  const sizes = readdirSync(own, { recursive: true, withFileTypes: true }).map((entry) =>
    entry.isFile() ? statSync(join(entry.parentPath, entry.name)).size : 0,
  );
  t.true(sizes.reduce((sum, size) => sum + size, 0) < 6_500_000);
  for (const file of ["docs/guide.md", "wire/juno.proto", "hopper/tools/hopper.tmLanguage.json"])
    t.true(existsSync(join(own, file)), file);

  const juno = join(own, "dist", "client", "juno.js");
  const up = spawn(process.execPath, [juno, "up", "-n", "4", "--base-port", "0"], {
    cwd: folder,
    env,
    stdio: "ignore",
  });
  const ended = once(up, "exit");
  t.teardown(() => up.kill("SIGKILL"));
  const genesis = join(folder, "juno-data", "genesis.json");
  await eventually("the cluster's files", async () => existsSync(genesis) || undefined);

  const program = `import { connect, Refused } from "juno-bft";
const ledger = await connect("juno-data/client1/config.toml");
const { index, text, ok, changes, nodes } = await ledger.send("CreateAccount Acct1");
const again = await ledger.send("CreateAccount Acct1").catch((error) => error);
const results = await ledger.sendAll(["AdjustAccount Acct1 5%1", "AdjustAccount Acct2 5%1"]);
console.log(JSON.stringify({ text, ok, changes, agree: nodes.length, refused: again instanceof Refused, at: again.result.index - index, all: results.map((one) => one.ok) }));
await ledger.close();
`;
  writeFileSync(join(folder, "program.js"), program);
  const { stdout } = await execute(process.execPath, ["program.js"], { cwd: folder, env, timeout: 120_000 });
  t.deepEqual(JSON.parse(stdout), {
    text: 'Created Account: "Acct1"',
    ok: true,
    changes: [{ key: "Acct1", before: null, after: "0%1" }],
    agree: 2,
    refused: true,
    at: 1,
    all: [true, false],
  });

  const listen = /^listen = "(.*)"/m.exec(readFileSync(join(folder, "juno-data", "gateway", "config.toml"), "utf8"));
  t.deepEqual(await cachedFiles(listen?.[1] ?? ""), ["icon.svg", "console.css", "console.js"]);

  // The same program as TypeScript: every name that it uses has a type.
  writeFileSync(join(folder, "program.ts"), program);
  const tsc = fileURLToPath(new URL("../../node_modules/typescript/bin/tsc", import.meta.url));
  const flags = ["--strict", "--noEmit", "--module", "nodenext", "--target", "es2024", "--types", "node"];
  const types = ["--typeRoots", fileURLToPath(new URL("../../node_modules/@types", import.meta.url))];
  const checked = await execute(process.execPath, [tsc, ...flags, ...types, "program.ts"], { cwd: folder }).catch(
    (e) => e,
  );
  t.is(checked.stdout, "");

  up.kill("SIGTERM");
  t.deepEqual(await ended, [0, null]);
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

test("says in one line which Node.js it needs", (t) => {
  t.is(tooOldNode("20.19.0"), "Juno needs Node.js 24.4 or newer; this is 20.19.0");
  t.is(tooOldNode("24.3.0"), "Juno needs Node.js 24.4 or newer; this is 24.3.0");
  t.is(tooOldNode("24.4.0"), undefined);
  t.is(tooOldNode("26.10.0"), undefined);
});
