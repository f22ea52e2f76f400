/** Four organisations found a cluster, each in a folder of its own, and run it. */

import { existsSync, globSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { metricsText } from "../../cluster/http/metrics.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { httpOff } from "../../config/http-address.ts";
import { type RunningGateway, startGateway } from "../../gateway/start-gateway.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { readGenesis } from "../../sdk/genesis.ts";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";
import { clusterOf, oneThread } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const names = ["east", "north", "south", "west"];

/** Returns the cards' files. */
async function makeCards(root: string): Promise<string[]> {
  const cards: string[] = [];
  for (const name of names) {
    const places = ["--dir", join(root, name), "--out", join(root, `${name}.card`)];
    const made = await runJunoHere([
      "found",
      "card",
      "--name",
      name,
      "--host",
      "127.0.0.1",
      "--base-port",
      "0",
      ...places,
    ]);
    cards.push(made.stdout.trim());
  }
  return cards;
}

function joinIn(dir: string, ...args: string[]): Promise<Ended> {
  return runJunoHere(["found", "join", "--dir", dir, ...args]);
}

async function readyGateway(t: ExecutionContext, dir: string): Promise<RunningGateway> {
  const settings = { "gateway.listen": "http://127.0.0.1:0", "gateway.keepEntries": "10" };
  const config = accepted(readGatewayConfig(join(dir, "gateway/config.toml"), {}, settings));
  const gateway = accepted(await startGateway({ ...config, node: [] }, { env: {}, onNote: () => undefined }));
  t.teardown(gateway.stop);
  await eventually("the gateway", async () => (await fetch(`${gateway.url}/readyz`)).ok || undefined);
  return gateway;
}

test.serial("wrong cards are refused, and a join can be corrected", async (t) => {
  const root = temporaryFolder(t);
  const [own = "", other = ""] = await makeCards(root);
  const dir = join(root, "east");
  const [impostor = ""] = await makeCards(join(root, "second"));
  const changed = join(root, "changed.card");
  writeFileSync(changed, readFileSync(other, "utf8").replace("127.0.0.1", "127.0.0.2"));
  const withAuthority = (name: string, authority: string | undefined): string => {
    writeFileSync(join(root, name), JSON.stringify({ ...JSON.parse(readFileSync(other, "utf8")), authority }));
    return join(root, name);
  };
  for (const [args, reason] of [
    [[own, withAuthority("stripped.card", undefined)], /does not match/],
    [[own, withAuthority("swapped.card", JSON.parse(readFileSync(impostor, "utf8")).authority)], /does not match/],
    [[own, withAuthority("damaged.card", "AAAA")], /not the certificate of an authority/],
    [[other], /add your own card/],
    [[own, other, other], /both use "north"/],
    [[own, changed], /signatures.node does not match/],
    [[impostor, other], /is not the key on the card of east/],
    [[own, other, "--threshold", "3"], /3 of 2 admins/],
    [[own, "--name", "My Bank"], /name must be/],
  ] as const) {
    const { code, stderr } = await joinIn(dir, ...args);
    t.regex(stderr, reason);
    t.deepEqual([code, existsSync(join(dir, "genesis.json"))], [2, false]);
  }
  t.is((await joinIn(dir, own)).code, 0);
  const config = () => readFileSync(join(dir, "east/config.toml"), "utf8");
  t.regex(config(), /^peers = "tls\+tcp:/m);
  const plain = join(root, "plain.card");
  await runJunoHere([
    "found",
    "card",
    "--name",
    "plain",
    "--host",
    "a.example",
    "--no-tls",
    "--dir",
    join(root, "plain"),
    "--out",
    plain,
  ]);
  t.regex((await joinIn(dir, own, plain)).stderr, /no link would be encrypted, since the card of plain/);
  t.regex(config(), /^peers = "tls\+tcp:/m);
  t.regex((await joinIn(join(root, "plain"), plain)).stderr, /Links are not encrypted/);
  writeFileSync(other, `\ufeff${readFileSync(other, "utf8")}`);
  t.regex((await joinIn(dir, own, other, "--threshold", "1")).stderr, /east, north.*needs 1 of the admins/s);
  t.true(readGenesis(JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8"))).ok);
});

test.serial(
  "three commands each start a cluster under the newest rules; it prunes, and shows when it stops",
  async (t) => {
    const root = mkdtempSync(join(tmpdir(), "juno-e2e-"));
    const cards = await makeCards(root);
    const ids = new Set<string>();
    for (const [i, name] of names.entries()) {
      ids.add((await joinIn(join(root, name), ...cards.slice(i), ...cards.slice(0, i), "--name", "trade")).stdout);
      t.deepEqual(
        globSync("**/*.pem", { cwd: join(root, name) }).sort(),
        ["-admin", "-client", "-gateway", ""].flatMap((role) =>
          ["key", ...(role === "-admin" ? ["tls/ca-key"] : []), "tls/ca", "tls/cert", "tls/key"].map(
            (file) => `${name}${role}/${file}.pem`,
          ),
        ),
      );
    }
    t.regex([...ids].join(), /^[\da-f]{64}\n$/);
    const dir = join(root, "north");
    const nodes = names.flatMap((name) => accepted(findCluster(join(root, name))).nodes);
    const cluster = clusterOf({ ...accepted(findCluster(dir)), dir: root, nodes });
    t.teardown(() => cluster.dispose());
    const settings = { ...oneThread, JUNO_LISTEN_HTTP: httpOff, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "1200" };
    const pruning = { JUNO_LOG_KEEP_ENTRIES: "10", JUNO_LOG_ARCHIVE_FOLDER: join(root, "archives") };
    for (const { id } of nodes) cluster.start(id, { ...settings, ...(id < 2 ? pruning : {}) });
    await cluster.leader();
    const demo = await runJunoHere(["send", "CreateAccount a", "--dir", dir]);
    t.regex(demo.stdout + demo.stderr, /the demo's commands are off for this client/);
    const allowed = join(root, "demo.json");
    await runJunoHere(["demo", "on", "--file", allowed, "--admins", "east-admin,south-admin", "--dir", dir]);
    for (const name of ["east", "south"])
      await runJunoHere([
        "contract",
        "sign",
        allowed,
        "--key",
        join(root, name, `${name}-admin/key.pem`),
        "--dir",
        dir,
      ]);
    t.like(await runJunoHere(["contract", "submit", allowed, "--dir", dir]), { code: 0 });
    t.is((await runJunoHere(["send", "CreateAccount a", "--dir", dir])).code, 0);
    t.is((await cluster.status(0))?.rules, newestRules);
    t.regex((await runJunoHere(["member", "list", "--dir", dir])).stdout, /3 of 4/);
    t.regex((await joinIn(dir, ...cards)).stderr, /north has started already/);

    const first = await readyGateway(t, dir);
    await using client = await cluster.client();
    // An archive ends at a kept certificate, and those are some thousand entries apart.
    for (const _ of [1, 2])
      await Promise.all(client.sendBatch(Array.from({ length: 650 }, () => "AdjustAccount a 1%1")));
    const isGone = async (url: string) => (await fetch(`${url}/v1/entries?limit=1`)).status === 410 || undefined;
    await eventually("the gateway to prune", () => isGone(first.url));
    await first.stop();
    const { url } = await readyGateway(t, dir);
    t.true(await isGone(url));
    t.deepEqual(await openLedger(url).accounts(), [{ name: "a", balance: "1300%1" }]);
    await eventually("north to prune", async () => ((await cluster.status(1))?.logFrom ?? 0) > 1 || undefined);

    for (const id of [1, 2]) await cluster.end(id, "SIGTERM");
    const files = [...globSync(join(root, "archives/north-*/*.sqlite")), join(dir, "north/data/ledger.sqlite")];
    t.true(files.length > 1);
    t.is((await runJunoHere(["audit", ...files, "--dir", dir])).code, 0);
    await eventually("an unready gateway", async () => (await fetch(`${url}/readyz`)).status === 503 || undefined);
    const metrics = await eventually("a node without a quorum", async () => {
      const status = await cluster.status(0);
      const text = status && metricsText(status, { version: "", cluster: "" });
      return text?.includes("\njuno_has_quorum 0") ? text : undefined;
    });
    for (const line of [
      /^juno_has_leader 0$/m,
      /^juno_kept_results_bytes \d{5}/m,
      /^juno_next_checkpoint_index 2400$/m,
    ])
      t.regex(metrics, line);
  },
);
