/** scripts/install.sh with a stand-in for npm: an installation that works is never lost, and Node.js is one that runs. */
import { spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import test, { type ExecutionContext } from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

/** A checkout with an installation, and an npm that deletes it, as `npm ci` does, and then does the rest of `npm`. */
function checkout(t: ExecutionContext, npm: string) {
  const folder = mkdtempSync(join(tmpdir(), "juno-install-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  for (const name of ["scripts", "bin", "node_modules/.bin"]) mkdirSync(join(folder, name), { recursive: true });
  copyFileSync(fileURLToPath(new URL("../../scripts/install.sh", import.meta.url)), join(folder, "scripts/install.sh"));
  writeFileSync(join(folder, "package-lock.json"), "{}");
  writeFileSync(join(folder, "node_modules/working"), "");
  writeFileSync(join(folder, "bin/npm"), `#!/bin/sh\nrm -rf node_modules\n${npm}\n`, { mode: 0o755 });
  const run = () =>
    spawnSync("bash", [join(folder, "scripts/install.sh")], {
      encoding: "utf8",
      env: { PATH: `${join(folder, "bin")}:${process.env.PATH}` },
    });
  return { folder, run, isThere: (name: string) => existsSync(join(folder, "node_modules", name)) };
}

test("an installation of this lockfile is used as it is", (t) => {
  const { folder, run, isThere } = checkout(t, "exit 1");
  copyFileSync(join(folder, "package-lock.json"), join(folder, "node_modules/.juno-installed"));
  t.is(run().status, 0);
  t.true(isThere("working"));
});

test("where the packages cannot be had, the old ones stay", (t) => {
  const { run, isThere } = checkout(t, "mkdir node_modules; exit 1");
  const { status, stderr } = run();
  t.is(status, 1);
  t.regex(stderr, /The packages could not be installed/);
  t.true(isThere("working"));
});

test("a new installation takes the place of the old one", (t) => {
  const { run, isThere } = checkout(t, "mkdir -p node_modules/new");
  t.is(run().status, 0);
  t.true(isThere("new"));
  t.false(isThere("working"));
});

const loaderError = "error while loading shared libraries: libatomic.so.1: cannot open shared object file";
const lacksLibrary = `#!/bin/sh\necho "$0: ${loaderError}" >&2; exit 127`;
const lacksLoader = "#!/no/such/loader";
const working = `#!/bin/sh\nexec "${process.execPath}" "$@"`;
const tooOld = "#!/bin/sh\nexit 1";

/** An installed checkout, with these programs as its pinned Node.js and as the machine's own. */
function withNodes(t: ExecutionContext, nodes: Record<"pinned" | "own", string>) {
  const { folder, run } = checkout(t, "");
  const write = (file: string, text: string) => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), `${text}\n`, { mode: 0o755 });
  };
  copyFileSync(join(folder, "package-lock.json"), join(folder, "node_modules/.juno-installed"));
  write("node_modules/node/bin/node", nodes.pinned);
  write("bin/node", nodes.own);
  const link = join(folder, "node_modules/.bin/node");
  symlinkSync("../node/bin/node", link);
  return { run, write, version: () => spawnSync(link, ["--version"], { encoding: "utf8" }).stdout.trim() };
}

test("the machine's Node.js runs Juno until libatomic is installed, and one line says so", (t) => {
  const { run, write, version } = withNodes(t, { pinned: lacksLibrary, own: working });
  for (const { status, stderr } of [run(), run()]) {
    t.is(status, 0);
    t.regex(stderr, new RegExp(`^Using Node.js ${process.version}, .*\\(${loaderError}\\).* install libatomic1 .*\n$`));
  }
  t.is(version(), process.version);
  write("node_modules/node/bin/node", "#!/bin/sh\necho pinned");
  t.like(run(), { status: 0, stderr: "" });
  t.is(version(), "pinned");
});

test("without libatomic and a new enough Node.js, the script says what to install", (t) => {
  const { status, stderr } = withNodes(t, { pinned: lacksLibrary, own: tooOld }).run();
  t.is(status, 1);
  t.regex(stderr, /install libatomic1 .* your system's own Node.js, from version 26 on/);
});

for (const [own, isTaken] of [
  ["24.24.0", false],
  ["25.9.0", false],
  ["26.0.0", true],
  ["27.0.0", true],
] as const) {
  test(`the machine's Node.js ${own} is ${isTaken ? "" : "not "}new enough for a checkout`, (t) => {
    const pretends = `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${own}'})`;
    const program = `#!/bin/sh\nexec "${process.execPath}" --import "${pretends}" "$@"`;
    const { run } = withNodes(t, { pinned: lacksLibrary, own: program });
    t.is(run().status, isTaken ? 0 : 1);
  });
}

test("npm pack in a fresh clone says what to run first", (t) => {
  const folder = temporaryFolder(t);
  mkdirSync(join(folder, "scripts"));
  for (const file of ["package.json", "scripts/build-package.mjs"])
    copyFileSync(fileURLToPath(new URL(`../../${file}`, import.meta.url)), join(folder, file));
  const { status, stderr } = spawnSync("npm", ["pack", "--offline"], { cwd: folder, encoding: "utf8" });
  t.is(status, 1);
  t.regex(stderr, /Run \.\/scripts\/install\.sh, and then this command again/);
  t.notRegex(stderr, /ERR_MODULE_NOT_FOUND|^ +at /m);
});

test("where no Node.js runs, the script shows the system's error, and guesses no cause", (t) => {
  const { status, stderr } = withNodes(t, { pinned: lacksLoader, own: tooOld }).run();
  t.is(status, 1);
  t.regex(stderr, /bin\/node: .*\nThe pinned Node.js cannot run on this system/);
  t.notRegex(stderr, /libatomic|registry|rebuild/);
});
