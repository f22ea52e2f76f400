/** Scripts decide by a verb's exit code whether to try again, so the codes next to a stopped cluster must not change between versions. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { briefs } from "../../cli/verb-list.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { dealScopes } from "../../gateway/callers/scopes.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { askAt, startConfigured, tokenFor } from "../gateway/configured-gateway.ts";
import { startShop } from "../gateway/shop.ts";
import "../gateway/as-own-user.ts";

/** A verb, its arguments, and its exit codes with and without a running gateway. `./` is the cluster's folder. */
const table: readonly (readonly [verb: string, args: string, withGateway: number, without: number])[] = [
  ["send", "ObserveAccounts", 4, 4],
  ["status", "", 1, 1],
  ["down", "", 0, 0],
  ["contract publish", "std/coin", 4, 4],
  ["contract call", 'shop pay("a",1)', 4, 4],
  ["contract call", 'std/money issue(Unit(@client0,"USD"),main(@client0),1)', 4, 4],
  ["contract policy", "@client0 @client2", 4, 4],
  ["contract submit", "./signed.json --yes", 4, 4],
  ["contract query", "shop price()", 4, 4],
  ["contract query", "shop @client0", 4, 4],
  ["contract rows", "shop.paid", 4, 1],
  ["contract rows", "shop.paid --stale", 0, 1],
  ["books open", "other --currency USD", 4, 1],
  ["books open", "other --currency USD --via-gateway", 4, 1],
  ["books open", "trade --currency USD", 4, 1],
  ["books open", "trade --currency USD --stale", 0, 1],
  ["books import", "trade ./new.csv", 4, 1],
  ["books import", "trade ./new.csv --via-gateway", 4, 1],
  ["books import", "trade ./new.csv --check", 4, 1],
  ["books import", "trade ./new.csv --check --stale", 0, 1],
  ["books undo", "trade ./old.csv", 4, 1],
  ["books account", "trade Cash --floor 0", 4, 1],
  ["books account", "trade Cash --floor 0 --owner client2", 4, 1],
  ["books debits", "trade Cash anyone", 4, 1],
  ["books post", "trade INV-3 Cash=3 Sales=-3 --day 2016-03-03", 4, 1],
  ["books post", "trade INV-3 Cash=3 Sales=-3 --day 2016-03-03 --via-gateway", 4, 1],
  ["books reverse", "trade INV-1 --day 2016-03-03", 4, 1],
  ["books close", "trade 2016-12-31", 4, 1],
  ["books list", "", 4, 1],
  ["books list", "--stale", 0, 1],
  ["books export", "trade", 4, 1],
  ["books export", "trade --stale", 0, 1],
  ["books balances", "trade", 4, 1],
  ["books balances", "trade --stale", 0, 1],
  ["books statement", "trade Cash", 4, 1],
  ["books statement", "trade Cash --stale", 0, 1],
  ["books receipt", "trade INV-1", 4, 1],
  ["books receipt", "trade INV-1 --stale", 0, 1],
  ["entries", "", 4, 1],
  ["entries", "--stale", 0, 1],
  ["mirror", "./mirror.sqlite --once", 4, 1],
  ["mirror", "./stale.sqlite --once --stale", 0, 1],
  ["receipt", "INDEX", 0, 1],
  ["deal open", "", 4, 1],
  ["deal call", "DEAL add(1)", 4, 1],
  ["deal attach", "DEAL ./new.csv", 4, 1],
  ["deal list", "", 0, 1],
  ["deal show", "DEAL", 0, 1],
  ["deal query", "DEAL 1", 0, 1],
  ["deal get", "DEAL old.csv", 0, 1],
  ["deal disclose", "DEAL --all", 0, 1],
  ["deal restore", "", 0, 1],
  ["deal erase", "SPARE --all", 4, 1],
  ["member list", "", 1, 1],
  ["member add", "./node1.card", 1, 1],
  ["member replace", "node0 --host 127.0.0.1", 1, 1],
  ["member remove", "node0", 1, 1],
  ["member promote", "node0", 1, 1],
  ["member update", "node0 --peers tcp://127.0.0.1:1", 1, 1],
  ["client add", "newcomer", 1, 1],
  ["client remove", "client3", 1, 1],
  ["admin add", "third", 1, 1],
  ["admin remove", "admin0", 1, 1],
  ["admin threshold", "1", 1, 1],
  ["keys rotate", "client4", 1, 1],
  ["keys reclaim", "client3", 1, 1],
  ["keys revoke", "client3", 1, 1],
  ["change show", "./change.json", 1, 1],
  ["change sign", "./change.json", 1, 1],
  ["change submit", "./change.json", 1, 1],
  ["rules", "", 1, 1],
  ["publishers", "client0", 1, 1],
  ["quota", "", 1, 1],
  ["quota", "2GiB client2", 1, 1],
  ["demo off", "", 1, 1],
  ["demo on", "client0", 1, 1],
  ["readonly on", "maintenance", 1, 1],
  ["readonly off", "", 1, 1],
  ["application show", "", 1, 1],
  // This cluster runs contracts, which these two verbs see in its genesis.
  ["application add", "./app.mjs", 2, 2],
  ["application upgrade", "./app.mjs", 2, 2],
];

/** The help of each verb, by its words. */
async function helpsBelow(words: readonly string[]): Promise<readonly (readonly [string, string])[]> {
  const { stdout } = await runJunoHere([...words, "--help"]);
  const subVerbs = stdout.split("\nCOMMANDS\n")[1]?.match(/(?<=^ {2})\S+/gm) ?? [];
  if (subVerbs.length === 0) return [[words.join(" "), stdout]];
  return (await Promise.all(subVerbs.map((verb) => helpsBelow([...words, verb])))).flat();
}

const helps = new Map((await Promise.all(Object.keys(briefs).map((verb) => helpsBelow([verb])))).flat());
const hasFlag = (verb: string, flag: string): boolean => helps.get(verb)?.includes(`[${flag}]`) === true;

test("the table has each verb that waits for a cluster or asks a gateway", (t) => {
  const needsCluster = [...helps.keys()].filter((verb) => hasFlag(verb, "--timeout") || hasFlag(verb, "--gateway"));
  t.true(needsCluster.length > 40);
  t.deepEqual(
    needsCluster.filter((verb) => !table.some(([listed]) => listed === verb)),
    [],
  );
});

type Run = (verb: string, args: string, seconds: number) => ReturnType<typeof runJunoHere>;

/** Gives every verb of the table something to work on, and stops the node. */
async function stoppedCluster(t: ExecutionContext): Promise<{ run: Run; stopGateway: () => Promise<void> }> {
  const { dir, cluster, gatewayConfig, owner } = await startShop(t);
  const values = new Map<string, string>();
  const scopes = ["read", "call:std/books", ...dealScopes].flatMap((scope) => ["--scope", scope]);
  const token = await tokenFor(gatewayConfig, "verbs", ...scopes);
  const tokenFile = join(dir, "verbs.token");
  writeFileSync(tokenFile, token, { mode: 0o600 });
  let url = "";
  const run: Run = (verb, args, seconds) =>
    runJunoHere([
      ...`${verb} ${args}`
        .trim()
        .split(" ")
        .map((word) => values.get(word) ?? word.replace(/^\.\//, `${dir}/`)),
      ...(hasFlag(verb, "--dir") ? ["--dir", dir] : []),
      ...(hasFlag(verb, "--gateway") ? ["--gateway", url, "--token-file", tokenFile] : []),
      ...(hasFlag(verb, "--timeout") ? ["--timeout", String(seconds)] : []),
    ]);
  const must = async (verb: string, args: string): Promise<string> => {
    const { code, stdout, stderr } = await run(verb, args, 120);
    t.is(code, 0, `${verb}: ${stderr}`);
    return stdout.trim();
  };
  const postings = (reference: string, amount: number) =>
    `reference,date,account,amount\n${reference},2016-03-01,Cash,${amount}\n${reference},2016-03-01,Sales,-${amount}\n`;
  writeFileSync(join(dir, "old.csv"), postings("INV-1", 1));
  writeFileSync(join(dir, "new.csv"), postings("INV-2", 2));
  writeFileSync(join(dir, "app.mjs"), "export {};\n");
  writeFileSync(join(dir, "count.hop"), "module count\ncommand add (n : Nat) = n\n");
  await must("contract publish", "std/money std/deal");
  await must("admin card", "--name deputy");
  await must("admin add", "./deputy.card");
  await must("admin threshold", "2");
  // With both keys at hand, a change would need no file.
  rmSync(join(dir, "deputy"), { recursive: true });
  await run("client remove", "client3 --file ./change.json", 120);
  const [port] = await freePorts(1, "127.0.0.1");
  await must("deal card", `--name north --listen 127.0.0.1:${port} --out ./north.card`);
  await must("deal allow", "./count.hop");
  const gateway = await startConfigured(gatewayConfig);
  t.teardown(gateway.stop);
  url = gateway.url;
  await eventually("the gateway", async () => (await askAt(`${url}/readyz`)).status === 200 || undefined);
  await must("books open", "trade --currency USD");
  await must("books import", "trade ./old.csv");
  values.set("DEAL", await must("deal open", "./count.hop --attach ./old.csv"));
  values.set("SPARE", await must("deal open", ""));
  values.set("INDEX", String((await owner.send("CreateAccount Ann")).index));
  await must("receipt", "INDEX");
  const key = /[\da-f]{64}/.exec(await must("keys show", "./client0/key.pem"))?.[0];
  await must("contract call", `shop pay("a",1) --keys ${key} --until 100000 --out ./signed.json`);
  await must("contract sign", "./signed.json --yes");
  await must("member card", "--host 127.0.0.1");
  // It waits for the times of all entries.
  await must("entries", "");
  await cluster.end(0, "SIGTERM");
  await eventually(
    "the warning",
    async () => (await askAt(`${url}/v1/accounts?stale=1`, { token })).headers.get("Juno-Warnings") ?? undefined,
  );
  return { run, stopGateway: gateway.stop };
}

test("next to a stopped cluster, each verb has the exit code of the table", async (t) => {
  const { run, stopGateway } = await stoppedCluster(t);
  const differences = async (column: 2 | 3): Promise<string[]> => {
    const ended = await Promise.all(table.map(([verb, args]) => run(verb, args, 2)));
    return table
      .map((row, i) => ({ row, code: ended[i]?.code, stderr: ended[i]?.stderr }))
      .filter(({ row, code }) => code !== row[column])
      .map(({ row, code, stderr }) => `${row[0]} ${row[1]}: ${code} instead of ${row[column]}: ${stderr}`);
  };
  t.deepEqual(await differences(2), []);
  await stopGateway();
  t.deepEqual(await differences(3), []);
});
