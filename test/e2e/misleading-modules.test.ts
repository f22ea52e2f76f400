/** A module that rules 6 refuse for its spelling still runs in a benchmark, and publishing it says what to do. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { readRun } from "../../bench/compare.ts";
import { mustHave } from "../../bench/harness/bench-cluster.ts";
import { olderRulesFor } from "../../bench/harness/workload-rules.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { benchFolders, runBenchHere } from "./bench-process.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";

const dues = `module dues
data Bill = Bill { member : Text, amount : Nat }
table names : Nat => Text
table rates : Nat => Nat
fn monthly () -> Nat = 15
command yearly (n : Nat) = get rates[n] or 12 * monthly()
command bill (n : Nat) = Bill { amount = get rates[n] else NoRate, member = get names[n] else NoMember }
`;

function saved(folder: string, name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

test.serial("a workload that publishes it runs under rules 5, and no other does", async (t) => {
  const folders = benchFolders(t);
  const folder = join(folders.temporary, "..");
  saved(folder, "dues.hop", dues);
  saved(folder, "plain.hop", "module plain\n");
  const workload = (name: string): string =>
    saved(
      folder,
      "load.mjs",
      `export const setup = ({ publish }) => publish(${name});
      export const next = () => ({ module: "dues", command: "yearly", args: { n: 1 } });`,
    );
  t.is(olderRulesFor(workload('"plain.hop"')), undefined);
  t.like(olderRulesFor(workload('"dues" + ".hop"')), { rules: 5 });
  const flood = "flood -n 1 --quick --commands 20 --keys 1 --open 2 --workload".split(" ");
  const { code, stderr } = await runBenchHere(folders, [...flood, workload('"dues.hop"'), "--out", folders.out]);
  t.is(code, 0, stderr);
  t.regex(stderr, /dues\.hop:6:44: warning: .* get rules 5/s);
  t.like(mustHave(readRun(folders.out)).settings, { rules: 5 });
});

test.serial("a new cluster refuses it with both remedies, and accepts a lost update with a warning", async (t) => {
  const cluster = await makeCluster(1, 1, 1, 6);
  t.teardown(() => cluster.dispose());
  cluster.start(0, oneThread);
  const { dir } = cluster.layout;
  const publish = (text: string, ...flags: string[]) =>
    runJunoHere(["contract", "publish", saved(dir, "module.hop", text), "--dir", dir, "--timeout", "120", ...flags]);
  for (const flags of [[], ["--check"]]) {
    const { code, stderr } = await publish(dues, ...flags);
    t.is(code, 1);
    t.regex(stderr, /add the parentheses .* init --rules 5$/m);
  }
  const { code, stderr } = await publish("module lost\ncommand go (n : Nat) = if n > 0 then { let n = 0 }\n");
  t.is(code, 0);
  t.regex(stderr, /warning: .*\[lost-update\]/);
});
