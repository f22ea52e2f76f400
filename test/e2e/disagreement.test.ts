import { join } from "node:path";
import test from "ava";
import { ledgerOf } from "../../client/ledger.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openLedger } from "../../sdk/index.ts";
import { eventually } from "../eventually.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import { clusterIn, httpOf, initWith, juno, saved, untilLogged, untilPage } from "./application-cluster.ts";
import { mostlyIdle } from "./cluster-processes.ts";
import { must } from "./member-changes.ts";
import "../gateway/as-own-user.ts";

/** `keep N` puts character N of the variable MACHINE into the state, and `say N` into the result. */
const source = `export function create(snapshot) {
  let kept = Buffer.from(snapshot ?? []).toString();
  return {
    apply(payload) {
      const [verb, position] = Buffer.from(payload).toString().split(" ");
      if (verb === "keep") kept += process.env.MACHINE[position];
      return { ok: true, text: verb === "say" ? process.env.MACHINE[position] : "" };
    },
    query: () => ({ ok: true, text: kept }),
    snapshot: () => Buffer.from(kept),
  };
}`;
const all = [0, 1, 2, 3];
const differs = /state at index \d+ differs/;

test.serial("splits of 1:1:1:1, 2:2 and 3:1 are reported, and end when the odd machines are corrected", async (t) => {
  const dir = await initWith(4, source);
  const cluster = clusterIn(t, dir);
  const start = async (node: number, MACHINE: string): Promise<void> => {
    if (cluster.processes[node] !== undefined) await cluster.end(node, "SIGTERM");
    cluster.start(node, { ...mostlyIdle, MACHINE: MACHINE + node, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "1000" });
  };
  const untilAll = (about: string | undefined): Promise<true> =>
    eventually(`a disagreement about ${about}`, async () => {
      const statuses = await Promise.all(all.map(cluster.status));
      return statuses.every((status) => status !== undefined && status.disagreement?.about === about) || undefined;
    });
  await Promise.all(all.map((node) => start(node, `${node}00`)));
  await using ledger = ledgerOf(await cluster.client());

  // Answers that the disagreement overtakes come after its end.
  const kept = ledger.sendAll(["keep 0", ...Array<string>(1000).fill("pass")]);
  await untilAll("states");
  await untilLogged(cluster, 0, /validators disagree: by index 1000, their states differ/);
  await untilPage(`${httpOf(cluster, 0)}/readyz?verbose`, /\[-\] agreement.*not ready/s);
  await untilPage(`${httpOf(cluster, 0)}/metrics`, /^juno_disagreement_index 1000$/m);
  await expectAlertAt(t, httpOf(cluster, 0), "JunoDisagreement");
  t.regex(await juno(t, 1, dir, "status", "--timeout", "60"), /node3: validators disagree: by index 1000/);
  await juno(t, 0, dir, "readonly", "on", "disagreement", "--timeout", "120");
  await Promise.all([start(1, "000"), start(2, "010"), start(3, "010")]);
  await untilAll(undefined);
  await juno(t, 0, dir, "readonly", "off", "--timeout", "120");
  await kept;

  const said = ledger.send("say 1");
  await untilAll("results");
  const { index = 0 } = (await eventually("a status", () => cluster.status(0))).disagreement ?? {};
  const { commitIndex } = await cluster.agreement();
  const [withheld, asked] = [ledger.send("say 1"), ledger.query("application", "kept")];
  await eventually("the commit", async () => (await cluster.agreement()).commitIndex > commitIndex || undefined);
  await juno(t, 0, dir, "client", "add", "shop", "--force", "--timeout", "120");
  t.is(await Promise.race([withheld, asked, "no answer"]), "no answer");
  // Node 3 ends before node 2 is corrected, since three reports would differ from its own.
  await cluster.end(3, "SIGTERM");
  // Node 2 must report first. Otherwise its old report and node 3's next mistake could count as two that differ.
  await start(2, "000");
  await untilLogged(cluster, 0, /their results differ.*validators agree again/s);
  await start(3, "001");
  await untilAll(undefined);
  t.true(index >= (await said).index);
  t.like([await withheld, await asked], [{ text: "0" }, { text: "0" }]);

  // To the other three, this node is a liar.
  const odd = cluster.processes[3];
  await ledger.send("say 2");
  t.is(await eventually("the end of node 3", async () => odd?.child.exitCode ?? undefined), 1);
  await untilLogged(cluster, 3, differs);
  await start(3, "000");
  await cluster.agreement();
  await untilAll(undefined);
  t.is(cluster.processes[0]?.output.match(/validators disagree/g)?.length, 2);
  await untilPage(`${httpOf(cluster, 0)}/readyz`, /^ready/);

  // With four different results, no machine is right. A node may outlast the quorum that it needs to learn that.
  ledger.send("say 3").catch(() => undefined);
  // Node 3 may be the only one that learns it. Since it has differed before, it then leaves, and its process stays up.
  await eventually("a node that stops", async () => cluster.processes.find((node) => differs.test(node?.output ?? "")));
  for (const node of all) await cluster.end(node, "SIGKILL");
  // A slow node stops before its own report. With a fifth result, any three reports contradict this module.
  const fixed = saved(dir, "fixed.mjs", source.replaceAll("process.env.MACHINE[position]", '"000x"[position]'));
  const next = join(dir, "next");
  const sources = all.map((node) => join(dir, `node${node}`));
  const flags = ["-n", "1", "--base-port", "0", "--application", fixed, "--replay-with", fixed];
  t.regex(await juno(t, 1, next, "recover", ...sources, ...flags), /RESULTS DIFFER/);
  const successor = clusterIn(t, next);
  successor.start(0, mostlyIdle);
  await using recovered = ledgerOf(await successor.client());
  t.is((await recovered.query("application", "kept")).text, "0");
});

test.serial("a corrected gateway drops the results that it has stored for the other side", async (t) => {
  const cluster = clusterIn(t, await initWith(2, source));
  const config = must(readGatewayConfig(cluster.layout.gateway, {}, {}));
  const untilGatewayShows = async (
    index: number,
    MACHINE: string,
    andThen?: (url: string) => Promise<unknown>,
  ): Promise<void> => {
    process.env.MACHINE = MACHINE;
    const { url, stop } = must(await startGateway(config, { env: {}, onNote: () => undefined }));
    await eventually(`the result ${MACHINE}`, async () => {
      const [entry] = await openLedger(url)
        .entries(index, 1, { text: true })
        .catch(() => []);
      return entry?.text === MACHINE || undefined;
    })
      .then(() => andThen?.(url))
      .finally(stop);
  };
  cluster.start(0, { ...mostlyIdle, MACHINE: "a" });
  cluster.start(1, { ...mostlyIdle, MACHINE: "b" });
  await using ledger = ledgerOf(await cluster.client());
  const { index } = await ledger.send("say 0");
  await untilGatewayShows(index, "b", (url) =>
    eventually("the refusal of a read", async () => {
      const { status, detail } = await askAt(`${url}/v1/query`, {
        body: { module: "application", expression: "kept" },
      });
      return (status === 503 && /validators disagree/.test(detail)) || undefined;
    }),
  );

  await cluster.end(1, "SIGTERM");
  cluster.start(1, { ...mostlyIdle, MACHINE: "a" });
  await t.notThrowsAsync(untilGatewayShows(index, "a"));
});
