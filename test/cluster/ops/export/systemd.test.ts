import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { gatewayUnit, gatewayUnitName, systemdUnit, unitName } from "../../../../cluster/ops/export/systemd.ts";
import { runJunoHere } from "../../../cli/juno-here.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { applicationOf, newCluster } from "./exported-cluster.ts";

const options = {
  dir: "/var/lib/juno",
  node: "/usr/bin/node",
  entry: "/opt/juno/dist/cli/juno.js",
  user: "juno",
  writable: ["/var/lib/juno"],
};

test("a unit starts the node that its instance names, whatever the paths hold", (t) => {
  t.regex(
    systemdUnit(options),
    /^ExecStart="\/usr\/bin\/node" "\/opt\/juno\/dist\/cli\/juno.js" start --config "\/var\/lib\/juno\/%i\/config.toml"$/m,
  );
  t.regex(systemdUnit(options), /^ProtectHome=yes$/m);
  const odd = systemdUnit({ ...options, dir: '/home/a b/100% "$x"' });
  t.regex(odd, /--config "\/home\/a b\/100%% \\"\$\$x\\"\/%i\/config.toml"$/m);
  t.regex(odd, /^ProtectHome=no$/m);
});

test.serial("nodes and the gateway may write to all their folders, and to no others", async (t) => {
  const { dir } = await newCluster(t);
  const config = join(dir, "node1/config.toml");
  writeFileSync(
    config,
    readFileSync(config, "utf8")
      .replace('data = "data"', 'data = "/srv/$data"')
      .replace("# archiveFolder", "archiveFolder"),
  );
  const out = temporaryFolder(t);
  t.regex((await runJunoHere(["export", "systemd", "--dir", dir, "--out", out])).stderr, /mkdir -p .*'\/srv\/\$data'/);
  const writable = (unit: string): unknown => {
    const line = /^ReadWritePaths=(.*)$/m.exec(readFileSync(join(out, unit), "utf8"))?.[1] ?? "";
    return line.match(/"(\\.|[^"])*"/g)?.map((path) => JSON.parse(path.replaceAll("%%", "%")));
  };
  t.deepEqual(writable(unitName), [dir, "/srv/$data", "/mnt/archives"]);
  t.deepEqual(writable(gatewayUnitName), [join(dir, "gateway"), join(dir, "client1")]);
});

test.serial(
  "with a strict umask, the gateway's user can still read the genesis and every version of the application",
  async (t) => {
    const root = temporaryFolder(t);
    const dir = join(root, "my ledger");
    const before = process.umask(0o077);
    t.teardown(() => void process.umask(before));
    const juno = async (...args: string[]): Promise<string> => {
      const { code, stderr } = await runJunoHere([...args, "--dir", dir]);
      t.is(code, 0, stderr);
      return stderr;
    };
    const chmodSteps = async () => (await juno("export", "systemd", "--out", root)).match(/chmod .*/g) ?? [];
    await juno("init", "--base-port", "20000", "--application", applicationOf(root, 20_000));
    await juno("application", "add", applicationOf(root, 21_000));
    for (const step of await chmodSteps()) execFileSync("sh", ["-c", step]);
    await juno("application", "add", applicationOf(root, 22_000));

    const rightsOfOthers = (name: string): number => statSync(join(dir, name)).mode & 0o007;
    t.is(rightsOfOthers("."), 0o001);
    const open = readdirSync(dir).filter((name) => rightsOfOthers(name) !== 0);
    t.deepEqual(open.map((name) => name.replace(/[\da-f]{64}/, "HASH")).sort(), [
      "application-HASH.mjs",
      "application-HASH.mjs",
      "application.mjs",
      "genesis.json",
    ]);
    t.deepEqual(await chmodSteps(), []);
  },
);

const hasSystemd = spawnSync("systemd-analyze", ["--version"]).status === 0;
const withSystemd = hasSystemd ? test : test.skip;

withSystemd(`systemd accepts the units${hasSystemd ? "" : " (skipped: there is no systemd-analyze)"}`, (t) => {
  const folder = temporaryFolder(t);
  const dir = join(folder, "my ledger");
  mkdirSync(dir);
  const program = { dir, node: process.execPath, entry: import.meta.filename, user: "root", writable: [dir] };
  const config = join(dir, "gateway", "config.toml");
  const [unit, gateway] = [join(folder, unitName.replace("@", "@node0")), join(folder, gatewayUnitName)];
  writeFileSync(unit, systemdUnit(program));
  writeFileSync(gateway, gatewayUnit({ ...program, config }));
  t.notThrows(() => execFileSync("systemd-analyze", ["verify", unit, gateway], { stdio: "pipe" }));
});
