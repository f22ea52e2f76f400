/**
 * The packed package, installed outside the checkout: its files, Getting started, and the README's contract.
 * package/package.test.ts follows the other pages that begin with an empty folder.
 */
import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import test, { type ExecutionContext } from "ava";
import { build } from "esbuild";
import { tooOldNode } from "../../client/node-version.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { waitMax } from "../../gateway/limits.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, junoEntry, patient } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { findProgram } from "../find-program.ts";
import { blocksOf, follow, type Reader, stopAll } from "../package/follow-page.ts";
import { installPackage } from "../package/installed-package.ts";
import { asOnMac, newcomer, packageEnv } from "../package/newcomer.ts";
import { untilGateway } from "../pages/reader.ts";

const execute = promisify(execFile);
const installed = installPackage();
const { folder, own } = installed;
const env = packageEnv(folder);

test.after.always(installed.remove);

test.serial("is small, and has the pages, the wire's schema and the grammar", (t) => {
  const sizes = readdirSync(own, { recursive: true, withFileTypes: true }).map((entry) =>
    entry.isFile() ? statSync(join(entry.parentPath, entry.name)).size : 0,
  );
  t.true(sizes.reduce((sum, size) => sum + size, 0) < 7_800_000);
  for (const file of ["docs/guide.md", "wire/juno.proto", "hopper/tools/hopper.tmLanguage.json"])
    t.true(existsSync(join(own, file)), file);
});

test.serial("has no dead link, no script, and the licences of what it bundles", (t) => {
  const read = (file: string) => readFileSync(join(own, file), "utf8");
  const links = readdirSync(own, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .flatMap((page) =>
      [
        ...read(page)
          .replaceAll(/^```[\s\S]*?^```|`[^`\n]*`/gm, "")
          .matchAll(/\]\(([^)#:\s]+)[)#]/g),
      ].map(([, path = ""]) => join(dirname(page), path)),
    );
  t.true(links.some((path) => /^dist\/.*\.d\.ts$/.test(path)));
  t.deepEqual(
    links.filter((path) => !existsSync(join(own, path))),
    [],
  );
  t.is(JSON.parse(read("package.json")).scripts, undefined);
  for (const name of ["@bufbuild/protobuf", "eventsource-parser", "preact", "uplot"])
    t.regex(read("dist/browser/console.js"), new RegExp(`/\\*! ${name} [^*]*Copyright`));
  for (const name of ["@noble/hashes", "@scure/base", "pino", "piscina"])
    t.regex(read("dist/bundles/LICENSES.txt"), new RegExp(`/\\*! ${name} [^*]*Copyright`));
  t.regex(read("dist/browser/sdk.js"), /Copyright 2008 Google/);
  for (const file of readdirSync(join(own, "dist/sdk")).filter((name) => name.endsWith(".d.ts")))
    t.notRegex(read(`dist/sdk/${file}`), /[^`]\bCryptoKey/, "not global without the DOM library");
});

test.serial("keeps compiled code in its own folder, and runs where it cannot write there", async (t) => {
  const version = async () => (await execute("node", [join(own, "dist/cli/juno.js"), "version"], { env })).stderr;
  // Unlike a folder's mode, a file in the way also stops root.
  writeFileSync(join(own, "node_modules"), "");
  t.is(await version(), "");
  rmSync(join(own, "node_modules"));
  t.is(await version(), "");
  t.true(readdirSync(join(own, "node_modules/.cache/compiled"), { recursive: true }).length > 5);
});

test.serial("names the lines of the source in stack traces", async (t) => {
  const line = readFileSync("cli/cluster/version.ts", "utf8").split("stdout.write(")[0]?.split("\n").length;
  const probe = "data:text/javascript,process.stdout.write = () => console.error(new Error().stack)";
  for (const flags of [[], ["--enable-source-maps"]]) {
    const args = [...flags, "--import", probe, join(own, "dist/cli/juno.js"), "version"];
    t.regex((await execute("node", args, { env })).stderr, new RegExp(`juno-bft/cli/cluster/version.ts:${line}\\b`));
  }
});

test.serial("has each export of the source, and leaves the stack traces of a program alone", async (t) => {
  const modules = { "juno-bft": "client", "juno-bft/http": "sdk", "juno-bft/node": "cluster" };
  for (const [name, source] of Object.entries(modules)) {
    const program = `const format = Error.prepareStackTrace;
console.log(Object.keys(await import("${name}")).join(), format === Error.prepareStackTrace);`;
    const { stdout } = await execute("node", ["--input-type=module", "-e", program], { cwd: folder, env });
    t.is(stdout, `${Object.keys(await import(`../../${source}/index.ts`))} true\n`);
  }
  const stdin = { contents: 'export * from "juno-bft/http";', resolveDir: folder };
  await t.notThrowsAsync(build({ stdin, bundle: true, platform: "browser", format: "esm", write: false }));
});

test.serial("records the commit that it was packed from in a benchmark's run file", async (t) => {
  const args = ["bench", "hopper", "--quick", "--accounts", "10", "--runs", "1", "--json"];
  const { stdout } = await execute("node", [join(own, "dist/cli/juno.js"), ...args], { cwd: folder, env });
  t.like(JSON.parse(stdout).setup, { commit: installed.commit, dirty: false });
});

test.serial("says in one line which Node.js it needs", (t) => {
  t.is(tooOldNode("20.19.0"), "Juno needs Node.js 26 or newer; this is 20.19.0");
  t.is(tooOldNode("25.9.0"), "Juno needs Node.js 26 or newer; this is 25.9.0");
  t.is(tooOldNode("26.0.0"), undefined);
  t.is(tooOldNode("100.0.0"), undefined);
});

test.serial("runs the commands of Getting started, as on a Mac", async (t) => {
  const person = patientNewcomer(t, "started");
  // The README's test runs the package's `up`. This is the checkout's, from its source.
  const adapt = (command: string) => person.adapt(command).replace(/".*" up /, `"${junoEntry}" up `);
  await follow(t, { ...person, adapt }, blocksOf(join(own, "docs/getting-started.md"), "console"), async () => {
    await untilGateway(person);
    await untilAllAnswer(person);
  });
  t.regex(person.env.TOKEN ?? "", /^[\da-f]{64}$/);
  t.deepEqual(await stopAll(person), [0]);
});

test.serial("runs the README's contract, as on a Mac", async (t) => {
  const person = patientNewcomer(t, "readme");
  const page = join(own, "README.md");
  const [starting = "", ...rest] = blocksOf(page, "console");
  await follow(t, person, [starting]);
  await untilAllAnswer(person);
  writeFileSync(join(person.folder, "pay.mjs"), blocksOf(page, "js").join(""));
  await follow(t, person, rest);
});

/** Stands in for `curl -s -H HEADER -d BODY URL`, since the gate needs no curl. */
const post = `node -e 'const [, header, , body, url] = process.argv; fetch(url, { method: "POST", headers: [header.split(": ")], body }).then((answer) => answer.text()).then(console.log)'`;

/** A newcomer on a Mac, whose commands wait for as long as they can. The other journeys have Linux's gateway without a token. */
function patientNewcomer(t: ExecutionContext, name: string): Reader {
  const person = newcomer(t, installed, name);
  Object.assign(person.env, patient, { NODE_OPTIONS: asOnMac });
  const adapt = (command: string) =>
    person.adapt(
      command
        .replace(/juno\.sh (send|status|down|contract publish)\b/, "$& --timeout 0")
        .replace(/\S+\/v1\/commands$/, `'$&?wait=${waitMax}'`)
        .replace("curl -s -H", (curl) => (findProgram("curl") === undefined ? post : curl)),
    );
  return { ...person, adapt };
}

/** A cluster is ready as soon as a quorum runs, but the pages go on to audit node0. */
async function untilAllAnswer({ folder }: Reader): Promise<void> {
  const { layout, status } = clusterOf(accepted(findCluster(join(folder, "juno-data"))));
  for (const node of layout.nodes.keys()) await eventually(`node${node} in ${folder}`, () => status(node));
}
