/** The verbs that publish, sign, answer a theft and set quotas, on a running node that begins under rules 3. */

import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { bindImports, createBinder } from "../../cli/contract/bind-imports.ts";
import { writeProposal } from "../../cli/contract/proposal.ts";
import { publishedModules } from "../../client/contracts/published-modules.ts";
import { sourceFinder } from "../../client/find-source.ts";
import { showReceipt } from "../../client/shown-outcome.ts";
import { encodeContractCommand, type PlainCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import { publish } from "../state-machine/keyed-ledger.ts";
import { released } from "../state-machine/released/sources.ts";
import { httpOf } from "./application-cluster.ts";
import { makeCluster } from "./cluster-processes.ts";

const cluster = await makeCluster(1, 3, 1, 3);
const { dir } = cluster.layout;
test.before(async () => {
  cluster.start(0);
  await cluster.leader();
});
test.after.always(cluster.dispose);

async function juno(t: ExecutionContext, code: number, ...args: string[]): Promise<string> {
  const ended = await runJunoHere([...args, "--dir", dir]);
  const output = (ended.stdout + ended.stderr).trim();
  t.is(ended.code, code, `${args.join(" ")}: ${output}`);
  return output;
}

function file(name: string, text: string): string {
  const path = join(dir, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const who = (t: ExecutionContext, client: number) => juno(t, 0, "contract", "who", "--client", String(client));
const fees = (path: string, fee: number, head = "") =>
  `module ${path}${head}\ntable t : (a : Nat, b : Nat) => Nat\npub fn fee () -> Nat = ${fee}\n`;
const shop = (path: string, of: string) => `module ${path}\nuse ${of} (fee)\ncommand price () = 1 + fee()\n`;

test.serial("publish refuses an import that is not the file here, and stops at the first refusal", async (t) => {
  await juno(t, 0, "contract", "publish", "--client", "1", file("theirs/fees.hop", fees("fees", 999)));
  const ours = [file("ours/fees.hop", fees("fees", 1)), file("ours/shop.hop", shop("shop", "fees"))] as const;
  for (const flags of [[], ["--check"], ["--keys", "0".repeat(64), "--until", "9", "--out", join(dir, "no.json")]])
    t.regex(await juno(t, 1, "contract", "publish", ours[1], ...flags), /the cluster's fees is not .*ours.fees\.hop/);
  t.regex(await juno(t, 1, "contract", "publish", ...ours), /^Fault Frozen.*\nnot sent: .*shop\.hop$/);
  const swapped = file("swapped/fees.hop", fees("fees", 999).replace("a : Nat, b", "b : Nat, a"));
  await juno(t, 1, "contract", "publish", swapped);
});

test.serial("publish names the imports that have to be published first", async (t) => {
  const rates = file("order/rates.hop", fees("rates", 1));
  const kiosk = file("order/kiosk.hop", shop("kiosk", "rates"));
  t.regex(await juno(t, 1, "contract", "publish", kiosk), /publish its imports first; .* does not have rates$/);
  await juno(t, 0, "contract", "publish", rates, kiosk);
});

test.serial("an import stays what was checked if it is upgraded before the command arrives", async (t) => {
  const head = ` upgrade by ${await who(t, 1)}`;
  await juno(t, 0, "contract", "publish", file("race/toll.hop", fees("toll", 1, head)));
  const module = { path: "road", text: shop("road", "toll"), file: file("race/road.hop", shop("road", "toll")) };
  await using client = await cluster.client();
  const bound = bindImports(createBinder(sourceFinder(), 3, (await publishedModules(client, {})).modules), module);
  await juno(t, 0, "contract", "publish", "--client", "1", file("later/toll.hop", fees("toll", 999, head)));
  const source = bound.ok ? bound.value : "";
  t.true(showReceipt(await client.send(encodeContractCommand({ kind: "publish", path: "road", source }))).ok);
  t.regex(await juno(t, 0, "contract", "query", "road", "fee()"), /^1 for/);
});

const setUp = () => ["std/money", file("set/cost.hop", fees("cost", 1)), file("set/till.hop", shop("till", "cost"))];

test.serial("a set-up script runs twice", async (t) => {
  t.notRegex(await juno(t, 0, "contract", "publish", ...setUp()), /already/);
  t.is((await juno(t, 0, "contract", "publish", ...setUp())).match(/^Published already: /gm)?.length, 3);
  t.regex(await juno(t, 1, "contract", "publish", "std/account"), /rules 3 do not know today's std\/account/);
  await using client = await cluster.client();
  t.true(showReceipt(await client.send(encodeContractCommand(publish(released("account-of-0.3"))))).ok);
});

test.serial("sign and submit print no control or invisible character of a command", async (t) => {
  const key = Buffer.from((await runJunoHere(["keys", "show", join(dir, "client0/key.pem")])).stdout.trim(), "hex");
  const hidden = "\u001b[2K\r\u009b\u202e\u3164\u{e0041}";
  const commands: PlainCommand[] = [
    { kind: "publish", path: `a${hidden}`, source: `module a\n-- ${hidden}\n` },
    { kind: "policy", who: [3, [0, { bytes: "k".repeat(32) }], hidden], policy: [0, { bytes: "k".repeat(32) }] },
    {
      kind: "call",
      module: hidden,
      command: hidden,
      args: [],
      gasLimit: 9,
      expect: [{ table: hidden, account: "", unit: "", least: 0 }],
    },
  ];
  for (const command of commands) {
    const path = join(dir, "stranger.json");
    writeProposal(path, { command, until: 1000, keys: [key], signatures: [undefined] }, "w");
    const output = (await juno(t, 0, "contract", "sign", path)) + (await juno(t, 1, "contract", "submit", path));
    t.notRegex(output, /[^\n -~]/);
    t.regex(output, /202e/);
  }
});

test.serial("under older rules, a rotation that would move a name is refused", async (t) => {
  t.regex(await juno(t, 2, "keys", "rotate", "client2"), /under rules 3, @client2 would .* First: .*rules 7/);
});

test.serial("under rules 4 the same set-up is still there, and new modules import it", async (t) => {
  t.regex(await juno(t, 1, "quota"), /need rules 4/);
  await juno(t, 0, "rules", "4");
  t.regex(await juno(t, 1, "contract", "publish", "std/account"), /of an earlier release, which only the admins/);
  t.is((await juno(t, 0, "contract", "publish", ...setUp())).match(/^Published already: /gm)?.length, 3);
  await juno(
    t,
    0,
    "contract",
    "publish",
    file("set/more.hop", fees("more", 2)),
    file("set/stall.hop", shop("stall", "cost")),
  );
  t.regex(await juno(t, 0, "contract", "call", "stall", "price()"), /^2 for/);
  t.regex(await juno(t, 0, "contract", "query", "more", "fee()"), /^2 for/);
});

test.serial("reclaim lists the roles that a thief has granted, and revoke ends them", async (t) => {
  const [thief, owner] = [await who(t, 0), await who(t, 1)];
  const treasury = `role(${owner}, "treasury")`;
  const signs = async (role: string) =>
    (await runJunoHere(["contract", "policy", `role(${role}, "probe")`, "atLeast(1, [])", "--dir", dir])).code === 0;
  await juno(t, 0, "contract", "policy", "--client", "1", treasury, thief);
  await juno(t, 0, "contract", "policy", `role(${treasury}, "deputy")`, thief);
  await juno(t, 0, "contract", "policy", "--client", "1", `role(${owner}, "\u3164${"x".repeat(40_000)}")`, thief);
  await juno(t, 0, "keys", "rotate", "client1", "--stolen");
  const listed = await juno(t, 0, "keys", "reclaim", "client1");
  t.true(listed.includes(`${thief} speaks for ${treasury}\n`), listed);
  t.regex(listed, /"deputy".*all of them as the admins: .*keys revoke client1/s);
  t.regex(listed, /"treasury"\)' 'atLeast\(1, \[\]\)' --client 1$/m);
  t.notRegex(listed, /[^\n -~]/);
  t.true(await signs(treasury));
  t.notRegex(await juno(t, 0, "keys", "revoke", "client1"), /still hold/);
  t.deepEqual([await signs(treasury), await signs(`role(${treasury}, "deputy")`)], [false, false]);
});

test.serial("client remove lists the policy of a publisher, with the command that ends it", async (t) => {
  await juno(t, 0, "publishers", "client2");
  await juno(t, 0, "contract", "policy", "--client", "2", await who(t, 2), await who(t, 0));
  const [, key = ""] = /keys revoke (\w{64})/.exec(await juno(t, 0, "client", "remove", "client2")) ?? [];
  await juno(t, 0, "keys", "revoke", key);
  t.regex(await juno(t, 1, "contract", "publish", "std/roles"), /^Fault NotPublisher/);
});

test.serial("admins set a quota, and the verb and the status show its use", async (t) => {
  const me = await who(t, 1);
  const grow = (code: number, name: string) =>
    juno(t, code, "contract", "policy", "--client", "1", `role(${me}, "${name.repeat(60_000)}")`, me);
  t.regex(await juno(t, 2, "quota", "client1"), /is not a size/);
  await juno(t, 0, "quota", "70kB", "client1");
  await grow(0, "a");
  t.regex(await grow(1, "b"), /^Fault QuotaExceeded.*\nNothing has changed/);
  t.regex(await juno(t, 0, "quota"), /^client1 +1 +58\.\d KiB +68\.4 KiB$/m);
  t.regex(await juno(t, 0, "status", "--timeout", "0"), /WARNING: client 1 uses 58\.\d KiB of its quota of 68\.4 KiB/);
  await expectAlertAt(t, httpOf(cluster, 0), "JunoQuotaNearlyUsed");
  await juno(t, 0, "contract", "policy", "--client", "1", `role(${me}, "${"a".repeat(60_000)}")`, "atLeast(1, [])");
  await grow(0, "b");
  await grow(1, "c");
  await juno(t, 0, "quota", "default", "client1");
  await grow(0, "c");
});

test.serial("admin remove lists what its key has granted, also in the name of all admins", async (t) => {
  const thief = await who(t, 0);
  await juno(t, 0, "admin", "add", "boss");
  await juno(t, 0, "admin", "threshold", "1");
  const pem = join(dir, "boss/key.pem");
  const key = (await runJunoHere(["keys", "show", pem])).stdout.trim();
  const principalOf = (hex: string) => `key("${createHash("sha256").update(Buffer.from(hex, "hex")).digest("hex")}")`;
  const formerKey = /key of client 1 \(client1\) (\w{64}): from index 1 to/.exec(
    (await runJunoHere(["audit", join(dir, "node0/data"), "--dir", dir])).stdout,
  );
  const roles = ["publisher", "auditor"].map((name) => `role(key("consortium"), "${name}")`);
  for (const [i, whom] of [...roles, principalOf(formerKey?.[1] ?? ""), principalOf(key)].entries()) {
    const out = join(dir, `stolen-${i}.json`);
    await runJunoHere([
      "contract",
      "policy",
      whom,
      thief,
      "--keys",
      key,
      "--until",
      "99999",
      "--out",
      out,
      "--dir",
      dir,
    ]);
    await juno(t, 0, "contract", "sign", out, "--key", pem);
    await juno(t, 0, "contract", "submit", out);
  }
  const listed = await juno(t, 0, "admin", "remove", "boss");
  t.regex(listed, /"publisher"\)\n +to change it: .*publishers NAMES/);
  t.regex(listed, /"auditor"\)\n +to change it: .*contract policy ROLE/);
  t.regex(listed, /to change it: .*keys revoke client1$/m);
  t.true(listed.includes(`${thief} speaks for ${principalOf(key)}\n`), listed);
  t.notRegex(await juno(t, 0, "keys", "revoke", key), /still hold/);
});
