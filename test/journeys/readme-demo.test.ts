/** The demo, as a person runs it: without a terminal it plays its acts, stops the cluster and ends with 0. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import test from "ava";
import { patient, rareTicks } from "../e2e/cluster-processes.ts";

const demo = fileURLToPath(new URL("../../scripts/demo.sh", import.meta.url));

test("the demo's three acts print the documented texts and leave nothing behind", async (t) => {
  const env = { ...process.env, ...rareTicks, ...patient, JUNO_DEMO_SIZES: "100 300", NO_COLOR: "1" };
  const { stdout } = await promisify(execFile)("bash", [demo, "--layout", "single"], { env });
  const shown = [
    "Layout single: one thread for a node's six actors, since a flag or setting asks for it. For a thread for each actor, use --layout spread.",
    "hopper>> CreateAccount Acct1",
    'result>> Created Account: "Acct1"',
    "hopper>> transfer(Acct1->Acct2, 1%1)",
    "## Transaction Log ##",
    "Sending 300 'transfer(Acct1->Acct2, 1%1)' transactions batched",
    "Sending 300 'transfer(Acct1->Acct2, 1%1)' transactions individually",
  ];
  for (const line of shown) t.true(stdout.includes(line), line);
  t.is(stdout.match(/^Completed in [0-9.e-]+sec \(\d+ per sec\)$/gm)?.length, 4);
  t.regex(stdout, /Act 1\..*\nWarming the nodes up[^\n]*\n\nAct 2\./s);
  t.regex(stdout, /node3 +(leader|follower)/);
  const last = stdout.split("Every node has the same log")[1]?.match(/^node\d .*/gm) ?? [];
  const hashes = last.map((row) => row.split(/ +/)[7]);
  t.deepEqual(hashes, Array(4).fill(hashes[0]));
  const folder = /under (\S+)/.exec(stdout)?.[1] ?? "";
  t.regex(folder, /juno-demo-[^/]+\/cluster$/);
  t.false(existsSync(dirname(folder)));
});
