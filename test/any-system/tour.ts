/**
 * One short test for any system: launches four nodes, floods them, kills one and lets it restart, audits, and stops.
 * It needs only Node.js, and ends with 1 if a step fails.
 *
 *     node test/any-system/tour.ts                                         this checkout
 *     node test/any-system/tour.ts node_modules/juno-bft/dist/cli/juno.js  an installed package
 *     node test/any-system/tour.ts --like-windows                          with windows-traits.cjs in Juno's processes
 */
import assert from "node:assert/strict";
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { eventually } from "../eventually.ts";

const { values, positionals } = parseArgs({ options: { "like-windows": { type: "boolean" } }, allowPositionals: true });
const entry = resolve(positionals[0] ?? join(import.meta.dirname, "../../cli/juno.ts"));
const folder = mkdtempSync(join(tmpdir(), "juno-tour-"));
/** Hints have to quote it. */
const dir = join(folder, "Ann's cluster");
const nodes = ["node0", "node1", "node2", "node3"];
const waitMsMax = 180_000;

const traits = `--require=${JSON.stringify(join(import.meta.dirname, "../loading/windows-traits.cjs"))}`;
const env = {
  ...process.env,
  JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "500",
  ...(values["like-windows"] && { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} ${traits}` }),
};
const options = { env, encoding: "utf8", timeout: waitMsMax } as const;

function juno(args: readonly string[], input = ""): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [entry, ...args, "--dir", dir], { ...options, input });
}

/** Returns both streams. */
function succeeded({ status, stdout, stderr, error }: SpawnSyncReturns<string>): string {
  assert.equal(status, 0, `${error ?? ""}${stdout}${stderr}`);
  return stdout + stderr;
}

const fileOf = (node: string, name: string): string => join(dir, node, name);
const textOf = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");

/** Returns the words that follow `juno` in the hint for stopping. */
function launch(): string {
  const output = succeeded(juno(["up", "-n", "4", "--base-port", "0", "--layout", "single", "--detach"]));
  const [, hint] = /To stop it: .*?(down --dir .*)/.exec(output) ?? assert.fail(output);
  succeeded(juno(["send", "CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 100000%1"]));
  return `${hint}`;
}

function flood(balanceAfter: number): void {
  succeeded(juno(["repl"], "batch test:800\nmany test:200\n"));
  assert.match(succeeded(juno(["send", "ObserveAccount Acct2"])), new RegExp(`Just \\(${balanceAfter} % 1\\)`));
}

async function killAndRestart(node: string): Promise<void> {
  const pidFile = fileOf(node, "data/node.pid");
  const killed = textOf(pidFile);
  assert.match(killed, /^\d+\n$/);
  process.kill(Number(killed), "SIGKILL");
  await eventually(`the restart of ${node}`, () => ![killed, ""].includes(textOf(pidFile)));
}

function haveSameState(): boolean {
  const { status, stdout } = juno(["status", "-o", "json"]);
  const hashes = status === 0 ? JSON.parse(stdout).map(({ stateHash }: { stateHash?: string }) => stateHash) : [];
  return hashes.length === nodes.length && hashes.every((hash: unknown) => hash && hash === hashes[0]);
}

/** Pastes the hint into the system's shell. */
function stop(hint: string): void {
  succeeded(spawnSync(`"${process.execPath}" "${entry}" ${hint}`, { ...options, shell: true }));
  for (const node of nodes) {
    assert.ok(!existsSync(fileOf(node, "data/starts")), `the stop of ${node} counts as a crash`);
  }
  for (const log of [...nodes.map((node) => fileOf(node, "node.log")), fileOf("gateway", "gateway.log")])
    assert.match(textOf(log), /"level":30,.*"msg":"stopping: /, `${log} names no orderly stop`);
  assert.deepEqual(textOf(join(dir, "up.log")).match(/\w+ crashed/g), ["node1 crashed"]);
}

try {
  const hint = launch();
  console.log("launched four nodes");
  flood(1000);
  await eventually("checkpoints", () => nodes.every((node) => existsSync(fileOf(node, "data/checkpoint"))));
  await killAndRestart("node1");
  flood(2000);
  await eventually("equal states", haveSameState);
  console.log("flooded them before and after a restart of node1");
  succeeded(juno(["audit", fileOf("node1", "data")]));
  console.log("audited node1");
  stop(hint);
  console.log("stopped them in order");
  rmSync(folder, { recursive: true, maxRetries: 10 });
} catch (error) {
  juno(["down"]);
  console.error(`The logs are kept in ${dir}\n${textOf(join(dir, "up.log"))}`);
  throw error;
}
