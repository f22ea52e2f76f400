/** `juno contract publish` succeeds only with the code and the rows that its caller means. The cluster changes from rules 6 to 7. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { showReceipt } from "../../client/shown-outcome.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { publish as publication } from "../state-machine/keyed-ledger.ts";
import { released } from "../state-machine/released/sources.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";

const cluster = await makeCluster(1, 2, 1, 6);
const { dir } = cluster.layout;
test.before(async () => {
  cluster.start(0, oneThread);
  await cluster.leader();
});
test.after.always(() => cluster.dispose());

async function juno(t: ExecutionContext, code: number, ...args: string[]): Promise<string> {
  const ran = await runJunoHere([...args, "--dir", dir]);
  t.is(ran.code, code, `${args.join(" ")}: ${ran.stdout}${ran.stderr}`);
  return ran.stdout + ran.stderr;
}

function saved(name: string, text: string): string {
  const file = join(dir, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
}

const publish = (t: ExecutionContext, code: number, text: string, ...flags: string[]): Promise<string> =>
  juno(t, code, "contract", "publish", saved("own/module.hop", text), ...flags);

/** As a program that makes none of the verb's checks. */
async function plant(source: string): Promise<string> {
  await using client = await cluster.client(1);
  return showReceipt(await client.send(encodeContractCommand(publication(source)))).text;
}

const adminKey: string = JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8")).admins[0].publicKey;
const forAdmin = (name: string): string[] => ["--keys", adminKey, "--until", "900000", "--out", join(dir, name)];

async function submit(t: ExecutionContext, name: string): Promise<string> {
  await juno(t, 0, "contract", "sign", join(dir, name), "--key", join(dir, "admin0/key.pem"));
  return juno(t, 0, "contract", "submit", join(dir, name));
}

const owner = (await runJunoHere(["contract", "who", "--dir", dir])).stdout.trim();
const moduleOf = (path: string, version: number, by = owner): string =>
  `module ${path} upgrade by ${by}\ntable owed : Nat => Nat\ncommand go () = put owed[0] = ${version}\n`;
const pinIn = (text: string): string => /#"[\da-f]{64}"/.exec(text)?.[0] ?? "";

test.serial("a module with a warning is neither sent, nor written for signers, nor said to be fine", async (t) => {
  const warned = {
    "lost-update": "command go (ps : List(Nat)) =\n  let total = 0\n  for p in ps { let total = total + p }\n  total",
    "long-default": "table rates : Nat => Nat\ncommand go (n : Nat) = get rates[n] or 12 * n",
  };
  for (const [code, body] of Object.entries(warned)) {
    for (const flags of [[], ["--check"], forAdmin("warned.json")])
      t.regex(await publish(t, 1, `module warned\n${body}\n`, ...flags), new RegExp(`error: .*\\[${code}\\]`));
  }
  const text = `module warned\n${warned["lost-update"]}\n`;
  t.regex(await plant(text), /^Published warned/);
  t.regex(await publish(t, 0, text), /^Published already/);
});

test.serial("publishing a replaced version again fails, and says how to go back", async (t) => {
  for (const version of [1, 2]) await publish(t, 0, moduleOf("back", version));
  for (const flags of [[], ["--check"]])
    t.regex(await publish(t, 1, moduleOf("back", 1), ...flags), /stays in force.*`fn revision \(\) -> Nat = 2`/);
  await publish(t, 0, `${moduleOf("back", 1)}fn revision () -> Nat = 2\n`);
  await juno(t, 0, "contract", "call", "back", "go()");
  t.regex(await juno(t, 0, "contract", "query", "back", "get owed[0]"), /^1 for/);
});

test.serial("an import without a file here needs a pin, also behind another import", async (t) => {
  await plant("module fees\npub fn fee () -> Nat = 999\n");
  const till = (pin: string): string => `module till\nuse fees ${pin}(fee)\npub fn total () -> Nat = fee()\n`;
  const refused = await publish(t, 1, till(""));
  t.regex(refused, /no file for fees here/);
  t.regex(
    await publish(t, 1, `${till(pinIn(refused))}command go (n : Nat) = if n > 0 then { let n = 0 }\n`),
    /lost-update/,
  );
  await publish(t, 0, till(pinIn(refused)));
  saved("own/till.hop", till(""));
  t.regex(
    await publish(t, 1, "module outer\nuse till\n"),
    /the cluster's till is not .*till\.hop, or has other imports/,
  );
});

test.serial("under rules 6, verbs neither publish nor use a faulty standard module", async (t) => {
  await juno(t, 0, "contract", "publish", "std/coin");
  t.regex(await juno(t, 1, "contract", "publish", "std/note"), /rules 6 do not know today's std\/note.* rules 7$/m);
  for (const flags of [[], ["--check"], forAdmin("faulty.json")])
    t.regex(await publish(t, 1, released("escrow-of-0.2"), ...flags), /is an earlier std\/escrow with a known fault/);
  t.regex(await plant(released("escrow-of-0.2")), /^Published/);
  const faulty = /the cluster's std\/escrow has a known fault.* rules 7, and then .*publish std\/escrow --keys/;
  t.regex(await publish(t, 1, "module agent\nuse std/escrow\n"), faulty);
  t.regex(await juno(t, 1, "contract", "call", "std/escrow", 'expire(id(0x"01"))'), faulty);
});

test.serial("the check of rules 7 lists that module and the pins, and the admins replace it", async (t) => {
  const listed = await juno(t, 0, "rules", "7", "--check");
  t.regex(listed, /std\/escrow has a known fault/);
  await juno(t, 0, "rules", "7");
  await juno(t, 0, "contract", "publish", "std/escrow", ...forAdmin("escrow.json"));
  t.regex(await submit(t, "escrow.json"), /^Published std\/escrow/);
  await publish(t, 0, "module agent\nuse std/escrow\n");
  for (const flags of [[], ["--check"], forAdmin("back.json")])
    t.regex(await publish(t, 1, moduleOf("back", 3), ...flags), /start your file with: module back #"/);
  await publish(t, 0, moduleOf(/module (back #".*")/.exec(listed)?.[1] ?? "", 3));
  for (const flags of [["--check"], []]) await publish(t, 0, moduleOf("back", 4), ...flags);
});

test.serial("under rules 7, no member can publish the std/books of 0.4", async (t) => {
  t.regex(await plant(released("books-of-0.4")), /^Fault PathOfStandardModule/);
  for (const flags of [[], ["--check"]])
    t.regex(await publish(t, 1, "module std/mine\n", ...flags), /std\/mine is reserved.*outside std\//);
  t.regex(
    await juno(t, 0, "contract", "publish", "std/books", "std/note"),
    /^Published std\/books.*^Published std\/note/ms,
  );
});

test.serial("nobody inherits a stranger's rows without a pin, even from a copy of the own file", async (t) => {
  await plant(moduleOf("shop", 666));
  await juno(t, 0, "contract", "call", "shop", "go()", "--client", "1");
  const refused = await publish(t, 1, moduleOf("shop", 1));
  t.regex(refused, /would inherit its rows/);
  for (const flags of [["--check"], forAdmin("shop.json")])
    t.regex(await publish(t, 1, moduleOf("shop", 1), ...flags), /would inherit its rows/);
  for (const flags of [["--check"], forAdmin("shop.json"), []])
    await publish(t, 0, moduleOf(`shop ${pinIn(refused)}`, 1), ...flags);
  const stranger = (await juno(t, 0, "contract", "who", "--client", "1")).trim();
  for (const text of [moduleOf("copy", 666, stranger), moduleOf("copy", 1)]) t.regex(await plant(text), /^Published/);
  t.regex(await publish(t, 1, moduleOf("copy", 1)), /would inherit its rows/);
});

test.serial("the own module is upgraded without a pin: after a rotation, and through other signers", async (t) => {
  await publish(t, 0, moduleOf("own", 1));
  await juno(t, 0, "keys", "rotate", "client0");
  await publish(t, 0, moduleOf("own", 2, 'key("consortium")'));
  await publish(t, 0, moduleOf("own", 3, 'key("consortium")'), ...forAdmin("own.json"));
  t.regex(await submit(t, "own.json"), /^Published own/);
  t.regex(await publish(t, 0, moduleOf("own", 3, 'key("consortium")')), /^Published already/);
});

test.serial("a call pays for a large argument", async (t) => {
  await publish(t, 0, "module sink\ncommand go (all : List(Nat)) = ()\n");
  const args = ["contract", "call", "sink", "go", "--args", JSON.stringify({ all: Array(20_000).fill(0) })];
  t.regex(await juno(t, 1, ...args), /Fault OutOfGas, for 100000 gas/);
  t.regex(await juno(t, 0, ...args, "--gas", "200000"), /for 159\d{3} gas/);
});
