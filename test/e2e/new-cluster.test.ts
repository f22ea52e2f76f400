/** A new cluster has the newest rules without a further command; its users and admins act by the documented verbs. */

import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { standard } from "../state-machine/keyed-ledger.ts";
import { clusterOf } from "./cluster-processes.ts";

const dir = temporaryFolder().path;
await runJunoHere(["init", "-n", "1", "--threads", "1", "--dir", dir, "--base-port", "0", "--admins", "2"]);
const layout = findCluster(dir);
if (!layout.ok) throw new Error(layout.reason);
const cluster = clusterOf(layout.value);
test.after.always(cluster.dispose);

const at = (name: string) => join(dir, name);

async function juno(t: ExecutionContext, code: number, ...args: string[]): Promise<string> {
  const ended = await runJunoHere([...args, ...(args[0] === "keys" ? [] : ["--dir", dir])]);
  const output = (ended.stdout + ended.stderr).trim();
  t.is(ended.code, code, `${args.join(" ")}: ${output}`);
  return output;
}

/** Writes a command for these keys, signs it with each, and submits it as client 0. */
async function together(t: ExecutionContext, keyFiles: string[], ...args: string[]): Promise<string> {
  const file = at(`${args[0]}.json`);
  const keys = await Promise.all(keyFiles.map((key) => juno(t, 0, "keys", "show", at(key))));
  await juno(t, 0, "contract", ...args, "--keys", keys.join(), "--until", "1000", "--out", file);
  for (const key of keyFiles) await juno(t, 0, "contract", "sign", file, "--key", at(key), "--yes");
  return juno(t, 0, "contract", "submit", file);
}

test.serial("a node begins with rules 7, and refuses a damaged first entry", async (t) => {
  const permit = readFileSync(at("node0/key.pem.unused"), "utf8");
  writeFileSync(at("node0/key.pem.unused"), permit.slice(0, -20));
  t.regex((await runJunoHere(["start", "--config", at("node0/config.toml")])).stderr, /key.pem.unused: is damaged/);
  writeFileSync(at("node0/key.pem.unused"), `\ufeff${permit.replaceAll("\n", "\r\n")}`);
  cluster.start(0);
  await cluster.leader();
  t.is(await juno(t, 0, "rules"), "rules 7 are in force");
  t.is(await juno(t, 0, "rules", "2"), "rules 7 are in force already");
  t.notRegex(await juno(t, 0, "status", "--timeout", "0"), /WARNING/);
});

test.serial("a client and an end user exchange two currencies in one command", async (t) => {
  writeFileSync(
    at("swap.hop"),
    `module swap
use std/money (Unit, main, pay)
command trade (a, b : Principal, u, v : Unit, m, n : Nat) signed by a =
  let other = evidence(b) else NotSigned
  pay(u, main(a), main(b), m, auth)
  pay(v, main(b), main(a), n, other)
`,
  );
  await juno(t, 0, "contract", "publish", "std/money", at("swap.hop"));
  await juno(t, 0, "keys", "new", at("user.pem"));
  const owners = ["client1/key.pem", "user.pem"];
  const [bank, ann, bob] = await Promise.all(
    ["client0/key.pem", ...owners].map((key) => juno(t, 0, "contract", "who", "--key", at(key))),
  );
  const [usd, eur] = [`Unit(${bank}, "USD")`, `Unit(${bank}, "EUR")`];
  for (const issue of [`issue(${usd}, main(${ann}), 100)`, `issue(${eur}, main(${bob}), 100)`])
    await juno(t, 0, "contract", "call", "std/money", issue);
  const trade = `trade(${ann}, ${bob}, ${usd}, ${eur}, 11, 10)`;
  t.regex(await juno(t, 1, "contract", "call", at("swap.hop"), trade, "--client", "1"), /NotSigned/);
  await together(t, owners, "call", at("swap.hop"), trade);
  await cluster.agreement();
  const balances = `(get purse[${usd}, main(${bob})].amount, get purse[${eur}, main(${ann})].amount)`;
  t.regex(await juno(t, 0, "contract", "query", "std/money", balances), /^\(11, 10\)/);
});

test.serial("the admins check and publish an upgrade of std/money", async (t) => {
  writeFileSync(at("next.hop"), standard("std/money").replace("pub fn join", "fn join"));
  t.regex(await juno(t, 1, "contract", "publish", at("next.hop"), "--check"), /`join` was public/);
  writeFileSync(at("next.hop"), `${standard("std/money")}\npub fn version () -> Nat = 2\n`);
  t.regex(
    await juno(t, 0, "contract", "publish", at("next.hop"), "--check"),
    /can follow .*\(now swap\) keep its withdraw/s,
  );
  t.regex(await together(t, ["admin0/key.pem", "admin1/key.pem"], "publish", at("next.hop")), /^Published std\/money/);
});

test.serial("the admins name publishers, and turn the demo off and on, also from two machines", async (t) => {
  t.regex(await juno(t, 2, "publishers", "nobody"), /the clients and admins are client0/);
  await juno(t, 0, "publishers", "client1");
  t.regex(await juno(t, 1, "contract", "publish", "std/coin"), /NotPublisher/);
  await juno(t, 0, "contract", "publish", "std/coin", "--client", "1");
  await juno(t, 0, "demo", "off");
  t.regex(await juno(t, 1, "send", "CreateAccount A"), /the demo's commands are off/);
  renameSync(at("admin1/key.pem"), at("elsewhere.pem"));
  t.regex(await juno(t, 4, "demo", "on", "--file", at("on.json")), /needs the signature of admin1/);
  t.regex(await juno(t, 2, "demo", "off", "--file", at("on.json")), /exists already: remove it/);
  const shown = await juno(t, 0, "contract", "sign", at("on.json"), "--key", at("elsewhere.pem"), "--yes");
  t.regex(shown, /^Turn the demo on for everyone\.\nrole\(key\("consortium"\), "demo"\) has no policy/);
  await juno(t, 0, "contract", "submit", at("on.json"));
  await juno(t, 0, "send", "CreateAccount A");
  await juno(t, 0, "audit", at("node0/data"));
});

test.serial("programs call a published module by its path, with JSON values, also after an upgrade", async (t) => {
  const owner = await juno(t, 0, "contract", "who", "--client", "1");
  const source = `module memos upgrade by ${owner}\ntable notes : Nat => Text\ncommand note (n : Nat, memo : Text) = put notes[n] = memo\n`;
  const publish = (text: string) => {
    writeFileSync(at("m.hop"), text);
    return juno(t, 0, "contract", "publish", at("m.hop"), "--client", "1");
  };
  await publish(source);
  const memo = 'José", 500) -- \r\n\u202e';
  writeFileSync(at("args.json"), `\ufeff${JSON.stringify({ n: 1, memo })}\r\n`);
  const [{ rows }] = JSON.parse(
    await juno(t, 0, "contract", "call", "memos", "note", "--args", at("args.json"), "-o", "json"),
  );
  t.deepEqual(rows, [{ module: "memos", table: "notes", key: ["1"], before: null, after: memo }]);

  await using ledger = await connect(at("client2/config.toml"));
  const results = await ledger.sendAll([2n, 3n].map((n) => ({ module: "memos", command: "note", args: { n, memo } })));
  t.like(await ledger.query("memos", "get notes[3]", { atLeast: results[1]?.index ?? 0 }), { value: memo });
  await t.throwsAsync(ledger.call("memos", "note", { args: { n: -1, memo } }), { message: /^args.n: expected/ });
  await t.throwsAsync(ledger.call("none", "note()"), { message: /no such module is published/ });
  writeFileSync(at("dead.hop"), 'module dead\ncommand who () = key("client1")\n');
  t.regex(
    await juno(t, 2, "contract", "publish", at("dead.hop")),
    /nobody can sign for key\("client1"\).*client1 is key/,
  );
  await publish(`${source}command who () = key("consortium")\n`);
  await cluster.agreement();
  t.regex(String((await ledger.call("memos", "who()")).value), /^key:/);
});
