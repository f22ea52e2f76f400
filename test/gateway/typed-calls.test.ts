/** The function that `juno hopper types` generates, on every path that takes a call. All tests share one real node. */

import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import test from "ava";
import { connect } from "../../client/index.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openLedger } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { bankOf } from "./bank.ts";
import { localSettings } from "./local-settings.ts";
import { waitingForGateway } from "./until-entry.ts";
import "./as-own-user.ts";

const cluster = await makeCluster(1, 3, 1);
const at = (name: string) => join(cluster.layout.dir, name);
cluster.start(0, oneThread);
const { genesis, principal, signer } = await bankOf(cluster);
const client = waitingForGateway(await connect(at("client0/config.toml")), () => gateway.url);
const files = { client: at("client1/config.toml"), data: at("gateway") };
const own = localSettings(files);
const gateway = accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote: () => undefined }));
test.after.always(async () => {
  await Promise.all([gateway.stop(), client.close()]);
  await cluster.dispose();
});

const moduleFile = resolve("examples/workload/scores.hop");
const program = `import type { Ledger, Workload } from "juno-bft";
import type { HttpLedger } from "juno-bft/http";
import { scoresCall } from "./scores.mts";

const report = (player: string) => scoresCall("report", { player, game: 1n, points: 2n });
export const direct = async (ledger: Ledger) =>
  [await ledger.send(report(ledger.principal())), ...(await ledger.sendAll([report(ledger.principal())]))];
export const overHttp = async (ledger: HttpLedger, me: string) =>
  [await ledger.send({ ...report(me), gas: 50_000 }), ...(await ledger.batch([report(me)]))];

type Load = Workload<{ readonly game: number }>;
export const setup: Load["setup"] = async ({ publish }) => (await publish(${JSON.stringify(moduleFile)}), { game: 7 });
export const next: Load["next"] = ({ key, principals, random, data }) =>
  scoresCall("report", { player: principals[key] ?? "", game: BigInt(data.game), points: BigInt(random(9)) });
`;
writeFileSync(at("scores.mts"), (await runJunoHere(["hopper", "types", moduleFile])).stdout);
writeFileSync(at("program.mts"), program);

test.serial("a right program compiles, and one with a misspelt command or argument does not", async (t) => {
  const mistakes = {
    command: program.replace('"report"', '"reprot"'),
    argument: program.replace("points: 2n", "ponts: 2n"),
    extra: program.replace("points: 2n", "points: 2n, level: 3n"),
    kind: program.replace("points: 2n", 'points: "2"'),
    turn: program.replace("data.game", "data.gmae"),
  };
  for (const [name, text] of Object.entries(mistakes)) writeFileSync(at(`${name}.mts`), text);
  const compilerOptions = {
    paths: { "juno-bft": [resolve("client/index.ts")], "juno-bft/http": [resolve("sdk/index.ts")] },
    isolatedDeclarations: false,
    typeRoots: [resolve("node_modules/@types")],
  };
  const settings = {
    extends: resolve("tsconfig.json"),
    compilerOptions,
    include: ["*.mts", resolve("pools/*.d.ts")],
    exclude: [],
  };
  writeFileSync(at("tsconfig.json"), JSON.stringify(settings));
  const args = [resolve("node_modules/typescript/bin/tsc"), "-p", "."];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: at(".") }).catch((error) => error);
  const refused = [...stdout.matchAll(/^(\S+)\(\d+,\d+\): error/gm)].map(([, file]) => file);
  const expected = Object.keys(mistakes).map((name) => `${name}.mts`);
  t.deepEqual([...new Set(refused)].sort(), expected.sort(), stdout);
});

test.serial("both clients send its calls, singly and in batches, each as its own principal", async (t) => {
  const source = readFileSync(moduleFile, "utf8");
  await client.send(encodeContractCommand({ kind: "publish", path: "scores", source }));
  const { direct, overHttp } = await import(at("program.mts"));
  const { scores } = await import(at("scores.mts"));
  const both = [{ ok: true }, { ok: true }];
  t.like(await direct(client), both);
  const ledgers = [openLedger(gateway.url), openLedger(gateway.url, { signer: signer(2), genesis, interface: scores })];
  for (const [i, ledger] of ledgers.entries()) {
    t.is(await ledger.principal(), principal(i + 1));
    t.like(await overHttp(ledger, await ledger.principal()), both);
  }
  const stranger = openLedger(gateway.url, { signer: { ...signer(2), client: 9 }, genesis });
  await t.throwsAsync(stranger.principal(), { message: /has no client 9/ });
});

test.serial("a workload returns its calls", async (t) => {
  const flags = "--yes --quick --keys 1 --commands 16 --runs 1 --warm-up 0".split(" ");
  const own = ["--workload", at("program.mts"), "--out", at("out")];
  const { code, stderr } = await runJunoHere(["bench", "cluster", at("client0/config.toml"), ...flags, ...own]);
  t.is(code, 0, stderr);
  t.like(await client.query("scores", "get scores[@client0, 7] < 9"), { ok: true, value: true });
});

test.serial("a query that calls a command keeps its signed text, and each interface advises a proc", async (t) => {
  const source = "module reading\ncommand seven () = 7\nproc eight () -> Nat = 8\n";
  await client.send(encodeContractCommand({ kind: "publish", path: "reading", source }));
  const text = "Error: the query does not check at 1:1: `seven` is a command, and those are called from outside only";
  for (const ledger of [client, openLedger(gateway.url)]) {
    for (const receipt of [false, true]) {
      const answer = await ledger.query("reading", "seven()", { receipt });
      t.like(answer, { ok: false, text });
      t.regex(answer.warnings?.join() ?? "", /into a `proc`/);
    }
    t.like(await ledger.query("reading", "eight()"), { ok: true, value: "8", warnings: undefined });
  }
  const { code, stdout, stderr } = await runJunoHere([
    "contract",
    "query",
    "reading",
    "seven()",
    "--config",
    at("client2/config.toml"),
  ]);
  t.is(code, 1);
  t.true(stdout.startsWith(`${text}\n`), stdout);
  t.regex(stderr, /^hint: .* into a `proc`/m);
});
