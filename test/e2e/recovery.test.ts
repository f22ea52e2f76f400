/** A cluster that has lost its quorum goes on in a successor. */
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { historyToContinue } from "../../ledger/backup/history-to-continue.ts";
import { openSurvivor } from "../../ledger/backup/survivor.ts";
import { loadEngine } from "../../pools/engine.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { type Ended, runJuno } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { eventually } from "../eventually.ts";
import { clusterOf, makeCluster, oneThread } from "./cluster-processes.ts";

const { verify } = await loadEngine("simd");

test("each choice of survivors keeps all answered commands, or says that there are too few", async (t) => {
  const cluster = await makeCluster(4);
  t.teardown(() => cluster.dispose());
  const folder = mkdtempSync(join(tmpdir(), "juno-successors-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  for (let node = 0; node < 4; node++) cluster.start(node, oneThread);
  await cluster.leader();
  const client = await cluster.client();
  t.teardown(() => client.close());
  await client.send("CreateAccount a");
  let answered = 0;
  let last = 0;
  const note = ({ index }: { readonly index: number }): void => {
    answered++;
    last = Math.max(last, index);
  };
  const batches = Array.from({ length: 30 }, () => client.sendBatch(Array(50).fill("AdjustAccount a 1%1"))).flat();
  const answers = batches.map((one) => one.then(note, () => undefined));
  await answers[300];
  await Promise.all([0, 1, 2, 3].map((node) => cluster.end(node, "SIGKILL")));
  t.true(answered > 300);

  const founding = readGenesisFile(cluster.layout.genesis);
  if (!founding.ok) return t.fail(founding.reason);
  const survivors = cluster.layout.nodes.map(({ dir }) => {
    const survivor = openSurvivor(join(dir, "data", "ledger.sqlite"), founding.value.genesis, verify);
    if (!survivor.ok) throw new Error(survivor.reason);
    return survivor.value;
  });
  for (let chosen = 1; chosen < 16; chosen++) {
    const some = survivors.filter((_, node) => (chosen >> node) & 1);
    const history = historyToContinue(some);
    const index = history.ok ? history.value.end.index : 0;
    t.true(some.length === 1 || index >= last, `${some.map(({ node }) => node)}: ${index}, and ${last} was answered`);
  }
  const lockedEnd = accepted(historyToContinue(survivors)).end.index;
  for (const { close } of survivors) close();

  const recover = async (nodes: readonly number[], run = runJunoHere): Promise<Ended> => {
    const paths = nodes.map((node) => cluster.layout.nodes[node]?.dir ?? "");
    return run(["recover", ...paths, "--dir", join(folder, nodes.join("")), "--base-port", "0", "--threads", "1"]);
  };
  const moveData = (node: number, from: string, to: string): void => {
    const { dir = "" } = cluster.layout.nodes[node] ?? {};
    renameSync(join(dir, from), join(dir, to));
  };
  const withNeighbours = await recover([0]);
  t.regex(withNeighbours.stdout, /every command that was answered is in it, if 2 of these 4 validators were honest/);
  t.regex(withNeighbours.stdout, new RegExp(`continues after index ${lockedEnd}\\b`));
  for (const node of [0, 2]) moveData(node, "data", "lost");
  const both = await recover([1, 3], runJuno);
  moveData(3, "data", "lost");
  const alone = await recover([1]);
  moveData(3, "lost", "data");
  t.regex(both.stdout, /every command that was answered is in it, if 2 of these 2 validators were honest/);
  t.regex(both.stderr, /Never start the old cluster's nodes again. Next: .*up --dir/);
  t.regex(alone.stdout, /COMMANDS MAY BE LOST: 1 of the 2 validators/);

  const spread = join(folder, "spread");
  await runJunoHere(["recover", cluster.layout.nodes[1]?.dir ?? "", "--dir", spread, "--hosts", "a.example"]);
  t.regex(readFileSync(join(spread, "node0/config.toml"), "utf8"), /^peers = "tls\+tcp:/m);

  const layout = findCluster(join(folder, "13"));
  if (!layout.ok) return t.fail(layout.reason);
  const successor = clusterOf(layout.value);
  t.teardown(() => successor.dispose());
  for (let node = 0; node < 4; node++) successor.start(node, oneThread);
  await successor.leader();
  const again = await successor.client();
  t.teardown(() => again.close());
  const observed = decodeOutcome((await again.send("ObserveAccount a")).outcome);
  const text = observed.ok ? observed.outcome.text : observed.reason;
  const balance = Number(/\d+/.exec(text)?.[0]);
  t.true(balance >= answered, `${text}: ${answered} were answered`);
  await again.send("AdjustAccount a 1%1");
  t.truthy(await successor.agreement());
  await successor.end(0, "SIGTERM");
  // Others have the state with which the successor began, and the genesis proves it.
  const data = join(layout.value.nodes[0]?.dir ?? "", "data");
  for (const name of readdirSync(data)) if (/^checkpoint|^snapshot/.test(name)) rmSync(join(data, name));
  successor.start(0);
  const { commitIndex } = await successor.agreement();

  const [copy, dir] = [join(folder, "backup.sqlite"), ["--dir", layout.value.dir]];
  const did = async (...words: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runJunoHere([...words, ...dir]);
    t.is(code, 0, stderr);
    return stdout;
  };
  t.regex(await did("backup", "node1", copy), /: entries \d+ to \d+, and the state at index \d+;/);
  t.regex(
    await did("audit", copy, ...[1, 3].flatMap((node) => ["--origin", cluster.layout.nodes[node]?.dir ?? ""])),
    /^ok: /,
  );
  const card = (await did("restore", copy, "--host", "127.0.0.1")).trim();
  await did("member", "add", card, "--standby");
  const own = join(layout.value.dir, "node4");
  const member = { id: 4, name: "node4", dir: own, config: join(own, "config.toml") };
  const wider = clusterOf({ ...layout.value, nodes: [...layout.value.nodes, member] });
  wider.start(4, oneThread);
  t.teardown(() => wider.end(4, "SIGKILL"));
  await eventually("the restored node to follow", async () => {
    const status = await wider.status(4);
    return status?.membership === "standby" && status.appliedIndex > commitIndex ? true : undefined;
  });
});
